"""The WMI and CIM cmdlets and method calls, for the namespaces of SQL Server. Other namespaces are not simulated.

Sources:  the pages of Get-WmiObject, Get-CimInstance, Invoke-WmiMethod and Invoke-CimMethod for Windows PowerShell 5.1.
"""

from typing import TypeGuard

from failsim.commands.arguments import show
from failsim.commands.reasons import needs_edit_reason
from failsim.scripts import questions
from failsim.scripts.powershell.library import outcomes, service_filters, services
from failsim.scripts.powershell.library.declared import Take
from failsim.scripts.powershell.library.sql_server import smo_objects, wmi_classes, wmi_query
from failsim.scripts.powershell.library.sql_server import wmi_provider as provider
from failsim.scripts.powershell.library.sql_server.session import current_view, inspect
from failsim.scripts.powershell.library.sql_server.unknown_data import require_known_options
from failsim.scripts.powershell.library.sql_server.wmi_classes import NAMESPACE, TARGET, Method, Target
from failsim.scripts.powershell.library.sql_server.wmi_provider import refusal
from failsim.scripts.powershell.runtime.binding import Cmdlet, bind, cmdlet, expand_arguments
from failsim.scripts.powershell.runtime.frames import CallFrame, PipelineStage
from failsim.scripts.powershell.runtime.state import PSState
from failsim.scripts.powershell.runtime.values import (
    NOTHING,
    Hashtable,
    PSObject,
    PSValue,
    ScriptError,
    UInt32,
    Unknown,
    UnknownValueError,
    convert,
    expect,
    has_member,
    not_modelled_error,
    to_lower_string,
    to_ps_string,
    unroll,
)
from failsim.scripts.sql_routes import ConnectError, connect_computer
from failsim.syntax.reason import Reason, unsupported

_WMI = "Namespace|NS ComputerName|Cn Credential Authentication Impersonation"
_CIM = "Namespace ComputerName|CN|ServerName CimSession Query OperationTimeoutSec|OT"
QUERIES = {
    known.name: known
    for known in (
        cmdlet(
            "Get-WmiObject", f"Class|ClassName Property Filter Query {_WMI}", "EnableAllPrivileges", "Class Property"
        ),
        cmdlet("Get-CimInstance", f"ClassName Property Filter {_CIM}", "", "ClassName"),
    )
}
_CALLS = {
    known.name.lower(): known
    for known in (
        cmdlet("Invoke-WmiMethod", "InputObject Name ArgumentList|Args", "", "Name ArgumentList"),
        cmdlet("Invoke-CimMethod", f"InputObject|CimInstance MethodName|Name Arguments {_CIM}"),
    )
}


def names_sql_server(shell: PSState, stage: PipelineStage) -> bool:
    """Whether an argument of a command is a namespace of SQL Server."""
    arguments = expand_arguments(shell, stage.call)
    return any(isinstance(argument.value, str) and NAMESPACE.fullmatch(argument.value) for argument in arguments)


def find_cmdlet(shell: PSState, stage: PipelineStage, name: str) -> Cmdlet | None:
    """Return a cmdlet that calls a WMI method, if the call may concern SQL Server."""
    known = _CALLS.get(name)
    return known if known and (smo_objects.is_in_use(shell) or names_sql_server(shell, stage)) else None


# --- queries ---


def _begin_query(shell: PSState, stage: PipelineStage) -> None:
    """Record the use of SQL Server's provider before the next command of the pipeline is looked up."""
    if names_sql_server(shell, stage):
        smo_objects.mark_in_use(shell)


def get_objects(shell: PSState, stage: PipelineStage) -> None:
    """Run `Get-WmiObject` or `Get-CimInstance`. Raises ScriptError and UnknownValueError."""
    given, unmodelled, _ = bind(shell, stage.call, QUERIES[stage.command_name])
    if unmodelled:
        raise UnknownValueError(unmodelled)
    stage.error_action = to_lower_string(given.get("ErrorAction"))
    _select(shell, stage, given, stage.out)


def get_services(shell: PSState, stage: PipelineStage) -> bool:
    """Run a query of `Win32_Service`. Returns False for any other query, or if other services may match."""
    arguments = expand_arguments(shell, stage.call)
    texts = (argument.value.lower() for argument in arguments if isinstance(argument.value, str))
    if not any("win32_service" in text for text in texts):
        return False
    try:
        given, unmodelled, _ = bind(shell, stage.call, QUERIES[stage.command_name])
        name, condition = _read_query(given)
    except ScriptError, UnknownValueError:
        return False

    computer = given.get("ComputerName", ".")
    lists_properties = "Query" in given and "*" not in to_ps_string(given["Query"])
    has_options = unmodelled or given.keys() & {"Namespace", "CimSession", "Property"}
    if name.lower() != "win32_service" or lists_properties or has_options or not isinstance(computer, str):
        return False
    wanted = service_filters.parse_wql_filter(condition) if condition else service_filters.find_piped_filter(stage)
    return wanted is not None and services.write_wmi_services(shell, stage, wanted, computer)


def _read_query(given: dict[str, PSValue]) -> tuple[str, str]:
    """Return the class and the condition that a cmdlet's arguments name."""
    named = to_ps_string(given.get("Class", given.get("ClassName"))), to_ps_string(given.get("Filter"))
    return wmi_query.split_query(to_ps_string(given["Query"])) if "Query" in given else named


def _select(shell: PSState, stage: PipelineStage, given: dict[str, PSValue], out: PSValue) -> None:
    namespace = to_ps_string(given.get("Namespace"))
    if not NAMESPACE.fullmatch(namespace):
        raise not_modelled_error(f"the WMI namespace {show(namespace)}")
    name, condition = _read_query(given)
    computers = list(map(to_ps_string, unroll(given.get("ComputerName", given.get("CimSession", ".")))))
    if not all(computers):
        raise not_modelled_error(f"an empty -ComputerName argument to {stage.command_name}")
    for computer in reversed(computers):
        inspect(shell, _select_then, stage, computer, namespace, name, condition, out)


def _select_then(
    shell: PSState, stage: PipelineStage, computer: str, namespace: str, class_name: str, condition: str, out: PSValue
) -> None:
    version = match[1] if (match := NAMESPACE.fullmatch(namespace)) else None
    is_cim = "Cim" in stage.command_name
    try:
        items = wmi_classes.list_objects(current_view(shell), computer, version, class_name, shell.here, cim=is_cim)
    except ConnectError as error:
        raise UnknownValueError(provider.failed_connection(error)) from None
    if items is None:
        kind = "Microsoft.Management.Infrastructure.Cim" if is_cim else "System.Management.Management"
        text = f'Invalid namespace "{namespace}"'
        shell.complain(ScriptError("GetWMIManagementException", text, f"{kind}Exception"), stage.error_action)
        return

    selected: list[PSValue] = [item for item in items if _matches(shell, item, condition)]
    if not selected and class_name.lower() in wmi_classes.PARTIAL:
        why = f"depends on the {class_name} objects that match {show(condition)}, and none of the simulated ones does"
        selected = [Unknown(Reason(why, "check the names in the filter against the cluster file"))]
    shell.write(selected, out)


def _matches(shell: PSState, item: PSObject, condition: str) -> bool:
    """Apply a filter, and ask about it if it depends on the data of a setting. Raises UnknownValueError."""
    result = wmi_query.matches(item, condition)
    if not isinstance(result, Unknown):
        return result
    holds = questions.ask_condition(shell.location(), condition) if result.identity else None
    if holds is None:
        raise UnknownValueError(result)
    return holds


# --- methods ---


def is_wmi(value: PSValue) -> TypeGuard[PSObject]:
    return has_member(value, TARGET)


def _make_result(code: int) -> PSObject:
    return PSObject("__PARAMETERS", ReturnValue=UInt32(code))


def _find_method(of: PSObject, name: str) -> Method | None:
    target = expect(of.get(TARGET), Target)
    return next((method for method in target.methods if method.name.lower() == name.lower()), None)


def has_method(of: PSValue, name: str) -> bool:
    return is_wmi(of) and (name == "invokemethod" or _find_method(of, name) is not None)


accepts_unknown = has_method
"""`call_method` takes unknown arguments for every method."""


def call_method(shell: PSState, frame: CallFrame, of: PSObject, name: str, given: list[PSValue], text: str) -> None:
    """Call a method for which `has_method` is true. Raises ScriptError and UnknownValueError."""
    if name == "invokemethod" and len(given) == 2:
        _call(shell, of, to_ps_string(given[0]), [] if given[1] is None else unroll(given[1]), text, cim=False)
        frame.push(UInt32(0))
    else:
        frame.push(_call(shell, of, name, given, text, cim=False))


def _invoke(shell: PSState, stage: PipelineStage, item: PSValue) -> None:
    """Run `Invoke-WmiMethod` or `Invoke-CimMethod`."""
    require_known_options(stage)
    if "Query" in stage.arguments:
        items: list[PSValue] = []
        shell.then(_invoke_each, stage, items)
        _select(shell, stage, stage.arguments, items)
    elif stage.arguments.keys() & {"ComputerName", "CimSession", "Namespace"}:
        raise not_modelled_error(f"{stage.command_name} with both an object and a computer or namespace")
    else:
        _invoke_each(shell, stage, unroll(stage.get("InputObject") if item is NOTHING else item))


def _invoke_each(shell: PSState, stage: PipelineStage, items: list[PSValue]) -> None:
    name = stage.get_text("MethodName", stage.get("Name"))
    for of in reversed(items):
        if type(of) is Unknown:
            raise UnknownValueError(of)
        if not is_wmi(of):
            what = f"{stage.command_name} for an object that is not a setting or service of SQL Server"
            raise not_modelled_error(what)

        arguments = unroll(stage.get("ArgumentList", NOTHING))
        if type(table := stage.get("Arguments")) is Unknown:
            raise UnknownValueError(table)
        if isinstance(table, Hashtable) and (method := _find_method(of, name)):
            names = sorted(to_lower_string(key) for key, _ in table.pairs())
            if names != sorted(map(str.lower, method.parameters)):
                raise _arguments_error(method)
            arguments = [table.get(parameter) for parameter in method.parameters]

        if not stage.what_if:
            results: list[PSValue] = []
            shell.then(PSState.write, results, stage.out)
            results.append(_call(shell, of, name, arguments, stage.text, cim="Cim" in stage.command_name))


def _arguments_error(method: Method) -> ScriptError:
    remedy = f"pass {' and '.join(method.parameters) or 'no arguments'}"
    return refusal(needs_edit_reason(f"the arguments do not match the WMI method {method.name}", remedy))


def _call(shell: PSState, of: PSObject, name: str, given: list[PSValue], text: str, *, cim: bool) -> PSObject:
    """Check a method call, schedule its effect, and return its result object. `cim`: it is called in the CIM way."""
    target = expect(of.get(TARGET), Target)
    method = _find_method(of, name)
    if method is None:
        raise refusal(unsupported(f"method {name} of this {of.kind} object"))
    if target.cim != cim:
        right = "Invoke-CimMethod" if target.cim else "Invoke-WmiMethod"
        raise refusal(needs_edit_reason("WMI objects and CIM instances call methods differently", f"use {right}"))
    if target.home != shell.here and not cim:
        why = "a WMI object has no methods outside the session that queried it"
        raise refusal(needs_edit_reason(why, "query it in the script block that uses it"))
    if len(given) != len(method.parameters):
        raise _arguments_error(method)

    instance = to_ps_string(given[-1]) if "SQLInstance" in method.parameters else target.instance
    passed = [
        value if type(value) is Unknown else convert(field.type, value)
        for field, value in zip(method.fields, given or method.given, strict=False)
    ]
    # A WMI method may fail by returning an error code instead of throwing.
    if method.name != "StartService" and outcomes.ask(shell, text, is_caught=False, is_trial=True):
        shell.prove()
        return _make_result(1)
    inspect(shell, _call_then, target, instance, method, passed, text)
    return _make_result(0)


def _call_then(shell: PSState, target: Target, instance: str, method: Method, passed: list[PSValue], text: str) -> None:
    try:
        connection = connect_computer(current_view(shell), target.computer, instance, target.home)
    except ConnectError as error:
        raise refusal(error.reason) from None
    shell.prove()  # also if there is nothing to write
    if target.service is not None and not method.fields:
        provider.control_service(shell, connection.node, target.service, text, start=method.name == "StartService")
    else:
        provider.send_fields(shell, connection, zip(method.fields, passed, strict=True), text)


ACCEPTS_UNKNOWN = frozenset(known.name for known in _CALLS.values())
"""The commands that are called with unknown arguments. They raise UnknownValueError unless these are only data."""
BEGIN = dict.fromkeys(QUERIES, _begin_query)
TAKE: dict[str, Take] = {known.name: _invoke for known in _CALLS.values()}
