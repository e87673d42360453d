"""Each row of a suite's table is applied, or reported with its line, however a spreadsheet has saved it."""

import pytest
from click.testing import CliRunner

import failsim
from failsim.cli import main
from failsim.gate.starter_suite import read_templates
from failsim.scenario.suite.rows import Kind, Row
from failsim.scenario.suite.table import Table, read_table
from tests.support.runs import run_once

CLUSTER = """cluster:
  release: 2022
  nodes: [A, B, C]
  groups: {Shop: {resources: {Web: {}}}, Caf\xe9: {resources: {Till: {}}}, Cluster Group: {resources: {Core: {}}}}
"""
HEADER = "role,kind,item,value\n"
PLAIN = "for_each: service\nsteps: [{fault: crash, node: A}]\n"
TOTAL = PLAIN + "expect: {roles: {<role>: {max_downtime: <limit>}}}"
EACH = PLAIN + "expect: {roles: {<role>: {max_outage: <outage-limit>, max_outages: <outage-count>}}}"
OF_CLUSTER = "for_each: cluster\nexpect: {roles: {<each-role>: {max_downtime: <limit>}}}"
RECORDS = "for_each: record\nproblems: <losses>"
S = 1_000_000


@pytest.fixture
def load(tmp_path, monkeypatch):
    def load(text, rows):
        own = f"cluster: cluster.yaml\ntable: roles.csv\n{text}"
        for name, content in {"cluster.yaml": CLUSTER, "roles.csv": HEADER + rows, "own.yaml": own}.items():
            (tmp_path / name).write_text(content, encoding="utf-8")
        return failsim.variants("own.yaml")

    monkeypatch.chdir(tmp_path)
    return load


@pytest.fixture
def read(tmp_path):
    def read(data):
        (tmp_path / "roles.csv").write_bytes(data)
        return read_table(tmp_path / "roles.csv")

    return read


APPLIED = {
    "no placeholder": (PLAIN, "Shop,test,own: Web,5s\nShop,outages,own,2", (5 * S, None, 2)),
    "lower literal": (TOTAL.replace("<limit>", "2s"), "Shop,test,own,5s", (2 * S, None, None)),
    "higher literal": (TOTAL.replace("<limit>", "9s"), "Shop,test,own,5s", (5 * S, None, None)),
    "literal for all": (PLAIN + "expect: {roles: {all: {max_outages: 1}}}", "Shop,test,own,5s", (5 * S, None, 1)),
    "all tests": (TOTAL, "Shop,test,own: Web,9s\nShop,test,*,5s", (5 * S, None, None)),
    "own row outranks": (TOTAL, "Shop,test,own: Web,9s\n,test,own,5s", (9 * S, None, None)),
    "case": (TOTAL, "SHOP,Test,Own:WEB,5s", (5 * S, None, None)),
    "no row": (EACH, "", (None, 600 * S, None)),
    "each outage": (EACH, "Shop,outage,own: Web,5s\nShop,outages,own: Web,0", (None, 5 * S, 0)),
    "old total": (EACH, "Shop,test,own: Web,1h", (3600 * S, 3600 * S, None)),
    "objectives": (EACH, "Shop,outage,own,9s\nShop,objective,*,5s\n,objective,own,7s", (None, 5 * S, None)),
}


@pytest.mark.parametrize("name", APPLIED)
def test_a_limit_is_applied(load, name):
    text, rows, limits = APPLIED[name]
    shop, _ = load(text, rows)
    role = shop.expect.roles["Shop"]
    assert (role.max_downtime, role.max_outage, role.max_outages) == limits
    assert shop.limits.outage_objectives == ({"Shop": 5 * S} if name == "objectives" else {})


@pytest.mark.parametrize("text", [TOTAL, OF_CLUSTER], ids=["role", "cluster"])
def test_one_role_can_skip_a_test(load, text):
    assert [list(each.expect.roles) for each in load(text, "cafe\u0301,test,own,Skip")] == [["Shop"]]


DEAD = {
    "detail": (TOTAL, "Shop,outage,own: Wbe,5s"),
    "detail for all roles": (TOTAL, ",test,own: Wbe,5s"),
    "test of the cluster": (OF_CLUSTER, "Shop,test,own: West,5s"),
    "file": (RECORDS, "Shop,outage,onw,5s"),
    "file without a table": (RECORDS, "Shop,test,cluster,5s"),
    "untested role": (RECORDS, "Cluster Group,test,*,5s"),
    "role": (RECORDS, "Shpo,test,own,5s"),
    "skip of everything": (RECORDS, ",test,*,skip"),
}


@pytest.mark.parametrize("name", DEAD)
def test_a_dead_row_fails_a_test_that_names_its_line(load, name):
    (problem,) = (problem for each in load(*DEAD[name]) for problem in each.problems)
    assert "line 2" in str(problem)


IDLE = {
    "skip": (TOTAL, "Shop,test,own: Wbe,skip", ",test,own: Web,skip"),
    "skipped role": (RECORDS, "Shpo,test,*,skip", "Shop,test,*,skip"),
    "failure": (TOTAL, "Shop,fails,own: Wbe,quorum", "Shop,fails,own: Web,quorum"),
    "failure of the cluster": (OF_CLUSTER, "Shop,fails,own,quorum", ",fails,own,quorum"),
    "failure without a file": (RECORDS, "Shop,fails,onw,quorum", "Shop,fails,own,quorum"),
    "outranked": (OF_CLUSTER, ",test,own,1s\nShop,test,own,9s\nCaf\xe9,test,own,9s", ",test,own,1s\nShop,test,own,9s"),
    "limit without a run": (RECORDS, "Shop,outage,own,1s", "Shop,test,own,"),
    "negated condition": ("only_if: not recorded\n" + TOTAL, "Shop,test,own,1s", "Shop,test,own,"),
}


@pytest.mark.parametrize("name", IDLE)
def test_an_idle_row_gets_a_note_that_names_its_line(load, name):
    text, idle, applied = IDLE[name]
    tests = load(text, idle)
    (note,) = tests[0].remarks
    assert note.startswith("Note: line 2 of roles.csv has no effect")
    assert not any(each.problems for each in tests)
    assert not load(text, applied)[0].remarks


def test_a_test_of_the_cluster_stays_if_the_role_with_most_owners_skips_it(load, tmp_path):
    load("only_if: two-owners\n" + OF_CLUSTER, ",test,own,\nShop,test,own,skip")
    (tmp_path / "cluster.yaml").write_text(CLUSTER.replace("Till: {", "Till: {possible_owners: [A]"), encoding="utf-8")
    assert [list(each.expect.roles) for each in failsim.variants("own.yaml")] == [["Caf\xe9"]]


def test_a_file_in_another_folder_can_share_a_table_with_objectives(load, tmp_path):
    load(TOTAL, "Shop,objective,own,5s")
    (tmp_path / "sub").mkdir()
    (tmp_path / "sub/more.yaml").write_text(f"cluster: ../cluster.yaml\ntable: ../roles.csv\n{TOTAL}", encoding="utf-8")
    assert len(failsim.variants("sub/more.yaml")) == 2


@pytest.mark.parametrize(
    ("rows", "problem"),
    [
        ('Shop,test,move,5s,"agreed\nShop,objective,crash,1s', "2:1: a quotation mark"),
        ('Shop,test,move,5s,"agreed\nShop,objective,crash,1s,"a, b"', "2:1: a quotation mark"),
        (",test,hang: Web,1h\n,test,Hang:web,1s", "3:1: .* has two rows"),
    ],
    ids=["open quote", "quote closed by a later row", "other spelling"],
)
def test_no_row_hides_another(read, rows, problem):
    with pytest.raises(failsim.ScenarioError, match=problem):
        read((HEADER + rows).encode())


def test_a_comment_in_another_code_page_is_kept(read):
    data = f"{HEADER}Shop,test,crash,5s,b\u0142\u0105d\n".encode("cp1250")
    assert read(data).to_bytes() == data


@pytest.mark.slow
@pytest.mark.parametrize("command", ["run", "check"])
@pytest.mark.parametrize("text", [TOTAL, EACH], ids=["total", "each"])
@pytest.mark.parametrize(("objective", "code"), [("2s", 1), ("1h", 0)])
def test_an_expected_failure_does_not_excuse_an_objective(load, command, text, objective, code):
    rows = f"Shop,test,own,1s\nShop,outage,own,1h\nShop,fails,own,roles: Shop\nShop,objective,own,{objective}"
    load(text, rows + "\nShop,fails,own,roles: Shop: max_outage")
    assert CliRunner().invoke(main, [command, "own.yaml::shop-web"], catch_exceptions=False).exit_code == code


def test_the_address_of_the_owners_subnet_is_killed_too(load, tmp_path):
    load(PLAIN, "")
    sql = "{version: 2022, availability_group: AG, listener: L, address: [10.1.0.6, 10.2.0.6]}"
    networks = "{E: {role: mixed, subnet: 10.1.0.0/24, nodes: [A]}, W: {role: mixed, subnet: 10.2.0.0/24, nodes: [B]}}"
    cluster = f"cluster: {{release: 2022, nodes: [A, B], networks: {networks}, sql_server: {sql}}}"
    (tmp_path / "cluster.yaml").write_text(cluster, encoding="utf-8")
    (tmp_path / "own.yaml").write_bytes(read_templates("cluster.yaml")["killed-process.yaml"])
    result = run_once("own.yaml::ag")
    assert (result.passed, result.availability.roles["AG"].outage_count) == (True, 3)


@pytest.mark.parametrize("preamble", ["sep=;", "Limits, 2027;;;", "", "#TYPE Row"])
def test_a_changed_row_keeps_the_layout(read, preamble):
    text = f'{preamble}\nTicket;Value;Comment;Kind;Role;Item\n;;"two\nlines"\n=A1;5s;- agreed;test;Shop;crash\n'
    table = read(text.encode())
    (row,) = table
    assert (row, row.line, row.comment, row.limit) == (Row("Shop", Kind.TEST, "crash", "5s"), 5, "- agreed", 5 * S)
    table.replace(row, Row("Shop", Kind.TEST, "crash", "9s"))
    table.add(Row("Shop", Kind.OUTAGES, "*", "2"))
    assert table.to_bytes().decode() == text.replace("5s", "9s") + ";2;;outages;Shop;*\n"


@pytest.mark.parametrize("encoding", ["ascii", "utf-8-sig", "utf-16"])
@pytest.mark.parametrize("newline", ["\n", "\r\n", "\r"])
@pytest.mark.parametrize("last", ['"SHOP", Test ,"crash",5s\n', '# 19" rack, top', "# Shop,test,move,5s"])
def test_a_new_row_changes_no_other_byte(read, encoding, newline, last):
    table = read((HEADER + last).replace("\n", newline).encode(encoding))
    table.match_roles(["Shop"])
    table.add(Row("Shop", Kind.TEST, "move"))
    assert table.to_bytes() == f"{HEADER}{last.rstrip()}\nShop,test,move,\n".replace("\n", newline).encode(encoding)


@pytest.mark.parametrize(("header_end", "end"), [("\n", ""), ("\r\n", "\n"), ("\n", "\r")])
def test_an_open_quotation_mark_hides_no_new_row(read, header_end, end):
    table = read(f'{HEADER.rstrip()}{header_end}Shop,test,crash,5s,"agreed{end}'.encode())
    table.add(Row("Shop", Kind.TEST, "move"))
    assert list(read(table.to_bytes())) == list(table)


def test_a_guessed_code_page_is_not_converted(read):
    table = read(f"{HEADER}Shop,test,crash,5s,b\u0142\u0105d\n".encode("cp1250"))
    table.add(Row("\u0141\xf3d\u017a", Kind.TEST, "move"))
    with pytest.raises(failsim.ScenarioError, match="save the table as CSV UTF-8"):
        table.to_bytes()


def test_a_row_above_the_header_is_not_a_title(read):
    with pytest.raises(failsim.ScenarioError, match="above all rows"):
        read(f"Shop,test,crash,5s\n{HEADER}".encode())


@pytest.mark.parametrize("name", ["-OLD-Fax", "=1+1", "007", "DEC-01", "True", "'x", "@a;=1", "# 1"])
def test_a_name_stays_text_and_is_read_back(read, name):
    table = Table("roles.csv")
    table.add(Row(name, Kind.DEPENDENCY, name, name))
    assert table.to_bytes().splitlines()[1].startswith(b"'")
    assert list(read(table.to_bytes())) == list(table)
