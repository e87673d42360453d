"""Pasted `sp_configure` and `RECONFIGURE` are T-SQL, and the English verb is not."""

from __future__ import annotations

from functools import cache

import pytest

import failsim
from tests.support.clusters import SQL_INSTANCE

OPTION = "sp_configure 'max degree of parallelism', 4"
cluster = cache(SQL_INSTANCE.load)


def check(step):
    text = f"1. On OAK1, in Configuration Manager, add trace flag 1222.\n2. {step}\n"
    return failsim.check_procedure("ticket.txt", cluster(), text=text)


@pytest.mark.parametrize(
    "step",
    [
        f"In SSMS, run this query:\nEXEC {OPTION};\nRECONFIGURE;",
        f"In SSMS, run this query:\n\n    {OPTION}\n    GO\n    RECONFIGURE WITH OVERRIDE\n    GO",
        f"Run:\nUSE master;\nGO\nexec sys.{OPTION}\nreconfigure\ngo",
        f"Run:\nEXECUTE master.dbo.{OPTION}; RECONFIGURE;",
        f"Run:\n-- the new limit\nEXEC {OPTION};\nRECONFIGURE; -- apply it",
        "Run:\nEXEC sp_configure\n  @configname = N'max degree of parallelism',\n  @configvalue = 4;\nRECONFIGURE",
        f"Run this query:\n```sql\nEXEC {OPTION};\nRECONFIGURE;\n```",
        f"Run this query:\n```\n{OPTION};\nRECONFIGURE;\n```",
        f"In SSMS, run `EXEC {OPTION}; RECONFIGURE;`",
        f"Run `{OPTION}`, then run `RECONFIGURE`.",
        f"In SSMS, run: EXEC {OPTION}; RECONFIGURE;",
        f"In SSMS, run EXEC {OPTION};\nRECONFIGURE;",
        f"EXEC {OPTION};\n3. RECONFIGURE;",
        f"EXEC {OPTION};\n3. Run RECONFIGURE.",
    ],
)
def test_a_server_option_is_harmless(step):
    assert check(step).passed is True


@pytest.mark.parametrize(
    "step",
    [
        "Reconfigure the service.",
        "RECONFIGURE THE SERVICE",
        f"Run:\nEXEC {OPTION};\nReconfigure the listener.",
        f"Run:\nEXEC {OPTION};\nRECONFIGURE;\nSHUTDOWN;",
        f"Run:\nEXEC {OPTION};\nRECONFIGURE;\nEXEC dbo.ChangePort;",
        f"Run:\n```sql\nEXEC {OPTION};\nRECONFIGURE;\nALTER SERVER CONFIGURATION SET PROCESS AFFINITY CPU = AUTO;\n```",
        f"Run EXEC {OPTION} and then disable Named Pipes on OAK2.",
        f"EXEC {OPTION}; RECONFIGURE; then set the port to 1500 on OAK2",
        f"EXEC {OPTION}; set the port to 1500 on OAK2",
        f"EXEC {OPTION}; RECONFIGURE and set the port to 1500 on OAK2",
        "RECONFIGURE; disable Named Pipes on OAK2",
        "Run RECONFIGURE; update the port on OAK2.",
    ],
)
def test_another_change_beside_it_does_not_pass(step):
    assert check(step).passed is not True
