"""The reference pages that are made from what the program itself knows: schema, commands, rules, events, ledger.

`python sim/docs/generated.py` regenerates them; tests/snapshots/test_documents.py says when that is due.
"""

from __future__ import annotations

import ast
import inspect
import re
import runpy
from collections.abc import Iterable, Iterator
from itertools import groupby, pairwise
from pathlib import Path
from typing import Any

import api_reference
import command_reference
import scenario_index
from failsim.cli.explain import WARNING_EFFECTS
from failsim.cluster.profile import GENERATIONS
from failsim.commands import catalog, cluster_exe, reg_exe, side_effects
from failsim.commands.argument_rules import ALWAYS
from failsim.commands.cmdlet_specs import PLAIN_ALIASES, SUPPORTED_CMDLETS
from failsim.commands.hints import ALTERNATIVES
from failsim.declarations.durations import MIGRATION, SECOND, Duration
from failsim.declarations.faults import FAULT_SPECS, FaultKind
from failsim.declarations.type_specs import OTHER_TYPES, TYPE_SPECS
from failsim.history import events
from failsim.history.notes import WARNING_CODES
from failsim.judge import rule_ids
from failsim.report import fidelity
from failsim.report.console import profile
from failsim.rules import CLUSTERS, FATES_WITH_CAUSES, LEVELS, RISKS, RULES, WARNINGS
from failsim.scenario import schema
from failsim.scenario.times import TIME_PATTERN
from markdown_text import code_block, escape, join_page

REFERENCE = Path(__file__).parent / "reference"
EVIDENCE = Path(__file__).parents[2] / "reports" / "evidence"


def pages() -> dict[Path, str]:
    """Every generated page as it should be."""
    ledger = fidelity.load_ledger()
    made = {
        "commands": command_reference.page(),
        "api": api_reference.page(),
        "language": language(),
        "faults": faults(),
        "typed": typed(),
        "harmless": harmless(),
        "rules": rules() + reason_codes(),
        "history": history(),
        "numbers": numbers_of(),
        "assumptions": assumptions(ledger),
    }
    outside_manual = {
        EVIDENCE / "fidelity.md": fidelity.markdown(ledger, "facts.md"),
        EVIDENCE / "measurements.md": runpy.run_path(str(REFERENCE.parent / "measured.py"))["page"](),
        scenario_index.FOLDER / "README.md": scenario_index.page(),
    }
    return {REFERENCE / f"{name}.md": text for name, text in made.items()} | outside_manual


# --- the scenario language ------------------------------------------------------------------------------------


KNOWN = (
    (schema.AFTER, "time (`10s`) or delay after the previous step (`+5s`)"),
    (schema.WHEN, "time range (`{between: [10s, 40s]}`, `{between: [+5s, +10min]}`)"),
    (schema.KEY["properties"]["volatile"], "`true` for a volatile key"),
    (schema.SPAN, "time or time range (`{between: [1s, 5s]}`)"),
    (schema.VALUE, "registry data"),
    (schema.PROPERTY, "the value as Windows prints it"),
    (schema.OR_ABSENT, "registry data, or `null` for a missing value"),
    (schema.ALLOWED, "number, string, list of these, `null` or `{between: [1, 9]}`"),
)
"""Descriptions of the schemas that many keys share."""


def language() -> str:
    """Every key of a scenario, from the schema that the loader checks with."""
    lines = [
        "# Scenario keys",
        "",
        "This page lists every key of a scenario file. The [tutorial](../tutorial/first-scenario.md) and "
        "[Describe your cluster](../how-to/describe-cluster.md) have examples.",
        "",
        "In the table, `NAME` is a name that you choose, and `[]` is an item of a list. A time is written as `250ms`, "
        "`10s`, `2min`, `1h`, `3d` or `1min30s`. Other clear spellings also work, such as `8 hours`, `1 year` "
        "(365 days), `Windows Server 2022`, and keywords in any letter case. A common property can be written outside "
        "`properties`, and take a time or a word: `restart_period: 15min`, `priority: High`, `failback: true`. "
        "Under `expect`, the name `all` stands for every role, resource or node. `groups` is a synonym of `roles`.",
        "",
        "The table is generated from the JSON Schema that failsim validates scenarios with. "
        "`failsim schema` prints it, for "
        "[completion in your editor](../how-to/describe-cluster.md#completion-in-an-editor).",
        "",
        "| Key | Type | Description |",
        "| --- | --- | --- |",
    ]
    lines += [
        f"| `{'`, `'.join(key.split())}` | {_takes(found)} | {_escaped(found.get('description', ''))} |"
        for key, found in _keys()
    ]
    return "\n".join(lines) + "\n"


def _keys() -> Iterator[tuple[str, dict[str, Any]]]:
    """Each key as the manual spells it. The schema keeps the older spelling `groups`."""
    for key, found in _below("", schema.SCENARIO):
        yield re.sub(r"^cluster\.groups\b", "cluster.roles", key), found


def _below(path: str, found: dict[str, Any]) -> Iterator[tuple[str, dict[str, Any]]]:
    """Each key below this one; names that stand side by side and take the same, with no word about each, together."""
    for each, alike in groupby(found.get("properties", {}).items(), lambda item: item[1]):
        names = [name for name, _ in alike]
        together = [names] if "description" not in each else [[name] for name in names]
        for some in together:
            key = f"{path}.{' '.join(some)}".removeprefix(".")
            yield key, each
            yield from _deeper(key, each)


def _deeper(key: str, found: dict[str, Any]) -> Iterator[tuple[str, dict[str, Any]]]:
    if key.startswith("matrix.") or any(found == known for known, _ in KNOWN):  # a matrix has the keys of `cluster`
        return
    alternatives = found.get("anyOf", [])
    for each in alternatives:
        if each.get("items") not in alternatives:  # the keys of "one, or a list of them" are listed once
            yield from _deeper(key, each)
    if found.get("type") == "array" and isinstance(found.get("items"), dict):
        yield from _deeper(f"{key}[]", found["items"])
    yield from _below(key, found)
    named = found.get("additionalProperties")
    if isinstance(named, dict):
        yield from _deeper(f"{key}.NAME", named)


def _takes(found: dict[str, Any]) -> str:
    """Describe the values that a schema accepts."""
    for known, words in KNOWN:
        if found == known:
            return words
    if "enum" in found:
        return _escaped(" | ".join(f"`{each}`" for each in found["enum"]))
    if "const" in found:
        return f"`{found['const']}`"
    if "anyOf" in found:
        return " or ".join(dict.fromkeys(_takes(each) for each in found["anyOf"]))
    if found.get("type") == "array":
        items = found.get("items", {})
        return "list of " + re.sub(r"\b(string|integer|mapping|time|list)(?= o[rf] |$)", r"\1s", _takes(items))
    if found.get("type") == "object":
        return "mapping"
    if found.get("pattern") == TIME_PATTERN:
        return "time"
    return str(found.get("type", "any"))


def _escaped(text: str) -> str:
    """Text for a cell of a table, in which backslashes of key names stay."""
    return text.replace("\\", "\\\\").replace("|", "\\|").replace("\n", " ")


# --- faults ---------------------------------------------------------------------------------------------------


def faults() -> str:
    """The hand-written page "Inject faults", with a current table of faults."""
    header = "| Fault | Effect | Ended by |\n| --- | --- | --- |\n"
    before, rest = (REFERENCE / "faults.md").read_text(encoding="utf-8").split(header)
    return before + header + "\n".join(_fault_rows()) + rest[rest.index("\n\n") :]


def _fault_rows() -> Iterator[str]:
    """Yield a row for each fault. A recovery appears beside the faults that it ends."""
    effects = _member_docstrings(FaultKind)
    recoveries = {spec.repair for spec in FAULT_SPECS.values()}
    for kind in FaultKind:
        if kind in recoveries:
            continue
        if kind.name not in effects:
            raise ValueError(f"FaultKind.{kind.name} needs a docstring, which describes it in the manual")
        spec = FAULT_SPECS[kind]
        endings = (spec.repair, "for:" if "for" in spec.allowed else None)
        yield f"| `{kind}` | {_escaped(effects[kind.name])} | {_listed(filter(None, endings))} |"


def _member_docstrings(enum: type) -> dict[str, str]:
    """Read the string below each member from the source, because Python does not keep it."""
    (definition,) = ast.parse(inspect.getsource(enum)).body
    docstrings = {}
    for pair in pairwise(ast.iter_child_nodes(definition)):
        match pair:
            case ast.Assign(targets=[ast.Name(id=name)]), ast.Expr(value=ast.Constant(value=str(text))):
                docstrings[name] = inspect.cleandoc(text)
    return docstrings


# --- what can be typed ----------------------------------------------------------------------------------------


def typed() -> str:
    """Every command that `do:` takes, from the tables that its readers use."""
    aliases = {name: [alias for alias, meant in PLAIN_ALIASES.items() if meant == name] for name in SUPPORTED_CMDLETS}
    lines = [
        "# Commands in a scenario",
        "",
        "A `do:` step accepts the commands on this page. Write them as you would on the node. An unsupported command "
        "is an error, and failsim suggests the closest supported one. Both profiles accept `cluster.exe` commands and "
        "cmdlets; the profile determines only how the cluster responds.",
        "",
        '- Use quotes and backslashes as in the shell: `do: reg add "HKLM\\SOFTWARE\\My Company" /v Port /d 80 /f`. '
        "If the command contains a colon followed by a space, or a space followed by `#`, enclose it in single quotes "
        "for YAML.",
        "- To choose the node, add `on: NODE2` to the step. `Invoke-Command NODE2 { ... }`, `psexec \\\\NODE2 ...` and "
        "a prompt that names the node also work.",
        "- `do:` accepts one command or a list of commands. "
        "For variables, or to stop at an error, use a `script:` step.",
        "- failsim's [script interpreters](scripts.md) handle more complex lines, such as "
        "`reg query ... || reg add ...`, `timeout /t 30`, `shutdown /r /m \\\\NODE2`, `... -Value (8080 + 1)` and "
        "`Get-ClusterNode NODE1 | Get-ClusterGroup | Move-ClusterGroup -Node NODE2`.",
        "",
        "## reg",
        "",
        "| Command | Switches |",
        "| --- | --- |",
        *(
            f"| `reg {name}` | {_listed((*switches, '/reg:32', '/reg:64'))} |"
            for name, switches in reg_exe.SWITCHES.items()
        ),
        "",
        "## cluster",
        "",
        "| Command | Switches (the part in brackets is optional) |",
        "| --- | --- |",
        *(
            f"| `{'cluster' if kind == 'cluster' else f'cluster {kind}'}` | {_listed(known)} |"
            for kind, known in cluster_exe.KNOWN.items()
        ),
        "",
        "## net, sc and regedit",
        "",
        "| Command | Effect |",
        "| --- | --- |",
        "| `net stop clussvc`, `net start clussvc` | Stops or starts the Cluster service. |",
        "| `net stop SERVICE` | Stops a resource's service (its `ServiceName`) directly, bypassing the cluster. |",
        "| `sc start`, `sc stop`, `sc query` | Starts, stops or queries a service, and returns without waiting. |",
        "| `sc config SERVICE start= disabled` | Writes to the service's registry key. |",
        "| `regedit /s FILE` | Imports a `.reg` file. |",
        "",
        "## PowerShell",
        "",
        "failsim simulates the following parameters. As in PowerShell, you can give them by position, prefix or alias, "
        "and turn a switch off with `:$false`, as in `-Drain:$false`.",
        "",
        "| Cmdlet | Parameters | Aliases |",
        "| --- | --- | --- |",
    ]
    for name, known in SUPPORTED_CMDLETS.items():
        parameters = _listed(f"-{each}" for each in known.modelled)
        lines.append(f"| `{name}` | {parameters} | {_listed(aliases[name])} |")
    lines += [
        "",
        "`Stop-Cluster` takes every role offline on its owner node, and then stops the Cluster service on all nodes. "
        "No role moves. `Start-Cluster` starts all nodes in any order, "
        "and the roles that were online return, possibly elsewhere.",
    ]
    lines += ["", "## Alternatives to unsupported commands", "", "| Command | What to do instead |", "| --- | --- |"]
    for instead in dict.fromkeys(ALTERNATIVES.values()):
        lines.append(
            f"| {_listed(each for each in ALTERNATIVES if ALTERNATIVES[each] == instead)} | {_escaped(instead)} |"
        )
    return "\n".join(lines) + "\n"


def _listed(words: Iterable[str]) -> str:
    return ", ".join(f"`{word}`" for word in words)


def harmless() -> str:
    """The allow-list."""
    always = [name for name, rule in side_effects.PROGRAMS.items() if rule is ALWAYS]
    conditional = {
        name: rule
        for name in (*side_effects.ALLOWED, *(entry.name for entry in catalog.load_catalog().values()))
        if (rule := side_effects.find_rule(name)) and rule is not ALWAYS
    }
    lines = [
        "# Harmless commands",
        "",
        "These commands change no checkpointed registry key, clustered service or cluster setting. Any other command "
        "that failsim does not simulate makes the result inconclusive (exit code 3). To allow one, pass "
        "`--harmless NAME`, or put a `failsim: harmless` comment on or above its line.",
        "",
        "failsim assumes that no resource checkpoints a node's firewall rules, certificate stores, shares, scheduled "
        "tasks, event logs, local accounts, antivirus settings or execution policy. It also assumes that mail, web "
        "requests and changes to databases, DNS records and Active Directory objects do not act on the nodes.",
        "",
        "## Cmdlets",
        "",
        "failsim has a catalog of the cmdlets of PowerShell, Windows Server, the SqlServer module and dbatools. To "
        "look one up, run `failsim explain Get-SmbShare`. Each cmdlet has one of these classes:",
        "",
        "| Class | Meaning |",
        "| --- | --- |",
        *(f"| {effect} | The cmdlet {meaning}. |" for effect, meaning in catalog.MEANINGS.items()),
        "",
        "Hints never suggest declaring a cmdlet harmless if its class is `changes` or `runs-code`.",
        "",
        "## Harmless with certain arguments",
        "",
        "If a condition depends on an argument whose value is unknown, the command is not considered harmless.",
        "",
        "| Command | When it is harmless |",
        "| --- | --- |",
        *(
            f"| `{name}` | {rule.when}{', and without piped input' if rule.runs_input else ''} |"
            for name, rule in sorted(conditional.items())
        ),
        "",
        "## Programs that are always harmless",
        "",
        f"{_listed(sorted(always))}.",
    ]
    return "\n".join(lines) + "\n"


# --- rules ----------------------------------------------------------------------------------------------------


RISK_TITLES = {
    "broken-standby": "Shows what happens if a role cannot start on its standby node.",
    "stall-margin": "Shows how long the owner node can stall before the cluster reacts.",
}
"""Summaries of the findings whose first sentence does not stand alone."""


def rules() -> str:
    """One line for each rule, warning and finding. `failsim explain` prints the rest."""
    blocks = [
        "# Rules",
        "Every finding has a stable id. In `lost (offline-edit)`, the id is `offline-edit`. Run `failsim explain ID` "
        "for the full explanation. For a finding of `failsim runbook`, it also shows a wrong and a right example.",
        "The id of a change that does not survive is its [cause](fates.md), or its fate if it has no cause. The fates "
        f"{_listed(FATES_WITH_CAUSES)} always have a cause.",
    ]
    for level, (heading, effect) in LEVELS.items():
        titles = {rule.id: f"{rule.title}." for rule in RULES.values() if rule.level == level}
        blocks += [f"## {heading}", effect, _list_ids(titles)]
    blocks.append("## Warnings about scenarios and clusters")
    for weight, effect in WARNING_EFFECTS.items():
        codes = [code for code in WARNINGS if WARNING_CODES[code] is weight]
        titles = {code: _first_sentence(WARNINGS[code][0]) for code in codes if code not in RULES}
        blocks += [f"Each of these usually {effect}:", _list_ids(titles)]
        if shared := [code for code in codes if code in RULES]:
            blocks.append(f"The same applies to {_listed(shared)}, which are listed above.")
    blocks += [
        "## Findings of survive and audit",
        _list_ids({name: RISK_TITLES.get(name) or _first_sentence(texts[0]) for name, texts in RISKS.items()}),
        "## Example clusters",
        "The examples of `failsim explain` use these cluster files. If an example is part of a scenario, append it to "
        "its cluster file, and check it with `failsim run`.",
    ]
    for name, cluster in CLUSTERS.items():
        blocks += [f"`{name}.yaml`: {escape(cluster.summary)}", code_block(cluster.yaml, "yaml")]
    return join_page("rules/catalog.toml", blocks)


def _list_ids(summaries: dict[str, str]) -> str:
    """Return a list in which other pages can link to each id."""
    return "\n".join(f'- <a id="{name}"></a>`{name}`: {escape(text)}' for name, text in summaries.items())


def _first_sentence(text: str) -> str:
    return re.split(r"(?<=\.)\s", text)[0]


def reason_codes() -> str:
    """The `code` of each entry in JSON, by rule."""
    codes: dict[str, list[str]] = {}
    for code, rule in rule_ids.RULE_OF_CODE.items():
        codes.setdefault(rule, []).append(code)
    codes[rule_ids.NOT_REACHED] = [*rule_ids.NOT_REACHED_CODES, rule_ids.NOT_REACHED]
    rows = (f"| `{rule}` | {', '.join(f'`{code}`' for code in own)} |" for rule, own in sorted(codes.items()))
    intro = "In JSON, the `code` of a command's reason is stable, and finer than its rule."
    return "\n".join(("", "## Reason codes", "", intro, "", "| Rule | Codes |", "| --- | --- |", *rows, ""))


# --- the history ----------------------------------------------------------------------------------------------


def history() -> str:
    """Every kind of event with its fields, from the types."""
    lines = [
        "# History events",
        "",
        "`--history FILE` writes every event of a run as one line of JSON, in time order. Events have these fields:",
        "",
        "| Field | Description |",
        "| --- | --- |",
        "| `id` | The event's identifier. |",
        "| `at` | The time since the start of the run, in seconds. |",
        "| `kind` | The type of event: one of the headings below. |",
        "| `node` | The node on which the event occurred, if any. |",
        "| `because` | The IDs of the events that caused this one. |",
    ]
    for kind in events.AnyEvent.__args__:
        own = [name for name in kind.__struct_fields__ if name not in events.Event.__struct_fields__]
        lines += ["", f"## {kind.__struct_config__.tag}", "", _plain_doc(kind)]
        if own:
            lines += ["", "Additional fields: " + ", ".join(f"`{name}`" for name in own) + "."]
    return "\n".join(lines) + "\n"


def _plain_doc(kind: type) -> str:
    return inspect.cleandoc(kind.__doc__ or "")


# --- assumptions ----------------------------------------------------------------------------------------------


def assumptions(ledger: fidelity.FidelityLedger) -> str:
    """One line for each assumed behavior of the ledger, with its setting."""
    blocks = [
        "# Assumed behavior",
        "Where no source documents what Windows does, failsim assumes the behavior on this page. The "
        "[fidelity ledger](../../../reports/evidence/fidelity.md), which `failsim fidelity` prints, adds the "
        "documented behavior and its sources. See also [How far to trust a result](../explanation/trust.md).",
        "If you can change an assumption, its setting follows in parentheses. Write `timing`, `engine`, `quorum` and "
        "`defaults` under `cluster:`; [Default settings](numbers.md) has the numbers. A setting that begins with "
        "`scenario` is another [key of a scenario](language.md), or a command in a step.",
    ]
    for chapter in ledger.chapters:
        lines = [
            f"- {escape(clause.statement)}" + (f" (`{clause.set}`)" if clause.set else "")
            for clause in chapter.clauses
            if clause.strength is fidelity.SourceStrength.ASSUMED
        ]
        if lines:
            blocks += [f"## {chapter.title}", "\n".join(lines)]
    return join_page("fidelity.yaml", blocks)


# --- numbers ---------------------------------------------------------------------------------------------------


def _duration_ranges() -> Iterator[str]:
    """The section on the ranges of unstated durations. Types with the same ranges share a row."""
    alike: dict[tuple[Duration, Duration], list[str]] = {}
    for kind, spec in TYPE_SPECS.items():
        alike.setdefault((spec.start, spec.stop), []).append(kind)
    alike.setdefault((OTHER_TYPES.start, OTHER_TYPES.stop), []).append("any type not listed here")

    yield from ("", "## Start and stop times", "")
    yield "A time that you do not state under `timing:` is a range. Timelines use its low end."
    yield "Your limits and edits must hold for the whole range. The slow ends are chosen from a few"
    yield "[published times](../../../reports/evidence/facts.md#start-stop-and-migration-times),"
    yield "and a large or busy system can exceed them."
    yield ""
    yield "| Resource type | `resource_online` | Basis | `resource_offline` | Basis |"
    yield "| --- | --- | --- | --- | --- |"
    for (start, stop), kinds in alike.items():
        yield f"| {', '.join(kinds)} | {_span(start)} | {_basis(start)} | {_span(stop)} | {_basis(stop)} |"
    yield ""
    yield f"One `live_migration` takes {_span(MIGRATION)}, based on {_basis(MIGRATION)}."
    yield "At the slow end, live migrations also [queue](cluster.md#live-migration)."


def _span(duration: Duration) -> str:
    return f"{duration.usual / SECOND:g} to {duration.slow / SECOND:g} s"


def _basis(duration: Duration) -> str:
    return f"assumed: {duration.source}" if duration.is_assumed else duration.source


def numbers_of() -> str:
    """The numbers of each generation, with their sources."""
    lines = [
        "# Default settings",
        "",
        "A simulated cluster uses these values unless the scenario overrides them under `cluster:`.",
        "",
        "| Scenario key | Overrides |",
        "| --- | --- |",
        "| `timing:` | Times and counts. A time can be a range: `{between: [1s, 5s]}`. |",
        "| `quorum:` | How votes are counted. |",
        "| `defaults:` | Properties of resources and roles. |",
        "",
        "The tables show the default version of each [profile](../explanation/generations.md). For another version,",
        "run `failsim profile NAME --release RELEASE`.",
        *_duration_ranges(),
    ]
    for generation in GENERATIONS.values():
        lines += ["", f"## Profile {generation.name}", ""]
        lines += [f"Versions: {', '.join(generation.releases)}. The default is {generation.release}."]
        for title, numbers in profile.setting_groups(generation):
            lines += ["", f"### {title}", "", "| Name | Value | Source |", "| --- | --- | --- |"]
            for name, number in numbers.items():
                stands = generation.at(number, generation.release)
                assumed = "assumed: " if stands.assumed else ""
                value = profile.format_setting(title, name, stands)
                lines.append(f"| `{name}` | {value} | {assumed}{_escaped(stands.source)} |")
    return "\n".join(lines) + "\n"


if __name__ == "__main__":
    for page, text in pages().items():
        page.write_text(text, encoding="utf-8", newline="\n")
