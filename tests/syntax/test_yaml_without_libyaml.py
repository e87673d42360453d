"""PyYAML's Python parser, which the one-file playground uses, treats tabs between tokens as libyaml does."""

from __future__ import annotations

import pytest
import yaml

from failsim.syntax.yaml_document import ScenarioError, compose


@pytest.fixture(autouse=True)
def without_libyaml(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delattr(yaml, "CSafeLoader", raising=False)


def test_a_tab_may_follow_a_colon_a_comma_or_a_value() -> None:
    text = b"a:\t[x,\t'y\tz']\t# comment\nb: \t c\t\n"
    assert compose(text, "file.yaml").data() == {"a": ["x", "y\tz"], "b": "c"}


def test_a_tab_may_indent_unless_its_width_matters() -> None:
    assert compose(b"a:\n\tb: c\n", "file.yaml").data() == {"a": {"b": "c"}}
    assert compose(b"a:\n\tb: c\n  d: e\n", "file.yaml").data() == {"a": {"b": "c", "d": "e"}}
    with pytest.raises(ScenarioError, match=r"file\.yaml:3:1"):
        compose(b"a:\n  b:\n\tc: d\n", "file.yaml")
