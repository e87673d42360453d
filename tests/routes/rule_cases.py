"""A cluster that leaves nothing to an assumption, and the steps that the tables of the rule combine."""

from tests.support.builder import do, fault, nodes

TIMES = {"resource_online": "5s", "resource_offline": "2s"}
WITNESS = {"model": "CloudWitness", "witness": "account"}


def shop(*names, **settings):
    """The role Shop on A. A setting that is None is omitted."""
    stated = {"release": 2022, "quorum": WITNESS, "timing": TIMES | {"node_boot": "1min"}} | settings
    return nodes(*names or "AB", **stated).checkpoint("Shop", "Till", r"SOFTWARE\Shop", Port=80)


def edit(**settings):
    return do(r"Set-ItemProperty HKLM:\SOFTWARE\Shop Port 81", **{"on": "A"} | settings)


SHOP = shop()
CRASH = fault("crash", "A")
STOP = "Stop-ClusterGroup Shop"
START = "Start-ClusterGroup Shop"
MOVE = "Move-ClusterGroup Shop -Node B"
RESTART = do(STOP, at="20s"), do(START, at="50s")

RACE = SHOP.steps(*RESTART, edit(at={"between": ["1s", "100s"]})).expect(changes="survive")
"""Its default timing keeps the edit, and others lose it."""
