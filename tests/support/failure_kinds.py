"""A small scenario for each kind of failure, with the names that release 0.8.0 wrote to `roles.csv` for it."""

from tests.support.builder import do, fault, nodes, wait

KEY = r"HKLM\SOFTWARE\Shop"
SHOP = (
    nodes("A", "B", "C", release=2022)
    .checkpoint("Shop", "Web", KEY, Port=80)
    .resource("Shop", "Disk")
    .having(scenario="A failure")
)

_SET = f"reg add {KEY} /v Port /t REG_DWORD /d 1 /f"
EDIT = do(_SET, on="A", at="10s", as_="edit")
_OFFLINE_EDIT = SHOP.steps("Stop-ClusterResource Web", EDIT, "Start-ClusterResource Web")
_CRASH = SHOP.steps(fault("crash", "A", at="5s"))
_STOP = SHOP.steps("Stop-ClusterGroup Shop")
_UNFINISHED = "never completed, or was never run because of one that did not"

FAILING = {
    "fate": (_OFFLINE_EDIT.expect(writes={"edit": "kept"}), ["writes: edit"]),
    "cause": (_OFFLINE_EDIT.expect(writes={"edit": {"fate": "lost", "cause": "unsaved"}}), ["writes: edit"]),
    "masked write": (
        SHOP.steps("Stop-ClusterResource Web", EDIT, do(_SET.replace("/d 1", "/d 2"), on="A"))
        .steps("Start-ClusterResource Web")
        .expect(changes="survive"),
        ["writes: edit: superseded by a later change, but it would not have been kept otherwise", "writes: step 3"],
    ),
    "no write": (SHOP.steps(do(f"reg query {KEY}", as_="edit")).expect(writes={"edit": "kept"}), ["writes: edit"]),
    "rejected command": (
        SHOP.steps(do("Resume-ClusterNode B", as_="resume")).expect(changes="survive"),
        ["commands: resume: its command failed with ERROR_CLUSTER_NODE_NOT_PAUSED (5058): Resume-ClusterNode B"],
    ),
    "limits": (_CRASH.expect(roles={"Shop": {"max_downtime": "1s", "max_failovers": 0}}), ["roles: Shop"] * 2),
    "still down": (_STOP.expect(roles={"Shop": {"max_downtime": "1s", "online": True}}), ["roles: Shop"] * 2),
    "owner": (_CRASH.expect(roles={"Shop": {"node": "A"}}), ["resources: Web"]),
    "owner while down": (_STOP.expect(roles={"Shop": {"node": ["B", "C"]}}), ["resources: Web"]),
    "state of a role": (_STOP.expect(roles={"Shop": {"state": "Online"}}), ["resources: Web"]),
    "quorum and node": (_CRASH.expect(quorum="lost", nodes={"A": "Up"}), ["nodes: A", "quorum"]),
    "registry": (SHOP.steps(EDIT).expect(registry={"A": {KEY: {"Port": 2}}}), [rf"registry: A: {KEY}\Port"]),
    "registry text": (SHOP.expect(registry={"A": {KEY: {"Port": "a: expected b"}}}), [rf"registry: A: {KEY}\Port"]),
    "events and anomalies": (_CRASH.expect(events=[], anomalies=["torn-save"]), ["events", "anomalies"]),
    "in a step": (
        _STOP.steps({"expect": {"roles": {"Shop": {"state": "Online", "node": "B"}}}, "within": "3min"}),
        ["resources: Web", "roles: Shop"],
    ),
    "step that must fail": (SHOP.steps(do("Stop-ClusterGroup Shop", fails=True)), ["step 1"]),
    "unfinished steps": (
        SHOP.steps(wait("1min"), wait("1s")).having(until="10s"),
        [f"step 1 (wait) {_UNFINISHED}", f"step 2 (wait) {_UNFINISHED}"],
    ),
    "problem": (SHOP.having(problems=["the role Mail is missing"]).expect(quorum="kept"), ["the role Mail is missing"]),
    "problem with figures": (SHOP.having(problems=["Mail: expected 3, got 4"]).expect(quorum="kept"), ["Mail"]),
    "warning": (SHOP.steps("Resume-ClusterNode B").expect(quorum="kept"), ["warning (rejected)"]),
    "warning and failure": (
        SHOP.steps("Resume-ClusterNode B").expect(quorum="lost"),
        ["quorum", "warning (rejected)"],
    ),
}
