"""Separates a script's code from its prose, so that no word in a comment, a message or a name decides anything.

This works on tokens, and so also for a part of a script, and for commands that are known only from a history.
"""

from functools import lru_cache
from pathlib import PureWindowsPath

from failsim.syntax import lazy_re as re

HERE_STRING = r"""@(?P<quote>["'])[ \t\r]*\n(?s:.*?)^(?P=quote)@"""

TOKENS = {
    "powershell": (
        # `<# ... #>`, or a `#` that is not inside a word
        r"""<\#(?s:.*?)\#>|(?<![^\s;&|(){},'"])\#.*""",
        # A here-string, an escaped character, '...', or "..." in which `$(...)` may contain quotes
        rf"""{HERE_STRING}|`.|['‘’][^'‘’]*['‘’]|["“”](?:`(?s:.)|\$\([^()\n]*\)|[^"“”`])*+["“”]""",
    ),
    # `rem` and `::` count only where a command begins. A string needs no closing quote.
    "cmd": (r"(?:^|(?<=[&(]))[ \t]*(?:@?rem\b|::).*", r'\^.|"[^"\n]*"?'),
    "tsql": (r"--.*|/\*(?s:.*?)\*/", r"""'[^']*'|"[^"]*"|\[[^\]]*\]"""),
}
"""Each shell's patterns for a comment and for a string."""

_MESSAGES = {
    # The first argument of a command that prints or logs. Output that is piped or redirected may be data.
    "powershell": (
        r"(?<![\w$-])(?:throw|echo|log|Write-(?:Host|Warning|Error|Verbose|Debug|Information|Output|\w*Log))"
        r"""(?:[ \t]+-\w+(?:[ \t]+\w+)?)*[ \t(]+(?P<message>(?:'[^']*')++|"(?:`.|\$\([^()\n]*\)|[^"`])*+")"""
        r"(?![ \t]*[|>])"
    ),
    "cmd": r"""(?<![^\s@&(|])(?:echo|title)[ .:](?P<message>(?:\^.|"[^"\n]*"|\([^()&|\n]*\)|[^&|>)\n])*+)(?!\|)""",
    "tsql": r"\b(?:PRINT|RAISERROR|THROW\s+\d+\s*,)[\s(]*N?(?P<message>(?:'[^']*')+)",
}

_EXPANSIONS = {
    "powershell": r"""\A["']|["']\Z|(?<!`)\$(?:\((?s:.*)\)|\{.*?\}|\?|[\w:]+)""",
    "cmd": r"%%\S+|%[~\d*]\w*|%[^%\s]+%|![^!\s]+!",
}
"""The parts of a message that are code."""

_WORD = re.compile(r"""(?:"[^"]*"|'[^']*'|[^\s|&;(){}])+|[|&;({]""")


@lru_cache(maxsize=64)
def blank_prose(text: str, shell: str) -> str:
    """Replace comments and the literal words of messages with spaces. Offsets, and a pasted text, are kept."""
    if shell not in TOKENS:
        return text

    def blank_token(token: re.Match[str]) -> str:
        if token["comment"]:
            return _blank(token[0])
        if message := token["message"]:
            is_literal = shell != "cmd" and message.startswith("'")
            return token[0].removesuffix(message) + _blank(message, r"\A'|'\Z" if is_literal else _EXPANSIONS[shell])
        return token[0]

    comment, string = TOKENS[shell]
    return re.sub(f"(?im)(?P<comment>{comment})|{_MESSAGES[shell]}|{string}", blank_token, text)


def blank_strings(command: str) -> str:
    """Blank a PowerShell command's comments, and the literal words in its strings, whatever they are for."""
    _, string = TOKENS["powershell"]
    code = blank_prose(command, "powershell")  # an apostrophe in a comment starts no string
    return re.sub(f"(?m){string}", lambda token: _blank(token[0], _EXPANSIONS["powershell"]), code)


def normalize_type_name(name: str) -> str:
    """Return the name of a .NET type in lowercase, without the optional namespace `System`."""
    return name.lower().removeprefix("system.")


def join_batch_code(lines: tuple[str, ...]) -> str:
    """Return the lines of a batch file as one text, without its prose."""
    return blank_prose("\n".join(lines), "cmd")


def _blank(text: str, kept: str = r"\n") -> str:
    return re.sub(rf"({kept})|[^\r\n]", lambda part: part[1] or " ", text)


def split_commands(line: str) -> list[list[str]]:
    """Return each command of a line in lowercase: its name without a folder or `.exe`, then its arguments as typed."""
    commands: list[list[str]] = [[]]
    for word in _WORD.findall(line.lower()):
        if word in "|&;({":
            commands.append([])
        else:
            commands[-1].append(word if commands[-1] else PureWindowsPath(word.strip("@\"'")).name.removesuffix(".exe"))
    return [words for words in commands if words]


def get_subcommand(words: list[str]) -> str:
    r"""Return a program's first argument after any computer, such as `query` for `sc \\NODE2 query App`."""
    return next((word for word in words[1:] if not word.lstrip("\"'").startswith(("\\\\", "$", "%", "!"))), "")


def has_verb(line: str, *verbs: str) -> bool:
    """Whether a command's name or one of its switches begins with one of these, such as `start-` or `/online`."""
    for name, *arguments in split_commands(line):
        switches = (f"/{word[1:]}" for word in arguments if word[0] in "/-")
        if any(word.startswith(verbs) for word in (name, *switches)):
            return True
    return False
