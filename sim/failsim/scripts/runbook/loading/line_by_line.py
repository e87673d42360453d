"""The time between the lines of a procedure, and the defaults that its loaders share."""

from failsim.cluster.profile import Span, Window
from failsim.scenario.script_protocol import Inputs
from failsim.scenario.times import parse_time
from failsim.syntax.yaml_document import FileKind

RUNBOOK_FILE = FileKind(
    "a procedure is a text file that contains a script or commands", (".txt", ".cmd", ".bat", ".ps1", ".psm1", ".sql")
)

NO_INPUTS = Inputs()


def parse_pace(text: str) -> Span:
    """Parse the delay between lines, `30s` or a range such as `5s-10min`, into microseconds. Raises ValueError."""
    low, dash, high = text.partition("-")
    if not dash:
        return parse_time(low)
    if parse_time(low) > parse_time(high):
        raise ValueError("the range ends before it starts; put the shorter time first, as in 5s-10min")
    return Window(parse_time(low), parse_time(high))
