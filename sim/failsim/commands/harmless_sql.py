"""The allow-list for Transact-SQL: which statements change no registry key, service or cluster.

`explain_risk` judges one compiled step. A procedure is harmless if `_PROCEDURES` lists it, or if it runs a string
(`_DYNAMIC`, `_JOB_STEP`) that is known and harmless too. A statement that the compiler does not interpret is judged by
its kind. One that changes only data, permissions or a catalog is harmless. One that can run other code, or affect the
instance or an availability group, is not (`_REFUSED`, `_UNSAFE_DEFINITION`).

Sources:  the Transact-SQL reference (the CREATE, ALTER and DROP statements, SHUTDOWN, the system stored procedures);
          "Manage logins for jobs using databases in an Always On availability group".
Assumed:  existing triggers and user-defined functions change only data. `sp_configure` options are not in the registry.
          Agent jobs are stored in msdb, and the steps that a job already has are harmless.
          A new service master key may change the registry.
"""

from collections.abc import Iterator, Sequence

from failsim.commands.harmless_cmdlets import ON_EACH_REPLICA, UNTIL_RESTART
from failsim.syntax import lazy_re as re
from failsim.syntax.reason import Reason, unsupported
from failsim.syntax.tsql import nodes
from failsim.syntax.tsql.compiler import compile_script

_UNKNOWN_DEFINITION = re.compile(
    r"(?:create|alter|drop)\b(?! (?:"
    # Databases, tables and indexes.
    r"database|schema|table|column|view|sequence|synonym|type|default|rule|partition|statistics|fulltext"
    r"|index|unique|clustered|nonclustered|columnstore|spatial|(?:primary |selective )?xml|search property"
    r"|external (?:data|file|table)"
    # Modules. `or`: CREATE OR ALTER.
    r"|proc|procedure|function|trigger|or"
    # Security.
    r"|authorization|login|user|role|application|server (?:role|audit)|credential|certificate|a?symmetric|master"
    r"|security policy|signature|sensitivity"
    # Extended Events, Resource Governor and Service Broker.
    r"|event|(?:external )?resource|workload|queue|contract|message type|route|broker priority|service .*on queue"
    r")\b)(?: server)?(?: \S+)?"
)
"""Matches the first words of CREATE, ALTER or DROP, unless its kind of object is only an entry in a catalog."""

_UNSAFE_DEFINITION = re.compile(
    r"\b(?:create|alter|drop|restore) (?:server configuration|endpoint|service master key"
    # These load or activate code.
    r"|assembly|cryptographic provider|external (?:library|language)|(?<=alter )queue)\b"
)
"""These count anywhere in a statement: without a semicolon, they can look like a clause of the ALTER before them."""

_PROCEDURES = re.compile(
    # Reports: sp_help, sp_helpdb, sp_help_jobstep, sp_who2.
    r"sp_help(?:db|file|text|user|logins|server|index|(?:srv)?role(?:member)?|_(?:job\w*|alert|operator))?"
    r"|sp_help(?:constraint|device|filegroup|linkedsrvlogin|rotect|sort|stats|trigger|_(?:category|proxy|schedule))"
    r"|sp_(?:depends|lock|monitor|linkedservers|validatelogins|estimate_data_compression_savings)"
    r"|sp_(?:who2?|databases|tables|columns|spaceused|readerrorlog|enumerrorlogs|get_sqlagent_properties|server_info)"
    # Options, messages and server names: sp_configure, sp_addmessage, sp_dropserver.
    r"|sp_(?:configure|procoption|(?:add|alter|drop)message|(?:add|drop|testlinked)server)"
    # Linked servers, backup devices and database files: sp_addlinkedserver, sp_addumpdevice, sp_detach_db.
    r"|sp_(?:addlinkedserver|(?:add|drop)linkedsrvlogin|serveroption|addumpdevice|dropdevice|(?:at|de)tach_db)"
    # Logs and history: sp_cycle_errorlog, sp_delete_backuphistory.
    r"|sp_(?:cycle_(?:agent_)?errorlog|purge_jobhistory|delete_(?:database_)?backuphistory|syspolicy_purge_history)"
    # The catalog of one database, whose name may come first: sp_updatestats, Sales.sys.sp_addextendedproperty.
    r"|(?:[^.]+\.(?:sys|dbo)?\.)?sp_(?:(?:update|create|auto)stats|rename|recompile|refresh(?:view|sqlmodule)"
    r"|(?:add|update|drop)extendedproperty|(?:table|index)option|settriggerorder|(?:create|control)_plan_guide"
    r"|query_store_(?:(?:un)?force_plan|remove_(?:plan|query)|flush_db)|(?:get|release)applock"
    r"|(?:add|drop)(?:user|role|rolemember)|(?:grant|revoke)dbaccess|change(?:dbowner|_users_login))"
    # Logins and server roles: sp_addsrvrolemember, sp_grantlogin.
    r"|sp_(?:(?:add|drop)srvrolemember|(?:add|drop|grant|revoke)login|password|defaultdb)"
    # Agent objects: sp_add_alert, sp_update_job, sp_attach_schedule. Not sp_update_jobstep, which sets code to run.
    r"|sp_(?:add|update|delete)_(?:alert|operator|notification|category|job|(?:job)?schedule)"
    r"|sp_(?:(?:add|delete)_jobserver|(?:at|de)tach_schedule|delete_jobstep)"
    # Database Mail: sysmail_add_account_sp.
    r"|sp_send_dbmail|sysmail_\w+_sp"
    # Extended procedures that read, log or create a folder: xp_fileexist, xp_instance_regread.
    r"|xp_(?:readerrorlog|fixeddrives|msver|fileexist|dirtree|subdirs|create_subdir|loginconfig|logininfo|logevent)"
    r"|xp_(?:instance_)?reg(?:read|enumvalues|enumkeys)"
)
"""The whole names of the procedures that are harmless with any arguments, in lower case."""

_POSITIONAL = ""
"""The `name` of an argument that is given without one."""
_DYNAMIC = {
    nodes.DYNAMIC: (_POSITIONAL, "stmt", "statement"),
    **dict.fromkeys(("sp_msforeachdb", "sp_msforeachtable"), (_POSITIONAL, "command1", "command2", "command3")),
}
"""The procedures that run strings, with the parameters that contain statements."""

_JOB_STEP = "sp_add_jobstep"
_JOB_STEP_PARAMETERS = ("job_id", "job_name", "step_id", "step_name", "subsystem", "command")
"""Its first parameters, in the order in which positional arguments fill them."""

_REFUSED = {
    "shutdown": "SHUTDOWN stops the instance without the cluster, which is not simulated",
    "hadr|availability": "changes to availability groups are not simulated",
    "openquery|openrowset|opendatasource": "queries on other data sources are not analyzed",
    "exec|execute": "procedures that are called inside this statement are not analyzed",
    # Replicas need CONNECT on each other's endpoints, and a change of owner drops it (see ALTER AUTHORIZATION).
    "(?:alter authorization|deny .+|revoke .+) on endpoint": "the loss of permissions on an endpoint is not simulated",
}
"""Patterns for the words that rule out an uninterpreted statement wherever they occur in it, each with the reason."""

_INSTANCE_STATEMENT = re.compile(
    r"(?:create|alter|drop) (?:login|credential|server \w+|event session|resource \w+|workload group)\b"
    r"|(?:grant|deny|revoke) (?:view server|view any|control server|connect sql|alter any login|alter trace)\b"
)
_INSTANCE_PROCEDURE = re.compile(
    r"sp_(?:configure|procoption|password|defaultdb|(?:add|alter|drop|grant|revoke)(?:login|message|srvrolemember))"
    r"|sp_(?:addlinkedserver|(?:add|drop)linkedsrvlogin|serveroption)"
    r"|(?:sp|sysmail)_(?:add|update|delete|attach|detach)_(?!db$|\w*backuphistory)\w+"
)
"""The harmless statements and procedures that change master or msdb, of which each replica has its own."""


def list_local_settings(action: nodes.Action, *, has_replicas: bool) -> Iterator[tuple[str, str]]:
    """Yield a title and an assumption for each change of a harmless action that a failover leaves behind.

    The title replaces the statement's text, which can contain a password.
    """
    match action:
        case nodes.Other(words=("dbcc", "traceon" | "traceoff" as verb, *_)):
            yield f"DBCC {verb.upper()}", UNTIL_RESTART
        case nodes.Other(words=words) if has_replicas and (start := _INSTANCE_STATEMENT.match(" ".join(words))):
            yield start[0].upper(), ON_EACH_REPLICA
        case nodes.Call(procedure="sp_configure", arguments=() | (_,)):
            pass  # without a value, it only reads
        case nodes.Call(procedure=name) if has_replicas and _INSTANCE_PROCEDURE.fullmatch(name):
            yield name, ON_EACH_REPLICA
        case nodes.Call(procedure=nodes.DYNAMIC, arguments=(first, *_)) if isinstance(first.value, nodes.Constant):
            yield from list_query_settings(str(first.value.value), has_replicas=has_replicas)


def list_query_settings(query: str, *, has_replicas: bool) -> Iterator[tuple[str, str]]:
    """The same as `list_local_settings`, for every statement of a query."""
    for step in compile_script([("", query)], {}).steps:
        yield from list_local_settings(step.action, has_replicas=has_replicas)


def is_harmless_sql(text: str) -> bool:
    """Return whether every batch of a query only reads or changes databases."""
    return not any(explain_risk(step.action) for step in compile_script([("", text)], {}).steps)


def is_harmless_dynamic_sql(call: nodes.Call, values: Sequence[nodes.SqlValue]) -> bool:
    """Return whether a call with these argument values runs only known, harmless statements that raise no error."""
    if call.procedure == _JOB_STEP:
        return _is_harmless_job_step(call, values)

    statement_parameters = _DYNAMIC.get(call.procedure, ())
    given = [*zip(call.arguments, values, strict=True)]
    if call.procedure == nodes.DYNAMIC:
        given = given[:1]  # the others are the statement's parameters
    elif len(given) > 1 and not all(argument.name for argument, _ in given):
        return False  # only the first position is known to be a statement

    for argument, text in given:
        if argument.name not in statement_parameters or not isinstance(text, str):
            return False  # the text is unknown, or an option such as @replacechar or @precommand changes what runs
        # sp_msforeachdb and sp_msforeachtable replace `?` with each object's name. A harmless call is not run, so its
        # statements must also have no effect on the script: no error, no wait and no other connection.
        for step in compile_script([("", text.replace("?", "name"))], {}).steps:
            if explain_risk(step.action) or (isinstance(step.action, nodes.Jump) and step.action.fails):
                return False
            if isinstance(step.action, nodes.Wait | nodes.Connect):
                return False
    return bool(given)  # there are no arguments in `EXECUTE (@text) AT server` and `EXECUTE @name`


def _is_harmless_job_step(call: nodes.Call, values: Sequence[nodes.SqlValue]) -> bool:
    """Return whether a new job step runs harmless T-SQL. Its errors and waits do not affect the script that adds it."""
    by_position = dict(enumerate(_JOB_STEP_PARAMETERS))
    given = {each.name or by_position.get(at): values[at] for at, each in enumerate(call.arguments)}
    command = given.get("command")
    return (
        str(given.get("subsystem", "TSQL")).upper() == "TSQL" and isinstance(command, str) and is_harmless_sql(command)
    )


def explain_risk(action: nodes.Action) -> str:
    """Return why an action is inconclusive unless it is simulated; empty if it is harmless."""
    match action:
        case nodes.Unsupported(why=why):
            return why
        case nodes.Call(procedure=name, arguments=arguments) if name in _DYNAMIC or name == _JOB_STEP:
            values = [each.value.value if isinstance(each.value, nodes.Constant) else None for each in arguments]
            kind = "not-simulated.job-step" if name == _JOB_STEP else "not-simulated.dynamic-sql"
            return "" if is_harmless_dynamic_sql(action, values) else Reason.of(kind)
        case nodes.Call(procedure="xp_cmdshell"):
            return "the command that xp_cmdshell runs is unknown, or has several lines"
        case nodes.Call(procedure=name) if not _PROCEDURES.fullmatch(name):
            return unsupported(f"the procedure {name}")
        case nodes.Other(words=words):
            return _explain_statement(words)
    return ""


def _explain_statement(words: tuple[str, ...]) -> str:
    """Return why a statement with these words may change something; empty if it is harmless."""
    # In GRANT, DENY and REVOKE, the words before TO or FROM name permissions. Of those, only an endpoint matters.
    text = re.sub(r"^(grant|deny|revoke) .*?\b(on endpoint|to|from)\b", r"\1 permission \2", " ".join(words))
    for pattern, why in _REFUSED.items():
        if re.search(f" (?:{pattern}) ", f" {text} "):
            return why
    definition = _UNKNOWN_DEFINITION.match(text) or _UNSAFE_DEFINITION.search(text)
    return unsupported(definition[0].upper()) if definition else ""
