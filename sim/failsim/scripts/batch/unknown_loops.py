"""Rounds of a `for` loop over unknown output, files or numbers.

The number of rounds is a question (see `failsim.scripts.questions`). At most two rounds run, and the second stands for
all later ones. A *mark* is the placeholder character for a value that is not known (see `unknowns`).
"""

from failsim.scripts import questions
from failsim.scripts.batch import conditions, unknowns
from failsim.scripts.batch.arithmetic import parse_integer
from failsim.scripts.batch.logging_only import skip_if_only_logging
from failsim.scripts.batch.parser import BLANK, CommandBlock, For, If, IfCondition, Node, SimpleCommand, list_commands
from failsim.scripts.batch.state import CONSOLE, BatchState, ForEachTask, LoopVariables
from failsim.syntax import lazy_re as re

# `for %%f in (*.reg)`, up to the `do`
_LOOP_HEAD = re.compile_nocase(r"\bfor\s.*?\)(?=\s*do\b)")
# `set "last=%%f"`, with no backslash in the value
_ASSIGNMENT = re.compile_nocase(r'set\s+"?\w+=[^\\]*\Z')


def ask_rounds(
    shell: BatchState, loop: For, text: str, count: int = 1, *, most: int = 2
) -> tuple[LoopVariables, ...] | None:
    """Return the rounds for the unknown list `text`, each with `count` loop variables; None if they stay unknown."""
    if skip_if_only_logging(shell, (), loop.body):
        return ()

    # Two loops over the same stored values share an identity, and so the same length and items.
    marks = unknowns.DOUBTFUL.findall(text)
    is_stored = all(map(shell.has_identity, marks))
    identity = f"{loop.kind} {loop.options} {shell.identify(text)}" if is_stored else ""
    letters = [chr(ord(loop.letter) + offset) for offset in range(count)]

    length: int | None = 1  # enough for a body that only prints and copies
    if shell.out != CONSOLE or not _only_prints_and_copies(loop.body, letters):
        line = shell.source_line(loop.line)
        location = shell.location(loop.line)
        head = _LOOP_HEAD.search(line)
        with shell.asking_at(location):
            length = questions.ask_length(location, head[0] if head else line, identity=identity)
    if length is None:
        return None

    rounds = []
    for number in range(min(length, most)):
        values = [shell.store(marks[0], identity and f"{identity} {number} {name}", f"%%{name}") for name in letters]
        rounds.append(tuple(zip(letters, values, strict=True)))
    return tuple(rounds)


def forget_counters(shell: BatchState, task: ForEachTask) -> tuple[tuple[str, str], ...]:
    """Make unknown what more rounds would change further, and return the variables.

    After the loop, that is whatever its last round changed. That round stands for all later ones, so a counter that the
    body tests is unknown in it too.
    """
    rounds_left = len(task.rounds)
    last_line = max((command.line for command in list_commands(task.loop.body)), default=task.loop.line)
    body = tuple(map(shell.source_line, range(task.loop.line, last_line + 1)))
    tested_counters = conditions.list_tested_names(body) & set(conditions.COUNTS.findall(" ".join(body).lower()))

    for key, old_value in task.before:
        if rounds_left > 1 or (rounds_left == 1 and key not in tested_counters):
            continue
        name, value = shell.variables.get(key, (key, ""))
        if value in (old_value, "") or unknowns.DOUBTFUL.search(value):
            continue

        mark = shell.store(shell.unknown(f"depends on how often the loop on {shell.location(task.loop.line)} runs"))
        shell.set(name, mark)

        # More rounds would move a number further in the same direction, so its present value is a bound.
        old_number = parse_integer(old_value)
        number = parse_integer(value)
        if old_number is not None and number is not None and shell.has_identity(mark):
            conditions.learn(shell, mark, IfCondition("geq" if number > old_number else "leq", mark, value), True)

    return tuple((key, value) for key, (_, value) in shell.variables.items())


def _only_prints_and_copies(node: Node | None, letters: list[str]) -> bool:
    """Whether a body only prints and copies loop variables. They are unknown after any number of rounds."""
    match node:
        case SimpleCommand(redirects=()):
            text = node.text.strip(f"{BLANK}@")
            if _ASSIGNMENT.match(text):
                return any(re.search(f"%~?{re.escape(letter)}", text) for letter in letters)
            return text.lower().startswith("echo ")
        case CommandBlock(redirects=()):
            return all(_only_prints_and_copies(command, letters) for command in node.commands)
        case If():
            return _only_prints_and_copies(node.then, letters) and _only_prints_and_copies(node.otherwise, letters)
    return node is None
