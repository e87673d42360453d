"""The picture of when an edit is lost as an HTML table, for pages and notebooks. `loss-table.css` gives it colors."""

from itertools import zip_longest

from failsim.judge.loss_picture import LossPicture, format_cell
from failsim.report.page.escaping import escape_html


def render_loss_table(picture: LossPicture) -> str:
    """Each phase is a row. A state or a fate that continues spans the rows of its phases."""
    names = [*(["From when"] if picture.phases else []), "Time", *(row.name for row in picture.rows)]
    lines = ["".join(f'<th scope="col">{escape_html(name)}</th>' for name in names)]
    lines += (
        "".join(f'<th scope="row">{escape_html(text)}</th>' for text in (phase, time) if text)
        for phase, time in zip_longest(picture.phases, picture.headings[:-1])
    )
    for row in picture.rows:
        kind = "loss-fate" if row.label else "loss-state"
        for first, end, cell in row.list_spans():
            text = escape_html(format_cell(cell))
            lines[first + 1] += f'<td class="{kind}" rowspan="{end - first}" data-shows="{text}">{text}</td>'

    rows = "".join(f"<tr>{line}</tr>" for line in lines)
    note = picture.note and f"<p>{escape_html(picture.note)}</p>"
    caption = escape_html(picture.caption)
    return (
        f'<div class="loss-picture" tabindex="0" role="group" aria-label="{caption}">'
        f"<p>{caption}</p><table>{rows}</table>{note}</div>"
    )
