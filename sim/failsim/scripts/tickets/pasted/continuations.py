"""Commands in a pasted session that take more than one line. Their later lines must not be mistaken for output."""

from collections.abc import Sequence
from itertools import pairwise

from failsim.commands.hints import PROMPT
from failsim.commands.source_lines import CONTINUATION_PROMPT, join_continued_lines
from failsim.scripts.tickets.document.outline import FENCE, STEP_MARKER
from failsim.scripts.tickets.items import find_changes


def _is_wrapped(command: str, line: str) -> bool:
    """Return whether two lines make a change only together: `cluster res App`, then `/offline`."""
    return not (find_changes(command) or find_changes(line)) and bool(find_changes(f"{command} {line}"))


def has_wrapped_command(lines: Sequence[str]) -> bool:
    """Return whether a command is split in a way that only `join_command` follows."""
    joined = [line.value for line in join_continued_lines("\n".join(lines))]
    return any(
        PROMPT.match(one) and not PROMPT.match(other) and _is_wrapped(one, other) for one, other in pairwise(joined)
    )


def join_command(text: str, lines: Sequence[str], at: int) -> tuple[str, int]:
    """Return the prompt and command `text` of line `at` with its continuation lines, and the next line number."""
    parts = [text.rstrip()]
    after = at + 1
    for number in range(after, len(lines)):
        line = lines[number].rstrip()
        if not line:  # a mail program may double the line breaks
            continue
        is_attached = number == after or parts[-1].endswith(tuple("^`|,{("))  # otherwise, `>>` may quote a mail
        if is_attached and CONTINUATION_PROMPT.match(line.lstrip()):
            parts.append(line.lstrip())
        elif PROMPT.match(line) or FENCE.match(line) or (number > after and STEP_MARKER.match(line)):
            break
        elif parts[-1].endswith(("^", " `")):
            parts.append(line)
        elif (number == after or line.lstrip().startswith("/")) and _is_wrapped(parts[-1], line):
            parts[-1] += f" {line.lstrip()}"
        else:
            break
        after = number + 1

    if after == at + 1:
        return text, after
    return "\n".join(joined.value for joined in join_continued_lines("\n".join(parts))), after
