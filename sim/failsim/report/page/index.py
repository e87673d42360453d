"""The index page of a report folder: the conclusion, the failures, and the downtime in each test.

Invariant: everything but the picture is plain HTML, readable where scripts are blocked, as in Jenkins.
           Failures come first. Only a pass that loses no change and leaves no role down has a check mark.
"""

from collections.abc import Iterator, Mapping, Sequence
from pathlib import PureWindowsPath
from urllib.parse import quote

from msgspec import to_builtins

from failsim.judge.outages.estimate_wording import REGRESSION_LIMITS, advise_measuring, format_range, format_rounded
from failsim.judge.verdict import Verdict
from failsim.judge.wording import RESULT_WORDS, format_count
from failsim.report.expected_failure import combine_marked, count_results
from failsim.report.page.document import embed_json, fill_template, read_asset
from failsim.report.page.escaping import escape_html
from failsim.report.page.index_row import IndexRow, build_row
from failsim.scenario.matrix import SEPARATOR

MAX_PROBLEMS = 5
"""Further tests that need attention are folded, so that the tables stay within reach."""

MAX_DOWNTIMES = 3
"""The most roles that one test's row names."""

_STYLES = ("failed", "unclear", "known", "expected", "passed")
"""The CSS class of each kind of result, the worst first."""


def index(verdicts: Mapping[str, Verdict], reports: Mapping[str, Sequence[str]]) -> str:
    """Return the index page. `verdicts` and `reports` (each run's other files) are keyed by page name."""
    return render_index([build_row(page, run, reports.get(page, ())) for page, run in verdicts.items()], {})


def render_index(rows: Sequence[IndexRow], roles: Mapping[str, str]) -> str:
    """`roles`: the role that each test of a generated suite is about, by the test's file."""
    results = [row.result for row in rows]
    counted = [result.counted for result in results]
    title = f"{format_count(len(rows), 'scenario')}, {counted.count(False)} failed"
    if None in counted:
        title += f", {counted.count(None)} inconclusive"
    if expected := sum(result.is_expected_failure for result in results):
        title += f", {format_count(expected, 'expected failure')}"

    # Tests with the same result keep their order, also if some of them have a caveat.
    ranked = sorted(rows, key=lambda row: min(_rank(row), _STYLES.index("expected")))
    of_roles = [row for row in ranked if roles.get(row.file)]
    others = [row for row in ranked if not roles.get(row.file)]
    pictured = next((row for row in ranked if row.picture and row.result.passed is False), None)
    pictured = pictured or next((row for row in rows if row.picture), None)

    tables = ""
    if of_roles:
        grid = _render_grid([row for row in rows if roles.get(row.file)], roles)
        summary = f"<summary>Details of these {format_count(len(of_roles), 'test')}</summary>"
        tables += _render_panel(
            "Downtime by role and test", f"{grid}<details>{summary}{_render_list(of_roles)}</details>"
        )
    if others:
        tables += _render_panel("Other tests" if of_roles else "All tests", _render_list(others))

    findings = " ".join(_list_findings(rows))
    if False in counted:  # the findings can be about roles that passed
        tables += findings and _render_panel("Notes", f"<p>{findings}</p>")
        findings = f"First failure: {_isolate(ranked[0].what)}"

    word = RESULT_WORDS[combine_marked(results)]
    return fill_template(
        "index.html",
        "".join(map(read_asset, ("symbols.js", "cluster.js", "index.js"))),
        read_asset("index.css"),
        title=title,
        tone=word.lower(),
        conclusion=f"{word}: {'; '.join(count_results(results))}.",
        findings=findings,
        problems=_render_problems([row for row in ranked if not row.result.passed]),
        caption=_render_caption(pictured) if pictured else "",
        tables=tables,
        picture=embed_json(to_builtins(pictured and pictured.picture)),
    )


def _rank(row: IndexRow) -> int:
    return _STYLES.index(_choose_style(row))


def _choose_style(row: IndexRow) -> str:
    if row.result.passed is None:
        return "unclear"
    if not row.result.passed:
        return "known" if row.result.is_expected_failure else "failed"
    return "passed" if row.word == RESULT_WORDS[True] and not row.caveat else "expected"


def _list_findings(rows: Sequence[IndexRow]) -> Iterator[str]:
    """Yield what the counts do not say, as sentences in HTML."""
    recoveries = [
        (row.ranges[role].top if role in row.ranges else time, role, row)
        for row in rows
        for role, time in row.downtimes.items()
        if role not in row.down
    ]
    if recoveries:
        _, role, row = max(recoveries, key=lambda recovery: recovery[0])
        longest = f"{_format_downtime(row, role)} for {_isolate(role)}"
        yield f"The longest downtime of a role that comes back is {longest} ({_render_title(row)})."
        ranges = {f"{other.page} {name}": each for other in rows for name, each in other.ranges.items()}
        if advice := advise_measuring(ranges):
            yield f"A range is an estimate. {escape_html(advice)}"
    counts = {
        f"The limits of {{}} are {REGRESSION_LIMITS}.": sum(row.has_regression_limits for row in rows),
        "A role is down at the end of {}.": sum(bool(row.down) for row in rows),
        "In {}, the pass depends on an assumed setting.": sum(row.depends_on_assumption for row in rows),
        "Nothing is checked in {}, which cannot fail.": sum(row.word == "no expectations" for row in rows),
    }
    yield from (text.format(format_count(count, "scenario")) for text, count in counts.items() if count)


def _render_problems(rows: Sequence[IndexRow]) -> str:
    alike: dict[object, list[IndexRow]] = {}
    for number, row in enumerate(rows):
        alike.setdefault((row.word, row.causes or number), []).append(row)
    items = [_render_problem(*group) for group in alike.values()]
    content = f"<ul>{''.join(items[:MAX_PROBLEMS])}</ul>"
    if more := items[MAX_PROBLEMS:]:
        content += f"<details><summary>{len(more):,} more</summary><ul>{''.join(more)}</ul></details>"
    return _render_panel("Needs attention", content, "problems") if rows else ""


def _render_problem(row: IndexRow, *alike: IndexRow) -> str:
    details = _render_details(row)
    if alike:
        links = "<br>".join(map(_render_title, alike))
        details += f"<details><summary>{len(alike):,} more with the same cause</summary>{links}</details>"
    return f"<li><h3>{_render_outcome(row, 'span')} {_render_title(row)}</h3>{details}</li>"


def _render_caption(row: IndexRow) -> str:
    moment = "The failure in" if row.result.passed is False else "The cluster at the start of"
    return f"{moment} {_render_title(row)}"


def _render_panel(heading: str, content: str, style: str = "") -> str:
    return f'<section class="panel {style}"><h2>{heading}</h2>{content}</section>\n'


# --- a row for each role ------------------------------------------------------------------------------------------


def _render_grid(rows: Sequence[IndexRow], roles: Mapping[str, str]) -> str:
    """Each file of a suite is one kind of test, and has a column."""
    cells: dict[str, dict[str, list[IndexRow]]] = {}
    files: dict[str, None] = {}
    for row in rows:
        file = row.file.rpartition(SEPARATOR)[0]
        cells.setdefault(roles[row.file], {}).setdefault(file, []).append(row)
        files[file] = None

    # Suites for several clusters have the same file names, and only their folders tell them apart.
    stems = [PureWindowsPath(file).stem.replace("-", " ") for file in files]
    names = stems if len(set(stems)) == len(stems) else files
    heading = "".join(f'<th scope="col">{escape_html(name)}</th>' for name in names)

    def has_no_problem(role: str) -> bool:
        return all(row.result.passed for tests in cells[role].values() for row in tests)

    body = "\n".join(
        f'<tr><th scope="row">{_isolate(role)}</th>'
        + "".join(_render_cell(role, cells[role].get(file, ())) for file in files)
        + "</tr>"
        for role in sorted(cells, key=has_no_problem)
    )
    return (
        '<p class="note">Each time is the simulated downtime of the role, and links to its run. '
        "An empty cell has no test.</p>"
        '<div class="wide" role="group" aria-label="Table of roles and tests" tabindex="0"><table class="grid">'
        f'<thead><tr><th scope="col">Role</th>{heading}</tr></thead><tbody>\n{body}\n</tbody></table></div>'
    )


def _render_cell(role: str, rows: Sequence[IndexRow]) -> str:
    """A role can have several tests of a kind, such as one for each service. The cell shows the worst."""
    if not rows:
        return "<td></td>"
    row = min(rows, key=lambda row: (_rank(row), role not in row.down, -row.downtimes.get(role, 0)))
    style = _choose_style(row)
    text = "stays down" if role in row.down else _format_downtime(row, role)

    notes = [] if style == "passed" else [_describe_outcome(row)]
    notes += [f"worst of {len(rows):,}"] if len(rows) > 1 else []
    link = _link(row.page, text) if row.page else ""
    return f'<td class="outcome {style}">{link}{"".join(f"<small>{escape_html(note)}</small>" for note in notes)}</td>'


# --- a row for each test ------------------------------------------------------------------------------------------


def _render_list(rows: Sequence[IndexRow]) -> str:
    headings = ("Result", "Scenario", "Downtime", "Details")
    heading = "".join(f'<th scope="col">{name}</th>' for name in headings)
    body = "\n".join(map(_render_row, rows))
    return f'<table class="index"><thead><tr>{heading}</tr></thead><tbody>\n{body}\n</tbody></table>'


def _render_row(row: IndexRow) -> str:
    stem = row.page.removesuffix(".html")
    files = [_isolate(row.file)] if row.page else []
    files += [_link(name, name.removeprefix(stem).lstrip(".")) for name in row.others]

    roles = sorted(row.downtimes, key=lambda role: (role not in row.down, -row.downtimes[role]))
    downtimes = [
        f"{role}: {'down at the end' if role in row.down else _format_downtime(row, role)}"
        for role in roles[:MAX_DOWNTIMES]
    ]
    if len(roles) > MAX_DOWNTIMES:
        downtimes.append(f"and {format_count(len(roles) - MAX_DOWNTIMES, 'more role')}")
    downtime = "<br>".join(map(_isolate, downtimes)) or ("no downtime" if row.page else "")
    return (
        f'<tr>{_render_outcome(row, "td")}<th scope="row">{_render_title(row)}'
        f'<span class="note">{" ".join(files)}</span></th><td>{downtime}</td><td>{_render_details(row)}</td></tr>'
    )


def _describe_outcome(row: IndexRow) -> str:
    return f"{row.word}: {row.caveat}" if row.caveat else row.word


def _render_outcome(row: IndexRow, tag: str) -> str:
    return f'<{tag} class="outcome {_choose_style(row)}">{escape_html(_describe_outcome(row))}</{tag}>'


def _render_title(row: IndexRow) -> str:
    return _link(row.page, row.title) if row.page else _isolate(row.file)


def _render_details(row: IndexRow) -> str:
    lines = {"what": row.what, "cause": row.why, "note": row.notes}
    return "".join(f'<p class="{style}">{_isolate(text)}</p>' for style, text in lines.items() if text)


def _format_downtime(row: IndexRow, role: str) -> str:
    """Round up to whole seconds, because the timers are estimates and the cells are narrow."""
    return format_range(row.ranges[role]) if role in row.ranges else format_rounded(row.downtimes.get(role, 0))


def _isolate(text: str) -> str:
    return f"<bdi>{escape_html(text)}</bdi>"


def _link(name: str, text: str) -> str:
    return f'<a href="./{quote(name)}">{_isolate(text)}</a>'
