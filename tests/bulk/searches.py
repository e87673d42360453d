"""The table of random searches for bugs. `.ci/run search` gives them new seeds, and `.ci/figures` fixed ones.

Importing this module needs only the standard library.
"""

from __future__ import annotations

import inspect
import pkgutil
from collections import Counter
from collections.abc import Callable
from pathlib import Path
from tempfile import TemporaryDirectory


class Search:
    """`target` names a function as `MODULE:FUNCTION`. It takes `seed` and the `options`, and may return a tally.

    It may also take `tmp_path` and `monkeypatch`, so a test that is parametrized by `seed` can be a target.
    """

    def __init__(self, title: str, target: str, **options: object) -> None:
        self.title = title
        self.target = target
        self.options = options

    def load(self) -> Callable[..., Counter[str] | None]:
        return pkgutil.resolve_name(self.target)

    def check(self, seed: int) -> Counter[str]:
        """Try one seed, and return a tally. In it, "skipped" counts an input to which the check does not apply.

        A wrong result raises AssertionError, and a missing program raises `pytest.skip.Exception`.
        """
        import pytest

        from tests.support.input_errors import tolerate_unclear_input

        function = self.load()
        parameters = inspect.signature(function).parameters
        with TemporaryDirectory(prefix="failsim-") as folder, pytest.MonkeyPatch.context() as monkeypatch:
            fixtures = {"tmp_path": Path(folder), "monkeypatch": monkeypatch}
            wanted = {name: fixture for name, fixture in fixtures.items() if name in parameters}
            with tolerate_unclear_input():
                return +Counter(function(seed=seed, **wanted, **self.options))


REALISTIC = "tests.laws.realistic.laws:check_seed"

SEARCHES: dict[str, Search] = {
    # Scripts
    "survey": Search("No planted loss passes, and no safe version fails", "tests.differential.survey:check_seed"),
    "survey-rare": Search("The survey, with many rare forms", "tests.differential.survey:check_seed", uniform=True),
    "pwsh": Search("Scripts make the same changes in PowerShell", "tests.differential.survey:check_seed_in_pwsh"),
    "fixes": Search("--fix changes nothing else in PowerShell", "tests.differential.fixes:check_seed"),
    "stability": Search("A pass holds for any values of its unknowns", "tests.differential.stability:check_seed"),
    "stability-pwsh": Search(
        "Runs with concrete values agree with PowerShell", "tests.differential.stability:check_seed_in_pwsh"
    ),
    "error-handling": Search("A pass covers each command's failure", "tests.bulk.scripts:check_error_handling"),
    "timing": Search("A pass of --check holds with random sleeps", "tests.bulk.scripts:check_timing"),
    "outdated-copies": Search("A pass or a fix changes no other value", "tests.laws.test_outdated_copies:check_seed"),
    "race-free": Search("Skipped timings change no result", "tests.runbook.test_race_free:check_seed"),
    "isolated": Search(
        "Skipped combinations of conditions change no result",
        "tests.runbook.test_isolated_questions:test_the_reduced_search_agrees_with_the_full_one",
    ),
    "repeated-failures": Search("Skipped failures change no result", "tests.runbook.test_repeated_failures:check_seed"),
    "idle-lines": Search("Idle lines and comments change no result", "tests.differential.idle_lines:check_seed"),
    "words": Search("Words in comments, messages and names change no result", "tests.differential.words:check_words"),
    "unrelated-lines": Search("An unrelated line hides no failure", "tests.differential.words:check_unrelated_line"),
    "broken-features": Search("No loss passes in a broken interpreter", "tests.differential.mutations:check_seed"),
    "planted-commands": Search(
        "A command planted in pasted text prevents a pass",
        "tests.commands.test_planted:test_planted_command_prevents_a_pass",
    ),
    # The checker
    "both-searches": Search("The searches by states and by histories agree", "tests.explore.both_searches:check_seed"),
    "reductions": Search(
        "Slicing and collapsed writes change no result", "tests.explore.both_searches:check_seed", bystanders=True
    ),
    "both-orders": Search("Pruned orders of events reach the same state", "tests.explore.both_orders:check_seed"),
    "attack": Search("No random run contradicts check", "tests.explore.attack:check_seed"),
    "attack-crowded": Search("No run contradicts a sliced check", "tests.explore.attack:check_seed", bystanders=True),
    "maps": Search("Loss maps agree with runs and with all paths", "tests.explore.generated_maps:check_seed"),
    "availability": Search("Reductions do not change availability", "tests.explore.test_availability:check_seed"),
    "findings": Search("Each statement of a review survives a run", "tests.laws.claims.test_findings:check_seed"),
    "owners": Search("A move within a site changes no vote finding", "tests.laws.claims.test_findings:check_owners"),
    "causes": Search("Each cause and fix survives a run", "tests.laws.claims.test_causes:check_seed"),
    "unrelated-events": Search("No cause names a needless step", "tests.laws.claims.test_unrelated_events:check_seed"),
    "ignored": Search("What is called ignored changes no history", "tests.laws.claims.test_ignored:check_seed"),
    "designs": Search("survive agrees with check", "tests.design.test_against_check:compare"),
    "design-reductions": Search("Reductions change no answer of survive", "tests.design.test_reductions:compare_seed"),
    "fleet-designs": Search(
        "Reviews of larger designs agree with runs", "tests.design.test_fleet_designs:compare_seed"
    ),
    "proxies": Search("A proxy gives each role its own answer", "tests.design.test_proxies:compare_seed"),
    "unequal-roles": Search("Reductions change no result for unequal roles", "tests.bulk.unequal_roles:check_seed"),
    "split-roles": Search("Searching each role alone changes no answer", "tests.bulk.unequal_roles:check_split_seed"),
    "subnet-reductions": Search(
        "Reductions change no result in several subnets", "tests.bulk.unequal_roles:check_seed", has_subnets=True
    ),
    "subnet-designs": Search(
        "Nodes in other subnets get their own answers", "tests.design.test_reductions:compare_seed", has_subnets=True
    ),
    # The reference models
    "reference": Search("Fates agree with a second model", "tests.reference.test_reference:check_seed"),
    "outages": Search("Quorum and outages agree with a second model", "tests.reference.test_outages:check_seed"),
    "placement": Search("Owners agree with a second model", "tests.reference.test_placement:check_seed"),
    "operations": Search("Drains and commands agree with a second model", "tests.reference.test_operations:check_seed"),
    "subnets": Search("Subnets and routes agree with a second model", "tests.reference.test_subnets:check_seed"),
    "replicas": Search("Replicas and copies agree with a second model", "tests.reference.test_replicas:check_seed"),
    # Laws
    "fates": Search("An online edit survives exactly if the service has it", "tests.laws.test_fates:check_seed"),
    "saved": Search("A saved history gives its run's verdict", "tests.laws.test_saved_histories:check_seed"),
    "recovery": Search("Every role returns after the faults end", "tests.laws.recovery:assert_recovery"),
    "copies": Search("No copy serves after missing writes", "tests.laws.test_copies:check_seed"),
    "copies-takeover": Search("A current copy takes over", "tests.laws.test_copies:check_takeover"),
    "copies-check": Search("No run with copies contradicts check", "tests.laws.test_copies:check_search"),
    "frozen-nodes": Search("A freeze ends like a crash", "tests.laws.test_frozen_nodes:check_seed"),
    "volumes": Search("No machine serves without its volume", "tests.laws.test_volumes:check_seed"),
    "volumes-recovery": Search("Machines on volumes return", "tests.laws.test_volumes:check_recovery"),
    "volumes-check": Search("No run with volumes contradicts check", "tests.laws.test_volumes:check_search"),
    "commands": Search("Commands obey the basic laws under faults", "tests.laws.commands.search:check_seed"),
    "realistic": Search("Commands reach their state, and roles run only where they may", REALISTIC, law="realistic"),
    "crowded": Search("The same for anti-affine roles that compete for nodes", REALISTIC, law="crowded"),
    "own-subnet": Search("No address is online outside its subnet", REALISTIC, law="own-subnet"),
    "failback": Search("A role fails back to its best preferred owner", REALISTIC, law="failback"),
    "later-steps": Search("A later step changes no earlier event", REALISTIC, law="later-steps"),
    "unrelated-role": Search("An unrelated role changes nothing else", REALISTIC, law="unrelated-role"),
    "new-suites": Search("The limits of a new suite hold with --check", "tests.laws.realistic.new_suites:check_seed"),
    "typed-tables": Search("--accept keeps or lists all typed text", "tests.laws.test_typed_tables:check_seed"),
    "own-parts": Search(
        "A test has the same result on its own part", "tests.explore.with_and_without_parts:check_seed"
    ),
    "names": Search("Renaming nodes changes only names", "tests.laws.equivalent_scenarios:check_seed", law="names"),
    "settings": Search(
        "A setting acts alike in a step and in the file", "tests.laws.equivalent_scenarios:check_seed", law="settings"
    ),
    "reordering": Search("No order of nodes and roles decides silently", "tests.laws.reordering:check_seed"),
    "policies": Search("An undo file restores exactly the lost edits", "tests.laws.test_policies:check_seed"),
    "superseded": Search(
        "A superseded write is judged as it would be alone",
        "tests.judge.test_invariant:test_would_have_been_kept_agrees_with_a_run_without_the_later_writes",
    ),
    "membership-nt4": Search("The membership laws hold on NT 4.0", "tests.quality.campaign:check_seed", profile="nt4"),
    "membership": Search("The membership laws hold with votes", "tests.quality.campaign:check_seed", profile="wsfc"),
    "majority": Search("Only a majority acts", "tests.bulk.timelines:check_majority"),
    "partitions": Search("Two partitions are never both active", "tests.laws.test_partitions:check_seed"),
    "database": Search("Members agree on the cluster database", "tests.laws.test_database:judged_whole"),
    "heartbeats": Search("Skipping heartbeats changes no history", "tests.bulk.timelines:check_heartbeats"),
    "lossy-heartbeats": Search(
        "Skipping heartbeats changes no history on a lossy network",
        "tests.laws.test_lossy_heartbeats:test_history_equals_that_with_every_heartbeat",
    ),
    "replay": Search("A seed and its token give the same history", "tests.bulk.timelines:check_replay"),
    # Fixes, shrinking and exports
    "advice": Search("Suggested commands keep the lost writes", "tests.quality.test_advice:check_seed"),
    "design-advice": Search("Suggested design changes pass --baseline", "tests.design.test_suggestions:check_seed"),
    "blame": Search("The change that blame proposes keeps the write", "tests.explore.test_blame:check_seed"),
    "shrink": Search("A shrunk loss is minimal and keeps its cause", "tests.explore.test_shrink:check_seed"),
    "exports": Search("A simulation equals its exported scenario", "tests.harness.random_simulations:check_seed"),
    "shrink-outages": Search(
        "A shrunk outage keeps its cause",
        "tests.explore.test_shrink_outages:test_a_random_failure_keeps_its_expectation_cause_and_release",
    ),
    "assumptions": Search("An assumption is shown if it changes the result", "tests.laws.deciding:check_seed"),
    "import": Search(
        "An edit that an imported cluster keeps is kept on the original",
        "tests.inventory.test_promises:test_edit_kept_on_the_imported_cluster_is_kept_on_the_original",
    ),
    "audit": Search(
        "The audit of a collected cluster finds the planted edits",
        "tests.inventory.test_collector:test_planted_edits_are_found_and_the_scenario_matches_the_cluster",
    ),
    "collections": Search(
        "A collection with contradictions loads", "tests.laws.test_collections_load:test_a_mutated_collection_loads"
    ),
    "collection-reviews": Search(
        "A collection with contradictions is reviewed",
        "tests.laws.test_collections_load:test_a_mutated_collection_is_reviewed",
    ),
    "playground": Search(
        "The playground agrees with failsim run",
        "tests.playground.test_game:test_the_picture_has_the_values_of_failsim_run",
    ),
    # Formats and malformed input
    "hives": Search("Independent readers agree on a written hive", "tests.hives.test_agreement:check_seed"),
    "quoting": Search("Suggested commands are read back as the same write", "tests.bulk.inputs:check_quoting"),
    "fuzz-procedures": Search("Malformed procedures cause no traceback", "tests.fuzz.procedures:check_seed"),
    "fuzz-scenarios": Search("Malformed scenarios cause no traceback", "tests.bulk.inputs:check_scenario"),
    "fuzz-commands": Search("Malformed commands cause no traceback", "tests.bulk.inputs:check_commands"),
    "fuzz-sequences": Search("Commands and faults in any order give a verdict", "tests.bulk.inputs:check_sequence"),
    "fuzz-files": Search("Malformed hives and .reg files cause no traceback", "tests.bulk.inputs:check_files"),
}
