"""Blame in the terminal: each loss, its simplest fix, and the smallest change that would have kept it."""

from collections.abc import Mapping

from rich.console import Console

from failsim.json_types import JsonObject
from failsim.judge.fixes.advice import LOSS_FATES
from failsim.judge.shown_failures import describe_failure, is_detail, state_write
from failsim.judge.verdict import Verdict
from failsim.judge.wording import DEFAULT_TIMING, format_count
from failsim.judge.write_verdicts import WriteVerdict
from failsim.report.console.terminal import (
    choose_symbols,
    print_item,
    print_paragraph,
    print_warning,
    show_advice,
    show_command,
    show_heading,
)
from failsim.report.entry_text import use_step_keys


def show_blame(
    verdict: Verdict, found: Mapping[str, JsonObject | None], out: Console, *, verbose: bool = False
) -> None:
    """Print each loss with its simplest fix. The values of `found` are the smallest changes, by label, as JSON."""
    for write in find_masked_writes(verdict):
        line = f"{choose_symbols(out)['bad']} {state_write(verdict, write)}; no fix was searched for"
        print_paragraph(out, line, style="bold red", hang=2)
    for line in map(use_step_keys, verdict.undecided):
        print_warning(out, f"Inconclusive: {line}")
    if not (found or find_masked_writes(verdict) or verdict.unresolved):
        _show_no_loss(verdict, out)
    losses = [write for write in verdict.writes if write.fate in LOSS_FATES]
    for label, best in found.items():
        lost = min((write for write in losses if verdict.name_source(write.id) == label), key=is_detail)
        show_heading(lost, out)
        show_command(out, lost.command, indent=2)
        has_fix = bool(lost.advised.fix or lost.advice)
        if has_fix:
            show_advice(lost, out, verbose=verbose)
        if best is None and not has_fix:
            print_item(out, "No fix was found.")
        # With several timings, the smallest change may be the only one that is verified for all of them.
        elif best is not None and (verbose or not has_fix or _is_proved(best)):
            _show_smallest_change(best, "also " if has_fix else "", out)


def _is_proved(best: JsonObject) -> bool:
    verified = best["verified"]
    return verified["schedules"] > 1 and verified["complete"] and not best["costs"]


def _show_smallest_change(best: JsonObject, also: str, out: Console) -> None:
    print_item(out, f"The change would {also}have been kept {best['change']}.")
    print_item(out, describe_fix_scope(best["verified"]), style="dim")
    if best["smaller"]:
        smaller = f"It would also have been kept {best['smaller']}, but that is not verified for every timing."
        print_item(out, smaller, style="dim")
    if best["retimed"]:
        print_item(out, "Do not rely on that time: it has no safety margin.")


def _show_no_loss(verdict: Verdict, out: Console) -> None:
    """Say that there is nothing to search for, without making a failed scenario look like a pass."""
    if not verdict.failures:
        print_paragraph(out, f"{choose_symbols(out)['ok']} No write is lost or stranded.", style="green")
        return
    print_paragraph(out, "No write is lost or stranded, but the scenario fails:", style="bold red")
    for failure in verdict.failure_records:
        print_item(out, describe_failure(verdict, failure))
    print_paragraph(out, "'blame' fixes only lost writes. Use 'failsim run' to see the cause of this failure.")


def find_masked_writes(verdict: Verdict) -> list[WriteVerdict]:
    """The superseded writes that would have been lost otherwise."""
    return [write for write in verdict.listed_writes if verdict.judged(write.id).masked]


def describe_fix_scope(verified: JsonObject) -> str:
    """Describe for which timings a fix works. `verified` comes from `Verified.to_json`."""
    schedules = verified["schedules"]
    breaks = verified["breaks"]
    if breaks is not None:
        return f"This fix works with this timing, but fails with another: {'; '.join(breaks) or DEFAULT_TIMING}."
    if not verified["complete"]:
        return f"This fix works with the {format_count(schedules, 'timing')} checked. Other timings were not checked."
    return f"Verified for every possible timing ({schedules:,} checked)."
