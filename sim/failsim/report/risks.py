"""Shows the ranked findings of `survive` and `audit`, on the console and on a page."""

from collections.abc import Sequence

from rich.console import Console

from failsim.declarations.risks import Risk, Urgency
from failsim.report.console.terminal import print_paragraph
from failsim.report.page.escaping import escape_html

LABELS = {Urgency.NOW: "Now", Urgency.ONE_FAULT: "Risk", Urgency.MARGIN: "Margin"}
STYLES = {Urgency.NOW: "red", Urgency.ONE_FAULT: "yellow", Urgency.MARGIN: ""}


def describe_risk(risk: Risk) -> str:
    return " ".join(filter(None, (risk.text, risk.advice, f"[{risk.rule}]")))


def _describe_accepted(risks: Sequence[Risk]) -> str:
    rules = ", ".join(dict.fromkeys(risk.rule for risk in risks if risk.accepted))
    return rules and f"Accepted findings: {rules}."


def show_risks(risks: Sequence[Risk], out: Console, *, indent: int = 0) -> None:
    for risk in risks:
        if not risk.accepted:
            text = f"{LABELS[risk.urgency]}: {describe_risk(risk)}"
            print_paragraph(out, text, style=STYLES[risk.urgency], indent=indent, hang=2)
    if accepted := _describe_accepted(risks):
        print_paragraph(out, accepted, style="dim", indent=indent, hang=2)


def render_risks(risks: Sequence[Risk]) -> str:
    """Return the list as HTML. The page must include risks.css."""
    items = "".join(
        f'<li class="{risk.urgency}"><b>{LABELS[risk.urgency]}</b> {escape_html(describe_risk(risk))}</li>'
        for risk in risks
        if not risk.accepted
    )
    if accepted := _describe_accepted(risks):
        items += f"<li>{accepted}</li>"
    return items and f'<ol class="risks" aria-label="Findings">{items}</ol>'
