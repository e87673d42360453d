"""The registry of a node on which SQL Server instances were just installed.

Sources:  learn.microsoft.com "File locations for default and named instances of SQL Server" (`Instance Names`, the
          folders), "Configure a server to listen on a specific TCP port", "Start, stop, pause, resume, and restart SQL
          Server services" (service names); the value names that SMO and dbatools read.
Assumed:  that every version has the values and types seen in an export from 2008 R2, except for features that it
          lacks. The edition, folders, addresses, dynamic ports and service accounts are examples.
"""

from collections.abc import Sequence
from functools import lru_cache

from failsim.registry import EMPTY, KeyPath, KeyTree, Value
from failsim.sql_server.instance import INSTANCE_NAMES, PRODUCT_KEY, SERVICES_KEY
from failsim.sql_server.template import ALWAYS_ON_SINCE, Installation
from failsim.syntax.sequences import distinct

Keys = dict[str, dict[str, int | str | Value]]

_PROGRAMS = r"C:\Program Files\Microsoft SQL Server"
DATA_DRIVES = "STUVWXYZEFGHIJKLMNOPQR"
_AUTOMATIC = 2
_MANUAL = 3
_KEYS_SINCE = {
    "ClusterState": 2008,
    "ConfigurationState": 2008,
    r"MSSQLServer\Filestream": 2008,
    r"MSSQLServer\HADR": ALWAYS_ON_SINCE,
}


def standard_registry(installations: Sequence[Installation]) -> KeyTree:
    """Return the keys of these instances and those that they share."""
    return _build_registry(tuple(installations))


@lru_cache(maxsize=8)  # every test of a suite loads the same cluster
def _build_registry(installations: Sequence[Installation]) -> KeyTree:
    # Several availability groups can share an instance, which the first of them describes.
    instances = [sql.identity for sql in installations]
    installations = [installations[instances.index(name)] for name in distinct(instances)]

    parts = [(KeyPath(()), _shared_keys(installations))] if installations else []
    for sql in installations:
        parts += [(sql.root, _instance_keys(sql)), (PRODUCT_KEY, _product_keys(sql))]
        parts.append((SERVICES_KEY, _services(sql)))

    tree = EMPTY
    for top, keys in parts:
        for below, values in keys.items():
            key = KeyPath.parse(f"{top}\\{below}".strip("\\"))
            if tree.at(key) is None:
                tree = tree.with_key(key)
            for name, data in values.items():
                tree = tree.with_value(key, name, data if isinstance(data, Value) else Value.from_exact(data))
    return tree


def _shared_keys(installations: Sequence[Installation]) -> Keys:
    browser = r'"C:\Program Files (x86)\Microsoft SQL Server\90\Shared\sqlbrowser.exe"'
    return {
        str(PRODUCT_KEY): {"InstalledInstances": Value.multi_sz([sql.instance for sql in installations])},
        str(INSTANCE_NAMES): {sql.instance: sql.id for sql in installations},
        r"SOFTWARE\Microsoft\MSSQLServer\Client": {},
        r"SOFTWARE\WOW6432Node\Microsoft\MSSQLServer\Client": {},
        rf"{SERVICES_KEY}\SQLBrowser": _service(
            "SQL Server Browser", browser, r"NT AUTHORITY\LOCALSERVICE", _AUTOMATIC
        ),
    }


def _product_keys(sql: Installation) -> Keys:
    """The keys outside the instance's root: those of its version, and those that old clients look up by name."""
    version = f"{sql.major}0"
    keys: Keys = {
        version: {
            "CustomerFeedback": 1,
            "EnableErrorReporting": 1,
            "SharedCode": f"{_PROGRAMS}\\{version}\\Shared\\",
            "VerSpecificRootDir": f"{_PROGRAMS}\\{version}\\",
        },
        rf"{version}\Tools\ClientSetup": {"Path": f"{_PROGRAMS}\\{version}\\Tools\\Binn\\"},
    }
    if not sql.is_default:
        keys[rf"{sql.instance}\MSSQLServer\CurrentVersion"] = {"CurrentVersion": sql.build}
        keys[rf"{sql.instance}\MSSQLServer\SuperSocketNetLib\Tcp"] = {"TcpPort": "".join(_ports(sql).values())}
        keys[rf"{sql.instance}\Setup"] = {"SQLPath": _program_folder(sql)}
    return keys


def _instance_keys(sql: Installation) -> Keys:
    drive = DATA_DRIVES[sql.number % len(DATA_DRIVES)]
    data = "\\".join((sql.data_root.rstrip("\\") or f"{drive}:", sql.id, "MSSQL"))
    build = sql.build
    net = r"MSSQLServer\SuperSocketNetLib"
    is_clustered = not sql.availability_group
    has_extended_protection = str(sql.version) not in ("2005", "2008")
    pipe = "" if sql.is_default else f"MSSQL${sql.instance}\\"
    if is_clustered:
        pipe = f"$$\\{sql.network_name}\\{pipe}"

    ports = _ports(sql)
    cluster_addresses = sql.addresses or (sql.example_address,)
    per_address = ports | {"TcpDynamicPorts": "0" if ports["TcpDynamicPorts"] else ""}
    addresses: Keys = {
        rf"{net}\Tcp\IP{number}": {
            "Active": 1,
            "DisplayName": "Specific IP Address",
            "Enabled": 0,
            "IpAddress": address,
            **per_address,
        }
        for number, address in enumerate((cluster_addresses[0], "::1", "127.0.0.1"), 1)
    }
    clustered: Keys = {
        "Cluster": {"ClusterIpAddr": Value.multi_sz(cluster_addresses), "ClusterName": sql.network_name},
        "ClusterState": {"SQL_Engine_Core_Inst": 1},
    }

    keys: Keys = {
        "": {"": sql.instance},
        **(clustered if is_clustered else {}),
        "ConfigurationState": {"SQL_Engine_Core_Inst": 1},
        "CPE": {"CustomerFeedback": 1, "EnableErrorReporting": 1, "ErrorDumpDir": f"{data}\\LOG\\"},
        "MSSQLServer": {
            "AuditLevel": 2,
            "BackupDirectory": rf"{data}\Backup",
            "DefaultLogin": "guest",
            "LoginMode": 1,
        },
        r"MSSQLServer\CurrentVersion": {"CurrentVersion": build, "Language": 1033},
        r"MSSQLServer\Filestream": {"EnableLevel": 0, "ShareName": sql.instance},
        r"MSSQLServer\HADR": {"HADR_Enabled": int(not is_clustered)},
        r"MSSQLServer\Parameters": {
            "SQLArg0": rf"-d{data}\DATA\master.mdf",
            "SQLArg1": rf"-e{data}\Log\ERRORLOG",
            "SQLArg2": rf"-l{data}\DATA\mastlog.ldf",
        },
        net: {
            **({"AcceptedSPNs": Value.multi_sz([])} if has_extended_protection else {}),
            "Certificate": "",
            **({"ExtendedProtection": 0} if has_extended_protection else {}),
            "ForceEncryption": 0,
            **({"ForceStrict": 0} if sql.year > 2019 else {}),
            "HideInstance": 0,
        },
        rf"{net}\AdminConnection\Tcp": {"TcpDynamicPorts": "1434" if sql.is_default else str(49800 + sql.number)},
        rf"{net}\Np": {
            "DisplayName": "Named Pipes",
            "Enabled": 0,
            "PipeName": rf"\\.\pipe\{pipe}sql\query",
        },
        rf"{net}\Sm": {"DisplayName": "Shared Memory", "Enabled": 1},
        rf"{net}\Tcp": {"DisplayName": "TCP/IP", "Enabled": 1, "KeepAlive": 30000, "ListenOnAllIPs": 1},
        **addresses,
        rf"{net}\Tcp\IPAll": {"DisplayName": "Any IP Address", **ports},
        **{rf"Providers\{name}": {"AllowInProcess": 1} for name in ("MSDASQL", "MSOLEDBSQL", "SQLNCLI11")},
        "Replication": {"IsInstalled": 1, "WorkingDirectory": rf"{data}\repldata"},
        "Setup": {
            "Edition": "Enterprise Edition",
            "EditionType": "Enterprise Edition",
            "Language": 1033,
            "PatchLevel": build,
            "SQLBinRoot": rf"{_program_folder(sql)}\Binn",
            "SqlCluster": int(is_clustered),
            "SQLDataRoot": data,
            "SQLPath": _program_folder(sql),
            "SqlProgramDir": f"{_PROGRAMS}\\",
            "Version": build,
        },
        "SQLServerAgent": {
            "ErrorLogFile": rf"{data}\Log\SQLAGENT.OUT",
            "ErrorLoggingLevel": 3,
            "JobHistoryMaxRows": 1000,
            "JobHistoryMaxRowsPerJob": 100,
            "MSXServerName": "",
            "ServerHost": "",
            "WorkingDirectory": rf"{data}\JOBS",
        },
        "SQLServerSCP": {},
    }
    return {key: values for key, values in keys.items() if sql.year >= _KEYS_SINCE.get(key, 0)}


def _ports(sql: Installation) -> dict[str, str]:
    """A default instance listens on port 1433, and a named one on a dynamic port."""
    port = sql.port or (1433 if sql.is_default else 0)
    return {"TcpDynamicPorts": "" if port else str(49700 + sql.number), "TcpPort": str(port or "")}


def _program_folder(sql: Installation) -> str:
    return rf"{_PROGRAMS}\{sql.id}\MSSQL"


def _services(sql: Installation) -> Keys:
    """The cluster starts the services of a failover cluster instance, so their start type is manual."""
    # The name for a default instance, the prefix for a named one, the title, and the end of the command line.
    rows = [
        ("MSSQLSERVER", "MSSQL", "SQL Server", 'sqlservr.exe" -s'),
        ("SQLSERVERAGENT", "SQLAgent", "SQL Server Agent", 'SQLAGENT.EXE" -i '),
    ]
    if sql.year >= 2016:
        rows.append(("SQLTELEMETRY", "SQLTELEMETRY", "SQL Server CEIP service", 'sqlceip.exe" -Service '))
    return {
        default if sql.is_default else f"{prefix}${sql.instance}": _service(
            f"{title} ({sql.instance})",
            rf'"{_program_folder(sql)}\Binn\{program}{sql.instance}',
            r"CONTOSO\sqlservice",
            _AUTOMATIC if sql.availability_group else _MANUAL,
        )
        for default, prefix, title, program in rows
    }


def _service(title: str, command: str, account: str, start: int) -> dict[str, int | str | Value]:
    return {"DisplayName": title, "ImagePath": Value.expand_sz(command), "ObjectName": account, "Start": start}
