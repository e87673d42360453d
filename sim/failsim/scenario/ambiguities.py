"""Finds input that has two meanings.

A loader of such input calls `YamlNode.warn` on its own copy of the node. `notes.read_origin` collects the warnings,
and `input_errors` decides which are errors. Each says how to write the line plainly.
"""

from collections.abc import Collection, Iterator
from difflib import get_close_matches

from failsim.history.notes import AMBIGUOUS_INPUT
from failsim.registry.lookup import HKLM_PREFIX
from failsim.scenario.loading.source import as_item_list
from failsim.scenario.times import parse_time
from failsim.syntax import lazy_re as re
from failsim.syntax.yaml_document import YamlNode, quoted

DEFAULT_NODE = "on"
DISK_LOSS = "fault: disk-loss"
DISK_LOSS_PROBLEM = (
    "'disk-loss' crashes the node and replaces its system disk; if you mean that, write 'system-disk-loss'. "
    "For a shared disk, use 'fault: unavailable' with 'storage'"
)

IF_EXACT = f"If it is exact, add 'accept_warnings: [{AMBIGUOUS_INPUT}]'"
"""For a name or a text that has no other spelling."""

REPEAT_INTERVALS = ("witness_check", "witness_restart", "database_checkpoint")

# `N1 N2`, `N1/N2`, `N1..4` or `N1-N4`.
_SEVERAL_NODES = re.compile(r"(?i)\w[\s,;/|&+]+\w|\d\.\.|^(.*\D)\d+-\1\d+$")
# `2` or `N1-4`, which can be real names if there are others.
_NODE_COUNT = re.compile(r"\d+|\D+0?1-\d+")
# A command that takes a node out of service or kills a process, with switches but without the name of a node.
STOPS_LOCAL_NODE = re.compile(
    r"(?i)((Restart|Stop)-Computer|(Stop|Suspend)-ClusterNode|shutdown(\.exe)?"
    r"|(net stop|sc(\.exe)? stop|(Stop|Restart)-Service( -Name)?) clussvc)(\s+([-/]\w+(:\$\w+)?|\d+))*\s*"
    r"|taskkill(?!.*\s[-/]s\s).*"
)


def check_default_node(step: YamlNode) -> None:
    """Warn about a `do:` step that stops a node or process, but names no node. The first may not own the role."""
    for line in () if step.get("on") else as_item_list(step.value["do"]):
        if line.is_text and STOPS_LOCAL_NODE.fullmatch(line.value):
            problem = f"{quoted(line.value.strip())} does not say on which node it acts"
            step.warn(DEFAULT_NODE, f"{problem}; add 'on: NODE' or 'on: {{owner_of: ROLE}}'")


def check_time(item: YamlNode, key: str, typed: str, time: str) -> None:
    """Warn about a time that has another likely meaning. `time`: its standard spelling."""
    units = re.findall(r"(?i)\d\s*([^\W\d_]+)", typed)
    try:
        scales = [parse_time(f"1{unit}") for unit in units]
    except ValueError:
        return  # the validator reports it
    if re.search(r"(?i)\d\s*(y|yrs?|years?)[\s,]*(and )?\d+\s*m(?![a-z])|\d\s*m[\s,]*\d+\s*[dw]", typed):
        fix = "write months as days, such as 30d, and minutes as min"
    elif scales != sorted(set(scales), reverse=True):
        fix = "write one time instead of this sum, or a range as {between: [5s, 10s]}"
    # Nobody gives an MTBF or milliseconds to three decimal places.
    elif key != "mtbf" and re.search(r"(?<![\d.,])[1-9]\d{0,2},\d{3}(?![\d.,])", typed) and "ms" not in time:
        fix = "remove the comma, or replace it with a decimal point"
    elif re.search(r"(?<![\d.,])[1-9]\d{0,2}\.\d{3}ms", time) and typed != time:
        fix = "remove the point if it separates thousands"
    else:
        return
    item.warn(key, f"{quoted(typed)} can mean {time} or another time; {fix}")


def check_node_names(names: YamlNode, *, is_complete: bool) -> None:
    """Warn about a name that looks like several nodes. `is_complete`: the list has all nodes of the cluster."""
    is_alone = is_complete and len(names.value) == 1
    for name in names.value:
        if _SEVERAL_NODES.search(str(name.value)) or (is_alone and _NODE_COUNT.fullmatch(str(name.value))):
            name.warn("nodes", f"{quoted(name.value)} can be one node or several; separate names with commas: [N1, N2]")


def check_bare_names(mapping: YamlNode) -> None:
    """Warn about a name without a colon, as in `{Port: 80, Debug}`, in a mapping where null means "must not exist".

    Two forms are left to the validator, because an expectation could pass wrongly. `{Port:80}` names a value that never
    exists, and `{Server: DB,1533}` expects only the first part of its value.
    """
    after_comma = None
    for name, item in mapping.items():
        is_split = mapping.keys[name].place(0) == after_comma
        after_comma = item.line, item.column + len(str(item.value)) + 1
        if item.lacks_colon and not is_split and not re.search(r":(?!\\)", name):
            item.lacks_colon = False
            fix = "add its value, or ': null' if it must not exist. If it is part of the previous value, quote that"
            item.warn(name, f"{quoted(name)} has no value; {fix}")


def find_near_miss(typed: str, known: Collection[str]) -> str | None:
    """Return the known name of which this one is probably a misspelling."""
    folded = {name.lower(): name for name in known}
    close = [] if typed.lower() in folded else get_close_matches(typed.lower()[:200], folded, n=1, cutoff=0.84)
    return folded[close[0]] if close else None


def check_resource_type(item: YamlNode, name: str, known: Collection[str]) -> None:
    if meant := find_near_miss(name, known):
        item.warn("type", f"unknown resource type {quoted(name)}; did you mean '{meant}'? {IF_EXACT}")


def check_registry_keys(section: YamlNode) -> None:
    """Warn about a value that has different data under two spellings of its key."""
    earlier: dict[tuple[str, str], object] = {}
    for key, values in section.items():
        for name in values.keys:
            value = values.value[name]
            identity = (HKLM_PREFIX.sub("", key).rstrip("\\").lower(), name.lower())
            if earlier.setdefault(identity, value.data()) != value.data():
                problem = f"key {quoted(key)} is listed twice, with different data for {quoted(name)}"
                value.warn("registry", f"{problem}; remove one of them")


def list_discarded_settings(section: str, stated: YamlNode, replacement: YamlNode) -> Iterator[str]:
    """Yield the settings in a section of `cluster:` that an entry of the matrix leaves out, perhaps by mistake."""
    # Another layout of sites is complete, and another quorum model has its own witness.
    for name in () if section == "sites" else stated.keys:
        if name not in replacement.keys and not (name.startswith("witness") and _has_other_model(stated, replacement)):
            yield name


def _has_other_model(stated: YamlNode, replacement: YamlNode) -> bool:
    return replacement.data().get("model") not in (None, stated.data().get("model"))
