"""Validation of what the user supplies to a procedure: arguments, a call, environment variables, harmless commands."""

from collections.abc import Collection, Iterable, Mapping
from pathlib import PureWindowsPath

from failsim.commands.arguments import CommandError
from failsim.commands.cmdlet_specs import ALIASES
from failsim.commands.side_effects import can_change_state, command_name, is_declared_harmless
from failsim.commands.unsupported import SIMULATED_CHANGES
from failsim.history.account import ARGUMENTS, CALL, Entry, Location, Status
from failsim.json_types import JsonObject
from failsim.scenario.script_protocol import INPUT_KEYS, InputError, Inputs
from failsim.scripts.environment import ScriptEnvironment
from failsim.scripts.launch import start_script
from failsim.scripts.markers import parse_declared_key
from failsim.syntax import lazy_re as re
from failsim.syntax.errors import ParseError
from failsim.syntax.sequences import distinct
from failsim.syntax.yaml_document import quoted

_NOT_A_NAME = re.compile(r"\s[-/]|[*?|<>,;]")
_KINDS = {"cmd": "a batch file", "tsql": "T-SQL"}


def is_modelled_change(command: str) -> bool:
    """Whether failsim simulates the changes that this command makes. Such a command cannot be declared harmless."""
    name = command_name(command)
    return name in SIMULATED_CHANGES or ALIASES.get(name, name).lower() in SIMULATED_CHANGES


def validate_inputs(
    arguments: Iterable[object] = (),
    call: str | None = None,
    env: Mapping[str, object] | None = None,
    harmless: Iterable[str] = (),
    writes: Iterable[str] | Mapping[str, str] = (),
) -> Inputs:
    """Validate the inputs as far as possible without the procedure. Raises InputError."""
    if isinstance(arguments, str):
        raise InputError("arguments", f"{quoted(arguments)}: must be a list of strings, such as ['-Port', '8080']")
    if call is not None and not call.strip():
        raise InputError("call", "is empty; specify a command, such as 'Set-Port -Port 8080'")

    names = (harmless,) if isinstance(harmless, str) else distinct(harmless)
    if isinstance(writes, Mapping):
        writes = [f"{program}={key}" for program, key in writes.items()]
    elif isinstance(writes, str):
        writes = [writes]
    inputs = Inputs(
        tuple(map(str, arguments)),
        (call or "").strip(),
        {_validate_variable(name): str(value) for name, value in (env or {}).items()},
        tuple(map(_validate_harmless, names)),
        tuple(_validate_writer(declaration, names) for declaration in distinct(writes)),
    )

    for key, value in inputs_to_step_keys(inputs).items():
        texts = [*value, *value.values()] if isinstance(value, dict) else value
        if re.search("[\ud800-\udfff]", "".join(texts)):  # bytes that Python could not decode (PEP 383)
            raise InputError(key, "contains bytes that are not valid text; check the terminal's encoding")
    return inputs


def _validate_variable(name: str) -> str:
    if not name or re.search(r"[=%$:]|^\s|\s$", name):
        raise InputError("env", f"{quoted(name)}: not a variable name; write the name alone, as in PORT=8080")
    if name.lower() == "computername":
        raise InputError(
            "env", f"{quoted(name)}: always set to the node that runs the script; choose that node with 'on'"
        )
    return name.lower()


def _validate_harmless(command: str) -> str:
    name = PureWindowsPath(command.strip().strip('"'))
    if not name.name or _NOT_A_NAME.search(command) or " " in (name.suffix or name.name):
        raise InputError("harmless", f"{quoted(command)}: specify one command name, without arguments or wildcards")
    if is_modelled_change(command.strip()):
        raise InputError(
            "harmless",
            f"{quoted(command)}: failsim simulates the changes that this command makes, so it cannot be skipped; "
            "to skip one unsupported line, put the comment 'failsim: harmless' above it",
        )
    return command.strip()


def _validate_writer(given: str, harmless: Collection[str]) -> str:
    program, equals, key = (part.strip() for part in str(given).partition("="))
    if not (equals and program) or _NOT_A_NAME.search(program):
        problem = r"expected PROGRAM=KEY, as in setup.exe=HKLM\SOFTWARE\Contoso"
    elif is_modelled_change(program) or not can_change_state(program):
        problem = f"failsim already knows what {program} changes; name the installer or tool itself"
    elif is_declared_harmless(program, harmless):
        problem = f"{program} is also declared harmless; remove one of the two"
    else:
        try:
            parse_declared_key(key)
            return f"{program}={key}"
        except CommandError as error:
            problem = error.problem
    raise InputError("writes", f"{quoted(str(given))}: {problem}")


def check_inputs_for_shell(inputs: Inputs, shell: str | None, surroundings: ScriptEnvironment, text: str = "") -> None:
    """Raise InputError for inputs that this shell cannot take. `shell` None: the text is a list of plain commands."""
    if shell == "commands":  # a pasted script in several parts takes the same inputs as in one
        from failsim.scripts.pasted.blocks import split_into_blocks  # noqa: PLC0415 - only for pasted text

        shell = split_into_blocks(text, surroundings.names).logic
    kind = _KINDS.get(shell or "", "a list of commands")
    given = quoted(" ".join(inputs.arguments))
    if shell == "tsql":
        from failsim.scripts.tsql.script import check_arguments  # noqa: PLC0415 - only for T-SQL

        if problem := check_arguments(inputs.arguments):
            raise InputError("arguments", f"{given}: {problem}")
    elif inputs.arguments and shell not in ("powershell", "cmd"):
        raise InputError("arguments", f"{given}: only a .ps1, .cmd or .bat script takes arguments, but this is {kind}")

    if not inputs.call:
        return
    if shell != "powershell":
        raise InputError("call", f"{quoted(inputs.call)}: only a PowerShell script has functions, but this is {kind}")
    try:
        start_script(shell, inputs.call, ScriptEnvironment(surroundings.names, surroundings.node))
    except ParseError as problem:
        raise InputError("call", f"{quoted(inputs.call)}: {problem.problem}") from None


def inputs_to_step_keys(inputs: Inputs) -> JsonObject:
    """The inputs as keys of a `script:` step."""
    values = (list(inputs.arguments), inputs.call, inputs.environment, list(inputs.harmless), list(inputs.writes))
    return {key: value for key, value in zip(INPUT_KEYS, values, strict=True) if value}


def input_assumptions(inputs: Inputs) -> list[Entry]:
    """Return the inputs as assumptions of a run, on line 0 because they belong to no line.

    A declaration is an assumption only once it covers a command (see `rewrites.declared_writes`).
    """
    words = " ".join(f'"{word}"' if not word or " " in word else word for word in inputs.arguments)
    assumptions = [
        (words, ARGUMENTS),
        (inputs.call, CALL),
        *((f"{name.upper()}={value}", "an environment variable") for name, value in inputs.environment.items()),
    ]
    return [Entry(Status.ASSUMED, Location(0), text, why) for text, why in assumptions if text]
