"""Builds the scenario of a procedure: the text on a cluster, then a failover, in all cases."""

from msgspec.structs import replace

from failsim.explore.runs.rerun import run_scenario
from failsim.scenario.cases import with_all_cases
from failsim.scenario.model import Scenario, Script
from failsim.scenario.script_protocol import InputError, Inputs
from failsim.scenario.times import Time, to_microseconds
from failsim.scripts.runbook.failover import choose_failing_node
from failsim.scripts.runbook.hosts import resolve_host
from failsim.scripts.runbook.loading.line_by_line import parse_pace
from failsim.scripts.runbook.loading.load import load_procedure, with_suppressions
from failsim.scripts.secret_inputs import SecretMasker, get_shell
from failsim.syntax.procedure_file import read_procedure_file
from failsim.syntax.yaml_document import quoted


def build_procedure_scenario(
    data: bytes | str,
    file: str,
    cluster: Scenario,
    inputs: Inputs,
    *,
    on: str | None = None,
    each_node: bool = False,
    pace: Time | None = None,
    failing: str | None = None,
    masker: SecretMasker | None = None,
) -> Scenario:
    """Raises ScenarioError and InputError. `failing`: a guess at the node that fails afterward, which saves a run.

    `masker` masks the secrets of the text and of the scripts that it calls. The caller masks those of `inputs`.
    """
    saved = read_procedure_file(data, file, cluster.code_page)
    masker = masker or SecretMasker()
    text = masker.mask_text(saved.text, get_shell(file))
    if on is not None and each_node:
        raise InputError("on", f"{quoted(on)} cannot be used with --each-node, which runs the script on every node")
    node = None if on is None else resolve_host(on, cluster)
    between = None  # the time from one line to the next
    try:
        if isinstance(pace, str):
            between = parse_pace(pace)
        elif pace is not None:
            between = to_microseconds(pace, "pace")
    except ValueError as error:
        raise InputError("pace", f"{quoted(pace)}: {error}") from None

    procedure = load_procedure(text, file, cluster, on=node, pace=between, inputs=inputs, each_node=each_node)
    if failing is None:
        verdict = run_scenario(with_all_cases(_mask_files(procedure.scenario(), masker))).verdict()
        procedure.check_typing(verdict.unresolved, has_commands=bool(verdict.monitor.commands))
        failing = choose_failing_node(verdict)
    scenario = with_all_cases(with_suppressions(_mask_files(procedure.scenario(failing=failing), masker), text, file))
    return replace(scenario, remarks=(*saved.remarks, *scenario.remarks)) if saved.remarks else scenario


def _mask_files(scenario: Scenario, masker: SecretMasker) -> Scenario:
    steps = list(scenario.steps)
    for index, step in enumerate(steps):
        if isinstance(script := step.act, Script) and script.files:
            steps[index] = replace(step, act=replace(script, files=masker.mask_files(script.files, script.code_page)))
    return replace(scenario, steps=tuple(steps))
