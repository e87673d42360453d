"""Tells the pytest plugin which results a test gets. It imports nothing, so that pytest starts quickly."""

from collections.abc import Callable
from typing import TypeVar

_Result = TypeVar("_Result")

RESULT_OBSERVERS: list[Callable[[object], None]] = []


def report_result(result: _Result) -> _Result:
    for observer in RESULT_OBSERVERS:
        observer(result)
    return result
