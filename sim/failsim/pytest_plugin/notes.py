"""The notes of all tests, each stated once at the end of the run. PYTEST_DONT_REWRITE"""

import re
from collections.abc import Iterable, Iterator

MAX_QUIET_ASSUMPTIONS = 3


def summarize_notes(notes: Iterable[str], verbosity: int) -> Iterator[str]:
    """Merge equal notes of the form `FILE: TEXT`, the most common first.

    Unless pytest is verbose, only the first sentence of an assumption is shown. If it is quiet, the less common
    assumptions are only counted. Warnings are never shortened.
    """
    files_of: dict[str, set[str]] = {}
    is_shortened = False
    for note in dict.fromkeys(notes):
        file, _, text = note.partition(": ")
        if not text:
            yield note
            continue
        if verbosity <= 0 and (sentence := re.fullmatch(r"(Assumed: .*?\.) [A-Z].*\.", text)):
            text, is_shortened = sentence[1], True
        files_of.setdefault(text, set()).add(file)

    texts = sorted(files_of, key=lambda text: (-len(files_of[text]), min(files_of[text])))
    omitted = [text for text in texts if verbosity < 0 and text.startswith("Assumed: ")][MAX_QUIET_ASSUMPTIONS:]
    for text in texts:
        files = sorted(files_of[text])
        where = ", ".join(files) if verbosity > 0 or len(files) == 1 else f"{files[0]} and {len(files) - 1} more"
        if text not in omitted:
            yield f"{where}: {text}"
    if omitted or is_shortened:
        yield "use -vv to see the assumptions in full" + (f", and {len(omitted)} more" if omitted else "")
