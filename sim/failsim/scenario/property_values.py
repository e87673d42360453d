"""Converts a property's value, as people type it or PowerShell prints it, to the one that the cluster stores.

Each kind of value has one reader. A value that it does not understand stays as typed, for the loader to report.
"""

from contextlib import suppress
from copy import copy

from failsim.cluster import database
from failsim.declarations.settings import PRIVATE, SETTINGS, find_setting
from failsim.scenario import ambiguities
from failsim.scenario.synonyms import BOOLEANS, fold
from failsim.scenario.times import UNITS, normalize_time, parse_time
from failsim.syntax import lazy_re as re
from failsim.syntax.note_wording import Weight
from failsim.syntax.yaml_document import YamlNode

_SWITCH = re.compile("Use|Interact|Remap|Require|Register|Publish|Enable|DynamicQuorum|NodeWeight")
"""Matches the names of the numbers that are on or off, apart from those in `SETTINGS`."""

_POWERSHELL_CONSTANTS = {"$true": True, "$false": False, "$null": None}

_ELLIPSIS = re.compile("(\\.\\.\\.|\u2026)$")


def read_property(name: str, typed: YamlNode, kind: str | None) -> YamlNode:
    """Read an entry of `properties`. `kind`: "number", "text" or "list"; None if the value is not simulated."""
    item = _read_powershell(typed, kind)
    match kind, item.value:
        case "number", str() | bool():
            item.value = _read_number(name, item.value)
            ambiguities.check_time(item, name, str(typed.value), normalize_time(str(typed.value)))
        case "list", list() | str():
            _read_names(name, item)
        case "text", int() | float() if name == "Description":
            item.value = item.padded or str(item.value)
            item.padded = ""
        case "text", dict() if name == "Description" and "type" not in item.value:  # such as `{Owner: Sales}`
            entries = ", ".join(f"{key}: {each}" for key, each in item.data().items())
            item.value = f"{{{entries}}}"
            item.keys = {}
        case None, bool():
            item.value = int(item.value)
        case None, float():  # such as a version
            item.value = str(item.value)
    return item


def read_parameter(name: str, typed: YamlNode, kind: str | None) -> YamlNode:
    """Read an entry of `parameters`. Its form gives its registry type, so a quoted number stays a REG_SZ."""
    item = _read_powershell(typed, kind)
    if isinstance(item.value, bool) and kind != "text":
        item.value = _read_number(name, item.value) if kind else int(item.value)
    elif item.is_text and not item.value.isdigit():
        setting = find_setting(name)
        if setting and SETTINGS[setting].holder is PRIVATE and SETTINGS[setting].unit:  # a time, such as `40s`
            return read_property(setting, typed, "number")
    return item


def _read_powershell(typed: YamlNode, kind: str | None) -> YamlNode:
    """Return a copy in which a constant such as `$true`, or a list such as `{Web, Mail}`, is its YAML equivalent."""
    item = copy(typed)
    match typed.value:
        case str(text) if typed.plain and kind != "text":
            item.value = _POWERSHELL_CONSTANTS.get(text.lower(), text)
        case dict(entries) if all(each.value is None for each in entries.values()):
            item.value = list(typed.keys.values())
            item.keys = {}
    return item


def _read_names(name: str, item: YamlNode) -> None:
    """Split `A, B` into a list. Warn about one that PowerShell has cut short, as in `{A, B, C, D...}`."""
    # A site's name can have a comma, and the loader reports one that is unknown.
    if item.is_text and "," in item.value and name != "PreferredSite":
        names = filter(None, map(str.strip, item.value.split(",")))
        item.value = [item.stand_in(each) for each in names]
    if item.is_text or not item.value:
        return

    *others, last = item.value
    if last.is_text and _ELLIPSIS.search(last.value):
        whole = _ELLIPSIS.sub("", last.value).strip()
        item.value = [*others, last.stand_in(whole)] if whole else others
        item.warn(
            f"properties.{name}",
            f"the list {name} is cut short, so only the names that it shows are simulated; "
            "run '$FormatEnumerationLimit = -1' in PowerShell, and copy it again",
            Weight.DOUBT,
        )


def _read_number(name: str, typed: str | bool) -> int | str | bool:
    """Return the number for quoted digits, a switch, a priority, an hour or a time, or else the value as typed."""
    text = str(typed)
    if re.fullmatch("-?[0-9]{1,10}", text):
        return int(text)
    words = SETTINGS[name].words if name in SETTINGS else {}
    if fold(text) in BOOLEANS and ("true" in words or _SWITCH.match(name)):
        return int(BOOLEANS[fold(text)])
    if words:
        return words.get(fold(text), typed)
    if name.startswith("FailbackWindow") and (hour := re.fullmatch("([0-9]{1,2})(:00){1,2}", text)):
        return int(hour[1])
    with suppress(KeyError, ValueError):
        count, rest = divmod(parse_time(text), UNITS[database.TIME_UNITS[name]])
        return typed if rest else count
    return typed
