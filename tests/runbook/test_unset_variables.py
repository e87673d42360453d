"""A session may have set a variable that pasted commands or a ticket only read, so it is not $null."""

import pytest

import failsim
from tests.support.two_role_checks import CLUSTER

NAMED = CLUSTER.cluster(nodes=["NODE1", "NODE2"]).role("G", owner="NODE1").role("H", owner="NODE1")
EDIT = r"Set-ItemProperty HKLM:\SOFTWARE\App Port $port"


def check(text):
    return failsim.check_procedure("a.txt", NAMED.load(), text=text)


@pytest.mark.parametrize("text", [f"{EDIT}\n$port = 1", f"$port = $port + 1\n{EDIT}"])
def test_a_later_assignment_does_not_count(text):
    with pytest.raises(failsim.ScenarioError, match=r"'\$port' is not set"):
        check(text)


@pytest.mark.parametrize("text", [f"function f {{ {EDIT} }}\n$port = 1\nf", f"$f = {{ {EDIT} }}\n$port = 1\n& $f"])
def test_stored_code_may_come_before_the_assignment(text):
    assert check(text).passed is True


@pytest.mark.parametrize(("first", "second", "passed"), [("port", "other", True), ("other", "port", None)])
def test_pasted_commands_must_set_it_on_the_same_node(first, second, passed):
    steps = ("NODE1", f"${first} = 1"), ("NODE2", f"${second} = 1"), ("NODE1", EDIT)
    assert check("".join(f"On {node}:\n\n    {line}\n\n" for node, line in steps)).passed is passed
