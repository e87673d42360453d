"""A cluster of three nodes with one role, and readers for the result of a run on it."""

from failsim.history import events
from tests.support.builder import Draft
from tests.support.runs import run_once

WEB = {"resources": {"App": {}}}
PINNED = {"resources": {"App": {"possible_owners": ["N1"]}}}
FAILS_BACK = {"preferred_owners": ["N2"], "properties": {"AutoFailbackType": 1}, **WEB}
RIVALS = {
    "properties": {"ClusterEnforcedAntiAffinity": 1},
    "groups": {
        role: {"owner": owner, "properties": {"AntiAffinityClassNames": ["a"]}, "resources": {name: {}}}
        for role, owner, name in (("Web", "N1", "App"), ("Rival", "N2", "Other"))
    },
}


def build(*steps, web=WEB, until="3h", **cluster):
    cluster = {"release": 2022, "nodes": ["N1", "N2", "N3"], "groups": {"Web": web}} | cluster
    return Draft().cluster(**cluster).steps(*steps).having(until=until)


def run(*steps, **settings):
    return run_once(build(*steps, **settings))


def errors(result):
    ended = (event for event in result.history if isinstance(event, events.Command | events.Completed))
    return [event.error.name.removeprefix("ERROR_") for event in ended if event.error]


def node_states(result):
    changes = (event for event in result.history if isinstance(event, events.NodeState))
    return dict.fromkeys(result.begin.nodes, "Up") | {event.node: event.state for event in changes}


def place(result, resource="App"):
    return result.resources[resource]["node"], result.resources[resource]["state"]
