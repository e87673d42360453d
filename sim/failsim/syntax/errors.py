"""The error that the PowerShell and batch parsers raise."""


class ParseError(ValueError):
    """A syntax error, with its message and character offset."""

    def __init__(self, problem: str, offset: int) -> None:
        self.problem = problem
        self.offset = offset
        super().__init__(problem)
