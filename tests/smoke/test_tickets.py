"""Corrected wrong passes: tickets and pasted commands."""

from tests.smoke.tables import FAIL, INCONCLUSIVE, Command, Ticket, each_row, scenario, slow

WRONG_PASSES = {
    "a loss in the step after a code block that ends with exit": Ticket(
        """
        Run:
        ```powershell
        <other edit>
        exit
        ```
        Then:
        ```powershell
        <unsafe edit>
        ```
        """,
        FAIL,
        "unprotected",
    ),
    "a loss in pasted commands after exit": Ticket(
        r"""
        PS C:\> <other edit>
        PS C:\> exit
        PS C:\> $idle = 1
        PS C:\> <unsafe edit>
        """,
        FAIL,
        "unprotected",
    ),
    "a loss in the second part of a pasted script, after exit 0": Ticket(
        """
        $idle = 1
        <other edit>
        exit 0
        <unsafe edit>
        """,
        FAIL,
        "unprotected",
    ),
    "an edit on the same pasted line as a start that does not wait": Ticket(
        r"""
        cluster res Svc /off
        cluster res Svc /on /wait:0 & reg add HKLM\SOFTWARE\App /v Port /d 81 /f
        """,
        FAIL,
        "pending-edit",
    ),
    "a pasted command that reported an error": Ticket(
        r"""
        PS C:\> <edit>
        Set-ItemProperty : Der Zugriff ist nicht erlaubt.
        """,
        INCONCLUSIVE,
        "unsupported-command",
        "this command failed",
    ),
    "a pasted -Drain:$false as a drain": Ticket(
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
    "an unset variable in a ticket": Ticket(
        """
        Hi team,
        1. On A, run: Set-ItemProperty <key> -Name Port -Value $port
        """,
        INCONCLUSIVE,
        "unknown-value",
    ),
    "an unclear sentence while the resource is offline": Ticket(
        """
        1. On A, run: <edit>
        2. Take Svc offline.
        3. Dana does her usual magic.
        4. Bring Svc online.
        """,
        INCONCLUSIVE,
        "unsupported-command",
        "Svc is not online",
    ),
    "a backout that edits a passive node": Ticket(
        """
        1. On A, run: <edit>

        Backout: on B, set Port back to 80.
        """,
        FAIL,
        "wrong-node",
    ),
    "a change without data": Ticket(
        r"""
        1. On A, run: <other edit>
        2. Change Port in HKLM\SOFTWARE\App.
        """,
        INCONCLUSIVE,
        "unsupported-command",
        "Change Port",
    ),
    "a table that would take the columns of an earlier one": Ticket(
        r"""
        On A, in HKLM\SOFTWARE\App:

        | Name | New value |
        |---|---|
        | Port | 81 |

        Previous values:

        | Port | 80 |
        """,
        INCONCLUSIVE,
        "unsupported-command",
        "no header row",
    ),
    "a ticket that reports an outage": Ticket(
        """
        Svc has failed and does not start.
        1. On A, run: <edit>
        2. Bring App online.
        """,
        INCONCLUSIVE,
        "unsupported-command",
        "Svc is Online on A",
    ),
    "a drain on the first line": Ticket(
        """
        Drain A.
        1. On A, run: <edit>
        """,
        FAIL,
        "wrong-node",
    ),
    "a backout below a condition without a colon": slow(
        Ticket(
            """
        1. On A, run: <edit>
        2. Restart App.

        If the role will not start
        - Set Port back to 80.
        - Bring App online.
        """,
            FAIL,
            "offline-edit",
        )
    ),
    "an edit after a sentence that ends a remote session": Ticket(
        """
        1. Move App to B.
        2. Enter-PSSession B
        3. Exit the session.
        4. <edit>
        """,
        FAIL,
        "wrong-node",
    ),
    "a node that is resumed on another day": Ticket(
        """
        1. On A, run: <edit>
        2. Suspend-ClusterNode B
        3. Resume B tomorrow.
        """,
        INCONCLUSIVE,
        "unsupported-command",
        "Resume B tomorrow",
    ),
    "an Ansible playbook as a ticket": Command(
        "runbook play.yml --cluster cluster.yaml",
        2,
        "Ansible",
        files={"play.yml": "- hosts: B\n  tasks:\n    - win_regedit: {name: Port}", "cluster.yaml": scenario()},
    ),
}


@each_row(WRONG_PASSES)
def test_no_longer_passes(row):
    row.verify()
