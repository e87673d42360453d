"""Corrected wrong passes: pasted commands."""

from tests.smoke.tables import FAIL, INCONCLUSIVE, Command, Pasted, each_row, scenario

WRONG_PASSES = {
    "a loss in the step after a code block that ends with exit": Pasted(
        """
        ```powershell
        <other edit>
        exit
        ```
        ```powershell
        <unsafe edit>
        ```
        """,
        FAIL,
        "unprotected",
    ),
    "a loss in pasted commands after exit": Pasted(
        r"""
        PS C:\> <other edit>
        PS C:\> exit
        PS C:\> $idle = 1
        PS C:\> <unsafe edit>
        """,
        FAIL,
        "unprotected",
    ),
    "a loss in the second part of a pasted script, after exit 0": Pasted(
        """
        $idle = 1
        <other edit>
        exit 0
        <unsafe edit>
        """,
        FAIL,
        "unprotected",
    ),
    "an edit on the same pasted line as a start that does not wait": Pasted(
        r"""
        cluster res Svc /off
        cluster res Svc /on /wait:0 & reg add HKLM\SOFTWARE\App /v Port /d 81 /f
        """,
        FAIL,
        "pending-edit",
    ),
    "a pasted command that reported an error": Pasted(
        r"""
        PS C:\> <edit>
        Set-ItemProperty : Der Zugriff ist nicht erlaubt.
        """,
        INCONCLUSIVE,
        "unsupported-command",
        "may have failed",
    ),
    "a pasted -Drain:$false as a drain": Pasted(
        r"""
        Suspend-ClusterNode A -Drain:$false
        reg add \\B\HKLM\SOFTWARE\App /v Port /d 81 /f
        """,
        FAIL,
        "wrong-node",
    ),
    "an unset variable in pasted commands": Command(
        "runbook change.txt --cluster cluster.yaml",
        2,
        "'$port' is not set",
        files={"change.txt": "Set-ItemProperty <key> -Name Port -Value $port", "cluster.yaml": scenario()},
    ),
    "an unset variable beside other text": Pasted(
        """
        Hi team,
        1. On A: Set-ItemProperty <key> -Name Port -Value $port
        """,
        INCONCLUSIVE,
        "unknown-value",
    ),
    "a step that is written as a sentence": Pasted(
        """
        1. Page the on-call DBA to do the switchover.
        2. <edit>
        """,
        INCONCLUSIVE,
        "unsupported-command",
        "not a command",
    ),
    "a sentence that cmd.exe would accept": Pasted(
        """
        move App to B
        <edit>
        """,
        INCONCLUSIVE,
        "unsupported-command",
        "not a command",
    ),
    "a backout that is written as a sentence": Pasted(
        """
        1. On A: <edit>

        Backout: on B, set Port back to 80.
        """,
        INCONCLUSIVE,
        "unsupported-command",
        "Backout",
    ),
    "an Ansible playbook as a procedure": Command(
        "runbook play.yml --cluster cluster.yaml",
        2,
        "Ansible",
        files={"play.yml": "- hosts: B\n  tasks:\n    - win_regedit: {name: Port}", "cluster.yaml": scenario()},
    ),
}


@each_row(WRONG_PASSES)
def test_no_longer_passes(row):
    row.verify()
