"""Warnings for kept writes that may be unintended: a changed value type or a likely misspelled key."""

import pytest

import failsim
from tests.support.runs import run_once

LEDGER = r"""
scenario: Two nodes, one service
cluster:
  profile: wsfc
  nodes: [FIN01, FIN02]
  groups:
    Ledger Role:
      resources:
        Ledger Service: {type: Generic Service, checkpoints: ['SOFTWARE\Northbay\Ledger']}
registry:
  all:
    HKLM\SOFTWARE\Northbay\Ledger: {Workers: 4, Mode: normal, Line1: a, Share: {type: REG_EXPAND_SZ, data: 'T:\x'}}
    HKLM\SOFTWARE\Northbay\Ledger\Mail: {Relay: smtp1}
"""

KEY = r"HKLM\SOFTWARE\Northbay\Ledger"
PATH = r"HKLM:\SOFTWARE\Northbay\Ledger"
SHARE = "Share changes type from REG_EXPAND_SZ to REG_SZ. Is that intended?"
MIAL = f"The key {KEY}\\Mial did not exist. Did you mean {KEY}\\Mail?"
WOKERS = "The value Wokers did not exist. Did you mean Workers?"
TEXT = "Workers changes type from REG_DWORD to REG_SZ. Is that intended?"
REG = "Windows Registry Editor Version 5.00\n\n[HKEY_LOCAL_MACHINE\\SOFTWARE\\Northbay\\Ledger]\n"


def write_of(text, file="a.cmd", folder=None):
    cluster = failsim.loads(LEDGER)
    name = file if folder is None else folder / file
    return next(iter(run_once(failsim.runbook(name, cluster, text=text)).writes))


@pytest.mark.parametrize(
    ("file", "text", "said"),
    [
        ("a.cmd", f"reg add {KEY} /v Workers /d 9 /f", TEXT),
        ("a.cmd", f"reg add {KEY} /v Share /d T: /f", SHARE),
        ("a.ps1", f"Set-ItemProperty {PATH} Workers 9 -Type String", TEXT),
        ("a.ps1", f"New-ItemProperty {PATH} Workers -Value 9 -PropertyType String -Force", TEXT),
        ("a.cmd", f"reg add {KEY}\\Mial /v Relay /d b /f", MIAL),
        ("a.cmd", f"reg add {KEY} /v Wokers /t REG_DWORD /d 9 /f", WOKERS),
    ],
)  # fmt: skip
def test_suspicious_kept_write_gets_a_warning(file, text, said):
    write = write_of(text, file)
    assert (write.fate, write.doubt, write.why[1]) == ("kept", said, said)


@pytest.mark.parametrize(
    ("file", "text"),
    [
        ("a.cmd", f"reg add {KEY} /v Workers /t REG_DWORD /d 9 /f"),
        ("a.cmd", f"reg add {KEY} /v Mode /t REG_EXPAND_SZ /d %%MODE%% /f"),
        ("a.cmd", f"reg add {KEY} /v Line2 /d b /f"),
        ("a.cmd", f"reg add {KEY} /v WorkersAtNight /d b /f"),
        ("a.cmd", f"reg add {KEY}\\Mail2 /v Relay /d b /f"),
        ("a.ps1", f"Set-ItemProperty {PATH} Workers '9'"),
        ("a.txt", f"New-ItemProperty {PATH} -Name Workers -Value '9' -Force"),  # both keep the type
    ],
)
def test_new_value_or_unchanged_type_gets_no_warning(file, text):
    assert write_of(text, file).doubt is None


def test_type_change_by_import_gets_a_warning(tmp_path):
    (tmp_path / "new.reg").write_text(f'{REG}"Workers"="9"\n', encoding="utf-16")
    assert write_of("reg import new.reg", folder=tmp_path).doubt is not None


def test_likely_misspelled_key_gets_no_checkpoint_advice():
    write = write_of(r"reg add HKLM\SOFTWARE\Northbay\Ledgr /v Workers /t REG_DWORD /d 9 /f")
    assert (write.fate, write.advice) == ("unprotected", ())
    assert write.doubt == rf"The key HKLM\SOFTWARE\Northbay\Ledgr did not exist. Did you mean {KEY}?"


def test_key_of_another_cluster_gets_no_checkpoint_advice():
    write = write_of(r"reg add HKLM\SOFTWARE\Harbour\FaxQueue /v Retries /t REG_DWORD /d 5 /f")
    assert r"HKLM\SOFTWARE\Harbour does not exist on any node. Is this the right cluster?" in write.why
    assert [line.split()[0:2] for line in write.advice] == [["reg", "add"]]
