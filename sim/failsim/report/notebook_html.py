"""Tables for notebooks."""

from collections.abc import Iterable

from failsim.report.page.escaping import escape_html

LEFT = ' style="padding-right: 1.5em; text-align: left"'


def render_table(heads: Iterable[str], rows: Iterable[Iterable[str]]) -> str:
    """Heads are text, cells are HTML."""
    lines = ["<table>", "<tr>" + "".join(f"<th{LEFT}>{escape_html(head)}</th>" for head in heads) + "</tr>"]
    lines += ["<tr>" + "".join(f"<td{LEFT}>{each}</td>" for each in row) + "</tr>" for row in rows]
    return "\n".join([*lines, "</table>"])
