"""The exceptions of pywin32. They are not subclasses of OSError."""
# ruff: noqa: N801, N818 - the names are those of pywin32

from typing import Any

from failsim.registry import Win32


class error(Exception):
    __module__ = "pywintypes"

    def __init__(self, *arguments: Any) -> None:
        self.winerror, self.funcname, self.strerror, *_ = *arguments, None, None, None


class com_error(Exception):
    """Only stand-ins raise this."""


def make_error(code: int, function: str) -> error:
    return error(int(code), function, next((each.text for each in Win32 if each == code), f"Error {code}."))
