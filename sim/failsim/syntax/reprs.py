"""The `repr` of a result, which a prompt or a failed assertion shows."""

from textwrap import shorten


def make_repr(text: str) -> str:
    """Return the text in angle brackets, shortened to a line of 120 characters."""
    return f"<{shorten(text, 118, placeholder='...')}>"
