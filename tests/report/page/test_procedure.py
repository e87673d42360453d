"""The procedure page, which is written for the approver of a change."""

import hashlib
import shutil
import subprocess

import pytest
from lxml import html

import failsim
from failsim.cli import main
from failsim.scripts.report.page import render_procedure_page
from tests.library import ROOT
from tests.report.page.axe import assert_accessible
from tests.runbook.procedures import PROCEDURES
from tests.support.license_server import CLUSTER, EDIT
from tests.support.runs import run_once

LOST = next(each for each in PROCEDURES if each.file == "list.txt")


def page():
    verdict = run_once(failsim.runbook(LOST.file, failsim.loads(LOST.cluster), text=LOST.text))
    return render_procedure_page(verdict, LOST.text, "1. better <b>", ["one run"])


@pytest.mark.slow
def test_each_line_has_its_verdict_and_text_is_escaped(opened):
    shown = opened(page())
    rows = shown.locator(".procedure tr")
    assert rows.count() == len(LOST.text.splitlines())
    assert rows.nth(5).locator(".failed").inner_text().endswith("lost")
    assert shown.locator("ins").inner_text() == "1. better <b>"


@pytest.mark.long
@pytest.mark.slow
def test_procedure_page_is_accessible(opened):
    for width, scheme in ((390, "light"), (1280, "dark")):
        shown = opened(page(), width=width, scheme=scheme)
        assert shown.evaluate("document.documentElement.scrollWidth") <= width
        assert_accessible(shown)


@pytest.mark.slow
def test_unresolved_line_and_its_run_have_no_check_mark(opened):
    text = f"{EDIT} & widget.exe"
    verdict = run_once(failsim.runbook("ticket.txt", CLUSTER.load(), text=text))
    shown = opened(render_procedure_page(verdict, text, None, ["one run"]))
    assert shown.locator(".passed").count() == 0
    assert shown.locator("h1").inner_text() == "INCONCLUSIVE: 1 line could not be analyzed."


NAME = "MaxConcurrentPrintConnections"
SET = f"reg add HKLM\\SOFTWARE\\Contoso\\Spooler /v {NAME} /t REG_DWORD /d 64 /f\n"
STOP, START = "cluster res Spooler /offline\n", "cluster res Spooler /online\n"


def approval(tmp_path, text, *options):
    """The exit code and the page of `failsim runbook --page`."""
    script, file = tmp_path / ("change.cmd" if ".exe" in text else "change.txt"), tmp_path / "approval.html"
    script.write_text(text, encoding="utf-8")
    cluster = str(ROOT / "scenarios" / "offline-edit.yaml")
    with pytest.raises(SystemExit) as end:
        main(["runbook", str(script), "--cluster", cluster, "--page", str(file), *options], prog_name="failsim")
    return end.value.code, file.read_text(encoding="ascii")


def test_the_recommendation_is_above_the_script(tmp_path):
    headings = html.fromstring(approval(tmp_path, STOP + SET + START)[1]).xpath("//h2/text()")
    assert headings[:4] == ["Change", "Recommendation", "Line by line", "Corrected script"]


def hashes(page):
    return html.fromstring(page).xpath('//*[@data-part="sha256"]/text()')


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
def test_the_hash_covers_the_bytes_of_the_file(tmp_path, encoding):
    script, data = tmp_path / "change.ps1", SET.replace("\n", "\r\n").encode(encoding)
    script.write_bytes(data)
    result = failsim.check_procedure(script, ROOT / "scenarios" / "offline-edit.yaml")
    assert hashes(result.to_html()) == [hashlib.sha256(data).hexdigest().upper()]
    assert not hashes(result.to_html("another text"))


def test_a_string_has_no_hash_because_its_encoding_is_unknown():
    result = failsim.check_procedure("change.ps1", ROOT / "scenarios" / "offline-edit.yaml", text=SET)
    assert not hashes(result.to_html())


@pytest.mark.long
@pytest.mark.slow
@pytest.mark.skipif(not shutil.which("pwsh"), reason="needs PowerShell")
def test_the_hash_is_the_one_that_powershell_prints(tmp_path):
    written = approval(tmp_path, "\ufeff" + SET.replace("\n", "\r\n"))[1]
    command = ["pwsh", "-NoProfile", "-Command", "(Get-FileHash change.txt).Hash"]
    printed = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=True, timeout=60).stdout
    assert hashes(written) == printed.split()


@pytest.mark.sampled(first=3)
@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "options", "code", "headline"),
    [
        (SET, (), 0, "PASS: "),
        (STOP + SET + START, (), 1, "FAIL: 1 registry change is lost"),
        (SET + "vendor-tool.exe /apply\n", (), 3, "INCONCLUSIVE: 1 line"),
        (SET + STOP + START, ("--check",), 0, "PASS: "),
        (SET + STOP + START, ("--check", "--at-most", "1"), 3, "INCONCLUSIVE: "),
        (SET + STOP + START, ("--check", "--disturbed"), 1, "FAIL: "),
    ],
)
def test_the_headline_agrees_with_the_exit_code(tmp_path, text, options, code, headline):
    """It is plain HTML, so it needs no JavaScript."""
    ended, written = approval(tmp_path, text, *options)
    (found,) = html.fromstring(written).iter("h1")
    assert ended == code
    assert found.text_content().startswith(headline)


@pytest.mark.long
@pytest.mark.slow
def test_the_headline_is_large_and_each_result_has_a_color(opened, tmp_path):
    colors = set()
    for text, counts in ((SET, "1 change kept"), (STOP + SET + START, "1 change lost"), ("x.exe\n", "1 line not")):
        shown = opened(approval(tmp_path, text)[1])
        size, color = shown.locator("h1").evaluate("h => [getComputedStyle(h).fontSize, getComputedStyle(h).color]")
        assert float(size.removesuffix("px")) >= 30
        assert shown.locator(".counts").inner_text().startswith(counts)
        assert_accessible(shown, within=".headline")
        colors.add(color)
    assert len(colors) == 3


@pytest.mark.long
@pytest.mark.slow
def test_the_copy_button_copies_the_exact_script(opened):
    corrected = 'if ($a -lt 1) {\r\n\techo "<b> caf\u00e9 & \\ {{title}}"\r\n}\r\n'
    verdict = run_once(failsim.runbook(LOST.file, failsim.loads(LOST.cluster), text=LOST.text))
    shown = opened(render_procedure_page(verdict, LOST.text, corrected, []))
    shown.evaluate("() => { navigator.clipboard.writeText = async (text) => { window.clipboard = text; }; }")
    shown.locator(".approval").get_by_role("button", name="Copy").click()
    assert shown.evaluate("window.clipboard") == corrected


LINES_OF = """(name) => {
    const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
    const lines = [];
    while (walker.nextNode()) {
        const at = walker.currentNode.data.indexOf(name);
        if (at < 0 || walker.currentNode.parentElement.closest(".cluster")) continue;  // a phone has no room there
        const range = new Range();
        range.setStart(walker.currentNode, at);
        range.setEnd(walker.currentNode, at + name.length);
        lines.push(new Set([...range.getClientRects()].map((box) => box.top)).size);
    }
    return lines;
}"""


@pytest.mark.long
@pytest.mark.slow
def test_a_value_name_stays_on_one_line(opened, tmp_path):
    shown = opened(approval(tmp_path, STOP + SET + START)[1])
    for width in (1280, 800, 390):
        shown.set_viewport_size({"width": width, "height": 720})
        assert max(shown.evaluate(LINES_OF, NAME)) == 1, width
