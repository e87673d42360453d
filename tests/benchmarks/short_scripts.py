"""The CPU time of `failsim runbook` on short scripts, against release f3879c73, which tried fewer failures.

    python -m tests.benchmarks.short_scripts [ROUNDS [WORD ...]]    # in a clone with its history; a WORD selects rows

The two versions run in turn, and each row has the median ratio. Printed, never asserted. Needs a POSIX system.
"""

import io
import subprocess
import sys
import tempfile
import zipfile
from pathlib import Path
from statistics import median

from tests.benchmarks.cpu_time import time_runbook
from tests.benchmarks.speed import CLUSTER, EDIT, START, STOP
from tests.library import ROOT

RELEASE = "f3879c73"

CAREFUL = r"""$ErrorActionPreference = 'Stop'
$key = 'HKLM:\SOFTWARE\Contoso\Spooler'
try {
    if ((Get-ClusterResource Spooler).State -ne 'Online') { throw 'Spooler is not online' }
    $owner = (Get-ClusterGroup 'Print Group').OwnerNode.Name
    Invoke-Command -ComputerName $owner {
        Set-ItemProperty $using:key -Name Port -Value 8080
        Set-ItemProperty $using:key -Name Workers -Value 8
    }
    Start-Sleep 30
    Stop-ClusterResource Spooler
    Start-ClusterResource Spooler
} catch {
    Write-Error "Failed: $_"
    exit 1
}
"""
UNDO = STOP + EDIT.replace("8080", "80") + START
ROLLBACK = f"{STOP}{EDIT}try {{ {START.strip()} -ErrorAction Stop }} catch {{\n{UNDO}}}\n"
LOOP = "foreach ($i in 1..100) {\n" + EDIT.replace("Port", '"Port$i"') + "}\n"

ROWS = {
    "a straight script": (f"{EDIT}Start-Sleep 30\n{STOP}{START}", 0),
    "a careful script": (CAREFUL, 0),
    "a rollback, with the search for a fix": (ROLLBACK, 1),
    "100 writes in a loop": (LOOP, 0),
}
"""Each script and its exit code."""


def main(rounds: str = "11", *words: str) -> None:
    archive = subprocess.check_output(["git", "archive", "--format=zip", RELEASE, "sim/failsim"], cwd=ROOT)
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        zipfile.ZipFile(io.BytesIO(archive)).extractall(folder)
        (folder / "cluster.yaml").write_text(CLUSTER, encoding="utf-8")
        arguments, sources = ["change.ps1", "--cluster", "cluster.yaml", "--jobs", "1"], (folder / "sim", ROOT / "sim")
        for row, (text, exit_code) in ROWS.items():
            if words and not any(word in row for word in words):
                continue
            (folder / "change.ps1").write_text(text, encoding="utf-8")
            # The first round is left out, because it compiles the modules.
            _, *times = (
                [time_runbook(arguments, folder, exit_code, source) for source in sources]
                for _ in range(int(rounds) + 1)
            )
            old, new = map(median, zip(*times, strict=True))
            ratio = median(now / then for then, now in times)
            print(f"{row}: {old:.2f} s then, {new:.2f} s now, {ratio:.2f} times", flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
