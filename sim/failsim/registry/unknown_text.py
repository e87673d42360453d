"""The text that stands for an unknown value in a registry, and how it is shown to the user."""

import re

UNKNOWN_TEXT = re.compile(r"<unknown (?P<digest>[0-9a-f]{12}): (?P<expression>[^<>\\]*)>")
"""The text that stands for unknown data, or for an unknown name of a subkey or value."""

PLACEHOLDER = re.compile(r"\(masked(?: #?[\w.-]+)*\)|\(not collected\)")
"""The text that stands for masked data (`failsim.registry.masks`), or for data that was not collected."""


def show_unknown(text: str) -> str:
    """Replace each unknown part of a text by its expression in angle brackets."""
    return UNKNOWN_TEXT.sub(r"<\g<expression>>", text) if "<unknown " in text else text
