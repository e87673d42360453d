import textwrap

import pytest

import failsim

SETTINGS = r"""
import winreg
key = winreg.CreateKey(winreg.HKEY_LOCAL_MACHINE, r"SOFTWARE\Contoso\Orders")
jobs = 0
def read(name):
    return winreg.QueryValueEx(key, name)[0]
def write(name, data):
    winreg.SetValueEx(key, name, 0, winreg.REG_SZ if isinstance(data, str) else winreg.REG_DWORD, data)
"""


@pytest.fixture
def program(tmp_path):
    """Make a `Program` from the text of its script, which can import `settings`."""

    def make(text, *, name="main.py", **options):
        (tmp_path / "settings.py").write_text(SETTINGS, encoding="utf-8")
        (tmp_path / name).write_text(textwrap.dedent(text), encoding="utf-8")
        return failsim.Program(tmp_path / name, **options)

    return make
