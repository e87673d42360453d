"""SMO's `Server`, with `Settings`, `JobServer` and `Configuration`. It changes settings through the running engine.

The properties of `Server`, `Settings` and `JobServer` were compared with commit 4e06045e of SMO.

Sources:  the published source of SMO (`serverbase.cs`, `JobServerBase.cs`).
Assumed:  sp_set_sqlagent_properties writes the Agent's registry values,
          and sp_configure options are not in the registry.
"""

from contextlib import suppress

from failsim.registry.placeholders import UNKNOWN_TEXT
from failsim.scripts.powershell.library.sql_server import smo_objects
from failsim.scripts.powershell.library.sql_server.smo_objects import HOME, PARENT, make_object
from failsim.scripts.powershell.library.sql_server.wmi_provider import Field
from failsim.scripts.powershell.runtime.opaque_types import opaque_collection
from failsim.scripts.powershell.runtime.state import PSState
from failsim.scripts.powershell.runtime.values import PSObject, PSValue
from failsim.scripts.sql_routes import ConnectError, Connection
from failsim.sql_server.settings import SETTINGS
from failsim.syntax.powershell.enumerations import SMO

CONNECTION = "Microsoft.SqlServer.Management.Common.ServerConnection"

CONNECTION_OPTIONS = frozenset(
    """
    applicationname autodisconnectmode connectasuser connectasusername connectasuserpassword connecttimeout
    databasename encryptconnection locktimeout login loginsecure nonpooledconnection password securepassword
    statementtimeout trustservercertificate
    """.split()  # noqa: SIM905 - easier to read
)
"""Properties of a `ServerConnection` that change neither its instance nor what is written."""

_OF_SERVER = (
    Field("LoginMode", f"{SMO}.ServerLoginMode", SETTINGS["login_mode"]),
    Field("AuditLevel", f"{SMO}.AuditLevel", SETTINGS["audit_level"]),
    Field("DefaultFile", "string", SETTINGS["default_data"]),
    Field("DefaultLog", "string", SETTINGS["default_log"]),
    Field("BackupDirectory", "string", SETTINGS["default_backup"]),
    Field("NumberOfLogFiles", "int", SETTINGS["error_log_count"], absent=-1),
    Field("ErrorLogSizeKb", "int", SETTINGS["error_log_size"], absent=0),
)
_OF_AGENT = (
    Field("MaximumHistoryRows", "int", SETTINGS["agent_history_rows"]),
    Field("MaximumJobHistoryRows", "int", SETTINGS["agent_history_rows_per_job"]),
    Field("ErrorLogFile", "string", SETTINGS["agent_error_log"]),
    Field("AgentLogLevel", f"{SMO}.Agent.AgentLogLevels", SETTINGS["agent_log_level"]),
    Field("LocalHostAlias", "string", SETTINGS["agent_server_host"]),
    Field("ReplaceAlertTokensEnabled", "bool", SETTINGS["agent_replace_tokens"], absent=0),
    Field("AgentMailType", f"{SMO}.Agent.AgentMailType", SETTINGS["agent_use_mail"], absent=0),
    Field("DatabaseMailProfile", "string", SETTINGS["agent_mail_profile"]),
    Field("AgentShutdownWaitTime", "int", SETTINGS["agent_shutdown_timeout"]),
    Field("IdleCpuPercentage", "int", SETTINGS["agent_idle_percent"]),
    Field("IdleCpuDuration", "int", SETTINGS["agent_idle_duration"]),
    Field("LoginTimeout", "int", SETTINGS["agent_login_timeout"]),
    Field("SaveInSentFolder", "bool", SETTINGS["agent_save_sent_mail"]),
    Field("WriteOemErrorLog", "bool", SETTINGS["agent_oem_log"]),
)
PROPERTIES = tuple(field.name for field in (*_OF_SERVER, *_OF_AGENT))
_FOLDERS = {"-d": "MasterDBPath", "-l": "MasterDBLogPath", "-e": "ErrorLogPath"}
"""The properties that give the folder of a startup parameter's file."""


def make_connection(name: str, here: str) -> PSObject:
    return PSObject(CONNECTION, ((PARENT, None), (HOME, here), ("ServerInstance", name or here)))


def make_server(shell: PSState, server: str | PSObject) -> PSObject:
    """Create a `Server` from an instance's name or a `ServerConnection`. It connects at its first use."""
    smo_objects.mark_in_use(shell)
    connection = make_connection(server, shell.here) if isinstance(server, str) else server
    instance_name = connection.get("ServerInstance")
    smo_server = make_object("Server", None, f"[{instance_name}]", Name=instance_name, ConnectionContext=connection)
    smo_server.put(HOME, shell.here)
    smo_objects.set_fields(smo_server, {field.name: field for field in _OF_SERVER})

    for kind, fields in (("Settings", _OF_SERVER), ("Agent.JobServer", _OF_AGENT), ("Information", ())):
        smo_server.put(kind.rpartition(".")[2], part := make_object(kind, smo_server))
        smo_objects.set_fields(part, {field.name: field for field in fields})

    options = opaque_collection(f"{SMO}.ConfigProperty")
    smo_server.put("Configuration", make_object("Configuration", smo_server, Properties=options))
    for name, kind in (("Logins", "Login"), ("Roles", "ServerRole"), ("Databases", "Database")):
        smo_server.put(name, opaque_collection(f"{SMO}.{kind}"))
    return smo_server


def describe(connection: Connection) -> dict[str, PSValue]:
    """Return the read-only properties of a `Server` and of its `Information`."""
    instance = connection.instance
    facts: dict[str, PSValue] = {
        "InstanceName": "" if instance.is_default else instance.name,
        "ServiceName": instance.name,
        "ServiceInstanceId": instance.id,
        "IsClustered": not instance.availability_group,
        "ComputerNamePhysicalNetBIOS": connection.node,
    }
    if instance.major_version is not None:
        facts["VersionMajor"] = instance.major_version
    if instance.availability_group:
        facts["IsHadrEnabled"] = True
    if computer := instance.computer_on(connection.node):
        facts |= {"NetName": computer, "DomainInstanceName": instance.name_at(computer)}

    with suppress(ConnectError):
        for parameter in connection.startup_parameters():
            if parameter[:2] in _FOLDERS and not UNKNOWN_TEXT.search(parameter):
                facts[_FOLDERS[parameter[:2]]] = parameter[2:].rpartition("\\")[0]
    return facts
