"""Parser for a clause that runs a program which `--writes` or `--harmless` declares: "run update.exe /quiet on APP2".

A declared program is skipped with all of its arguments, so English that is mistaken for an argument would be lost.
Outside quotes, an argument must therefore look like one, and the rest of the clause may only say where it runs.
"""

from collections.abc import Collection
from typing import NamedTuple

from failsim.commands.side_effects import is_declared_harmless
from failsim.scenario.script_protocol import Inputs
from failsim.syntax import lazy_re as re

# `Start` and `call` need a file name, because they also take a role or a person.
_RUN = r"(?:(?:re-?)?run|execute|launch|invoke|type|enter|issue|(?:start|call)(?=[^,;]*\.\w))"
_NOUN = r"(?:installer|updater|program|script|tool|utility|command|cmdlet|executable|package|(?:batch\s+)?file)"
_QUOTE = r"[`\"'\u2018\u201c]"
_OPENING = rf"\b{_RUN}:?\s+(?:(?:the|this)\s+)?(?:(?:[\w'\u2019]+\s+)?{_NOUN}[\s,:]+)?"

# A switch, with a value that is no ordinary word; a subcommand before a switch; or a path, a number or a quotation.
_ARGUMENT = (
    r"(?:[-/]+\w(?:[^\s\"]|\"[^\"]*\")*"
    r"(?:\s+(?!(?:on|in|at|from|as|and|then|again)\b)(?-i:[A-Z])[\w-]*+(?![:\\=]|\.\w))?"
    r"|\w+(?=\s+[-/]+\w)|[^\s\"(]*(?:[\\=]|\w\.\w)(?:[^\s\"]|\"[^\"]*\")*|\d+|\"[^\"]*\")(?<![,;:.])"
)
_CALL = re.compile_nocase(
    rf"(?P<before>[\w\s,()-]*?){_OPENING}"
    # A command in quotes. If arguments follow, the quotes only enclose the program's path.
    rf"(?:{_QUOTE}(?P<quoted>(?<=`)[^`]+|(?<=')[^']+|[^\"\u2019\u201d]+)[`\"'\u2019\u201d](?!\s+{_ARGUMENT})"
    rf"|(?P<bare>(?:\"[^\"]+\"|[\w.:\\%$-]*\w)(?:\s+{_ARGUMENT})*+))"
    rf"(?:\s+{_NOUN})?(?P<after>(?:,?\s[\w\s,()-]*)?)[.;!\s]*"
)
_MENTION = re.compile_nocase(rf"(?<!not\s)(?<!n['\u2019]t\s)(?<!never\s){_OPENING}(?=(\S.*))")
_PROGRAM = re.compile(rf"{_QUOTE}*(?:&\s*{_QUOTE}?)?((?:[A-Za-z]:\\[^\"'`/]*\\)?[\w.:\\%$-]*\w)")

_FILLER = re.compile_nocase(
    r"\b(?:then|now|next|finally|please|just|simply|afterwards|after that|and|also|again|there|manually"
    r"|you (?:must|should|need to|have to)|as (?:an? )?admin(?:istrator)?"
    r"|(?:in|from|at) (?:an?|the) (?:elevated )?(?:command prompt|prompt|powershell(?: window| prompt)?))\b"
)
"""Words beside a call that change neither its node nor its time."""


class DeclaredPrograms(NamedTuple):
    """The programs that `--writes` declares, and those that `--harmless` does."""

    writers: tuple[str, ...] = ()
    harmless: tuple[str, ...] = ()


NO_PROGRAMS = DeclaredPrograms()


def collect_programs(inputs: Inputs) -> DeclaredPrograms:
    return DeclaredPrograms(tuple(option.partition("=")[0] for option in inputs.writes), inputs.harmless)


def starts_program(command: str, programs: Collection[str]) -> bool:
    """Return whether a command starts one of these programs."""
    program = _PROGRAM.match(command)
    return program is not None and is_declared_harmless(program[1], programs)


def parse_call(clause: str, programs: DeclaredPrograms) -> tuple[str, ...] | None:
    """Return the command in a clause that runs one of these programs, and the words before and after it."""
    call = _CALL.fullmatch(clause)
    if call is None or not starts_program(
        command := call["quoted"] or call["bare"], programs.writers + programs.harmless
    ):
        return None
    return command, *(_FILLER.sub("", call[side]).strip(" ,") for side in ("before", "after"))


def list_calls(text: str, programs: Collection[str]) -> list[str]:
    """Return those of these programs that a text asks to run, whether or not `parse_call` understands it."""
    return [program for command in _MENTION.findall(text) for program in programs if starts_program(command, [program])]
