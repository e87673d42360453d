"""A scenario whose names all attempt injection: Markdown, HTML, formulas and control characters."""

from __future__ import annotations

import failsim
from failsim.judge.verdict import Verdict
from tests.support.runs import run_once

TEXT = r"""
scenario: "# <script>alert(1)</script> *a* `b` | c\x07 $x^2$ \u202e [d](e) & ]]>"
cluster:
  nodes: [NODE1, NODE2]
  groups:
    "G <i>|</i>":
      preferred_owners: [NODE1]
      resources:
        "S<b>*x*</b> | `q` $": {checkpoints: ['SOFTWARE\<b>&amp;_k_']}
registry:
  all:
    HKLM\SOFTWARE\<b>&amp;_k_: {Port: 80}
steps:
  - at: 10s
    do: 'cluster resource "S<b>*x*</b> | `q` $" /offline'
  - at: +5s
    on: NODE1
    do: 'reg add "HKLM\SOFTWARE\<b>&amp;_k_" /v "V|``a``<i>$" /d "</script>*```\\_" /f'
    as: "e<b>*d*</b> | `t` $"
  - at: +5s
    do: 'cluster resource "S<b>*x*</b> | `q` $" /online'
expect:
  writes: {"e<b>*d*</b> | `t` $": kept}
"""


def run() -> Verdict:
    return run_once(failsim.loads(TEXT))
