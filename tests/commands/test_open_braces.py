"""Only the braces of PowerShell code keep a pasted block open."""

import pytest

from failsim.commands.source_lines import count_open_braces


@pytest.mark.parametrize(
    ("text", "count"),
    [
        ("if ($ok) {", 1),
        ("if ($ok) { # closed by } below", 1),
        ("Get-ClusterGroup <# { #>", 0),
        ("if ($ok) { # don't\n} # isn't", 0),
        ("if ($name -eq '}') {", 1),
        ('Write-Host "a `" {"', 0),
        ("if ($name -eq '#') {", 1),
    ],
)
def test_braces_in_comments_and_strings_do_not_count(text, count):
    assert count_open_braces(text) == count
