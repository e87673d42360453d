"""The `repr` of a result, which a prompt or a failed assertion shows."""

from textwrap import shorten


def make_repr(text: str) -> str:
    """Return the text in angle brackets, shortened to a line of 120 characters."""
    return f"<{shorten(text, 118, placeholder='...')}>"


def make_result_repr(subject: str, *details: str) -> str:
    """Like `make_repr`, but a long path in the subject lengthens the line, instead of hiding the details."""
    text = "; ".join(filter(None, details))
    return f"<{subject}: {shorten(text, max(80, 116 - len(subject)), placeholder='...')}>"
