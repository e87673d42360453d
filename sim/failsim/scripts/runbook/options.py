"""The options of `failsim runbook`, and their conversion from the keywords of the Python API."""

from collections.abc import Mapping
from dataclasses import dataclass, field, fields, replace
from typing import Any

from failsim.checkpoint.policy import Policy
from failsim.scenario.script_protocol import InputError
from failsim.scenario.times import Time, to_microseconds
from failsim.syntax.yaml_document import did_you_mean


@dataclass(frozen=True, kw_only=True)
class ProcedureOptions:
    """The options of `failsim runbook` that affect the result. `every` is `--check`; times are in microseconds."""

    on: str | None = None
    pace: Time | None = None
    arguments: tuple[str, ...] = ()
    call: str | None = None
    env: Mapping[str, str] = field(default_factory=dict)
    harmless: tuple[str, ...] = ()
    writes: tuple[str, ...] = ()
    show: tuple[str, ...] = ()
    any_owner: bool = False
    each_node: bool = False
    every: bool = False
    disturbed: bool = False
    at_most: int | None = None
    within: int | None = None
    max_memory: int | None = None
    jobs: int | None = None
    seed: int | None = None
    policy: Policy | None = None
    tolerate: int | None = None
    failures: int = 1


def with_settings(options: ProcedureOptions, settings: Mapping[str, Any]) -> ProcedureOptions:
    """Return the options with these keywords applied. Raises TypeError for an unknown one, and ValueError."""
    if not settings:
        return options
    known = ["check" if option.name == "every" else option.name for option in fields(options)]
    for name in settings.keys() - known:
        raise TypeError(f"unknown option '{name}'{did_you_mean(name, known)}")

    # Convert the values. None stands for an option that is not given.
    given = {"every" if name == "check" else name: value for name, value in settings.items() if value is not None}
    from failsim.scripts.input_validation import validate_inputs  # noqa: PLC0415 - the API imports this module

    inputs = validate_inputs(given.get("arguments", ()), None, None, given.get("harmless", ()), given.get("writes", ()))
    given |= {name: getattr(inputs, name) for name in ("arguments", "harmless", "writes") if name in given}
    given |= {name: to_microseconds(given[name], name) for name in ("within", "tolerate") if name in given}
    if "show" in given:
        given["show"] = (given["show"],) if isinstance(given["show"], str) else tuple(given["show"])
    if "policy" in given:
        given["policy"] = Policy(given["policy"])
    combined = replace(options, **given)

    # Check their ranges and combinations.
    for name in ("at_most", "jobs", "max_memory"):
        if given.get(name, 1) < 1:
            raise InputError(name, f"must be at least 1, not {given[name]}")
    for name in ("disturbed", "at_most", "max_memory"):
        if given.get(name) and not combined.every:
            raise InputError(name, "requires check=True")
    if "tolerate" in given and not combined.disturbed:
        raise InputError("tolerate", "requires check=True and disturbed=True")
    if combined.failures not in (1, 2):
        raise InputError("failures", f"must be 1 or 2, not {combined.failures!r}")
    if "failures" in given and not combined.disturbed:
        raise InputError("failures", "requires check=True and disturbed=True")
    if combined.seed is not None and combined.every:
        raise InputError("seed", "cannot be used with check=True, which checks every timing")
    return combined
