"""Only `files/writer.py` changes files, apart from a few modules that have a reason."""

import ast
import re

import pytest

from tests.library import ROOT

SOURCE = ROOT / "sim" / "failsim"

ALLOWED = {
    "files/writer.py": "the writer",
    "cli/exit_codes.py": "opens the null device",
    "cli/streams.py": "opens the null device",
    "design/model.py": "fills a temporary folder",
    "explore/sampling/journal.py": "appends to its own journal, and refuses any other file",
    "harness/": "performs the file calls of the user's program",
    "inventory/private_key.py": "creates a key that only its owner can read, and never replaces one",
    "live/": "runs a cluster on real files, in a folder that must be empty",
}

CHANGES = re.compile(
    r".*\.(write_text|write_bytes|touch|unlink|rmdir|truncate|symlink_to|hardlink_to|copy_into|move_into)"
    r"|os\.(open|remove|rename|replace)"
    r"|shutil\.(copy.*|move|rmtree|make_archive|unpack_archive)"
)


def changes_a_file(call):
    function = call.func
    owner = getattr(getattr(function, "value", None), "id", "")
    name = f"{owner}.{getattr(function, 'attr', None) or getattr(function, 'id', '')}"
    if name.endswith((".open", ".FileIO", ".ZipFile")):
        given = (*call.args, *(keyword.value for keyword in call.keywords))
        modes = (each.value for each in given if isinstance(each, ast.Constant) and isinstance(each.value, str))
        if any(re.fullmatch(r"[wax][bt+]*|r[bt]?\+[bt]?", mode) for mode in modes):
            return True
    if isinstance(function, ast.Attribute) and function.attr == "replace" and len(call.args) == 1:  # `str` takes two
        return not call.keywords and not isinstance(call.args[0], ast.Starred)
    return CHANGES.fullmatch(name) is not None


def has_change(code):
    if not re.search(r"open\(|write_|touch|link|rmdir|truncate|_into|\.replace\(|\bos\.re|shutil|File", code):
        return False  # parsing every module would take seconds
    return any(isinstance(node, ast.Call) and changes_a_file(node) for node in ast.walk(ast.parse(code)))


@pytest.mark.slow
def test_no_other_module_changes_a_file():
    found = {
        path.relative_to(SOURCE).as_posix() for path in SOURCE.rglob("*.py") if has_change(path.read_text("utf-8"))
    }
    assert {name for name in found if not name.startswith(tuple(ALLOWED))} == set(), "use failsim.files.writer"
    assert [entry for entry in ALLOWED if not any(name.startswith(entry) for name in found)] == []


@pytest.mark.parametrize(
    ("code", "is_change"),
    [
        ("open(name, 'w')", True),
        ("path.open(mode='r+b')", True),
        ("Path(name).write_text(text)", True),
        ("aside.replace(path)", True),
        ("shutil.copyfile(one, other)", True),
        ("path.open('rb')", False),
        ("text.replace('a', 'b')", False),
    ],
)
def test_a_change_is_found(code, is_change):
    assert has_change(code) == is_change
