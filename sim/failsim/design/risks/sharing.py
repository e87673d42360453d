"""Lets all reviews of one design share the results that cost runs."""

from collections.abc import Callable, Hashable
from typing import TypeVar

from failsim.design.model import Design

Result = TypeVar("Result")


def call_once(function: Callable[..., Result], design: Design, *arguments: Hashable) -> Result:
    """Return `function(design, *arguments)`. The result is kept with the design, and a changed design has its own."""
    results: dict[Hashable, Result] = vars(design).setdefault(__name__, {})
    key = function, arguments
    if key not in results:
        results[key] = function(design, *arguments)
    return results[key]
