"""The kinds of row in the tables of this folder, and the cluster that most rows use.

To add a corrected wrong pass, add a row to the table of its subject. The row's name says what used to pass.
"""

import json
import re
import shlex
from functools import cache
from pathlib import Path
from textwrap import dedent

import pytest
from click.testing import CliRunner

import failsim
from failsim.cli import main

FAIL, INCONCLUSIVE = False, None
"""The values of a result's `passed`."""

SERVICE = {"checkpoints": [r"SOFTWARE\App"], "parameters": {"ServiceName": "AppSvc"}}
REGISTRY = {"all": {r"HKLM\SOFTWARE\App": {"Port": 80, "Workers": 4}, r"HKLM\SOFTWARE\Agent": {"Level": 1}}}
CLOUD_WITNESS = {"model": "CloudWitness", "witness": "account"}
NO_WITNESS = {"model": "NodeMajority"}


def cluster(nodes="AB", registry=REGISTRY, **settings):
    """Return a cluster in which node A owns the role App. Its resource Svc checkpoints the key App, but not Agent."""
    usual = {"release": 2022, "nodes": list(nodes), "groups": app(Svc=SERVICE)}
    return {"cluster": usual | settings, "registry": registry}


def app(**resources):
    """Return the `groups` of a cluster whose only role, App, has these resources."""
    return {"App": {"owner": "A", "resources": resources}}


def sql_cluster(nodes="AB", sql_server=None, **settings):
    """Return a cluster with SQL Server 2019, by default as the failover cluster instance VS\\PAY."""
    instance = sql_server or {"instance": "PAY", "network_name": "VS", "checkpoints_on": "sql-server"}
    return {"cluster": {"release": 2022, "nodes": list(nodes), "sql_server": {"version": 2019} | instance, **settings}}


CLUSTER = cluster()

POWERSHELL = {
    "<key>": r"HKLM:\SOFTWARE\App",
    "<edit>": r"Set-ItemProperty HKLM:\SOFTWARE\App Port 81",
    "<undo>": r"Set-ItemProperty HKLM:\SOFTWARE\App Port 80",
    "<other edit>": r"Set-ItemProperty HKLM:\SOFTWARE\App Workers 8",
    "<stop>": "Stop-ClusterResource Svc",
    "<start>": "Start-ClusterResource Svc",
    "<unsafe edit>": r"Set-ItemProperty HKLM:\SOFTWARE\Agent Level 2",
    "<sql key>": r"HKLM:\SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL15.PAY\MSSQLServer",
}
BATCH = {
    "<key>": r"HKLM\SOFTWARE\App",
    "<edit>": r"reg add HKLM\SOFTWARE\App /v Port /t REG_DWORD /d 81 /f",
    "<undo>": r"reg add HKLM\SOFTWARE\App /v Port /t REG_DWORD /d 80 /f",
    "<other edit>": r"reg add HKLM\SOFTWARE\App /v Workers /t REG_DWORD /d 8 /f",
    "<unsafe edit>": r"reg add HKLM\SOFTWARE\Agent /v Level /t REG_DWORD /d 2 /f",
    "<stop>": "cluster res Svc /offline /wait",
    "<start>": "cluster res Svc /online /wait",
}
"""Abbreviations for the commands that most rows share. A `.cmd` file gets those of `BATCH`.

`<unsafe edit>` changes one node only, so it is `unprotected`. Use it to show that a branch is checked: it costs a third
of an offline edit.
"""


def expand(text, file=""):
    """Remove the indentation of a row's text, and spell out its abbreviations."""
    text = dedent(text).lstrip("\n")
    for abbreviation, command in (BATCH if file.endswith(".cmd") else POWERSHELL).items():
        text = text.replace(abbreviation, command)
    return text


def scenario(text="", cluster=CLUSTER):
    """Return a scenario file that has the cluster, followed by the sections in `text`."""
    return "".join(f"{section}: {json.dumps(content)}\n" for section, content in cluster.items()) + expand(text)


load_once = cache(failsim.loads)


def reg_file(*lines):
    return "\n".join(("Windows Registry Editor Version 5.00", "", *lines, ""))


def collected(ports, **more):
    """Return the files of a collected cluster in which A owns Svc. `ports` has the value Port of each export."""
    resource = {"Name": "Svc", "Type": "Generic Service", "OwnerGroup": "App", "State": "Online"}
    description = {
        "nodes": [{"Name": "A"}, {"Name": "B"}],
        "groups": [{"Name": "App", "OwnerNode": "A"}],
        "resources": [resource | {"RegistryCheckpoints": [r"SOFTWARE\App"], "Parameters": {"ServiceName": "AppSvc"}}],
    }
    files = {"collected/cluster.json": json.dumps(description | more)}
    for name, port in ports.items():
        values = f'"Port"=dword:{port:08x}', '"Token"="(masked 0A1B)"'
        files[f"collected/{name}"] = reg_file(r"[HKEY_LOCAL_MACHINE\SOFTWARE\App]", *values)
    return files


def write_files(files):
    for name, text in files.items():
        Path(name).parent.mkdir(parents=True, exist_ok=True)
        Path(name).write_text(expand(text, name), encoding="utf-8", newline="\n")


def call(line):
    """Run a `failsim` command line in this process. Return its exit code and its output, without line wrapping."""
    result = CliRunner().invoke(main, shlex.split(line), prog_name="failsim", catch_exceptions=False)
    return result.exit_code, re.sub(r"\s+", " ", result.output)


def each_row(table):
    """Run a test once for each row of a table, under the row's name."""
    return pytest.mark.parametrize("row", table.values(), ids=table.keys())


def slow(row):
    """Mark a row that takes more than about 0.15 s."""
    return pytest.param(row, marks=pytest.mark.slow)


class Script:
    """A script, its verdict, and the rule id of the finding that decides it. `options` go to `check_procedure`.

    `message` is a part of that finding's message, for a rule that has many causes.
    """

    def __init__(self, text, verdict, rule, message="", *, file="change.ps1", cluster=CLUSTER, files=None, **options):
        self.verdict, self.rule, self.message = verdict, rule, message
        self.file, self.cluster, self.options = file, cluster, options
        self.files = {file: text} | (files or {})

    def run(self):
        write_files(self.files)
        cluster = load_once(scenario(cluster=self.cluster)) if isinstance(self.cluster, dict) else self.cluster
        return failsim.check_procedure(self.file, cluster, **self.options)

    def verify(self):
        result = self.run()
        assert result.passed is self.verdict, result.reasons
        assert any(each.id == self.rule and self.message in each.message for each in result.findings()), result.reasons


class Batch(Script):
    """A batch file."""

    def __init__(self, *arguments, **options):
        super().__init__(*arguments, file="change.cmd", **options)


class Pasted(Script):
    """Pasted commands."""

    def __init__(self, *arguments, **options):
        super().__init__(*arguments, file="change.txt", **options)


class Run:
    """A scenario without its cluster, the verdict of `failsim.run`, and a part of the reason for that verdict."""

    function = "run"

    def __init__(self, text, verdict, reason, cluster=CLUSTER, files=None, **options):
        self.verdict, self.reason, self.options = verdict, reason, options
        self.files = {"scenario.yaml": scenario(text, cluster)} | (files or {})

    def run(self):
        write_files(self.files)
        return getattr(failsim, self.function)("scenario.yaml", **self.options)

    def verify(self):
        result = self.run()
        assert result.passed is self.verdict, result.reasons
        assert self.reason in "\n".join(self.explain(result))

    def explain(self, result):
        """Yield the reasons for the verdict, and those of the outages, because "found down" names no cause."""
        yield from result.reasons
        availability = result.to_json()["availability"]
        for role in availability["roles"].values():
            for outage in role["outages"]:
                yield f"{outage['cause']}: {outage['reason']}"
                yield from (f"{each['node']}: {each['kind']}" for each in outage.get("obstacles", ()))
        yield from (f"lost quorum: {loss['reason']}" for loss in availability["quorum_losses"])


class Check(Run):
    """The same for `failsim.check`."""

    function = "check"

    def explain(self, result):
        return result.reasons


class Sweep(Check):
    """The same for `failsim.sweep`."""

    function = "sweep"


class Command:
    """A command line, its exit code, and parts of its output. `files` are its inputs, by name."""

    def __init__(self, line, exit_code, *parts, files=None):
        self.line, self.exit_code, self.parts, self.files = line, exit_code, parts, files or {}

    def run(self):
        write_files(self.files)
        return call(self.line)

    def verify(self):
        exit_code, output = self.run()
        assert exit_code == self.exit_code, output
        for part in self.parts:
            assert part in output
