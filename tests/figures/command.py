"""The command line of `.ci/figures`. Until it measures a part, it needs only the standard library."""

import argparse
import pkgutil
import shutil
import sys
import time
import traceback
from collections.abc import Sequence
from pathlib import Path

from tests.figures.page import render_page, update_tables
from tests.figures.parts import PARTS, Part
from tests.figures.results import (
    PAGE,
    RESULTS,
    ROOT,
    TRUST_PAGE,
    Result,
    SetupError,
    Table,
    describe_machine,
    describe_source,
    load_results,
    save_results,
    write_atomically,
)

DESCRIPTION = f"""Measure the figures of the manual. Use an idle Linux or macOS machine.

After each part, {RESULTS}, {PAGE} and
the marked tables of {TRUST_PAGE} are updated.
The exit code is 1 if a part fails, and 2 if nothing could be measured."""


def parse_arguments(arguments: Sequence[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog=".ci/figures",
        description=DESCRIPTION,
        epilog="parts:\n" + "\n".join(f"  {name:19}{part.title}" for name, part in PARTS.items()),
        formatter_class=argparse.RawDescriptionHelpFormatter,
        allow_abbrev=False,
    )
    parser.add_argument("parts", nargs="*", metavar="PART", help="the parts to measure (default: all)")
    parser.add_argument("--resume", action="store_true", help="skip the parts that have passed at this commit")
    parser.add_argument("--dry-run", action="store_true", help="only list the parts that would be measured")
    parser.add_argument("--page", action="store_true", help="only regenerate the pages from the stored results")
    options, unknown = parser.parse_known_intermixed_args(arguments)
    if unknown:
        raise SetupError(f"unknown option {unknown[0]!r}; --help lists the options")
    if options.page and len(arguments) > 1:
        raise SetupError("--page measures nothing; use it without other arguments")
    return options


def select_parts(names: Sequence[str], root: Path, *, resume: bool) -> list[str]:
    """Raises SetupError now for anything that would stop a later part."""
    for name in names:
        if name not in PARTS:
            raise SetupError(f"unknown part {name!r}; --help lists the parts")
    source, results = describe_source(root), load_results(root)

    def is_done(name: str) -> bool:
        old = results.get(name)
        return old is not None and not old.failures and (old.source, old.arguments) == (source, PARTS[name].arguments)

    selected = [name for name in dict.fromkeys(names or PARTS) if not (resume and is_done(name))]
    if (blocked := [name for name in selected if PARTS[name].needs_pwsh]) and not shutil.which("pwsh"):
        raise SetupError(f"pwsh not found; install PowerShell 7, or name parts other than {', '.join(blocked)}")
    return selected


def measure(part: Part, root: Path) -> Result:
    source, started = describe_source(root), time.monotonic()
    try:
        table = pkgutil.resolve_name(f"tests.figures.{part.function}")(**part.arguments)
    except (Exception, SystemExit) as error:
        traceback.print_exc()
        table = Table([], [f"stopped with {type(error).__name__}"])  # the message may contain local paths
    seconds = round(time.monotonic() - started)
    return Result(part.arguments, source, describe_machine(), seconds, table.rows, table.failures)


def write_pages(root: Path) -> None:
    results = load_results(root)
    write_atomically(root / PAGE, render_page(results))
    write_atomically(root / TRUST_PAGE, update_tables((root / TRUST_PAGE).read_text(encoding="utf-8"), results))


def measure_parts(names: Sequence[str], root: Path) -> int:
    write_pages(root)  # some parts run tests that require current pages
    failed = []
    for name in names:
        print(f"== {name}: {PARTS[name].title}", flush=True)
        result = measure(PARTS[name], root)
        results = load_results(root) | {name: result}
        save_results(root, {each: results[each] for each in PARTS if each in results})
        write_pages(root)
        print(*result.failures, f"{'FAILED' if result.failures else 'done'} in {result.seconds} s", sep="\n")
        if result.failures:
            failed.append(name)
    print(f"Parts measured: {len(names)}. Failed: {', '.join(failed) or 'none'}. See {PAGE} and {TRUST_PAGE}.")
    return 1 if failed else 0


def main(arguments: Sequence[str], root: Path = ROOT) -> int:
    try:
        options = parse_arguments(arguments)
        if options.page:
            write_pages(root)
            return 0
        names = select_parts(options.parts, root, resume=options.resume)
        if options.dry_run:
            print(*names, sep="\n")
            return 0
        return measure_parts(names, root)
    except SetupError as error:
        print(f".ci/figures: {error}", file=sys.stderr)
        return 2
    except KeyboardInterrupt:
        print(".ci/figures: interrupted; add --resume to continue", file=sys.stderr)
        return 130
