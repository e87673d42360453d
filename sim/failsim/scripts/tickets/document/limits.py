"""The limits for the length of lines and sentences. Some rules for reading them take quadratic or cubic time."""

import re

MAX_LINE_LENGTH = 32_767
"""The longest command line that Windows can start (CreateProcess, `lpCommandLine`)."""
LONGEST_PARAGRAPH = 4_000
LONGEST_WORD = 1_000
LONGEST_GAP = 100

_NEXT_STEP = "shorten it, or put its command on a separate line"
LINE_TOO_LONG = f"the line has more than {MAX_LINE_LENGTH:,} characters and is not analyzed; put it in a script file"

_GAP_OR_QUOTED = re.compile(rf"""("[^"]*"|'[^']*'|\u201c[^\u201c\u201d]*\u201d)|(\s{{{LONGEST_GAP}}})\s+""")


def collapse_padding(line: str) -> str:
    """Return the line with long runs of blanks shortened, unless they are in quotes."""
    return _GAP_OR_QUOTED.sub(r"\1\2", line) if len(line) > LONGEST_GAP else line


def explain_length_limit(text: str) -> str:
    """Return why a paragraph or a table cell is not analyzed; empty if it is within the limits."""
    if len(text) > LONGEST_PARAGRAPH:
        found = f"more than {LONGEST_PARAGRAPH:,} characters"
    elif any(len(word) > LONGEST_WORD for word in text.split()):
        found = f"a word of more than {LONGEST_WORD:,} characters"
    elif re.search(rf"\s{{{LONGEST_GAP + 1}}}", text.strip()):
        found = f"more than {LONGEST_GAP} spaces in a row"
    else:
        return ""
    return f"the paragraph has {found} and is not analyzed; {_NEXT_STEP}"
