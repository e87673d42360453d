"""Rewrites pasted text as the YAML that it stands for: curly quotes, and the output of PowerShell's Format-List.

Invariant: every line keeps its number. Scripts in a `|` or `>` block do not change.
"""

from collections.abc import Callable, Iterator
from contextlib import suppress

import yaml

from failsim.files.text import measure_indent
from failsim.syntax import lazy_re as re

_SINGLE = "\u2018\u2019\u201a"
_DOUBLE = "\u201c\u201d\u201e"
CURLY_QUOTES = _SINGLE + _DOUBLE

_CURLY_QUOTED = re.compile(
    rf"""(?x) (?<![^\s\[{{,])
    (?: [{_SINGLE}] (?P<single> (?: [^\n{_SINGLE}] | [{_SINGLE}]{{2}} | (?<=\w)\u2019(?=\w) )*? ) [{_SINGLE}']
      | [{_DOUBLE}] (?P<double> [^\n{_DOUBLE}]*? ) [{_DOUBLE}"]
    ) (?= [ \t\r]*(?:[,\]}}\n]|\Z) | [ \t]*:\s | [ \t]+\# )"""
)
"""Text in curly quotes, where a key or a value could start and end. It can have an apostrophe or a doubled quote."""

_BLOCK_START = re.compile(r"([ -]*+)(?:[^\n#]*:[ ]+)?[|>][-+0-9]*(?:[ ]+#[^\n]*+)?\s*")
"""A line such as `- script: |`. The group is what precedes its key."""

_PROMPT = re.compile(
    r"""(?mx) ^[ \t]* (?:\[[^]\n]+\]:[ ])? PS(?:[ ][^>\n]*)?>
    (?: [ ]*\r?$ | .* (?:\n[ \t]*>>.*)* (?=\n\s*[A-Z]\w*[ ]+:\s) )"""
)
"""An empty prompt, or one whose command has printed the next line. Any other command may be meant as a step."""

_PRINTED_PROPERTY = re.compile(
    r"""(?mx) ^(?P<label> (?P<indent>[ ]*) [A-Z]\w*[ ]+:[ ] )
    (?P<value> \S[^\r\n]* (?: \r?\n (?P=indent)[ ]{8,}[^\s\#][^\r\n]* )* )  # a long value is wrapped"""
)
"""A property as Format-List prints it. Unlike most people, it puts a space before the colon."""


def straighten_quotes(text: str, loader: type[yaml.SafeLoader]) -> str:
    """Replace the curly quotes around a whole key or value. YAML would read them as part of the text."""
    if text.isascii():
        return text

    # Only the scanner can tell a whole value from a part of one, as in a command. It must not see the commas and
    # colons between the quotes, so each candidate becomes one word of the same length.
    # A straight quote stays, because it may end a string that began before the candidate.
    masked = _CURLY_QUOTED.sub(lambda quoted: re.sub("[^'\"]", "x", quoted[0]), text)
    scalars = set()
    with suppress(yaml.YAMLError):  # the caller reports it
        for token in yaml.scan(masked, Loader=loader) if masked != text else ():
            if isinstance(token, yaml.ScalarToken) and token.start_mark and token.end_mark:
                scalars.add((token.start_mark.index, token.end_mark.index))
    return _CURLY_QUOTED.sub(lambda quoted: _straighten(quoted) if quoted.span() in scalars else quoted[0], text)


def _straighten(quoted: re.Match[str]) -> str:
    if quoted["single"] is not None:
        return _quote(re.sub(f"[{_SINGLE}']{{2}}", "'", quoted["single"]))

    # Backslashes were escaped only if all of them are doubled. Otherwise they are those of a path.
    text = quoted["double"]
    return _quote(text if "\\" in text.replace("\\\\", "") else text.replace("\\\\", "\\"))


def repair_printed_lines(text: str, is_valid: Callable[[str], bool]) -> str:
    """Blank PowerShell's prompts, and quote each printed value that is not valid YAML, such as `{fd00::}`."""

    def quote_if_invalid(line: re.Match[str]) -> str:
        value = line["value"].rstrip()
        continues = value[0] in "[{" and value[-1] in ",[{"  # a typed list or mapping of several lines
        if continues or is_valid(line[0]):
            return line[0]
        if value[0] + value[-1] == "{}":
            entries = re.sub(r"(,\s+)|((?:[^,]|,(?!\s))+)", lambda each: each[1] or _quote(each[2]), value[1:-1])
            return f"{line['label']}[{entries}]"
        return line["label"] + _quote(value)

    def blank(prompt: re.Match[str]) -> str:
        return "\n" * prompt[0].count("\n")

    return "".join(
        part if is_block else _PRINTED_PROPERTY.sub(quote_if_invalid, _PROMPT.sub(blank, part))
        for part, is_block in _split_at_blocks(text)
    )


def _split_at_blocks(text: str) -> Iterator[tuple[str, bool]]:
    """Yield the parts of a text, each with whether it is the content of a `|` or `>` block."""
    part, indent = "", None  # that of the key to which the current block belongs
    for line in text.splitlines(keepends=True):
        if indent is not None and line.strip() and measure_indent(line) <= indent:
            yield part, True
            part = ""
            indent = None
        part += line
        if indent is None and (start := _BLOCK_START.fullmatch(line)):
            yield part, False
            part = ""
            indent = len(start[1]) if ":" in line else line.find("-")
    yield part, indent is not None


def _quote(text: str) -> str:
    return "'" + text.replace("'", "''") + "'"
