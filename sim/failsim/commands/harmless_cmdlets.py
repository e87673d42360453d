"""The harmless cmdlets that the PowerShell interpreter implements. All others are in `catalog.txt`."""

from failsim.syntax.reason import with_arguments


def _names(text: str) -> tuple[str, ...]:
    """Expand a list in which `Get-` applies to the nouns that follow it."""
    names = []
    verb = ""
    for word in text.split():
        if word.endswith("-"):
            verb = word
        else:
            names.append(verb + word)
    return tuple(names)


QUIET = _names("""
    Out- Null Host Default String GridView Printer  Format- Table List Wide Custom  Tee- Object
    Write- Verbose Debug Warning Information Progress EventLog  Remove- Module PSSession Job
    Set- StrictMode PSDebug ExecutionPolicy  Start- Transcript  Stop- Transcript Job  Clear- Host Content
    Disconnect- PSSession  Send- MailMessage  Import- PSSession  Update- Help  New- EventLog  Add- PSSnapin Type
    Unblock- File
""")
"""Cmdlets that display, log or configure the session. The interpreter gives them no output."""

UNSIMULATED_READS = _names("""
    ConvertTo- Csv Html SecureString  Resolve- DnsName  Test- Cluster
    Get- Credential Host Process PSSession EventLog WinEvent WmiObject CimInstance ExecutionPolicy Help Member History
    Content Acl FileHash Hotfix ComputerInfo Culture PSDrive PSProvider Unique ClusterLog ClusterNetwork
    ClusterNetworkInterface ClusterAccess ClusterSharedVolume ClusterResourceType ClusterAvailableDisk
""")
"""Cmdlets that every cluster node has and that read something which is not simulated."""

MODELLED = _names("""
    Add- Content Member  Clear- Variable  Compare- Object  Convert- Path  ConvertFrom- Csv Json StringData
    ConvertTo- Json  Enter- PSSession  Exit- PSSession  Export- Clixml Csv  Group- Object  Import- Clixml Csv
    Get- ChildItem Cluster ClusterCheckpoint ClusterGroup ClusterNode ClusterOwnerNode ClusterParameter ClusterQuorum
    ClusterResource ClusterResourceDependency Command Date Item ItemProperty ItemPropertyValue Job Location Module
    Random Service Variable  Join- Path
    Measure- Object  New- Object PSDrive PSSession TimeSpan Variable  Out- File  Pop- Location  Push- Location
    Read- Host  Receive- Job  Remove- PSDrive Variable  Resolve- Path  Select- Object String
    Set- Content Location Variable  Sort- Object  Split- Path  Start- Sleep
    Test- Connection NetConnection Path WSMan  Wait- Job  Where- Object  Write- Error Host Output
""")
"""Cmdlets that the interpreter models and that change no registry, service or cluster."""

RUN_CODE = _names("ForEach- Object  Import- Module  Invoke- Command Expression  Measure- Command  Start- Job")
"""Modelled cmdlets that change nothing themselves. The code that they run is analyzed on its own."""

ON_EACH_REPLICA = with_arguments(
    "you make this change on each replica, because an availability group copies only its databases", per_replica=True
)
UNTIL_RESTART = "this is needed only until the next restart or failover, or the -T startup parameters match it"
"""The reasons of the assumptions about an instance's own objects, such as logins, and about trace flags."""
