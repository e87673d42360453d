"""A small cluster for tables of scenarios, and short forms of their results. Times are in seconds.

Node A owns both roles. In role G, App has a checkpoint on `KEY`, and depends on Base. Role H has only Web.
A start or stop takes 1 s, a script's command takes 10 ms, and a silent node is removed after 20 heartbeats.
"""

from failsim.history import events
from tests.support.builder import Draft
from tests.support.runs import run_once

KEY, PS_KEY = r"HKLM\SOFTWARE\App", r"HKLM:\SOFTWARE\App"
EDIT = f"Set-ItemProperty {PS_KEY} Port 81"
SECOND = 1_000_000
SCENARIO_KEYS = ("registry", "until", "expect", "operator", "cases", "may", "failure_rates")


def build(*steps, app=None, web=None, role=None, timing=None, **settings):
    """Return a scenario. A step may be just a command.

    `app`, `web` and `role` add to App, Web and H. Each other setting is a key of the scenario or of its cluster.
    """
    checkpointed = {"depends_on": ["Base"], "checkpoints": [r"SOFTWARE\App"], **(app or {})}
    groups = {
        "G": {"owner": "A", "resources": {"Base": {}, "App": checkpointed}},
        "H": {"owner": "A", "resources": {"Web": web or {}}, **(role or {})},
    }
    timing = {"heartbeats_missed": 20, **(timing or {})}
    sections = {key: settings.pop(key) for key in SCENARIO_KEYS if key in settings}
    cluster = {"release": 2022, "nodes": ["A", "B", "C"], "groups": groups, "timing": timing} | settings
    return Draft().cluster(**cluster).having(**{"registry": {"all": {KEY: {"Port": 80}}}} | sections).steps(*steps)


def run(*steps, choices=None, **settings):
    return run_once(build(*steps, **settings), choices=choices)


def run_procedure(*lines, **settings):
    """Run a PowerShell script on node A, whose changes must survive."""
    return run(script(*lines), **{"expect": {"changes": "survive"}, **settings})


def script(*lines, **keys):
    return {"script": "\n".join(lines), "on": "A", **keys}


def select(result, kind, **fields):
    """Return the events of a class whose fields have these values."""
    found = (event for event in result.history if isinstance(event, kind))
    return [event for event in found if all(getattr(event, name) == value for name, value in fields.items())]


def times(result, kind, **fields):
    return [event.at / SECOND for event in select(result, kind, **fields)]


def answers(result):
    """Return the last event of each command, which has its exit code, error and output."""
    completed = {event.command: event for event in select(result, events.Completed)}
    return [completed.get(event.id, event) for event in select(result, events.Command)]


def errors(result):
    return [answer.error and answer.error.name.removeprefix("ERROR_") for answer in answers(result)]


def state(result, resource):
    return "{state} on {node}".format(**result.resources[resource])


def moves(result, role):
    return [(event.at / SECOND, event.owner) for event in select(result, events.GroupOwner, group=role)]


def outages(result, role):
    found = result.availability.roles[role].outages
    return [(outage.start / SECOND, outage.end and outage.end / SECOND) for outage in found]


def fates(result):
    return [f"{write.fate} ({write.cause})" if write.cause else str(write.fate) for write in result.writes]
