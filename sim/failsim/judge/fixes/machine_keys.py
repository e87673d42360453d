r"""Registry keys that belong to a node and not to a clustered role. failsim never suggests a checkpoint on them.

A checkpoint replaces the whole key on the next owner node, including the values that identify that node. A change to
such a key is made on each node instead.

Assumed:  rows marked `ASSUMED` are settings of the whole operating system. No document forbids a checkpoint on them,
          but setting a value on each node overwrites no other value, so the table errs on that side.
"""

from failsim.declarations.service_values import SERVICES
from failsim.judge.nodes.key_owners import is_root_of_service
from failsim.registry import KeyPath, overlap, physical

ASSUMED = "assumed"
EACH_NODE = "Azure documentation, SAP ASCS/SCS on a failover cluster: 'Add registry entries on both cluster nodes'"

_SERVICE = "SYSTEM\\CurrentControlSet\\Services\\"
_MICROSOFT = "SOFTWARE\\Microsoft\\"

MACHINE_WIDE: tuple[tuple[str, str, str], ...] = (
    # parent, subkeys (separated by commas), source
    (_SERVICE, "Tcpip", EACH_NODE),
    (_SERVICE, "Tcpip6,NetBT,AFD,Dnscache,Dhcp,HTTP,WinSock2,LanmanServer,LanmanWorkstation,SharedAccess", ASSUMED),
    (_SERVICE, "Netlogon,NTDS,Kdc,W32Time,EventLog,TermService,WinRM,SNMP,Disk,mpio,msdsm,ClusSvc,ClusDisk", ASSUMED),
    (_MICROSOFT, "Windows,Windows NT,Windows Defender,.NETFramework,NET Framework Setup,PowerShell,WBEM", ASSUMED),
    (_MICROSOFT, "Cryptography,SystemCertificates,EnterpriseCertificates,Ole,Rpc,COM3,MSDTC,InetStp", ASSUMED),
    (_MICROSOFT, r"MSSQLServer\Client,Microsoft SQL Server\Instance Names,ServerManager", ASSUMED),
    ("SOFTWARE\\", "Classes,Policies,ODBC", ASSUMED),
)
r"""Machine-wide keys below SOFTWARE and Services. Two rules in `is_machine_wide` complete the table:

- a service's root key and its `Performance` subkey (facts 48, 49: KB 290651, KB 237541);
- everything outside SOFTWARE and Services, such as `Control\Lsa`, SCHANNEL and `Session Manager` (assumed).
"""

_KEYS = tuple(physical(KeyPath.parse(parent + name)) for parent, names, _ in MACHINE_WIDE for name in names.split(","))
_OF_A_SERVICE = ("PERFORMANCE", "SECURITY", "ENUM", "LINKAGE")
"""Subkeys of any service that Windows maintains for each node."""


def is_machine_wide(key: KeyPath) -> bool:
    """Whether a checkpoint on the key would copy settings of one node to another."""
    key = physical(key)
    if key.folded[:2] == ("SOFTWARE", "WOW6432NODE"):
        key = KeyPath(("SOFTWARE", *key.names[2:]))
    if any(overlap(each, key) for each in _KEYS) or is_root_of_service(key):
        return True
    if SERVICES.covers(key):
        return key.folded[len(SERVICES) + 1] in _OF_A_SERVICE
    return key.folded[0] != "SOFTWARE"
