"""The types of the functions that the harness waits for or calls later."""

from collections.abc import Callable

Condition = Callable[[], object]
"""It is met when its result is true."""

Callback = Callable[[], object]
"""Its result is ignored."""
