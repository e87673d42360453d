"""The reference pages that are made from what the program itself knows: schema, commands, events, profiles, ledger.

`python sim/docs/generated.py` writes them anew; tests/snapshots/test_documents.py says when that is due.
"""

from __future__ import annotations

import inspect
from collections.abc import Iterable, Iterator
from itertools import groupby
from pathlib import Path
from typing import Any

from failsim.cluster.profile import GENERATIONS
from failsim.history import events
from failsim.report import fidelity, profile
from failsim.scenario import cluster_exe, harmless_cmdlets, reg_exe, schema, side_effects
from failsim.scenario.cmdlets import FOLLOWED, PLAIN_ALIASES
from failsim.scenario.not_here import INSTEAD
from failsim.scenario.times import PATTERN

REFERENCE = Path(__file__).parent / "reference"


def pages() -> dict[Path, str]:
    """Every generated page as it should be."""
    made = {
        "language": language(),
        "typed": typed(),
        "harmless": harmless(),
        "history": history(),
        "numbers": numbers_of(),
        "fidelity": fidelity.markdown(fidelity.read(), "facts.md"),
    }
    return {REFERENCE / f"{name}.md": text for name, text in made.items()}


# --- the scenario language ------------------------------------------------------------------------------------


KNOWN = (
    (schema.AFTER, "a time, or `+5s`: so long after the step before"),
    (schema.WHEN, "a window: `{between: [10s, 40s]}`, `{between: [+5s, +10min]}`"),
    (schema.KEY["properties"]["volatile"], "`true`: the key is volatile"),
    (schema.SPAN, "a time, or a window: `{between: [1s, 5s]}`"),
    (schema.VALUE, "data of the registry"),
    (schema.OR_ABSENT, "data of the registry, or null: absent"),
    (schema.ALLOWED, "a number, a text, a list of them, null, or `{between: [1, 9]}`"),
)
"""What stands in many places, in words."""


def language() -> str:
    """Every key of a scenario, from the schema that the loader checks with."""
    lines = [
        "# The scenario language",
        "",
        "Made from the JSON Schema that `failsim schema` prints and the loader checks with. Save that schema beside "
        "your scenarios and name it in your editor to get completion and errors while you type.",
        "",
        "| key | what it takes | meaning |",
        "| --- | --- | --- |",
    ]
    lines += [
        f"| `{'`, `'.join(key.split())}` | {_takes(found)} | {_escaped(found.get('description', ''))} |"
        for key, found in _keys()
    ]
    return "\n".join(lines) + "\n"


def _keys() -> Iterator[tuple[str, dict[str, Any]]]:
    yield from _below("", schema.SCENARIO)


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
    if any(found == known for known, _ in KNOWN):
        return
    for each in found.get("anyOf", []):
        yield from _deeper(key, each)
    if found.get("type") == "array" and isinstance(found.get("items"), dict):
        yield from _deeper(f"{key}[]", found["items"])
    yield from _below(key, found)
    named = found.get("additionalProperties")
    if isinstance(named, dict):
        yield from _deeper(f"{key}.NAME", named)


def _takes(found: dict[str, Any]) -> str:
    """In words, what may stand there."""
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
        return f"a list of: {_takes(items)}"
    if found.get("type") == "object":
        return "a map" if "properties" in found or "additionalProperties" in found else "an object"
    if found.get("pattern") == PATTERN:
        return "a time"
    return str(found.get("type", "anything")).replace("string", "text").replace("null", "nothing")


def _escaped(text: str) -> str:
    """Text for a cell of a table, in which backslashes of key names stay."""
    return text.replace("\\", "\\\\").replace("|", "\\|").replace("\n", " ")


# --- what can be typed ----------------------------------------------------------------------------------------


def typed() -> str:
    """Every command that `do:` takes, from the tables that its readers use."""
    aliases = {name: [alias for alias, meant in PLAIN_ALIASES.items() if meant == name] for name in FOLLOWED}
    lines = [
        "# Commands in a scenario",
        "",
        "What `do:` understands, typed as on the node itself. What is not here is refused, with the nearest that is."
        " Commands of both generations work under both: the profile decides what they do, not what you may type.",
        "",
        '- Quotes and backslashes are as in the shell: `do: reg add "HKLM\\SOFTWARE\\My Company" /v Port /d 80 /f`. '
        "Where a line has a colon and a blank behind it, or ` #`, put it into single quotes for YAML.",
        "- `on: NODE2` beside `do:` says where it is typed; so do `Invoke-Command NODE2 { ... }`, "
        "`psexec \\\\NODE2 ...` and a prompt before the command.",
        "- `do:` may be a list. What is more than plain commands, its shell runs: `reg query ... || reg add ...`, "
        "`timeout /t 30`, `shutdown /r /m \\\\NODE2`, `Get-ClusterNode NODE1 | Get-ClusterGroup "
        "| Move-ClusterGroup -Node NODE2`, `... -Value (8080 + 1)`.",
        "",
        "## reg",
        "",
        "| operation | switches |",
        "| --- | --- |",
        *(
            f"| `reg {name}` | {_listed((*switches, '/reg:32', '/reg:64'))} |"
            for name, switches in reg_exe.SWITCHES.items()
        ),
        "",
        "## cluster",
        "",
        "| object | switches; what is in brackets may be left out |",
        "| --- | --- |",
        *(
            f"| `{'cluster' if kind == 'cluster' else f'cluster {kind}'}` | {_listed(known)} |"
            for kind, known in cluster_exe.KNOWN.items()
        ),
        "",
        "## net",
        "",
        "`net stop clussvc` and `net start clussvc` are the cluster service; `net stop SERVICE` is the service of a "
        "resource (its `ServiceName`), behind the cluster's back. `sc start`, `sc stop` and `sc query` do "
        "the same and return at once; "
        "`sc config SERVICE start= disabled` is a write to the service's key. `regedit /s FILE` imports a `.reg` file.",
        "",
        "## PowerShell",
        "",
        "These are the parameters that are modelled. They bind as in a script: by position, prefix or alias, and "
        "`-Drain:$false` is off.",
        "",
        "| cmdlet | parameters | also |",
        "| --- | --- | --- |",
    ]
    for name, known in FOLLOWED.items():
        parameters = _listed(f"-{each}" for each in known.modelled)
        lines.append(f"| `{name}` | {parameters} | {_listed(aliases[name])} |")
    lines += ["", "## What else is often pasted", "", "| typed elsewhere | here |", "| --- | --- |"]
    for instead in dict.fromkeys(INSTEAD.values()):
        lines.append(f"| {_listed(each for each in INSTEAD if INSTEAD[each] == instead)} | {_escaped(instead)} |")
    return "\n".join(lines) + "\n"


def _listed(words: Iterable[str]) -> str:
    return ", ".join(f"`{word}`" for word in words)


def harmless() -> str:
    """The allow-list."""
    always = [name for name, rule in side_effects.PROGRAMS.items() if rule is side_effects.ALWAYS]
    groups = {
        "Programs": always,
        "Output, logging and the session": harmless_cmdlets.QUIET,
        "Cmdlets that failsim simulates": harmless_cmdlets.MODELLED,
        "Read-only: the node and the cluster": harmless_cmdlets.LOOKING,
        **{f"Read-only: {subject}": names for subject, names in harmless_cmdlets.READ_ONLY.items()},
        "Changes that are assumed not to matter": harmless_cmdlets.UNRELATED,
    }
    lines = [
        "# Harmless commands",
        "",
        "These commands change no checkpointed registry key, clustered service or cluster setting. Any other command "
        "that failsim does not simulate makes the result inconclusive (exit code 3). To allow one, pass "
        "`--harmless NAME`, or put a `failsim: harmless` comment on or above its line.",
        "",
        "failsim assumes that no resource checkpoints a node's firewall rules, certificate stores, shares, scheduled "
        "tasks, event logs, local groups or execution policy, and that mail and web requests do not act on the nodes.",
        "",
        "## With some arguments",
        "",
        "An argument whose value is unknown does not meet a condition that depends on it.",
        "",
        "| command | harmless |",
        "| --- | --- |",
        *(
            f"| `{name}` | {rule.when}{', and without piped input' if rule.runs_input else ''} |"
            for name, rule in sorted(side_effects.ALLOWED.items())
            if rule is not side_effects.ALWAYS
        ),
        "",
        "## With any arguments",
        "",
        "| subject | commands |",
        "| --- | --- |",
        *(
            f"| {subject} | {_listed(sorted(name for name in names if not side_effects.may_change(name)))} |"
            for subject, names in groups.items()
        ),
    ]
    return "\n".join(lines) + "\n"


# --- the history ----------------------------------------------------------------------------------------------


def history() -> str:
    """Every kind of event with its fields, from the types."""
    lines = [
        "# The history",
        "",
        "What `--history FILE` writes: one event a line, in order of time. All have `id`, `at` (seconds), `kind`, "
        "`node` (where there is one) and `because` (the ids of the events that caused it).",
    ]
    for kind in events.AnyEvent.__args__:
        own = [name for name in kind.__struct_fields__ if name not in events.Event.__struct_fields__]
        lines += ["", f"## {kind.__struct_config__.tag}", "", _plain_doc(kind)]
        if own:
            lines += ["", "Fields: " + ", ".join(f"`{name}`" for name in own) + "."]
    return "\n".join(lines) + "\n"


def _plain_doc(kind: type) -> str:
    return inspect.cleandoc(kind.__doc__ or "")


# --- numbers ---------------------------------------------------------------------------------------------------


def numbers_of() -> str:
    """The numbers of each generation, with their sources."""
    lines = [
        "# Numbers",
        "",
        "What a cluster runs by unless its scenario says otherwise: `timing:` sets times (windows by `between:`)",
        "and counts, `quorum:` how votes are counted, `defaults:` properties of resources and groups.",
        "`failsim profile NAME --release RELEASE` shows the same of any release.",
    ]
    for generation in GENERATIONS.values():
        lines += ["", f"## {generation.name}: Windows {generation.release} (of {', '.join(generation.releases)})"]
        for title, numbers in profile.chapters(generation):
            lines += ["", f"### {title}", "", f"| name | {generation.release} | source |", "| --- | --- | --- |"]
            for name, number in numbers.items():
                stands = generation.at(number, generation.release)
                assumed = "assumed: " if stands.assumed else ""
                lines.append(f"| `{name}` | {profile.worth(title, stands)} | {assumed}{_escaped(stands.source)} |")
    return "\n".join(lines) + "\n"


if __name__ == "__main__":
    for page, text in pages().items():
        page.write_text(text, encoding="utf-8", newline="\n")
