"""Built-in commands of cmd.exe: variables, jumps, calls, conditions and basic file operations.

Source: learn.microsoft.com windows-commands, the page of each.
"""

from __future__ import annotations

import re
from collections.abc import Callable

from msgspec.structs import replace

from failsim.history.account import Entry, Status
from failsim.shells import tracing
from failsim.shells.batch import arithmetic, expansion, loops, skipped, unknowns, variables
from failsim.shells.batch.filters import missing
from failsim.shells.batch.programs import carry, run_program
from failsim.shells.batch.state import (
    CONSOLE,
    Letters,
    Run,
    Shell,
    Text,
    Unsure,
    call_words,
    file_name,
    supply,
    words_of,
)
from failsim.shells.environment import CONFIRMS
from failsim.shells.filesystem import Written
from failsim.shells.protocol import Ask, Note
from failsim.shells.reasons import Reason, may_not_exist, prefixed, stopped
from failsim.syntax.batch import BLANK, DRIVE, If, Plain, Test, label_of

Inner = Callable[[Shell, str, int], "Ask | None"]


def run(shell: Shell, text: str, node: Plain) -> Ask | None:
    """Run one command whose variables are already expanded."""
    text = text.lstrip(f"{BLANK}@")
    name = re.split(r"[\s.:/(]", text, maxsplit=1)[0]
    tracing.ran(name, shell.node, lambda: (unknowns.shown(text), shell.out))
    asked = _run(shell, text, node) if text.strip() else None
    if shell.current is not None:
        shell.without_effect(harmless=not skipped.alters(shell, text.strip()))
    return asked


def _run(shell: Shell, text: str, node: Plain) -> Ask | None:
    if (reason := skipped.why(shell, text)) and skipped.alters(shell, text):
        return shell.pass_over(node.line, unknowns.shown(text), prefixed("its effect", reason))
    found = INNER_NAME.match(text)
    if found is not None:
        name, rest = found[1].lower(), text[found.end() :]
        return INNER[name](shell, rest if name in _HAND_ON else unknowns.plain(rest), node.line)
    if DRIVE.fullmatch(text):
        return None
    return run_program(shell, text.strip(), node.line)


# --- output and variables ---


def _echo(shell: Shell, rest: str, line: int) -> Ask | None:
    if rest[:1] in ("", " ", "\t") and rest.strip().lower() in ("", "on", "off"):
        return None
    return shell.say(rest[1:], line, f"echo{rest}")


def _set(shell: Shell, rest: str, line: int) -> Ask | None:
    shell.guess_kept = bool(shell.guess)
    rest = rest.lstrip(" \t")
    option = rest[:2].lower()
    if option == "/a":
        return _calculate(shell, rest[2:], line)
    if option == "/p":
        return _ask(shell, _unquoted(rest[2:].lstrip(" \t")), line)
    name, equals, value = _unquoted(rest).partition("=")
    if not equals:
        return _list_variables(shell, name.strip(), line)
    if not name.strip():
        shell.status = 1
        return None
    shell.set(name, value)
    if _in_cmd_file(shell):
        shell.status = 0
    return None


def _in_cmd_file(shell: Shell) -> bool:
    """In a `.cmd`, unlike a `.bat`, `set` clears the error level (general knowledge)."""
    text = shell.text
    return text is not None and text.arguments[0].lower().endswith(".cmd")


def _unquoted(text: str) -> str:
    r"""`"A=x y" rest` is `A=x y`."""
    return text[1:].rpartition('"')[0] or text[1:] if text.startswith('"') else text


def _calculate(shell: Shell, text: str, line: int) -> Ask | None:
    marked = [text]

    def look(name: str) -> str | None:
        value = shell.look(name)
        marked.append(value or "")
        return None if value is None else unknowns.plain(value)

    try:
        value, found = arithmetic.evaluate(unknowns.UNKNOWN.sub("0", unknowns.plain(text)), look)
    except arithmetic.NumberError as problem:
        shell.status = 1
        return shell.say(f"{problem}", line, f"set /a{text}")
    doubtful = unknowns.UNKNOWN.search("".join(marked)) or unknowns.DOUBTFUL.search("".join(marked))
    for name, number in found.items():
        shell.set(name, number if doubtful is None else unknowns.like(doubtful[0], number))
    script = shell.text
    typed = script is not None and not script.batch
    return shell.say(str(value), line, f"set /a{text}") if typed else None


def _ask(shell: Shell, text: str, line: int) -> Ask | None:
    name, _, prompt = text.partition("=")
    if shell.read is not None:
        first, _, shell.read = shell.read.partition("\n")
        if first:
            shell.set(name, first)
        shell.status = int(not first)
        return None
    if (answer := shell.surroundings.inputs.environment.get(name.lower())) is not None:
        shell.set(name, answer)
        return Note(Entry(Status.ASSUMED, shell.location(line), f"set /p {text}", f"the user answers {answer!r}"))
    if CONFIRMS.search(prompt):
        shell.set(name, "Y")
        shell.guess, shell.guess_kept = f"the user answers 'Y' on line {line}", True
        return None
    why = Reason(f"it prompts the user for %{name}%, and the answer is unknown", supply(name))
    return shell.pass_over(line, f"set /p {text}", why)


def _list_variables(shell: Shell, prefix: str, line: int) -> Ask | None:
    own = {name.lower(): name for name, _ in shell.variables.values()}
    names = {
        name: own.get(name, name.upper())
        for name in sorted({*variables.KNOWN, *variables.ASSUMED, *own, "computername"})
    }
    values = {shown: shell.look(name) for name, shown in names.items() if name.startswith(prefix.lower())}
    found = [f"{name}={value}" for name, value in values.items() if value]
    more = shell.unknown(f"depends on the server's environment variables that start with {prefix!r}, which are unknown")
    shell.status = 0
    if not found:
        shell.unsure(more)
    return shell.say("\n".join([*found, more]), line, f"set {prefix}") if found or shell.out != CONSOLE else None


def _setlocal(shell: Shell, rest: str, _: int) -> Ask | None:
    shell.locals = (*shell.locals, (shell.variables, shell.delayed))
    if "delayedexpansion" in rest.lower():
        shell.delayed = "enabledelayedexpansion" in rest.lower()
    if rest.strip():
        shell.status = 0
    return None


def _endlocal(shell: Shell, _: str, __: int) -> Ask | None:
    text = shell.text
    if text is not None and len(shell.locals) > text.locals:
        shell.end_local()
    return None


# --- jumps and calls ------------------------------------------------------------------------------------------


def _found(lines: tuple[str, ...], label: str, after: int) -> int | None:
    """Return the index of the next line with this label, wrapping around to the start."""
    places = [
        at for at, line in enumerate(lines) if line.lstrip(f"{BLANK}").startswith(":") and label_of(line) == label
    ]
    return next((at for at in places if at >= after), places[0] if places else None)


def _goto(shell: Shell, rest: str, line: int) -> Ask | None:
    label, text = label_of(rest), shell.text
    if text is None:
        return None
    why = f"line {line} jumps to ':{label}'"
    if label == "eof":
        shell.unwind(why)
        shell.leave(text)
        return None
    at = _found(text.lines, label, text.at)
    if at is None:
        shell.executed()
        return shell.end(1, f"the script stops at line {text.at}: label ':{label}' not found")
    shell.unwind(why, to=at)
    # The frame keeps its arguments and locals.
    shell.stack.append(replace(text, at=at + 1))
    stands = tuple(shell.stack), shell.variables, shell.locals, shell.status, shell.texts, shell.disks.files
    if shell.jumps.get(at) == stands:
        return shell.cut_off(1, f"the script appears to loop forever at line {at + 1}")
    shell.jumps = {**shell.jumps, at: stands}
    return None


def _call(shell: Shell, rest: str, line: int) -> Ask | None:
    script = shell.text
    rest = rest.lstrip(BLANK)
    if script is not None:
        rest = expansion.percent(rest, shell.look, script.arguments, batch=script.batch, given=script.given)
    words, given = call_words(rest)
    if not words:
        shell.executed()
        return None
    if rest.startswith(":") and script is not None:
        label = label_of(words[0])
        at = len(script.lines) if label == "eof" else _found(script.lines, label, 0)
        if at is None:
            shell.status = 1
            if shell.current is not None:
                why = Reason(f"label ':{label}' not found", "correct the label name")
                shell.account.miss_points(script.source, script.source.points(shell.current), why)
            return shell.say(f"The system cannot find the batch label specified - {label}", line, f"call {rest}")
        called = replace(script, at=at + 1, arguments=tuple(words), locals=len(shell.locals), given=given)
        shell.call(replace(called, shell=False, routine=True))
        return None
    if shell.call_file(rest, line):
        return None
    return run(shell, rest, Plain(rest, line))


_SUCCESS = (None, 0, 1641, 3010)
"""Exit codes that mean success. The last two mean success with a restart (Windows Installer)."""


def _exit(shell: Shell, rest: str, line: int) -> Ask | None:
    only_this = "/b" in rest.lower()
    number = arithmetic.whole(rest.lower().replace("/b", ""))
    shell.status = shell.status if number is None else number
    why = f"line {line} ends the script with exit code {shell.status}"
    left = skipped.next_change(shell, stopped(why), in_section=True) if shell.status else None
    ended = next((task for task in reversed(shell.stack) if isinstance(task, Text) and (only_this or task.shell)), None)
    if ended is not None and ended is not shell.stack[0]:
        why = f"line {line} returns with exit code {shell.status}"
    why = why if number in _SUCCESS else stopped(why)
    if number not in _SUCCESS and ended is not None and ended is shell.stack[0]:
        shell.fail(why)
    text = shell.unwind(why, shell=not only_this, failed=number not in _SUCCESS)
    if text is not None:
        shell.leave(text)
    return left if shell.text is None else None


def _shift(shell: Shell, rest: str, _: int) -> Ask | None:
    first = arithmetic.whole(rest.strip().lstrip("/")) or 0
    at = next((at for at, task in reversed(list(enumerate(shell.stack))) if isinstance(task, Text)), None)
    if at is not None:
        text = shell.stack[at]
        assert isinstance(text, Text)
        arguments = (*text.arguments[:first], *text.arguments[first + 1 :])
        shell.stack[at] = replace(text, arguments=arguments or ("",))
    return None


# --- conditions -----------------------------------------------------------------------------------------------


def decide(shell: Shell, node: If, letters: Letters) -> Ask | None:
    """Run what follows an `if`, or its `else`."""
    test = node.test
    left, right = shell.expand(test.left, letters), shell.expand(test.right, letters)
    holds = _holds(shell, test, left, right)
    if isinstance(holds, str):
        guess = _holds(shell, test, left, right, alone=True)
        ways = (node.then, node.otherwise) if guess != test.negated else (node.otherwise, node.then)
        if isinstance(guess, str) or not skipped.only_makes(shell, holds, *ways):
            skipped.leave_out(shell, holds, node.then, node.otherwise)
            return None
        holds = guess
    met = holds != test.negated
    chosen, other = (node.then, node.otherwise) if met else (node.otherwise, node.then)
    shell.skip(f"the condition on line {node.line} is {'true' if met else 'false'}", other)
    if chosen is not None:
        shell.stack.append(Run(chosen, letters))
    return None


def _holds(shell: Shell, test: Test, left: str, right: str, *, alone: bool = False) -> bool | str:
    """Evaluate a condition. If the result is unknown, return the placeholder that it depends on.

    `alone`: assume that only what the scenario lists exists.
    """
    value = (shell.look(unknowns.plain(left)) or "") if test.what == "defined" else ""
    status = shell.status.mark if isinstance(shell.status, Unsure) else str(shell.status)
    if alone:
        left, right, value, status = (skipped.alone(shell, text) for text in (left, right, value, status))
    if unknowns.UNKNOWN.search(left + right + value):
        return skipped.mark_in(shell, left, right, value)
    match test.what:
        case "exist":
            return _exists(shell, unknowns.plain(left).strip('"'))
        case "defined":
            return bool(value)
        case "errorlevel":
            shell.consult_status()
            number = arithmetic.whole(status)
            return status if number is None else number >= (arithmetic.whole(left) or 0)
        case "cmdextversion":
            return (arithmetic.whole(left) or 0) <= 2
    if test.folded:
        left, right = left.lower(), right.lower()
    same = unknowns.equal(left, right)
    if test.what == "==" and same is not None:
        return same
    if mark := skipped.mark_in(shell, left, right):
        return test.what == "neq" if same is False else mark
    one, other = arithmetic.whole(left), arithmetic.whole(right)
    order = (one > other) - (one < other) if one is not None and other is not None else (left > right) - (left < right)
    orders = {"equ": (0,), "neq": (-1, 1), "lss": (-1,), "leq": (-1, 0), "gtr": (1,), "geq": (0, 1)}
    return order in orders[test.what]


def _exists(shell: Shell, path: str) -> bool | str:
    if file_name(path) == "nul":
        return True
    found = shell.surroundings.has(path, shell.disks, shell.node)
    if found is None:
        return shell.unknown(may_not_exist(path))
    return found


# --- files ----------------------------------------------------------------------------------------------------


def _type(shell: Shell, rest: str, line: int) -> Ask | None:
    names = words_of(rest)
    texts = [text if (text := shell.content(name)) is not None else missing(shell, name) for name in names]
    there = [_exists(shell, unknowns.plain(name)) for name in names]
    shell.status = int(not there or False in there)
    if mark := next((each for each in there if isinstance(each, str)), None):
        shell.unsure(mark)
    elif shell.status:
        return shell.say("The system cannot find the file specified.", line, f"type{rest}")
    return shell.say("\n".join(text.removesuffix("\n") for text in texts), line, f"type{rest}")


def _carries(tool: str) -> Inner:
    """Return the handler for `copy`, `move`, `ren`, `del` or a synonym."""

    def run(shell: Shell, rest: str, _: int) -> None:
        carry(shell, tool, words_of(rest))

    return run


def _go_to(shell: Shell, rest: str, line: int) -> Ask | None:
    """Run `cd [/d]`. Without a folder, it prints the working directory."""
    shell.status = 0
    folder = re.sub(r"^\s*/d\b", "", rest, flags=re.IGNORECASE).strip(' "\t')
    if not folder:
        return shell.say(shell.look("cd") or "", line, "cd")
    shell.go_to(*shell.folders[:-1], shell.disks.whole(folder))
    return None


def _push(shell: Shell, rest: str, _: int) -> Ask | None:
    shell.status = 0
    shell.go_to(*shell.folders, shell.disks.whole(rest) if rest.strip() else shell.folders[-1])
    return None


def _pop(shell: Shell, _: str, __: int) -> Ask | None:
    shell.status = 0
    shell.go_to(*(shell.folders[:-1] or ("",)))
    return None


def _make_folder(shell: Shell, rest: str, _: int) -> Ask | None:
    shell.status = 0
    for name in words_of(rest):
        shell.disks = shell.disks.having(name, shell.node, Written(""))
    return None


def _nothing(shell: Shell, _: str, __: int) -> Ask | None:
    """Succeed without a simulated effect."""
    shell.status = 0
    return None


def _associate(name: str) -> Inner:
    """`assoc` and `ftype`, which write below `HKLM\\SOFTWARE\\Classes` when they are given a value."""

    def run(shell: Shell, rest: str, line: int) -> Ask | None:
        shell.status = 0
        return shell.pass_over(line, f"{name}{rest}", "file associations are not supported") if "=" in rest else None

    return run


def _silent(_: Shell, __: str, ___: int) -> Ask | None:
    """Do nothing, and keep the error level."""
    return None


def _moment(name: str) -> Inner:
    """Return the handler for `date` or `time`."""

    def run(shell: Shell, rest: str, line: int) -> Ask | None:
        shell.status = 0
        return shell.say(shell.look(name) or "", line, f"{name}{rest}")

    return run


def _version(shell: Shell, rest: str, line: int) -> Ask | None:
    """Run `ver`. Its output matters only when redirected."""
    shell.status = 0
    version = shell.unknown("depends on the Windows version, which is unknown")
    return None if shell.out == CONSOLE else shell.say(f"\nMicrosoft Windows [Version {version}]", line, f"ver{rest}")


def _directory(shell: Shell, rest: str, line: int) -> Ask | None:
    """Run `dir` or `vol`, which fail for a missing path. `dir /b *.reg` lists file names."""
    words = words_of(rest)
    path = next((word for word in words if not word.startswith("/")), ".")
    files = loops.files_of(shell, path) if set("*?") & set(path) else []
    there = skipped.mark_in(shell, *files) or (bool(files) if set("*?") & set(path) else _exists(shell, path))
    shell.status = int(there is False)
    if isinstance(there, str):
        shell.unsure(there)
    if shell.out == CONSOLE or there is False:
        return None
    bare = files and "/b" in rest.lower() and "/s" not in rest.lower()
    more = "" if bare else shell.unknown(f"depends on the contents of {path}, which are unknown")
    return shell.say("\n".join([*files, more] if more else files), line, f"dir{rest}")


INNER: dict[str, Inner] = {
    "echo": _echo,
    "set": _set,
    "setlocal": _setlocal,
    "endlocal": _endlocal,
    "goto": _goto,
    "call": _call,
    "exit": _exit,
    "shift": _shift,
    "type": _type,
    **{tool: _carries(tool) for tool in ("del", "erase", "copy", "move", "ren", "rename")},
    **dict.fromkeys(("md", "mkdir"), _make_folder),
    **{name: _moment(name) for name in ("date", "time")},
    "ver": _version,
    **dict.fromkeys(("dir", "vol"), _directory),
    **dict.fromkeys(("verify", "path", "prompt", "mklink"), _nothing),
    **{name: _associate(name) for name in ("assoc", "ftype")},
    **dict.fromkeys(("rd", "rmdir"), _nothing),
    **dict.fromkeys(("cd", "chdir"), _go_to),
    "pushd": _push,
    "popd": _pop,
    **dict.fromkeys(("title", "color", "cls", "pause", "break", "rem"), _silent),
}

_HAND_ON = ("echo", "set", "call")
"""Commands that pass their text on with its placeholders. The others get assumed text decoded."""

_NAMES = "|".join(sorted(INNER, key=len, reverse=True))
INNER_NAME = re.compile(rf"({_NAMES})(?=[\s.,:;=/\\+\[\](\"]|\Z)", re.IGNORECASE)
