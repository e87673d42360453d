"""The table of event descriptions, which mypy cannot check."""

from __future__ import annotations

import inspect
import re
from typing import get_args

from failsim.history.events import AnyEvent
from failsim.report import event_text


def test_every_event_has_either_a_template_or_a_case() -> None:
    cases = inspect.getsource(event_text)
    for kind in get_args(AnyEvent):
        assert (kind in event_text._TEMPLATES) != any(
            f"{lead} events.{kind.__name__}(" in cases for lead in ("case", "|")
        ), kind


def test_templates_name_only_fields_of_their_event() -> None:
    for kind in get_args(AnyEvent):
        fields = re.findall(r"\{(\w+)", event_text._TEMPLATES.get(kind, ""))
        assert set(fields) <= set(kind.__struct_fields__), kind
