"""A cluster with keys inside and outside its checkpoint, and the search for a script's fix."""

import failsim
from failsim.scripts.runbook.fix import find_correction
from tests.support.builder import nodes

CLUSTER = (
    nodes("ALDER", "BIRCH", profile="wsfc")
    .resource("Quotes Role", "Quotes", type="Generic Service")
    .checkpoint("Quotes Role", "Quotes", r"SOFTWARE\Lark\Quotes", Port=80)
    .key(r"SOFTWARE\Lark\Trace", Level=1, File="a")
    .key(r"SOFTWARE\Lark\Host", Id=7)
)
TRACE, QUOTES, HOST = (rf"HKLM:\SOFTWARE\Lark\{name}" for name in ("Trace", "Quotes", "Host"))
SET, PORT = f"Set-ItemProperty {TRACE} File", f"Set-ItemProperty {QUOTES} Port 1"
ADD, KEY = r"reg add HKLM\SOFTWARE\Lark\Trace /v File /f /d", r"HKLM\SOFTWARE\Lark\Quotes"


def fix(file, text, description=CLUSTER, **options):
    cluster = description.load()
    return find_correction(text, lambda other: failsim.runbook(file, cluster, text=other, **options))
