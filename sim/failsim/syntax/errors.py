"""The error that the PowerShell and batch parsers raise."""


class SyntaxProblem(ValueError):  # noqa: N818 - what is wrong with a text, not with the program
    """The text is no script: what is wrong, and at which character."""

    def __init__(self, problem: str, offset: int) -> None:
        self.problem = problem
        self.offset = offset
        super().__init__(problem)
