r"""`certutil -setreg` and `-delreg`, which edit the settings of a certification authority (CA) and of Windows.

Sources:  fact 202.
Assumed:  the names of the default modules' keys, and that a name without a prefix is directly in `Configuration`.
"""

from collections.abc import Sequence

from failsim.commands.arguments import LOCALHOST_NAMES, ClusterNames, CommandError, CommandErrorCode, Word, parse_target
from failsim.commands.requests import DeleteValue, SetValue, Target
from failsim.registry import EMPTY, KeyTree, Value
from failsim.registry.placeholders import UNKNOWN_TEXT, unknown_text, unknown_value
from failsim.registry.unknown_text import show_unknown
from failsim.registry.values import Type
from failsim.syntax import lazy_re as re

EDIT = re.compile_nocase(r"[-/\u2013](?:set|del)reg")
"""The switches that change the registry. Other patterns include this one, so it has no groups."""

CMDLET_VALUES = {
    **dict.fromkeys(("add-cacrldistributionpoint", "remove-cacrldistributionpoint"), r"CA\CRLPublicationURLs"),
    **{f"{verb}-caauthorityinformationaccess": r"CA\CACertPublicationURLs" for verb in ("add", "remove")},
}
"""The cmdlets of the ADCSAdministration module that edit a list, each with certutil's name for it."""

_CONFIGURATION = r"SYSTEM\CurrentControlSet\Services\CertSvc\Configuration"
_CRYPTOGRAPHY = r"SOFTWARE\Microsoft\Cryptography"
_KEYS = {
    "config": _CONFIGURATION,
    "restore": rf"{_CONFIGURATION}\RestoreInProgress",
    "template": rf"{_CRYPTOGRAPHY}\CertificateTemplateCache",
    "enroll": rf"{_CRYPTOGRAPHY}\AutoEnrollment",
    "mscep": rf"{_CRYPTOGRAPHY}\MSCEP",
    "chain": rf"{_CRYPTOGRAPHY}\OID\EncodingType 0\CertDllCreateCertificateChainEngine\Config",
    "policyservers": rf"{_CRYPTOGRAPHY}\PolicyServers",
    "crypt32": r"SYSTEM\CurrentControlSet\Services\crypt32",
    "ngc": r"SYSTEM\CurrentControlSet\Control\Cryptography\Ngc",
    "autoupdate": r"SOFTWARE\Microsoft\SystemCertificates\AuthRoot\AutoUpdate",
    "passport": r"SOFTWARE\Policies\Microsoft\PassportForWork",
    "mdm": r"SOFTWARE\Microsoft\Policies\PassportForWork",
}
"""The key below HKLM for each prefix that a value's name can have."""

# A wildcard, a whole key such as `CA` or `CA\CSP\`, or a placeholder such as `<name>`
_NOT_ONE_VALUE = re.compile_nocase(r"\*|\\\Z|\A(?:<|(?:ca|policy|exit)?\Z)")
_OPTION = re.compile_nocase(r"[-/\u2013](config|f|v|silent|unicode|gmt|seconds|user|enterprise|grouppolicy)")


def parse(arguments: Sequence[str], names: ClusterNames, registry: KeyTree | None) -> SetValue | DeleteValue:
    """Parse the arguments of a call that has an `EDIT` switch. Raises CommandError."""
    options: dict[str, str] = {}
    operands = []
    words = iter(arguments)
    for word in words:
        if EDIT.fullmatch(word) or _OPTION.fullmatch(word):
            option = word[1:].lower()
            options[option] = next(words, "") if option == "config" else ""
        else:
            operands.append(word)

    if options.keys() & {"user", "enterprise", "grouppolicy"}:
        raise CommandError("certutil's -user, -Enterprise and -GroupPolicy are not supported for registry changes")
    is_set = "setreg" in options
    if len(operands) != (2 if is_set else 1) or _NOT_ONE_VALUE.search(operands[0]):
        raise CommandError(r"expected one value, as in 'certutil -setreg CA\NAME DATA' or 'certutil -delreg CA\NAME'")

    computer, _, authority = options.get("config", ".").partition("\\")
    node = names.machine(computer)
    if node is None and computer.lower() not in LOCALHOST_NAMES:
        raise CommandError(f"-config names the unknown computer '{computer}'", 0, CommandErrorCode.UNKNOWN_NAME)

    *folders, name = operands[0].removeprefix("\\").split("\\")
    target = Target(_parse_key(_expand_prefix(folders, authority, registry or EMPTY)).key, node)
    return _build_set_request(target, name, operands[1]) if is_set else DeleteValue(target, name)


def _parse_key(names: Sequence[str]) -> Target:
    return parse_target(Word("\\".join(("HKLM", *names)), 0), 64)


def _find_active(registry: KeyTree, key: Sequence[str], default: str) -> str:
    """The subkey of the CA or module in use: the one that the value `Active` names first, or the only one."""
    tree = registry.at(_parse_key(key).key) or EMPTY
    if active := (tree.value("Active") or Value.sz("")).plain():
        return str(active[0] if isinstance(active, list) else active)
    subkeys = [name for name, _ in tree.keys if name.lower() != "restoreinprogress"]
    return subkeys[0] if len(subkeys) == 1 else default


def _expand_prefix(folders: Sequence[str], authority: str, registry: KeyTree) -> list[str]:
    """Replace a prefix such as `ca` or `policy` by the names of its key."""
    prefix, *rest = folders or ["config"]
    authority = authority or _find_active(registry, [_CONFIGURATION], unknown_text("the active CA", "CA name"))
    if (prefix := prefix.lower()) in ("policy", "exit"):
        key = [_CONFIGURATION, authority, f"{prefix.title()}Modules"]
        module = _find_active(registry, key, f"CertificateAuthority_MicrosoftDefault.{prefix.title()}")
        # A name with a dot is a module's ProgID, as in `policy\Contoso.Policy\Value`. It replaces the active module.
        return [*key, *rest] if rest and "." in rest[0] else [*key, module, *rest]
    if prefix == "ca":
        return [_CONFIGURATION, authority, *rest]
    return [_KEYS[prefix], *rest] if prefix in _KEYS else [_CONFIGURATION, *folders]


def _build_set_request(target: Target, name: str, data: str) -> SetValue:
    """Data that depends on the old value, a file, the time or the name of a flag is unknown."""
    # `+4`, `-0x40` or `+EDITF_ATTRIBUTEENDDATE`
    is_flag = re.fullmatch_nocase(r"[-+](?:\d+|0x\w+)|[-+]?[A-Z]+_[A-Z0-9_]+", data) is not None
    if is_flag or data.startswith(("+", "-", "@")) or UNKNOWN_TEXT.search(data):
        kind_by_prefix = {"@": Type.BINARY, "+": Type.MULTI_SZ, "-": Type.MULTI_SZ}
        kind = Type.DWORD if is_flag else kind_by_prefix.get(data[0], Type.SZ)
        return SetValue(target, name, unknown_value(kind, data, show_unknown(data)), keeps_type=True)

    # `52`, `0x34`, or `52i64` for a QWORD
    if match := re.fullmatch_nocase(r"(?:(\d{1,19})|0x([\da-f]{1,16}))(i64)?", data):
        decimal, hexadecimal, is_64_bit = match.groups()
        number = int(decimal) if decimal else int(hexadecimal, 16)
        if is_64_bit:
            return SetValue(target, name, Value.qword(number))
        if number < 2**32:
            return SetValue(target, name, Value.dword(number))

    if "\\n" in data:
        return SetValue(target, name, Value.multi_sz(list(filter(None, data.split("\\n")))))
    return SetValue(target, name, Value.sz(data), keeps_type=True)
