"""Check a script on a cluster with two roles, and capture the terminal output."""

import io
from functools import cache

import failsim
from failsim.report.console.terminal import console
from tests.support.builder import Draft, nodes

CLUSTER = (
    nodes("A", "B", release=2019)
    .role("G", owner="A")
    .checkpoint("G", "App", r"SOFTWARE\App", Port=80)
    .role("H", owner="A")
    .checkpoint("H", "Other", r"SOFTWARE\Other", Port=81)
)
WITHOUT_OLD_DATA = Draft(cluster=CLUSTER["cluster"]).key(r"SOFTWARE\App").key(r"SOFTWARE\Other", Port=81)
STOP, START = "Stop-ClusterResource App", "Start-ClusterResource App"
EDIT, UNDO = (rf"Set-ItemProperty HKLM:\SOFTWARE\App Port {port}" for port in (8080, 80))


@cache
def cluster():
    return CLUSTER.load()


def check(*lines, **options):
    return failsim.check_procedure("a.ps1", cluster(), text="\n".join(lines), **options)


def shown(result):
    out = io.StringIO()
    result.show(console(out, width=400))
    return " ".join(out.getvalue().split())
