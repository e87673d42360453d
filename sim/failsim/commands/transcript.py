"""The syntax that differs between a script and the same commands typed at a prompt: sessions and loop variables.

Errors:   `ScenarioError` for binary data, and for an unsupported format (`formats`).
"""

from failsim.files.text import WESTERN_CODE_PAGE
from failsim.syntax import lazy_re as re
from failsim.syntax.procedure_file import read_procedure_file

SESSION = re.compile_nocase(
    r"(?:Enter-PSSession|etsn)\s+(?:[^;|]*?-(?:ComputerName|Cn)[\s:]+)?[\"']?(?P<nodes>[^\s\"';-][^\s\"';]*)[\"']?"
    r"(?:'[^'\n]*'|\"[^\"\n]*\"|(?!\s#|\|\|)[^;&\n])*+"  # other arguments
    r"(?:; *(?:Get-\w+|Import-Module|hostname|whoami|cd|cls)\b[^;|&(){}>#\n]*)*"  # commands that change nothing
    r";?(?:[ \t]*#.*)?"
)
"""`etsn NODE1` or `Enter-PSSession -ComputerName NODE1`. The session lasts until SESSION_END.

A line with any other second command does not match in full. It goes to the PowerShell interpreter, which reports it.
"""

SESSION_END = re.compile_nocase(r"(?P<before>[^#\n]*; *)?exit(?: 0|-PSSession)?(?: +#.*)?")
"""A line that leaves a session, with the commands `before` that."""

# `for /f "tokens=2" %i in`, as typed at a prompt
_LOOP = re.compile_nocase(r"\bfor\s+(?:/[a-z]\s+)?(?:\"[^\"]*\"\s+)?%[a-z]\s+in\b")
# The single `%` of `%i` or `%~nxi`
_LETTER = re.compile_nocase(r"(?<!%)%(?=(?:~[a-z]*)?[a-z](?![\w%]))")


def decode_transcript(data: bytes | str, file: str, code_page: int = WESTERN_CODE_PAGE) -> str:
    """Decode a file that an editor or a shell saved, with LF endings. Raises ScenarioError."""
    return read_procedure_file(data, file, code_page).text


def to_batch_syntax(text: str) -> str:
    """Convert interactive cmd.exe syntax to batch syntax: a loop variable `%i` becomes `%%i`."""
    return "\n".join(_LETTER.sub("%%", line) if _LOOP.search(line) else line for line in text.split("\n"))
