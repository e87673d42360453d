"""A `failsim: ignore` comment applies to its own file, in any folder, and to no other file of the same name."""

from itertools import permutations

import pytest

from tests.smoke.tables import Script


@pytest.mark.parametrize(("accepted", "other"), list(permutations(["", "Lib/", "other/"], 2)))
@pytest.mark.parametrize(("suffix", "call", "comment"), [("ps1", ". .\\", "#"), ("cmd", "call ", "rem")])
def test_a_comment_applies_only_to_its_own_file(accepted, other, suffix, call, comment, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    edit = r"reg add HKLM\SOFTWARE\Agent /t REG_DWORD /d 2 /f /v"
    files = {
        f"{accepted}Set.{suffix}": f"{comment} failsim: ignore[unprotected] local\n{edit} Accepted\n",
        f"{other}Set.{suffix}": f"{comment} no suppression\n{edit} Reported\n",
    }
    text = "\n".join(call + name.replace("/", "\\") for name in files)
    result = Script(text, None, "", file=f"change.{suffix}", files=files).run()
    assert result.passed is False
    [reason] = result.reasons
    assert "Reported" in reason
