"""The cmdlet names of the allow-list in `side_effects`. A verb proves nothing, so each cmdlet is listed by name.

Sources:  the cmdlet references of Windows PowerShell 5.1, Windows Server 2022 and the SqlServer module.
"""

from __future__ import annotations


def _names(text: str) -> tuple[str, ...]:
    """Expand a list in which `Get-` applies to the nouns that follow it."""
    names, verb = [], ""
    for word in text.split():
        if word.endswith("-"):
            verb = word
        else:
            names.append(verb + word)
    return tuple(names)


QUIET = _names("""
    Out- Null Host Default String GridView Printer  Format- Table List Wide Custom  Tee- Object
    Write- Verbose Debug Warning Information Progress EventLog  Remove- Module PSSession Job
    Set- StrictMode PSDebug ExecutionPolicy  Start- Transcript  Stop- Transcript  Clear- Host Content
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

READ_ONLY = {
    "PowerShell": _names("""
        Get- Alias AuthenticodeSignature CimAssociatedInstance CimClass CimSession Clipboard ComputerRestorePoint
        Counter DscConfiguration DscConfigurationStatus DscLocalConfigurationManager DscResource Error Event
        EventSubscriber FormatData InstalledModule LocalGroup LocalGroupMember LocalUser Package PackageProvider
        PSCallStack PSRepository PSSessionConfiguration PSSnapin Runspace ScheduledJob TimeZone TypeData UICulture
        Uptime Verb WSManCredSSP WSManInstance
        ConvertFrom- SecureString String  ConvertTo- Xml  Find- Module Package  Format- Hex  Join- String
        Import- LocalizedData PowerShellDataFile  Export- Counter ModuleMember  Select- Xml  Test- Json ModuleManifest
        New- CimSession CimSessionOption Guid PSSessionOption TemporaryFile  Remove- CimSession  Wait- Process
    """),
    "Failover clustering": _names("""
        Get- ClusterAffinityRule ClusterDiagnosticInfo ClusterFaultDomain ClusterFaultDomainXML ClusterGroupSet
        ClusterGroupSetDependency ClusterResourceDependencyReport ClusterSharedVolumeState ClusterStorageSpacesDirect
        ClusterVMMonitoredItem ClusteredScheduledTask CauClusterRole CauPlugin CauReport CauRun  Export- CauReport
    """),
    "SQL Server": _names("""
        Get- SqlAgent SqlAgentJob SqlAgentJobHistory SqlAgentJobSchedule SqlAgentJobStep SqlAgentSchedule
        SqlBackupHistory SqlCredential SqlDatabase SqlErrorLog SqlInstance SqlLogin  Read- SqlTableData SqlViewData
        Test- SqlAvailabilityGroup SqlAvailabilityReplica SqlDatabaseReplicaState  Backup- SqlDatabase
    """),
    "Active Directory and Group Policy": _names("""
        Get- ADComputer ADComputerServiceAccount ADDefaultDomainPasswordPolicy ADDomain ADDomainController ADForest
        ADGroup ADGroupMember ADObject ADOrganizationalUnit ADPrincipalGroupMembership ADReplicationSite ADRootDSE
        ADServiceAccount ADTrust ADUser GPInheritance GPO GPOReport GPRegistryValue GPResultantSetOfPolicy
        Search- ADAccount  Test- ADServiceAccount  Backup- GPO
    """),
    "Certificates": _names("""
        Get- CAAuthorityInformationAccess CACrlDistributionPoint CATemplate PfxCertificate PfxData TlsCipherSuite
        TlsEccCurve  Export- Certificate PfxCertificate  Test- Certificate  Backup- CARoleService
    """),
    "Networking": _names("""
        Get- DnsClient DnsClientCache DnsClientGlobalSetting DnsClientServerAddress NetAdapter
        NetAdapterAdvancedProperty NetAdapterBinding NetAdapterRdma NetAdapterRss NetAdapterStatistics NetAdapterVmq
        NetConnectionProfile NetFirewallAddressFilter NetFirewallApplicationFilter NetFirewallPortFilter
        NetFirewallProfile NetFirewallRule NetIPAddress NetIPConfiguration NetIPInterface NetLbfoTeam
        NetLbfoTeamMember NetNeighbor NetOffloadGlobalSetting NetRoute NetTCPConnection NetTCPSetting NetUDPEndpoint
        DhcpServerv4Lease DhcpServerv4Scope DnsServerResourceRecord DnsServerZone BitsTransfer
        Find- NetRoute  Show- NetFirewallRule
    """),
    "Storage and file services": _names("""
        Get- BitLockerVolume Disk DiskImage FileShare InitiatorPort IscsiConnection IscsiSession IscsiTarget
        IscsiTargetPortal MPIOSetting Partition PartitionSupportedSize PhysicalDisk StorageEnclosure StorageJob
        StorageNode StoragePool StorageSubSystem StorageTier VirtualDisk Volume DfsnFolder DfsnFolderTarget DfsnRoot
        NfsShare SmbClientConfiguration SmbConnection SmbMapping SmbOpenFile SmbServerConfiguration SmbSession
        SmbShare SmbShareAccess
    """),
    "Other roles and features": _names("""
        Get- Dtc DtcClusterDefault DtcDefault DtcLog DtcNetworkSetting DtcTransaction DtcTransactionsStatistics
        MsmqOutgoingQueue MsmqQueue MsmqQueueManager PrintConfiguration PrintJob Printer PrinterDriver PrinterPort
        PrinterProperty IISAppPool IISSite IISSiteBinding WebAppPoolState WebApplication WebBinding WebConfiguration
        WebConfigurationProperty Website WebsiteState VM VMHardDiskDrive VMHost VMNetworkAdapter VMSnapshot VMSwitch
        MpComputerStatus MpPreference OdbcDriver OdbcDsn PnpDevice ScheduledTask ScheduledTaskInfo WindowsCapability
        WindowsFeature WindowsOptionalFeature WindowsPackage WinSystemLocale AppxPackage
        Export- ScheduledTask  Backup- WebConfiguration
    """),
}
"""Cmdlets that are not modelled and only read, or write a file, by subject."""

UNRELATED = _names("""
    New- NetFirewallRule SmbShare  Set- NetFirewallRule SmbShare PSRepository SCOMMaintenanceMode
    Enable- NetFirewallRule ScheduledTask  Disable- NetFirewallRule ScheduledTask  Copy- NetFirewallRule
    Rename- NetFirewallRule  Remove- NetFirewallRule SmbShare LocalGroupMember  Add- LocalGroupMember
    Grant- SmbShareAccess  Revoke- SmbShareAccess  Invoke- RestMethod WebRequest  Compress- Archive  Expand- Archive
    Start- BitsTransfer WebAppPool SCOMMaintenanceMode  Stop- ScheduledTask WebAppPool  Restart- WebAppPool
    Unregister- ScheduledTask  Clear- DnsClientCache EventLog  Limit- EventLog  Register- DnsClient
    Update- ClusterNetworkNameResource Module  Install- Module PackageProvider  Save- Module
    Import- Certificate PfxCertificate
""")
"""Cmdlets that change something which is assumed not to be checkpointed, or that send a request elsewhere."""

RUN_CODE = _names("ForEach- Object  Import- Module  Invoke- Command Expression  Measure- Command  Start- Job")
"""Modelled cmdlets that change nothing themselves. The code that they run is analyzed on its own."""
