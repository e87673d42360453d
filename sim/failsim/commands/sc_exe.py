r"""Parser for `sc`: start, stop, query or configure a service on a local or remote node.

`sc` returns at once, whereas `net` waits until the service has stopped.

Sources:  learn.microsoft.com windows-commands sc-config, sc-description, sc-failure, sc-query; the `Start` values:
          fact 140 and the registry reference for CurrentControlSet\Services.
"""

from collections.abc import Sequence

from msgspec.structs import replace

from failsim.commands import arguments
from failsim.commands.arguments import Word, hint, show
from failsim.commands.net_exe import build_service_request, parse_start_mode
from failsim.commands.requests import Nothing, OnNode, Request, ServiceVerb, SetValue, Target
from failsim.registry import KeyPath, Value, physical
from failsim.registry.placeholders import unknown_value
from failsim.registry.values import Type
from failsim.syntax.reason import Reason

VERBS = {
    "start": ServiceVerb.START,
    "stop": ServiceVerb.STOP,
    "query": ServiceVerb.STATUS,
    "queryex": ServiceVerb.STATUS,
}
QUERY_VERBS = ("qc", "qdescription", "qfailure", "qtriggerinfo", "sdshow", "enumdepend", "getdisplayname", "getkeyname")
_SETTINGS = ("config", "failure", "failureflag", "description", "sdset", "privs", "sidtype", "triggerinfo")
UNMODELLED = (*_SETTINGS, "delete", "create", "pause", "continue", "control")
START = {"boot": 0, "system": 1, "auto": 2, "delayed-auto": 2, "demand": 3, "disabled": 4}


def parse(words: Sequence[Word], names: arguments.ClusterNames) -> Request:
    """Parse the arguments of `sc`. Raises CommandError."""
    rest = list(words)
    node = None
    if rest and rest[0].text.startswith("\\\\"):
        there = rest.pop(0)
        node = names.resolve_node(Word(there.text[2:].partition(".")[0], there.offset + 2))
    if not rest:
        return Nothing("USAGE: sc <server> [command] [service name] <option1> <option2>...")
    verb = rest.pop(0)
    command = verb.text.lower()
    if command in QUERY_VERBS or (not rest and command in ("query", "queryex")):
        return Nothing()
    known = (*VERBS, *QUERY_VERBS, *UNMODELLED)
    if command not in known:
        raise verb.error(f"unknown command {show('sc ' + verb.text)}{hint(verb.text, known)}")
    if not rest:
        raise verb.error(f"missing service name after 'sc {verb.text}'")
    if command == "config":
        return _config(rest[0], rest[1:], node)
    if command == "description" and len(rest) == 2:
        return SetValue(_target(rest[0], node), "Description", Value.sz(rest[1].text))
    if command == "failure" and rest[1:]:
        actions = unknown_value(Type.BINARY, " ".join(each.text.lower() for each in rest[1:]), "recovery actions")
        return SetValue(_target(rest[0], node), "FailureActions", actions)
    if command in UNMODELLED:
        problem = Reason.of("not-simulated.verb", what=f"'sc {verb.text}'", choices="start, stop, query or config")
        raise verb.error(problem, arguments.CommandErrorCode.NOT_MODELLED)
    request = build_service_request(VERBS[command], rest[0], names, force=False)
    if isinstance(request, Nothing):
        return request
    if isinstance(request, OnNode):
        mode = parse_start_mode(rest[1:] if command == "start" else ())
        return replace(request, node=node, wait=None, mode=mode)
    return replace(request, node=node)


def _config(service: Word, options: Sequence[Word], node: str | None) -> Request:
    """Parse `sc config SERVICE start= demand` (the space is optional) into a write to the service's key."""
    text = " ".join(option.text for option in options)
    name, _, value = text.partition("=")
    if name.strip().lower() != "start":
        raise service.error(Reason.of("not-simulated.sc-config"))
    kind = arguments.find_name(value.strip(), START)
    if kind is None:
        raise options[0].error(f"unknown start type {show(value.strip())}{hint(value, START)}")
    return SetValue(_target(service, node), "Start", Value.dword(START[kind]))


def _target(service: Word, node: str | None) -> Target:
    if not service.text or "\\" in service.text:
        raise service.error(f"invalid service name {show(service.text)}; it must not be empty or contain a backslash")
    return Target(physical(KeyPath.parse(f"SYSTEM\\CurrentControlSet\\Services\\{service.text}")), node)
