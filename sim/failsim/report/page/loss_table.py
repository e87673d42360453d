"""The picture of when an edit is lost as an HTML table, for pages and notebooks. `loss-table.css` gives it colors."""

from failsim.judge.loss_windows.loss_picture import LossPicture, format_cell
from failsim.report.page.escaping import escape_html


def render_loss_table(picture: LossPicture) -> str:
    """Each time stands at the left edge of the period that it begins."""
    headings = "".join(f'<th scope="col">{heading}</th>' for heading in picture.headings)
    lines = [f'<tr><th scope="row">From</th>{headings}</tr>']
    for row in picture.rows:
        spans = ((end - first, escape_html(format_cell(cell))) for first, end, cell in row.list_spans())
        cells = "".join(f'<td colspan="{count}" data-shows="{text}">{text}</td>' for count, text in spans)
        kind = "loss-fates" if row.label else "loss-states"
        lines.append(f'<tr class="{kind}"><th scope="row">{escape_html(row.name)}</th>{cells}</tr>')
    caption = escape_html(picture.caption)
    return (
        f'<div class="loss-picture" tabindex="0" role="group" aria-label="{caption}">'
        f"<p>{caption}</p><table>{''.join(lines)}</table></div>"
    )
