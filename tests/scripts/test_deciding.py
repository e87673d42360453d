"""failsim gives PowerShell's own output, or says that it does not know. It never differs silently.

`deciding.jsonl` (what scripts decide by) and `library.jsonl` (operators, methods and cmdlets) hold model-written
scripts with their output in PowerShell 7.6 on Linux. `here` is `same` where failsim must give that output, and `said`
where it may report an unknown instead.
"""

import json
from pathlib import Path

import pytest

from failsim.scenario.script_protocol import Skipped
from failsim.scripts.powershell.runtime.values import UnknownValueError, to_ps_string
from failsim.syntax.errors import ParseError
from tests.scripts.alone import Alone

FILES = {
    name: [json.loads(line) for line in Path(__file__).with_name(name).read_text("utf-8").splitlines()]
    for name in ("deciding.jsonl", "library.jsonl")
}


def compared(case):
    try:
        ran = Alone(case["text"], copies=True)
        output = [to_ps_string(item) for item in ran.output]
    except ParseError, UnknownValueError:
        return "said"
    if any(isinstance(each, Skipped) for each in ran.asked):
        return "said"
    return "same" if output == case["output"] else "differs"


@pytest.mark.slow
@pytest.mark.parametrize("name", FILES)
def test_output_matches_powershell_or_is_reported_as_unknown(name):
    allowed = {"same": {"same"}, "said": {"same", "said"}}
    assert [case["text"] for case in FILES[name] if compared(case) not in allowed[case["here"]]] == []
