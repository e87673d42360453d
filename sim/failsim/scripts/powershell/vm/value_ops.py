"""VM instructions that compute values: variables, strings, operators, members and methods.

`frame.values` is the operand stack: an instruction pops its operands, the last one first, and pushes its result.
`run_value_instruction` deals with unknown operands, so the functions for the instructions in OPERAND_COUNTS normally
see known ones. The *candidates* of an Unknown (`among`) are the values that it may have.

Sources:  about_Operators, about_Logical_Operators, about_Properties, about_Hash_Tables.
"""

from collections.abc import Callable
from itertools import pairwise

from failsim.commands import harmless_methods
from failsim.commands.reasons import condition_reason, stopped_reason
from failsim.scenario.script_protocol import TimeQuery
from failsim.scripts.powershell.library import conditions, failover, host, jobs, methods, modules, outcomes, validation
from failsim.scripts.powershell.library.analysis import pipeline_coverage, side_effects
from failsim.scripts.powershell.library.analysis.skipped import find_unknown
from failsim.scripts.powershell.library.analysis.traits import get_traits
from failsim.scripts.powershell.library.sql_server import smo, smo_objects, wmi
from failsim.scripts.powershell.runtime import (
    builtin_methods,
    dates,
    identities,
    members,
    operators,
    process,
    statics,
    unknown_results,
)
from failsim.scripts.powershell.runtime import instructions as ops
from failsim.scripts.powershell.runtime.automatic import is_builtin_variable
from failsim.scripts.powershell.runtime.command_sites import METHOD, strip_scope_prefix
from failsim.scripts.powershell.runtime.compiler import Code, Parameter
from failsim.scripts.powershell.runtime.frames import CallFrame, Scope
from failsim.scripts.powershell.runtime.parameters import convert_argument, convert_lenient
from failsim.scripts.powershell.runtime.state import TYPES_WITH_EMPTY_OUTPUT, PSState, holds_assumed_error
from failsim.scripts.powershell.runtime.values import (
    CUSTOM,
    INPUT,
    NOTHING,
    UNKNOWN_DETAILS,
    UNKNOWN_MESSAGE,
    Array,
    Assumed,
    Date,
    Hashtable,
    PSObject,
    PSValue,
    Reference,
    ScriptBlock,
    ScriptError,
    TimeSpan,
    TypeLiteral,
    Unknown,
    UnknownValueError,
    as_list,
    collected,
    comparable_text,
    find_assumed,
    find_secret,
    first_unknown,
    format_nested_value,
    has_member,
    is_object,
    mark_assumed,
    mark_like,
    not_modelled_error,
    nothing_to_null,
    to_ps_string,
    truth,
    unroll,
)
from failsim.scripts.powershell.vm import timed
from failsim.scripts.questions import (
    UNKNOWN_DURATION,
    ask_condition,
    record_invocation,
    report_handled,
    report_handler,
    report_logged,
    report_result_check,
)
from failsim.syntax.code_text import normalize_type_name
from failsim.syntax.powershell.enumerations import EnumMember
from failsim.syntax.powershell.source_text import cut_expression, quote_expression
from failsim.syntax.reason import Reason, unsupported

_ACCEPTS_ANYTHING = "string", "bool", "array", "object", "psobject", "pscustomobject", "ref"
"""The types to which any value can be cast."""
_VARIABLE_COMMANDS = "new-variable", "set-variable", "remove-variable", "nv ", "sv ", "set ", "rv "
"""Code that contains one of these commands, or dot-sources anything, stores its variables as with -File."""


def _sink(_: PSState, frame: CallFrame, op: ops.SinkOp) -> None:
    value = frame.pop()
    frame.values.insert(len(frame.values) - op.depth, value)


def _get_variable(shell: PSState, frame: CallFrame, op: ops.GetOp | ops.GetOwnOp) -> None:
    low = op.name.lower()
    if low in ("lastexitcode", "global:lastexitcode"):
        shell.status = identities.identify(shell.status, "LASTEXITCODE")
    value = shell.variable(op.name, frame.scope)
    if low.startswith("using:") and type(value) is Unknown and frame.scope.holder(low) is None:
        shell.pass_over_line(f"${op.name}", value.why)  # PowerShell raises an error
    if shell.timed_variables and strip_scope_prefix(low) in shell.timed_variables:
        timed.mark_statement(shell)
    if low.endswith(("?", "lastexitcode")):
        report_result_check()
    if (low == "?" and value is False) or (low.endswith("lastexitcode") and type(value) is int and value):
        report_handled()  # the script looks at the failure of its last command
        report_handler(at=shell.location())
    if low == "_" and has_member(value, UNKNOWN_DETAILS):
        report_logged(value.text or "")  # a handler keeps the error, as for a table of results

    # Version 1 of strict mode tolerates an unset variable inside a string.
    allowed_version = 1 if isinstance(op, ops.GetOp) and op.in_string else 0
    if value is None and shell.strict > allowed_version and _is_unset(frame, low):
        text = f"The variable '${op.name}' cannot be retrieved because it has not been set."
        raise ScriptError("VariableIsUndefined", text)

    if low == "input" and type(value) is Array and value.of == INPUT and (holder := frame.scope.holder(low)):
        value = Array(value)
        holder.variables[low] = Unknown("depends on $input, which can be read only once")
    frame.push(value)


def _is_unset(frame: CallFrame, name: str) -> bool:
    """Whether a variable that reads as `$null` has never been set, as strict mode sees it (recorded)."""
    prefix, _, plain = name.rpartition(":")
    if prefix not in ("", "script", "global", "local", "private", "variable"):
        return False
    scope = _get_named_scope(frame, name)
    # `$LASTEXITCODE` exists only after a program has run.
    return scope.holder(plain) is None and (plain == "lastexitcode" or not is_builtin_variable(plain))


def _get_named_scope(frame: CallFrame, name: str) -> Scope:
    """Return the scope that a variable's prefix selects."""
    return frame.scope.root if name.lower().startswith(("script:", "global:")) else frame.scope


def _find_scope_owner(shell: PSState, scope: Scope) -> CallFrame | None:
    """Return the script or function that a scope was created for. A block of ForEach-Object only shares it."""
    return next((frame for frame in shell.frames if type(frame) is CallFrame and frame.scope is scope), None)


def _get_own_variable(shell: PSState, frame: CallFrame, op: ops.GetOwnOp) -> None:
    """Read a variable for `$n += 1`. A function ignores its caller's value; a block in it does not (recorded)."""
    has_own_scope = _find_scope_owner(shell, frame.scope) is frame and frame.scope.outer is not None
    if has_own_scope and not is_builtin_variable(op.name.lower()):
        frame.push(frame.scope.variables.get(op.name.lower()))
    else:
        _get_variable(shell, frame, op)


def _make_reference(_: PSState, frame: CallFrame, op: ops.ReferenceOp) -> None:
    low = strip_scope_prefix(op.name)
    scope = _get_named_scope(frame, op.name)
    frame.push(Reference((scope.holder(low) or scope).variables, low))


def _has_fixed_type(code: Code, op: ops.SetOp) -> bool:
    """Whether PowerShell can compile a typed variable of this code to a field of that type (recorded)."""
    name = strip_scope_prefix(op.name)
    kinds = [parameter.kind.lower() for parameter in code.parameters if parameter.name.lower() == name]
    for step in (step for part in (code, *code.named.values()) for step in part.steps):
        if type(step) is ops.CommandOp and (step.operator == "." or step.text.lower().startswith(_VARIABLE_COMMANDS)):
            return False
        if type(step) is ops.SetOp and step.name.lower().removeprefix("local:") == name:
            kinds.append((step.type_name or "").lower())
    if not any(kinds):  # a `process` block, which has no text of its own, may get the type from `param` or `begin`
        return not code.text and not op.type_name
    return all(kind in ("", kinds[0]) for kind in kinds)


def _stores_empty_as_null(shell: PSState, frame: CallFrame, op: ops.SetOp, scope: Scope) -> bool:
    """Whether `[array]$name` turns empty output into `$null`, which a pipeline treats as one object.

    It does in a function and in a script that is called, but not with -File or in a remote block (recorded).
    """
    name = strip_scope_prefix(op.name)
    kind = (op.type_name or scope.type_constraints.get(name, "")).lower()
    if not kind.endswith(TYPES_WITH_EMPTY_OUTPUT) or kind in ("object", "system.object") or name in scope.validators:
        return False
    owner = _find_scope_owner(shell, scope)
    if owner is None or not _has_fixed_type(owner.code, op) or (scope.outer is None and scope is not shell.root):
        return False

    if scope is shell.root:
        # Unlike `conditions.ask`, this does not make a loop around it look like a wait for something unknown.
        question = "the script is started without -File"
        if ask_condition(shell.location(), question, identity="started without -File") is False:
            return False
    is_own_code = any(frame.code is part for part in (owner.code, *owner.code.named.values()))
    if is_own_code and op.name.lower().removeprefix("local:") == name:
        return True
    if not kind.endswith("object"):  # PowerShell raises an InvalidCastException
        shell.pass_over_line(f"${op.name} = ...", unsupported("empty output for a typed variable of an outer block"))
    return False


def _may_be_optimized(shell: PSState, op: ops.SetOp, scope: Scope) -> bool:
    """Whether `[type]$script:x = ...` fails in a called script, because it later assigns to plain `$x` (recorded)."""
    name = strip_scope_prefix(op.name)
    if not (op.type_name and op.name.lower().startswith("script:")) or name in scope.variables:
        return False
    steps = owner.code.steps if (owner := _find_scope_owner(shell, scope)) else ()
    operands = (step for step, following in pairwise(steps) if type(following) is ops.RequireNumberOp)
    increments = sum(isinstance(step, ops.GetOp | ops.GetOwnOp) and step.name.lower() == name for step in operands)
    return sum(type(step) is ops.SetOp and step.name.lower() == name for step in steps) > increments  # `$x++` works


def _set_variable(shell: PSState, frame: CallFrame, op: ops.SetOp) -> None:
    scope = _get_named_scope(frame, op.name)
    shell.failure_asked = shell.failure_asked and not get_traits(shell).is_relevant(op.name)
    if op.type_name and type(frame.top) is Unknown:
        _decide_cast(shell, op.type_name)
    if _may_be_optimized(shell, op, scope):
        shell.pass_over_line(
            f"${op.name} = ...", unsupported("a typed variable that is set with and without 'script:'")
        )
    if frame.top is NOTHING and _stores_empty_as_null(shell, frame, op, scope):
        frame.top = None
    timed.assign(shell, frame, op.name, frame.top)
    if type(frame.top) is str and op.name.lower().startswith("function:"):
        frame.top = modules.compile_block(frame.top, shell.line())

    name = strip_scope_prefix(op.name)
    attributes = scope.validators.get(name)
    if attributes is None:
        frame.top = shell.assign(op.name, frame.top, op.type_name)
        return

    declared = Parameter(name, op.type_name or scope.type_constraints.get(name, ""), attributes)
    shell.then(validation.assign_validated, frame, op.name, op.type_name)
    validation.validate(shell, declared, convert_argument(declared, frame.top), shell.line())


def _store_attribute(_: PSState, frame: CallFrame, op: ops.AttributeOp) -> None:
    """Store an attribute such as `[ValidateRange(1, 9)]$name`, which also applies to later assignments."""
    scope = _get_named_scope(frame, op.name)
    scope.validators[strip_scope_prefix(op.name)] = op.attributes


def _set_member(shell: PSState, frame: CallFrame, _op: ops.SetMemberOp) -> None:
    key = frame.pop()
    of = frame.pop()
    value = identities.identify(nothing_to_null(frame.top))
    _may_change_object(shell, of)
    if isinstance(of, Hashtable) and isinstance(key, int | Unknown):
        of.put(key, value)
        return
    name = to_ps_string(key)
    if isinstance(of, TypeLiteral):
        if not harmless_methods.has_local_settings(of.name):
            why = unsupported(f"setting the static property {name} of [{of.name}]")
            shell.pass_over_line(side_effects.assignment_text(frame), why)
    elif failover.is_cluster_property(of, name):
        shown: PSValue = "..." if type(value) is Unknown else value
        shown = shown if isinstance(shown, str | int | None) else format_nested_value(shown)
        text = f"({of.kind.rpartition('.')[2]} {to_ps_string(of)}).{name} = {shown}"
        failover.set_property(shell, of, name, value, text)
    elif smo_objects.is_smo(of):
        smo.assign_property(shell, of, name, value, side_effects.assignment_text(frame))
    elif wmi.is_wmi(of):
        raise not_modelled_error(f"an assignment to the {name} property of a WMI object")
    else:
        members.put(of, name, value)


def _may_change_object(shell: PSState, of: PSValue) -> None:
    """Record that an object may change, so that earlier answers about it may no longer apply."""
    shell.failure_asked = False
    if type(of) is Unknown:
        shell.refreshes += 1


def _set_index(shell: PSState, frame: CallFrame, _op: ops.SetIndexOp) -> None:
    index = frame.pop()
    of = frame.pop()
    frame.top = identities.identify(frame.top)
    _may_change_object(shell, of)
    value = frame.top if isinstance(of, Hashtable) else nothing_to_null(frame.top)
    members.set_by_index(nothing_to_null(of), nothing_to_null(index), value)


def _unpack(_: PSState, frame: CallFrame, op: ops.UnpackOp) -> None:
    """Push the value for one target of `$a, $b = ...`. The last target takes all remaining items."""
    value = frame.top
    if type(value) is Unknown and not value.single:
        frame.push(Unknown(value.why))
        return

    rest = unroll(value)[op.position :] or [None]
    frame.push(collected(rest) if op.last else rest[0])


def _join_text(shell: PSState, frame: CallFrame, op: ops.TextOp) -> None:
    parts = frame.pop_values(op.count)
    separator = shell.variable("OFS", frame.scope)
    joint = " " if separator is None else to_ps_string(separator)
    text = "".join([to_ps_string(nothing_to_null(part), joint) for part in parts])
    operators.check_length(len(text))
    frame.push(text)


def _make_array(_: PSState, frame: CallFrame, op: ops.ArrayOp) -> None:
    items = list(map(identities.identify, frame.pop_values(op.count)))
    gaps = tuple(at for at, item in enumerate(items) if item is NOTHING)
    frame.push(Array(map(nothing_to_null, items), gaps=gaps))


def _make_table(_: PSState, frame: CallFrame, op: ops.TableOp) -> None:
    parts = frame.pop_values(2 * op.count)
    table = Hashtable()
    for key, value in zip(parts[::2], parts[1::2], strict=True):
        if key is None:
            raise ScriptError("InvalidNullKey", "A null key is not allowed in a hash literal.")
        if table.has(key):
            text = f"Duplicate keys '{to_ps_string(key)}' are not allowed in hash literals."
            raise ScriptError("DuplicateKeyInHashLiteral", text)
        table.put(key, identities.identify(value))
    frame.push(table)


def _make_block(shell: PSState, frame: CallFrame, op: ops.BlockOp) -> None:
    shell.evidence_of(op.code.source).create(op.code.body, op.code.whole.points)
    frame.push(ScriptBlock(op.code, op.text))


def _apply_unary(_: PSState, frame: CallFrame, op: ops.UnaryOp) -> None:
    frame.top = operators.unary(op.operator, nothing_to_null(frame.top))


def _require_number(_: PSState, frame: CallFrame, _op: ops.RequireNumberOp) -> None:
    value = nothing_to_null(frame.top)
    if value is None:
        frame.top = 0
    elif type(value) is Assumed and value.isdecimal():  # it may stand for a number, as in `$PID`
        frame.top = Unknown(value.why, single=True)
    elif isinstance(value, str | bool | list | Date) and not isinstance(value, EnumMember):
        raise ScriptError("OperatorRequiresNumber", "The '++' and '--' operators work only on numbers.")


def match_and_capture(frame: CallFrame, text: PSValue, pattern: PSValue, cased: bool) -> bool:
    """Match a pattern, and on success set `$Matches`. Only unnamed groups are numbered."""
    match = operators.regex_search(text, pattern, cased)
    if match is None:
        return False

    unnamed = [match[at] for at in range(match.re.groups + 1) if at not in match.re.groupindex.values()]
    groups: list[tuple[PSValue, PSValue]] = [*enumerate(unnamed), *match.groupdict().items()]
    frame.scope.variables["matches"] = Hashtable((key, part) for key, part in groups if part is not None)
    return True


def _apply_binary(shell: PSState, frame: CallFrame, op: ops.BinaryOp) -> None:
    right = frame.pop()
    left = frame.pop()
    if isinstance(left, Date) and dates.is_time_of_day(right):
        shell.reads_time()
    if op.operator.endswith(("replace", "split")):
        pipeline_coverage.record_callbacks(shell, right)
        if secret := find_secret([left]):
            raise UnknownValueError(secret)

    # An empty pipeline is `$null`, except for operators that enumerate it.
    if right is NOTHING:
        is_membership = op.operator.endswith("in") and op.operator != "join"
        right = Array() if is_membership or (op.operator == "+" and isinstance(left, list)) else None
    if left is NOTHING:
        left = Array() if op.operator.endswith(("contains", "split", "replace", "like", "match")) else None

    if op.operator.removeprefix("i").removeprefix("c") in ("match", "notmatch") and not isinstance(left, list):
        matches = match_and_capture(frame, left, right, op.operator.startswith("c"))
        frame.push(matches is not op.operator.endswith("notmatch"))
    else:
        frame.push(operators.binary(op.operator, left, right))


def _cast(shell: PSState, frame: CallFrame, op: ops.CastOp) -> None:
    value = frame.pop()
    if dates.is_time_of_day(value) and op.type_name.lower().endswith("datetime"):
        shell.reads_time()
    if op.type_name.lower() == "void":
        frame.push(NOTHING)
    else:
        frame.push(smo.cast(shell, op.type_name, value) or convert_lenient(op.type_name, value))


def _decide_cast(shell: PSState, type_name: str) -> None:
    """Let the conversion of an unknown value fail, if a handler would catch that. Raises Unwind."""
    if not normalize_type_name(type_name).startswith(_ACCEPTS_ANYTHING) and outcomes.has_handler(shell):
        outcomes.decide_simulated_method(shell, f"[{type_name}]")


def truth_or_unknown(shell: PSState, value: PSValue) -> bool | Unknown:
    """Return the truth value of a condition, or Unknown."""
    value = nothing_to_null(value)
    shell.notice_error(value)
    try:
        if type(value) is not Unknown:
            return truth(value)
        if value.identity and (holds := identities.recall(value.identity)) is not None:
            return holds
        if not value.among:
            return value
        merged = merge_possible_values(shell, [truth(candidate) for candidate in value.among], value)
        return merged.named(value.identity, value.expression) if type(merged) is Unknown else bool(merged)
    except UnknownValueError as error:
        return error.value


def _short_circuit(shell: PSState, frame: CallFrame, op: ops.ShortCircuitOp) -> None:
    """Short-circuit `-and` or `-or`. The left operand stays on the stack if it does not decide the result."""
    left = frame.top = truth_or_unknown(shell, frame.top)
    # A duration (see `timed`) must not decide whether a right operand that could change something runs.
    if shell.timed_depth and type(left) is bool and shell.has_suspects(op.right):
        left = frame.top = Unknown(UNKNOWN_DURATION)
    if type(left) is Unknown:
        if conditions.is_inert(shell, op.right.nodes):
            return
        # The question quotes only the left operand: cut off the right one, and then the operator.
        test = op.right.quote_test()
        right_text = quote_expression(op.right.source.text, op.right.nodes[0])
        text = test[: test.rfind(right_text)].rsplit("-", 1)[0]
        holds = conditions.ask(shell, left, text, default=not op.is_or)
        frame.top = left if holds is None else holds

    if frame.top is op.is_or:  # true decides -or, and false decides -and
        shell.skip(frame, op.end, f"the left side of -and or -or on {shell.location()} already decides the condition")
    elif type(frame.top) is Unknown:
        shell.miss(frame, op.end, condition_reason(frame.top.why))


def _apply_logical(shell: PSState, frame: CallFrame, op: ops.LogicalOp) -> None:
    right = truth_or_unknown(shell, frame.pop())
    left = frame.pop()
    if type(left) is Unknown and type(right) is Unknown:
        left = identities.identify(left)
        right = identities.identify(right)
        identity = identities.combine(left.identity, right.identity, is_or=op.is_or)
        # The candidates of one operand do not describe the combination.
        left = Unknown(left.why, identity=identity)

    # A right operand that decides the result does so even if the left one is unknown.
    result = left if type(left) is Unknown and right is not op.is_or else right
    if type(result) is Unknown and result.identity:  # it is a Boolean, not the operand itself
        result = result.named(identities.negate(identities.negate(result.identity)), "")
    frame.push(result)


def _choose(shell: PSState, frame: CallFrame, op: ops.ChooseOp) -> None:
    """Evaluate the condition of `CONDITION ? YES : NO`."""
    holds = truth_or_unknown(shell, frame.pop())
    if type(holds) is Unknown and (answer := conditions.ask(shell, holds, op.branches.quote_test())) is not None:
        holds = answer
    if type(holds) is Unknown:
        shell.miss(frame, op.end, condition_reason(holds.why))
        frame.push(holds.derived())
        frame.at = op.end
    elif not holds:
        shell.skip(frame, op.otherwise, Reason.of("branch-not-taken", where=shell.location(), outcome="false"))


def _jump_unless_null(shell: PSState, frame: CallFrame, op: ops.JumpUnlessNullOp) -> None:
    value = nothing_to_null(frame.top)
    if type(value) is Unknown:
        test = Unknown(value.why, identity=identities.equals(value, None))
        is_null = conditions.ask(shell, test, f"$null -eq {op.fallback.quote_test()}", default=False)
        if is_null:
            return
        if is_null is None:
            shell.miss(frame, op.to, condition_reason(value.why))
            frame.top = value.derived()
    if value is not None:
        shell.skip(frame, op.to, "the value before '??' is not null")


def _get_member(shell: PSState, frame: CallFrame, op: ops.MemberOp) -> None:
    key = frame.pop()
    of = frame.pop_or_null()
    name = to_ps_string(key)

    # Either `[datetime]::Now` or `$watch.Elapsed`. `push_time` replaces the None once the simulator has answered.
    if op.static == isinstance(of, TypeLiteral) and (reading := statics.get_clock_dependency(of, name)):
        if name.lower() == "today":
            shell.reads_time()
        elif reading.startswith("elapsed"):
            timed.mark_statement(shell)
        frame.push(None)
        shell.then(host.push_time, reading, of, ask=TimeQuery())
        return

    if op.static and isinstance(of, TypeLiteral):
        is_constant = not process.is_process_type(of)
        frame.push(statics.get_static_property(of, name) if is_constant else process.get(shell, of, name))
        return

    is_time_part = name.lower() in ("hour", "minute", "timeofday", "date")
    if is_time_part and isinstance(of, Date) and dates.is_relative_to_run(of):
        shell.reads_time()
    jobs.refresh(shell, of, name)
    if failover.fetch_property(shell, frame, of, name) or smo.read_property(shell, frame, of, name):
        return

    value = members.get_member_or_key(of, key)
    is_missing = shell.strict > 1 and _lacks_property(of, key, value)
    is_implicit_count = name.lower() == "count" and (
        isinstance(of, str | int | float | Date) or (isinstance(of, PSObject) and not of.has(name))
    )
    is_implicit_length = name.lower() == "length" and (
        isinstance(of, int | float | Date) or (isinstance(of, Hashtable) and not (of.has(name) or of.unknown))
    )
    if (of is None or is_missing or is_implicit_count or is_implicit_length) and shell.strict > 1:
        raise ScriptError("PropertyNotFoundStrict", f"The property '{name}' cannot be found on this object.")

    if type(value) is Unknown and is_object(of, CUSTOM):
        value = _keep_unknown_property(of, name, value)
    frame.push(value)


def _lacks_property(of: PSValue, key: PSValue, value: PSValue) -> bool:
    """Whether a property that reads as `value` does not exist. In a list, every element must have it."""
    name = to_ps_string(key)
    if isinstance(of, list):
        if members.get(Array(), name) is not None:  # a property of the list itself, such as Count
            return False
        found = [members.get(item, name) for item in of]
        return all(each == [] for each in found) or any(map(_lacks_property, of, [name] * len(of), found, strict=False))
    if value is not None or (isinstance(of, Hashtable) and of.has(key)):
        return False
    return not of.has(name) if isinstance(of, PSObject | Hashtable) else isinstance(of, str | int | float | None)


def _keep_unknown_property(of: PSObject, name: str, value: Unknown) -> Unknown:
    """Store an unknown property of a custom object. The object is a snapshot, so every read gives the same value."""
    stored = name if of.has(name) else f"*unknown {name}"
    if type(earlier := of.get(stored)) is Unknown:
        value = earlier
    if not value.expression:
        value = value.named(value.identity, f"(...).{name}")

    value = identities.mark_registry_value(identities.identify(value), of, name)
    of.put(stored, value)
    return value


UNSUPPORTED = ("MethodNotFound", "TypeNotFound", "NotFollowed")
"""The errors that stand for something that PowerShell may be able to do. The result is unknown instead."""


def _explain_method_error(error: ScriptError, name: str) -> str:
    if error.name == "InvokeMethodOnNull":
        return Reason.of("invalid-command.null", method=f"method .{name}()")
    return unsupported(f"method .{name}()") if error.name == "MethodNotFound" else ""


def _call_method(shell: PSState, frame: CallFrame, op: ops.MethodOp) -> None:
    given = list(map(nothing_to_null, frame.pop_values(op.count)))
    name = frame.pop()
    of = frame.pop_or_null()
    depth = len(frame.values)
    frame_count = len(shell.frames)
    source = frame.source
    evidence = shell.evidence_of(source)
    point = source.inventory.point(METHOD, frame.offset)
    shown = comparable_text(name)
    low = shown.lower()

    record_invocation(f".{shown}", shell.here, lambda: map(comparable_text, given))
    # A call whose outcome is unknown may fail in this case. `throw` raises Unwind.
    if (given or low != "new") and outcomes.decide_method(shell, of, shown, cut_expression(op.text)):
        evidence.execute(point)
        outcomes.throw(shell, cut_expression(op.text))
    if low not in builtin_methods.PURE or low in ("refresh", "close"):
        _may_change_object(shell, of)

    try:
        methods.call_method(shell, frame, of, to_ps_string(name), given, op.static, op.text)
    except UnknownValueError as error:
        frame.values[depth:] = [error.value]
        evidence.cover(point)
        raise
    except ScriptError as error:
        error.why = error.why or _explain_method_error(error, shown)
        if error.name in UNSUPPORTED:
            frame.values[depth:] = [methods.skip_unsupported(shell, shown, op.text, error)]
            evidence.cover(point)
            return
        why = error.why or f"the method call fails: {error.text}"
        evidence.miss(point, stopped_reason(why) if of is None else why)
        raise

    if low in ("compareto", "equals") and isinstance(of, Date | TimeSpan):
        timed.mark_statement(shell)
    # A call that has scheduled no step and returned `$null` gives no proof that it was modelled.
    if len(shell.frames) == frame_count and frame.values[depth:] == [None]:
        evidence.miss(point, f"method .{shown}() had no effect and returned nothing")
    else:
        evidence.execute(point)

    for block in given:
        if isinstance(block, ScriptBlock) and of in ([], None):
            reason = "the collection is empty, so the script block never runs"
            shell.miss_branch(block.code.whole, reason)


def _get_index(shell: PSState, frame: CallFrame, _op: ops.IndexOp) -> None:
    index = frame.pop_or_null()
    of = frame.pop_or_null()
    if isinstance(of, list) and isinstance(index, int) and not -len(of) <= index < len(of) and shell.strict > 2:
        text = "Set-StrictMode does not allow an index outside the array"
        raise ScriptError("Refused", text, "System.IndexOutOfRangeException")
    frame.push(members.get_by_index(of, index))


STEPS: dict[type[ops.Op], Callable[..., None]] = {
    ops.PushOp: lambda _, frame, op: frame.push(op.value),
    ops.PopOp: lambda _shell, frame, _: frame.pop(),
    ops.CopyOp: lambda _, frame, op: frame.values.extend(frame.values[-op.count :]),
    ops.SinkOp: _sink,
    ops.GetOp: _get_variable,
    ops.SetOp: _set_variable,
    ops.SetMemberOp: _set_member,
    ops.SetIndexOp: _set_index,
    ops.UnpackOp: _unpack,
    ops.TextOp: _join_text,
    ops.ArrayOp: _make_array,
    ops.TableOp: _make_table,
    ops.UnaryOp: _apply_unary,
    ops.BinaryOp: _apply_binary,
    ops.RequireNumberOp: _require_number,
    ops.CastOp: _cast,
    ops.ShortCircuitOp: _short_circuit,
    ops.LogicalOp: _apply_logical,
    ops.ChooseOp: _choose,
    ops.JumpUnlessNullOp: _jump_unless_null,
    ops.BlockOp: _make_block,
    ops.MemberOp: _get_member,
    ops.MethodOp: _call_method,
    ops.IndexOp: _get_index,
    ops.GetOwnOp: _get_own_variable,
    ops.ReferenceOp: _make_reference,
    ops.AttributeOp: _store_attribute,
}

OPERAND_COUNTS: dict[type[ops.Op], int] = {
    ops.TextOp: 0, ops.ArrayOp: 0, ops.UnaryOp: 1, ops.BinaryOp: 2, ops.CastOp: 1, ops.MemberOp: 2, ops.IndexOp: 2,
}  # fmt: skip
"""The operand count of each instruction that computes a value; 0 means that the instruction contains the count."""


_TESTS = ops.BinaryOp, ops.UnaryOp, ops.MemberOp


def run_value_instruction(shell: PSState, frame: CallFrame, step: ops.Op) -> None:
    """Execute an instruction that computes a value, propagating unknown operands to the result."""
    count = step.count if type(step) is ops.TextOp or type(step) is ops.ArrayOp else OPERAND_COUNTS[type(step)]
    depth = len(frame.values) - count
    operands = frame.values[depth:]
    unknown = first_unknown(operands)
    result: PSValue
    if type(step) is ops.BinaryOp and step.operator == "f" and isinstance(operands[1], list):
        unknown = unknown or find_unknown(operands[1])

    # An array can hold unknown elements, and `[void]` discards its operand, so these run as usual.
    keeps_unknown = type(step) is ops.ArrayOp or (type(step) is ops.UnaryOp and step.operator == ",")
    if unknown is None or keeps_unknown or (type(step) is ops.CastOp and step.type_name.lower() == "void"):
        # A property or an element has a mark of its own.
        assumed = _find_stand_in(operands) if type(step) in (ops.TextOp, ops.BinaryOp, ops.CastOp) else None
        assumed = assumed or next((value for value in operands if type(value) is Assumed), None)
        try:
            STEPS[type(step)](shell, frame, step)
            if assumed is not None:
                frame.top = mark_assumed(frame.top, assumed)
            if _joins_elements(step) and type(frame.top) is str:
                _mark_joined_text(frame, operands)
            if frame.values and timed.is_duration(operands, frame.top):
                timed.mark_statement(shell)
            # `$result -is [string]` and `$result.Count` test an error. `$all + $result` only passes it on.
            if shell.unseen_failure and type(step) in _TESTS and not holds_assumed_error([frame.top]):
                shell.notice_error(*operands)
            return
        except UnknownValueError as error:
            result = error.value
    else:
        if type(step) is ops.CastOp:
            _decide_cast(shell, step.type_name)
        result = _compute_unknown(shell, frame, step, operands, unknown)

    if type(step) is ops.BinaryOp and step.operator.endswith("match") and type(result) is Unknown:
        frame.scope.variables["matches"] = Unknown(result.why)  # it is replaced only if the pattern matches
    del frame.values[depth:]
    frame.push(result)


def _mark_joined_text(frame: CallFrame, operands: list[PSValue]) -> None:
    """Give the text on top of the stack the marks of the elements that it was joined from."""
    parts = [item for operand in operands for item in as_list(operand)]
    for part in (_find_stand_in(parts), *parts):  # a timestamp does not mark a message, but `$HOME` does
        frame.top = mark_like(part, frame.top)


def _joins_elements(step: ops.Op) -> bool:
    """Whether a text that this instruction makes from a list contains all elements, unlike `$list[0]`."""
    return type(step) in (ops.TextOp, ops.UnaryOp, ops.BinaryOp, ops.CastOp)


def _find_stand_in(operands: list[PSValue]) -> Assumed | None:
    """Return the placeholder that a text made from these operands contains. The current time is one too."""
    for operand in operands:  # a timestamp before an unknown message must not hide it
        if (assumed := find_assumed([operand])) and UNKNOWN_MESSAGE in assumed:
            return assumed
    for operand in operands:
        if type(operand) is Date and dates.is_relative_to_run(operand):
            return Assumed("now", dates.UNKNOWN_DATE, marks=True)
    return find_assumed(operands)


def _compute_unknown(
    shell: PSState, frame: CallFrame, step: ops.Op, operands: list[PSValue], unknown: Unknown
) -> PSValue:
    """Return the result of an instruction with an unknown operand."""
    result = unknown_results.evaluate(step, operands, unknown, shell.refreshes)
    if type(result) is not Unknown or not unknown.among or type(step) is ops.TextOp or unknown not in operands:
        return result
    merged = _run_for_candidates(shell, frame, step, operands, unknown)
    if type(merged) is not Unknown:
        return merged
    result.among, result.about = merged.among, merged.about
    return result


def _run_for_candidates(
    shell: PSState, frame: CallFrame, step: ops.Op, operands: list[PSValue], unknown: Unknown
) -> PSValue:
    """Execute an instruction for each candidate of an Unknown. The result is known if all cases agree."""
    place = next(at for at, value in enumerate(operands) if value is unknown)
    depth = len(frame.values) - len(operands)
    frame_count = len(shell.frames)
    results = []
    for candidate in unknown.among:
        frame.values[depth:] = [*operands[:place], candidate, *operands[place + 1 :]]
        try:
            STEPS[type(step)](shell, frame, step)
        except ScriptError, UnknownValueError:
            return Unknown(unknown.why)
        if len(shell.frames) > frame_count or len(frame.values) <= depth:
            del shell.frames[frame_count:]
            return Unknown(unknown.why)
        results.append(frame.top)
    return merge_possible_values(shell, results, unknown)


def merge_possible_values(shell: PSState, made: list[PSValue], unknown: Unknown) -> PSValue:
    """Return the common value of `made`, or an Unknown with them as candidates if they differ."""
    if first_unknown(made):
        return Unknown(unknown.why)
    are_scalars = all(isinstance(value, str | int | float | None) for value in made)
    if are_scalars and all(type(value) is type(made[0]) and value == made[0] for value in made):
        shell.report_missing_using(unknown)
        return made[0]
    return Unknown(unknown.why, among=tuple(made), about=unknown.about)
