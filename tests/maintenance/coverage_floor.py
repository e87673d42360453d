"""Check each package's minimum branch coverage: `python -m tests.maintenance.coverage_floor [PYTEST_OPTION ...]`."""

from __future__ import annotations

import os
import subprocess
import sys

FLOORS = {"registry": 95, "checkpoint": 95, "judge": 95, "scripts": 85, "explore": 85, "runbook": 85}
"""Per cent of lines and branches."""

TESTS = (
    *(
        "judge",
        "registry",
        "cluster",
        "driver",
        "checkpoint",
        "history",
        "files/test_text.py",
        "inventory/test_loose_files.py",
        "crashes/test_sectors.py",
        "crashes/test_store.py",
    ),
    *("laws/test_database.py", "laws/test_runs.py", "quality/test_advice.py", "snapshots/test_documents.py"),
    *("syntax/quoting/test_read_back.py", "report/test_terminal.py", "rules/test_rules.py"),
    *("runbook/test_script_errors.py", "runbook/test_start_failures.py"),
    *("explore/test_recommendation.py", "syntax/quoting/test_reports.py", "cli/test_wording.py", "cli/test_results.py"),
)
"""The tests that cover those packages. The whole suite would take ten times as long and add few lines."""

MORE_TESTS = {
    "cli": "examples portability python_api undecided",
    "limits": "within",
    "explore": (
        "attack commands disturbances infer interrupted risk safe_fixes shrink slicing_mechanisms "
        "state_merging stops zone"
    ),
    "runbook": "line_by_line rolling rule sql_shell_commands",
    "scripts": (
        "accounting batch_account dbatools deciding guards patterns program_writes provider reasons skipped smo tsql "
        "wrong_thing"
    ),
    "sql_server": "script_idioms unknown_data",
    "scripts/tickets": "tickets",
}
"""By folder, the test files that cover the most of `scripts`, `explore` and `runbook` for their time."""

SIMULATOR_FLOORS = {"cluster": 88, "driver": 79, "design": 77, "harness": 85}
"""These have a short run of their own, because tracing `cluster` and `driver` would slow down all the tests above."""

SIMULATOR_TESTS = {
    "design": "components conclusion regressions suggestions",
    "harness": "children clocks contract loading machine misuse pywin32",
    "winreg": "winreg",
    "cluster": "current_releases quarantine recovery resource_settings",
    "driver": (
        "changes_while_waiting clauses fault_aftermath interrupted_work library "
        "setup stale_and_unreachable_nodes stalls"
    ),
}
"""By folder, the test files that cover the most of those packages for their time."""

REDUNDANT = (
    "cli/test_results.py::test_a_failed_disturbance_rules_out_a_pass",
    "cli/test_results.py::test_many_findings_are_counted_but_every_unresolved_line_is_listed",
    "cli/test_results.py::test_the_last_line_matches_the_exit_code",
    "cli/test_results.py::test_the_timeline_is_optional_and_membership_needs_verbose",
    "cli/test_results.py::test_two_lost_edits_fit_on_one_screen",
    "cli/test_wording.py::test_the_owner_warning_names_every_line",
    "explore/test_state_merging.py::test_merged_states_give_the_same_outcomes_in_random_scenarios",
    "laws/test_database.py::test_an_update_is_in_every_member_or_in_none_whoever_dies",
    "laws/test_database.py::test_two_deaths_in_an_update",
    "laws/test_runs.py::test_copied_world_continues_like_the_original",
    "laws/test_runs.py::test_history_is_independent_of_process_hash_seed_and_directory",
    "quality/test_advice.py::test_advice_uses_cmdlets_under_wsfc",
    "quality/test_advice.py::test_standard_fixes_never_help_library_writes_without_advice",
    "registry/test_hive.py::test_any_number_of_subkeys_round_trips",
    "registry/test_hive.py::test_equal_trees_give_equal_bytes_in_whatever_order_they_were_built",
    "registry/test_hive.py::test_tree_round_trips_except_volatile_keys",
    "registry/test_name_map.py::test_a_difference_visits_few_nodes",
    "registry/test_name_map.py::test_a_digest_visits_only_what_is_new",
    "registry/test_name_map.py::test_update_shares_unchanged_nodes",
    "registry/test_reg_import.py::test_multiline_strings_parse_in_linear_time",
    "registry/test_registry.py::test_create_is_limited_to_32_levels_per_call_and_512_total",
    "registry/test_tree.py::test_a_registry_of_512_levels_works_throughout",
    "registry/test_tree.py::test_one_change_in_100_000_values_visits_few_nodes",
    "rules/test_rules.py::test_every_code_in_the_source_has_a_rule",
    "snapshots/test_documents.py::test_documented_python_runs",
    "snapshots/test_documents.py::test_every_field_of_the_json_is_explained",
    "snapshots/test_documents.py::test_the_generated_pages_are_current",
    "cluster/test_database.py::test_database_story_produces_expected_events",
    "cluster/test_generations.py::test_skipping_heartbeats_preserves_history_under_majority_quorum",
    "cluster/test_generations.py::test_the_library_runs_under_both_generations",
    "driver/test_many_values.py::test_advice_repeats_the_import_instead_of_each_value",
    "driver/test_many_values.py::test_work_is_linear_in_file_size",
    "driver/test_measured.py::test_key_can_be_deleted_on_every_node_after_checkpoint_removal",
    "driver/test_offline_at_start.py::test_runbook_does_not_report_an_offline_edit_as_kept",
    "cluster/test_policies.py::test_skipping_heartbeats_preserves_policy_histories",
    "cluster/test_survival.py::test_failure_tolerance_matches_the_documented_table",
)
"""Tests among them that are slow under coverage and add next to nothing to it. The other stages run them."""


def list_files(folders: dict[str, str]) -> list[str]:
    return [f"{folder}/test_{name}.py" for folder, names in folders.items() for name in names.split()]


def check(floors: dict[str, int], paths: list[str], options: list[str]) -> int:
    """Print each package's coverage. Return 1 if one is below its floor or a test fails."""
    measured = [f"--cov=sim/failsim/{package}" for package in floors]
    tests = [f"tests/{each}" for each in paths] + [f"--deselect=tests/{each}" for each in REDUNDANT]
    command = [sys.executable, "-m", "pytest", "-n", "logical", *measured, "--cov-report=", *tests, *options]
    few = {**os.environ, "FAILSIM_TESTS": "few"}
    status = int(subprocess.run(command, check=False, env=few).returncode != 0)
    for package, floor in floors.items():
        command = [sys.executable, "-m", "coverage", "report", f"--include=sim/failsim/{package}/*", "--format=total"]
        total = float(subprocess.run(command, capture_output=True, text=True, check=True).stdout)
        print(f"coverage of {package}: {total:.0f} %, floor {floor} %")
        status |= total < floor
    return status


def main(options: list[str]) -> int:
    """Check both groups of packages, even if the first fails."""
    status = check(FLOORS, [*TESTS, *list_files(MORE_TESTS)], options)
    return status | check(SIMULATOR_FLOORS, list_files(SIMULATOR_TESTS), options)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
