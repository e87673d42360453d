"""The procedures that read and write the registry: `xp_reg*`, `xp_instance_reg*` and `sp_set_sqlagent_properties`.

Sources:  "Change server authentication mode" and the published source of SMO (the order of the arguments).
Assumed:  the order of the arguments counts and their names do not. A write creates a missing key. A read of a missing
          value leaves its variable unchanged. `xp_regdeletekey` fails if the key has subkeys.
"""

from collections.abc import Sequence
from itertools import zip_longest
from typing import NamedTuple

from failsim.commands.reasons import effect_reason, needs_edit_reason
from failsim.commands.requests import DeleteKey, DeleteValue, Request, SetValue, Target
from failsim.history.account import WRONG_KEY
from failsim.registry import KeyPath, Type, Value, as_typed, type_number
from failsim.registry.masks import explain_placeholder
from failsim.registry.placeholders import UNKNOWN_TEXT, read_unknown, unknown_text, unknown_value
from failsim.scripts import questions
from failsim.scripts.environment import ScriptEnvironment
from failsim.scripts.sql_routes import Connection
from failsim.sql_server.key_paths import find_mistake, resolve_key
from failsim.sql_server.settings import SETTINGS
from failsim.syntax import lazy_re as re
from failsim.syntax.reason import Reason, unsupported
from failsim.syntax.tsql.nodes import Call, SqlValue, Unknown

_REGISTRY = re.compile(r"xp_(instance_)?reg(read|write|deletevalue|deletekey|addmultistring|removemultistring)")
_ARGUMENTS = {
    **dict.fromkeys(("read", "addmultistring", "removemultistring"), ("rootkey", "key", "value_name", "value")),
    "write": ("rootkey", "key", "value_name", "type", "value"),
    "deletevalue": ("rootkey", "key", "value_name"),
    "deletekey": ("rootkey", "key"),
}
_AGENT = "sp_set_sqlagent_properties"
_AGENT_SETTINGS = {
    "jobhistory_max_rows": "agent_history_rows",
    "jobhistory_max_rows_per_job": "agent_history_rows_per_job",
    "errorlog_file": "agent_error_log",
    "errorlogging_level": "agent_log_level",
    "local_host_server": "agent_server_host",
    "alert_replace_runtime_tokens": "agent_replace_tokens",
    "use_databasemail": "agent_use_mail",
    "databasemail_profile": "agent_mail_profile",
    "email_save_in_sent_folder": "agent_save_sent_mail",
    "job_shutdown_timeout": "agent_shutdown_timeout",
    "idle_cpu_percent": "agent_idle_percent",
    "idle_cpu_duration": "agent_idle_duration",
    "login_timeout": "agent_login_timeout",
    "oem_errorlog": "agent_oem_log",
}


class NotAnalyzedError(Exception):
    """The effect of a call is unknown. The argument is the reason."""


class UnknownDataError(NotAnalyzedError):
    """A call reads registry data that is unknown. Its reason also applies to the call's output."""


class Effect(NamedTuple):
    """A call's effect. `output`: the value of its OUTPUT argument, if it sets one. `mistake`: why it is useless."""

    requests: tuple[Request, ...] = ()
    output: tuple[SqlValue, ...] = ()
    status: SqlValue = 0
    mistake: str = ""


def is_simulated(procedure: str) -> bool:
    return procedure == _AGENT or _REGISTRY.fullmatch(procedure) is not None


def run_procedure(call: Call, values: Sequence[SqlValue], connection: Connection, around: ScriptEnvironment) -> Effect:
    """Return the effect of a simulated procedure with these argument values. Raises NotAnalyzedError."""
    procedure = _REGISTRY.fullmatch(call.procedure)
    if procedure is None:
        return _set_agent_properties(call, values, connection)

    is_per_instance, verb = procedure.groups()
    values = _check_arguments(call, verb, values)
    root, path, *rest = values
    if str(root).upper() != "HKEY_LOCAL_MACHINE":
        raise NotAnalyzedError(unsupported(f"the root key '{root!s}'", "; only HKEY_LOCAL_MACHINE is simulated"))

    key = resolve_key(str(path), connection.instance if is_per_instance else None)
    value_name, *data = rest or [""]  # xp_regdeletekey has neither
    if len(key.names) < 2 or (verb != "read" and value_name is None):
        remedy = "check the statements that set the key and the value name"
        raise NotAnalyzedError(Reason("its key or value name is missing", remedy))
    name = str(value_name or "")
    if verb == "read":
        return _read(_get_value(key, name, connection, around))

    request = _build_change(verb, key, name, data, connection, around)
    mistake = find_mistake(key, connection.instance)
    if mistake is None:
        return Effect((request,))
    why = f"this line changes {as_typed(key)}, which SQL Server does not read: {mistake.why}"
    return Effect((request,), mistake=Reason(why, f"call xp_instance_reg{verb} with N'{mistake.intended}'", WRONG_KEY))


def _check_arguments(call: Call, verb: str, values: Sequence[SqlValue]) -> Sequence[SqlValue]:
    """Return the input values of a registry procedure. Raises NotAnalyzedError if they cannot be simulated."""
    names = _ARGUMENTS[verb]
    if verb == "read":
        has_right_count = len(values) >= len(names)
        values = values[:3]  # the rest is output
        _require_known(values)
    else:
        has_right_count = len(values) == len(names)
        values = [_name_unknown(name, value) for name, value in zip_longest(names[: len(values)], values)]
        # The data to write, which comes last, may be unknown.
        _require_known(values[: len(names) - 1] if "value" in names else values)

    is_misplaced = any(
        argument.name in names and names.index(argument.name) != at for at, argument in enumerate(call.arguments)
    )
    if is_misplaced or not has_right_count:
        fix = f"pass {', '.join(f'@{name}' for name in names)}, in this order"
        raise NotAnalyzedError(needs_edit_reason(f"{call.procedure} does not take these arguments", fix))

    for name, value in zip(names, values, strict=False):
        if value is None and name != "value_name":
            raise NotAnalyzedError(Reason(f"its argument @{name} is NULL", f"check the statements that set @{name}"))
    return values


def _name_unknown(argument: object, value: SqlValue) -> SqlValue:
    """Replace an unknown value name, or an unknown subkey of a known key, with the text that stands for it."""
    if not isinstance(value, Unknown) or argument not in ("key", "value_name"):
        return value
    if argument == "value_name":
        return unknown_text(*_describe(value))
    parent = value.prefix.rpartition("\\")[0]
    return f"{parent}\\{unknown_text(*_describe(value))}" if "\\" in parent else value


def _describe(value: Unknown) -> tuple[str, str]:
    """Return the identity and the expression with which an unknown value is stored in the registry."""
    return value.identity or questions.new_identity(), value.expression or "computed value"


def _require_known(values: Sequence[SqlValue]) -> None:
    for value in values:
        if isinstance(value, Unknown):
            raise NotAnalyzedError(effect_reason(value.why))


def _get_value(key: KeyPath, name: str, connection: Connection, around: ScriptEnvironment) -> Value | None:
    """Return a value, or None if the real node lacks it too. Raises NotAnalyzedError if that is unknown."""
    connection.check_read(key)
    tree = connection.registry.at(key)
    node = connection.node
    value = None if tree is None else tree.value(name)
    if value is not None and (placeholder := value.placeholder()):
        raise UnknownDataError(explain_placeholder(name, placeholder))
    is_open = around.has_more(key, node, name)
    if value is None and (is_open or (tree is None and around.has_key(key, node) is not False)):
        raise UnknownDataError(around.described(node).reason(key, name))
    return value


def _read(value: Value | None) -> Effect:
    """Return the effect of `xp_regread` for this value. Raises UnknownDataError."""
    if value is None:
        return Effect(status=1)

    data = value.plain()
    # Unknown data is stored as a text, whatever the type of the value.
    text = str(Value(Type.SZ, value.data).plain())
    if unknown := UNKNOWN_TEXT.search(text):
        why = "depends on a registry value that is unknown"
        return Effect(output=(Unknown(why, identity=text, expression=unknown["expression"], may_be_null=False),))
    if value.type == Type.DWORD and isinstance(data, int):
        signed = data - 2**32 if data >= 2**31 else data
        return Effect(output=(signed,))
    if value.type == Type.SZ and isinstance(data, str):
        return Effect(output=(data,))
    raise UnknownDataError("depends on a registry value whose type xp_regread may convert")


def _build_change(
    verb: str,
    key: KeyPath,
    name: str,
    data: Sequence[SqlValue],
    connection: Connection,
    around: ScriptEnvironment,
) -> Request:
    """Return the request of a procedure that changes the registry. `data`: its arguments after the value name."""
    target = Target(key)
    match verb:
        case "write":
            type_name, value = data
            return SetValue(target, name, _to_registry_value(str(type_name).upper(), value))
        case "deletevalue":
            return DeleteValue(target, name)
        case "deletekey":
            return DeleteKey(target, recurse=False)

    # Add a string to a REG_MULTI_SZ value, or remove one.
    (text,) = data
    try:
        old = _get_value(key, name, connection, around)
    except NotAnalyzedError:
        old = unknown_value(Type.MULTI_SZ, "", "")
    if isinstance(text, Unknown) or read_unknown(old):
        return SetValue(target, name, unknown_value(Type.MULTI_SZ, questions.new_identity(), "changed list"))

    texts = [] if old is None else old.plain()
    if not isinstance(texts, list) or not isinstance(text, str) or not text or "\0" in text:
        raise NotAnalyzedError(f"xp_reg{verb} needs a REG_MULTI_SZ value and a string that is not empty")
    new = [*texts, text] if verb == "addmultistring" else [entry for entry in texts if entry.lower() != text.lower()]
    return SetValue(target, name, Value.multi_sz(new))


def _to_registry_value(kind: str, data: SqlValue) -> Value:
    match kind, data:
        case (("REG_DWORD" | "REG_SZ" | "REG_EXPAND_SZ" | "REG_MULTI_SZ" | "REG_BINARY"), Unknown() as unknown):
            return unknown_value(type_number(kind), *_describe(unknown))
        case "REG_DWORD", int(number) if -(2**31) <= number < 2**31:
            return Value.dword(number % 2**32)
        case "REG_SZ", str(text):
            return Value.sz(text)
        case "REG_EXPAND_SZ", str(text):
            return Value.expand_sz(text)
        case "REG_MULTI_SZ", str(text) if "\0" not in text:
            return Value.multi_sz([text] if text else [])
        case "REG_BINARY", bytes(raw):
            return Value.binary(raw)
    fix = "pass an int for REG_DWORD, a string for REG_SZ, or 0x... for REG_BINARY"
    raise NotAnalyzedError(needs_edit_reason(f"the data does not have the type {kind}, so the call may fail", fix))


def _set_agent_properties(call: Call, values: Sequence[SqlValue], connection: Connection) -> Effect:
    """A parameter that is NULL leaves its setting unchanged."""
    values = [unknown_text(*_describe(value)) if isinstance(value, Unknown) else value for value in values]

    edits = []
    for argument, value in zip(call.arguments, values, strict=True):
        if value is None:
            continue
        if argument.name not in _AGENT_SETTINGS or not isinstance(value, int | str):
            what = f"the parameter @{argument.name}" if argument.name else "an argument without a name"
            raise NotAnalyzedError(unsupported(f"{what} of {_AGENT}"))
        setting = SETTINGS[_AGENT_SETTINGS[argument.name]]
        try:
            edits.append(setting.edit(2**32 - 1 if value == -1 else value))  # -1 as an unsigned DWORD
        except ValueError as error:
            raise NotAnalyzedError(needs_edit_reason(str(error), f"correct @{argument.name}")) from None
    return Effect(tuple(command.request for command in connection.commands(edits, "")))
