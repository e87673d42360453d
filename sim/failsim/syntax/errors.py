"""The error that the PowerShell and batch parsers raise."""


class SyntaxProblem(ValueError):  # noqa: N818 - an error in the script, not in failsim
    """A syntax error, with its message and character offset."""

    def __init__(self, problem: str, offset: int) -> None:
        self.problem = problem
        self.offset = offset
        super().__init__(problem)
