"""The script checker: everything behind `failsim runbook`.

    runbook/                     builds scenarios from a script and a cluster, searches its cases, and corrects it
    report/                      shows the result: terminal, web page and CI formats
    powershell/, batch/, tsql/   one interpreter for each shell
    pasted/                      reads and runs commands that are pasted from a console

This package lies above the simulator. A scenario's `script:` and `do:` steps also need the interpreters, so
`scenario.script_loader` imports them on demand, and the driver talks to them through `scenario.script_protocol`.
"""
