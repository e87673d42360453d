"""A change that differs between two nodes is reported, and the same change on both nodes passes."""

import pytest

import failsim

KEY = r"HKLM:\SOFTWARE\Local"
TWO_NODES = "cluster: {release: 2022, nodes: [A, B], groups: {App: {resources: {Svc: {type: Generic Service}}}}}\n"
REGISTRY = r"registry: {all: {HKLM\SOFTWARE\Local: {Mode: Old}}}"


def check(tmp_path, file, text, cluster=TWO_NODES + REGISTRY):
    path = tmp_path / "cluster.yaml"
    path.write_text(cluster, encoding="utf-8")
    return failsim.check_procedure(file, failsim.load(path), text=text)


@pytest.mark.quick(one_in=5)
@pytest.mark.parametrize(("second", "passed"), [("Off", False), ("On", True)])
@pytest.mark.parametrize(
    ("file", "text"),
    [
        ("a.ps1", f"icm A {{ sp {KEY} Mode On }}; icm B {{ sp {KEY} Mode DATA }}"),
        ("a.ps1", f"function f($n, $v) {{ icm $n {{ sp {KEY} Mode $using:v }} }}; f A On; f B DATA"),
        (
            "a.cmd",
            r"reg add \\A\HKLM\SOFTWARE\Local /v Mode /d On /f & reg add \\B\HKLM\SOFTWARE\Local /v Mode /d DATA /f",
        ),
    ],
)
def test_two_statements_on_one_line_must_write_the_same_data(tmp_path, file, text, second, passed):
    assert check(tmp_path, file, text.replace("DATA", second)).passed is passed


@pytest.mark.parametrize(
    ("file", "text"),
    [
        ("a.ps1", f"foreach ($n in 'A', 'B') {{ icm $n {{ sp {KEY} Mode $env:COMPUTERNAME }} }}"),
        ("a.cmd", r"for %%n in (A B) do reg add \\%%n\HKLM\SOFTWARE\Local /v Mode /d %%n /f & echo done"),
    ],
)
def test_one_statement_can_write_the_name_of_each_node(tmp_path, file, text):
    assert check(tmp_path, file, text).passed


@pytest.mark.parametrize(("nodes", "passed"), [("B", False), ("A, B", True)])
def test_a_direct_edit_of_the_cluster_database_must_be_on_both_nodes(tmp_path, nodes, passed):
    assert check(tmp_path, "a.ps1", rf"icm {nodes} {{ sp HKLM:\Cluster Level 1 }}").passed is passed


@pytest.mark.parametrize(
    ("second", "message"),
    [
        ("= 'Nightly'", ""),
        ("; SET @name = 'Nightly'", ""),
        ("= 'Weekly'", "Weekly does not run on A"),
        ("= 'Nightly'; SET @name = 'Weekly'", "does not run on"),
        ("= 'Nightly'; SELECT @name = name FROM dbo.Jobs", "does not run on"),
    ],
)
def test_the_names_in_sql_variables_are_compared(tmp_path, second, message):
    warnings = list_replica_warnings(tmp_path, "= 'Nightly'", second)
    assert message in warnings if message else not warnings


def test_unknown_names_do_not_count_as_equal(tmp_path):
    query = "; SELECT @name = name FROM dbo.Jobs"
    assert "cannot determine" in list_replica_warnings(tmp_path, query, query)


def list_replica_warnings(tmp_path, *values):
    text = "".join(
        f":connect {node}\nDECLARE @name sysname {value}\nEXEC msdb.dbo.sp_add_job @job_name = @name\nGO\n"
        for node, value in zip("AB", values, strict=True)
    )
    cluster = "cluster: {release: 2022, nodes: [A, B], sql_server: {version: 2019, availability_group: Sales}}"
    findings = check(tmp_path, "a.sql", text, cluster).findings()
    return " ".join(each.message for each in findings if each.id == "missing-on-replica")
