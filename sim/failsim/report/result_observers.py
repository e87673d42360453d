"""Tells the pytest plugin which results a test gets. It imports nothing, so that pytest starts quickly."""

from collections.abc import Callable

RESULT_OBSERVERS: list[Callable[[object], None]] = []


def report_result[Result](result: Result) -> Result:
    for observer in RESULT_OBSERVERS:
        observer(result)
    return result
