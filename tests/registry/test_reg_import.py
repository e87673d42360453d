"""Importing `.reg` files like reg.exe: accepted lines, skipped lines and warnings.

Unless noted, expected results come from Wine's reg.exe, whose own tests also run on Windows.
"""

from __future__ import annotations

import pytest

from failsim.registry import (
    EMPTY,
    KeyPath,
    KeyTree,
    NameMap,
    RegFile,
    RegTextError,
    Value,
    apply_reg,
    import_reg,
    in_view,
    parse_reg,
)

HEAD = "Windows Registry Editor Version 5.00\n\n"
KEY = HEAD + "[HKEY_LOCAL_MACHINE\\K]\n"
B = '\n"B"="b"\n'


def imported(text: str) -> RegFile:
    return import_reg(text.encode())


def values(text: str, key: str = "K") -> dict[str, Value]:
    tree = apply_reg(EMPTY, imported(text)).at(KeyPath.parse(key))
    return {} if tree is None else dict(tree.values.items())


TAKEN = [
    ('"A"="a" ; comment', Value.sz("a")),
    ('"A"=hex:01,02,', Value.binary(b"\1\2")),
    ('"A"=hex:01,\\\n; comment\n\n  02', Value.binary(b"\1\2")),
    ('"A"="a"\n\x1a', Value.sz("a")),
    ('"A"="a"\n\ufeff' + KEY, Value.sz("a")),  # two exports that were joined
    ('# "X"="x"\n"A"="a"', Value.sz("a")),
    ('"A"="one\ntwo\n\nfour"', Value.sz("one\ntwo\n\nfour")),  # as regedit exports it; Wine's does not
]


@pytest.mark.parametrize(("line", "value"), TAKEN)
def test_lines_accepted_by_reg_exe_import_without_warnings(line: str, value: Value) -> None:
    assert values(KEY + line + B) == {"A": value, "B": Value.sz("b")}
    assert imported(KEY + line + B).remarks == ()


NO_ENTRY = 'line skipped: expected [key], "name"=data, @=data or a comment, found'
PASSED_OVER = [
    ('"A"="open', "4:5: line skipped: the string is not closed"),
    ('"A"="a" # no comment', "4:9: line skipped: unexpected '# no comment' after the data"),
    ("'A'='a'", f"4:1: {NO_ENTRY} \"'A'='a'\""),
    ('"A"=dword:xyz', "4:11: line skipped: expected hex digits after 'dword:'"),
    ('"A"=dword:000000001', "4:11: line skipped: dword:000000001 is longer than 32 bits"),
    ('"A"=dword:0x50', "4:12: line skipped"),
    ('"A"=hex:01,zz', "4:12: line skipped"),
    ('"A"=hex:01\\\n  02', "4:11: line skipped: missing comma"),
    ('"A"=5', "4:5: line skipped: invalid data '5'"),
    ("A=5", f"4:1: {NO_ENTRY} 'A=5'"),
    ('"A"', "4:4: line skipped: missing '='"),
    ("-[HKEY_LOCAL_MACHINE\\K]", f"4:1: {NO_ENTRY} '-[HKEY_LOCAL_MACHINE"),
    ("[HKEY_LOCAL_MACHINE\\Open", "4:25: line skipped: missing ']' after the key name; the values that follow"),
    ("[ HKEY_LOCAL_MACHINE\\Blank]", "4:2: line skipped: unexpected space before the key name; the values that follow"),
]


@pytest.mark.parametrize(("line", "message"), PASSED_OVER)
def test_skipped_line_is_reported_and_other_lines_are_imported(line: str, message: str) -> None:
    assert values(KEY + line + B) == {"B": Value.sz("b")}
    (remark,) = imported(KEY + line + B).remarks
    assert f"{remark.line}:{remark.column}: {remark.message}".startswith(message)
    with pytest.raises(RegTextError):
        parse_reg((KEY + line + B).encode())


def test_values_under_an_invalid_root_are_dropped() -> None:
    for line in ("[HKEY_LOCAL_MACHINES\\X]", "[HKLM\\X]", "[-HKEY_LOCAL_MACHINE\\X]"):
        assert values(KEY + line + B) == {}
        assert len(imported(KEY + line + B).remarks) == 1


def test_extra_backslashes_in_key_paths_are_ignored() -> None:
    assert values(HEAD + "[HKEY_LOCAL_MACHINE\\A\\\\B\\]" + B, "A\\B") == {"B": Value.sz("b")}


def test_single_backslash_is_dropped_with_a_warning() -> None:
    """Assumed from Wine: nothing documented says it."""
    text = KEY + r'"Icon"="%windir%\system32\x.dll"'
    assert values(text) == {"Icon": Value.sz("%windir%system32x.dll")}
    (remark,) = imported(text).remarks
    assert 'read as Icon = "%windir%system32x.dll"' in remark.message


def test_other_roots_are_skipped_and_hkcr_maps_to_hklm() -> None:
    """HKEY_CLASSES_ROOT shows HKLM\\SOFTWARE\\Classes, and takes what is new there."""
    text = HEAD + '[HKEY_CLASSES_ROOT\\.contoso]\n@="Contoso.File"\n[HKEY_CURRENT_USER\\A]\n"A"=hex:01,\\\n 02\n'
    text += '[HKEY_USERS\\A]\n"A"="a"\n[-HKEY_CURRENT_USER\\B]\n'
    found = imported(text)
    assert apply_reg(EMPTY, found).at(("SOFTWARE", "Classes", ".contoso")) == KeyTree(
        NameMap.of([("", Value.sz("Contoso.File"))])
    )
    assert [(each.line, each.message.split(";")[0]) for each in found.remarks] == [
        (5, "ignored 2 keys under HKEY_CURRENT_USER"),
        (8, "ignored 1 key under HKEY_USERS"),
    ]


@pytest.mark.parametrize("head", ["REGEDIT", "REGEDIT4 ", "REGEDIT 4", "REGEDIT5"])
def test_header_that_reg_exe_silently_ignores_is_rejected(head: str) -> None:
    with pytest.raises(RegTextError, match="imports nothing if the header is 'REGEDIT"):
        imported(head + KEY.removeprefix(HEAD.strip()) + B)


@pytest.mark.parametrize("head", [" REGEDIT4", "\tWindows Registry Editor Version 5.00"])
def test_header_may_be_indented(head: str) -> None:
    assert values(head + KEY.removeprefix(HEAD.strip()) + B) == {"B": Value.sz("b")}


def test_ansi_file_uses_the_given_code_page_and_reports_it() -> None:
    for head in (HEAD, "REGEDIT4\n\n"):
        data = (head + '[HKEY_LOCAL_MACHINE\\K]\n"Ort"="Łódź"').encode("cp1250")
        found = import_reg(data, code_page=1250)
        assert apply_reg(EMPTY, found).at(("K",)) == KeyTree(NameMap.of([("Ort", Value.sz("Łódź"))]))
        assert [each.message for each in found.remarks] == [
            "the file is ANSI; assumed code page 1250, which gives 'Łódź'"
        ]


def test_keys_are_redirected_by_the_registry_view() -> None:
    text = HEAD + "[HKEY_LOCAL_MACHINE\\SYSTEM\\CurrentControlSet\\X]\n[-HKEY_LOCAL_MACHINE\\SOFTWARE\\X]\n"
    assert [str(each.key) for each in in_view(imported(text)).entries] == ["SYSTEM\\ControlSet001\\X", "SOFTWARE\\X"]
    assert str(in_view(imported(text), 32).entries[1].key) == "SOFTWARE\\Wow6432Node\\X"


@pytest.mark.slow
def test_multiline_strings_parse_in_linear_time() -> None:
    """A text that is never closed is looked for once: each later line with a quote ends the search."""
    text = KEY + '"A"="x\ny\n' * 20_000
    assert len(imported(text).remarks) == 20_000
