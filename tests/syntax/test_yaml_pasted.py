"""Text from a word processor or a PowerShell window is read as the YAML that it stands for."""

import pytest
import yaml

from failsim.syntax.yaml_document import ScenarioError, compose
from failsim.syntax.yaml_writer import write
from tests.support.yaml_data import parse_to_data

CURLY = str.maketrans("<>«»", "\u2018\u2019\u201c\u201d")


@pytest.fixture(params=["libyaml", "python"], autouse=True)
def _each_parser(request, monkeypatch):
    compose.cache_clear()
    if request.param == "python":
        monkeypatch.delattr(yaml, "CSafeLoader", raising=False)


@pytest.mark.parametrize(
    ("typed", "data"),
    [
        (r"a: <SOFTWARE\Shop>", {"a": r"SOFTWARE\Shop"}),
        (r"a: «SOFTWARE\Shop»  # a comment", {"a": r"SOFTWARE\Shop"}),
        (r"a: «SOFTWARE\\Shop»", {"a": r"SOFTWARE\Shop"}),
        (r"a: «\\FS1\Witness»", {"a": r"\\FS1\Witness"}),
        ("<a: b>: <8080>", {"a: b": "8080"}),
        ("a: [<x, y>,«[z] #1», <>]", {"a": ["x, y", "[z] #1", ""]}),
        ("é: {<b>: <c>}\r\nd:\r\n  - <e>\r\n", {"é": {"b": "c"}, "d": ["e"]}),
        ("a: [>x>, <y']", {"a": ["x", "y"]}),  # a word processor can guess the direction wrongly, or miss a quote
        ("a: <Stop-ClusterGroup <>My App>>>", {"a": "Stop-ClusterGroup 'My App'"}),
        ("a: «it's»", {"a": "it's"}),
        ("a: <it>s>", {"a": "it\u2019s"}),
    ],
)
def test_curly_quotes_around_a_key_or_value_are_quotes(typed, data):
    assert parse_to_data(typed.translate(CURLY), "") == data


@pytest.mark.parametrize("value", ["reg add «A B»", "echo a, «b», c", "«a.exe» /x «b»", "<a> and b", ">90s"])
def test_other_curly_quotes_are_text(value):
    value = value.translate(CURLY)
    assert parse_to_data(f"a: {value}", "") == {"a": value}


@pytest.mark.parametrize("value", ["<a>", "«a»", "x: <a>, <b>", "<a>\n- «b»\n"])
def test_quoted_text_and_blocks_keep_their_curly_quotes(value):
    data = {"a": value.translate(CURLY), "b": [value.translate(CURLY)]}
    assert parse_to_data(write(data), "") == data


@pytest.mark.parametrize(
    "value",
    [
        *("*** keep ***", "*keep", "@night", "&more", "& more", "- old -", "-", "{draft", "{v2} only", "[old] one"),
        *("%TEMP%", "!now", "| piped", "> 5 users", "`x`", '"Big" one', "it's: new", "? unknown"),
    ],
)
def test_a_printed_value_can_start_with_anything(value):
    text = f"p:\r\n  Description : {value}\r\n  Weight      : -1\r\n  Names       : {{A, B}}\r\n"
    assert parse_to_data(text, "")["p"] == {"Description": value, "Weight": -1, "Names": {"A": None, "B": None}}


def test_a_printed_value_can_be_wrapped():
    text = "Description : @ one\n              two: three\nAddresses   : {fd00::, a,b,\n              @c}\nId : 1"
    assert parse_to_data(text, "") == {"Description": "@ one two: three", "Addresses": ["fd00::", "a,b", "@c"], "Id": 1}


@pytest.mark.parametrize(
    "prompt", [r"PS C:\> Get-Cluster | fl *", r"[N1]: PS C:\Users\ops> Get-Cluster |" "\n>> fl *", r"PS C:\>", "PS> x"]
)
@pytest.mark.parametrize("indent", ["  ", "\t"])
def test_a_prompt_is_skipped_and_lines_keep_their_numbers(prompt, indent):
    lines = [*prompt.split("\n"), "", "Name : @C1", "", "PS C:\\> "]
    properties = compose(("p:\n" + "".join(f"{indent}{line}\n" for line in lines)).encode(), "").get("p")
    assert properties.data() == {"Name": "@C1"}
    assert properties.get("Name").line == lines.index("Name : @C1") + 2


@pytest.mark.parametrize("step", ["- script: |\n%s  Note : @x", "- |\n%s- Note : x"])
def test_a_script_keeps_its_prompts_and_output(step):
    session = ["PS C:\\> Get-Item X\n", "\n", "Name : @x\n"]
    first = parse_to_data("A : @x\nsteps:\n" + step % "".join(f"    {line}" for line in session), "")["steps"][0]
    assert first in ("".join(session), {"script": "".join(session), "Note": "@x"})


def test_typed_yaml_beside_printed_lines_keeps_its_meaning():
    text = "A : @x\nB : {type: REG_SZ,\n  data: y}\nC : [1, 2]  # two\nD : 'q'"
    assert parse_to_data(text, "") == {"A": "@x", "B": {"type": "REG_SZ", "data": "y"}, "C": [1, 2], "D": "q"}


def test_an_error_after_a_prompt_has_its_own_line():
    with pytest.raises(ScenarioError) as caught:
        parse_to_data("PS C:\\> Get-Cluster\nName : C1\nName : C2", "")
    assert (caught.value.line, caught.value.problem) == (3, "duplicate key 'Name'; remove one of them")


def test_a_command_among_the_steps_is_not_skipped():
    with pytest.raises(ScenarioError):
        parse_to_data("steps:\n- do: Get-Cluster\n  PS C:\\> Stop-ClusterGroup Web\n  on: N1\n", "")
