"""What scripts decide by, beside PowerShell's own answers (`deciding.jsonl`: model-written, run in 7.6.6 on Linux).

`here`: failsim gives the `same` output, has `said` that it does not know, or `differs` without a word: a known fault.
`python -m tests.shells.test_deciding` counts them and prints those.
"""

import json
from collections import Counter
from pathlib import Path

import pytest
from failsim.shells.machine import PassOver
from failsim.shells.powershell.values import Unclear, text_of
from failsim.shells.surroundings import SyntaxProblem

from tests.shells.alone import Alone

CASES = [json.loads(line) for line in Path(__file__).with_name("deciding.jsonl").read_text("utf-8").splitlines()]


def compared(case):
    try:
        ran = Alone(case["text"], copies=True)
        output = [text_of(item) for item in ran.output]
    except (SyntaxProblem, Unclear):
        return "said"
    if any(isinstance(each, PassOver) for each in ran.asked):
        return "said"
    return "same" if output == case["output"] else "differs"


@pytest.mark.parametrize(("here", "right"), [("same", {"same"}), ("said", {"same", "said"})])
def test_it_gives_powershells_answer_or_says_that_it_does_not_know(here, right):
    assert [case["text"] for case in CASES if case["here"] == here and compared(case) not in right] == []


if __name__ == "__main__":
    print(*(case["text"] for case in CASES if compared(case) == "differs"), Counter(map(compared, CASES)), sep="\n")
