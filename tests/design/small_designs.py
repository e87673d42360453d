"""Small designs, and reviews with stated answers, which test a rule without the cost of a search."""

from msgspec.structs import replace

from failsim.api import load_designs
from failsim.design.failures import list_combinations
from failsim.design.results import Answer, Cell, Survival, Survives
from failsim.design.search import review
from tests.support.builder import Draft

SHARE = {"model": "NodeAndFileShareMajority", "witness": r"\\FS\Witness"}
MAJORITY, DISK_WITNESS, DISK_ONLY = {"model": "NodeMajority"}, {"model": "NodeAndDiskMajority"}, {"model": "DiskOnly"}
NT4 = {"release": None, "quorum": None, "profile": "nt4"}
SITES = {"East": ["A"], "West": ["B"]}
WITNESS_IN_EAST, WITNESS_APART = SITES | {"East": ["A", "witness"]}, SITES | {"Third": ["witness"]}
LAN = {"LAN": {"role": "mixed"}}
TWO_NETWORKS = LAN | {"WAN": {"role": "mixed"}}
MEASURED = {"resource_online": "1s", "resource_offline": "1s"}
KEY = r"HKLM\SOFTWARE\App"

NO = Answer(Survives.NO, reason="it is lost", can_fail=True)
CHANCE = Answer(Survives.CHANCE, reason="a tie", can_fail=True)
UNKNOWN = Answer(Survives.INCONCLUSIVE, reason="a limit")
NOT_YES = Answer(Survives.INCONCLUSIVE, reason="one run fails", can_fail=True)


def yes(seconds=10):
    return Answer(Survives.YES, round(seconds * 1_000_000))


def role(resource="Web", **settings):
    return {"resources": {resource: settings}}


def app(**settings):
    """Return the cluster settings for the role App, whose resource Web has these settings."""
    return {"groups": {"App": role(**settings)}}


def on_san(**storage):
    return app(resource="Data", type="Physical Disk") | {"storage": {"SAN": {"holds": ["Data"], **storage}}}


def replicas(**settings):
    return {"groups": {}, "sql_server": {"version": 2019, "availability_group": "App", **settings}}


TWO_ROLES = {"groups": {"App": role(), "Jobs": role("Queue")}}
TWO_DISKS = {"groups": {"App": role("Data", type="Physical Disk"), "Jobs": role("Logs", type="Physical Disk")}}


def document(nodes="AB", registry=None, **settings):
    """Each letter is a node. None removes a default setting."""
    cluster = {"release": 2022, "nodes": list(nodes), "quorum": SHARE} | app() | settings
    return Draft().cluster(**cluster).having(registry=registry or {"all": {KEY: {"Installed": 1}}})


def design(**settings):
    return load_designs(document(**settings))[0]


def failure(of, name):
    return next(each for each in list_combinations(of) if str(each) == name)


def searched(*names, **settings):
    """Return the real review of these failures."""
    return review(design(**settings), only=lambda each: str(each) in names)


def stated(answers, *, others=None, **settings):
    """Return a review with these answers for App, by failure. Other failures get `others`, or are not tried."""
    of = design(**{"timing": MEASURED} | settings)  # so that no run adds a range to the answers
    combinations = {str(each): each for each in list_combinations(of)}
    cells = (
        Cell(
            combinations[name],
            {each: answer if each == "App" else yes() for each in of.roles},
            replace(answer, downtime=None),
        )
        for name, answer in (dict.fromkeys(combinations, others) | answers).items()
        if answer
    )
    return Survival(of, tuple(cells))
