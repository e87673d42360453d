# The cmdlets that the collector asks about a cluster. They answer from $Job, which ../standins.py describes.
function Import-Module { }
function Get-Cluster { $Job.cluster }
function Get-ClusterFaultDomain { if ($Job.domains) { $Job.domains } else { Get-NoSuchCmdlet } }   # before Server 2016
function Get-ClusterNode { $Job.nodes }
function Get-ClusterNetwork { $Job.networks }
function Get-ClusterNetworkInterface { foreach ($network in $Job.networks) { $Job.nodes | Where-Object { $_.Name -in $network.Connected } | ForEach-Object { [pscustomobject]@{ Network = $network; Node = $_ } } } }
function Get-ClusterSharedVolume { $Job.volumes }
function Get-ClusterGroup { $Job.groups }
function Get-ClusterResource { $Job.resources }
function Get-ClusterResourceType($Name) { $Job.types | Where-Object Name -CEQ $Name }
function Get-ClusterQuorum { $Job.quorum }
function Get-ClusterOwnerNode($Group, $Resource) { if ($Group) { $Job.groups | Where-Object Name -CEQ $Group } else { $Job.resources | Where-Object Name -CEQ $Resource } }
function Get-ClusterResourceDependency($Resource) { $Job.resources | Where-Object Name -CEQ $Resource }
function Get-ClusterCheckpoint($ResourceName, [switch]$RegistryCheckpoint) { ($Job.resources | Where-Object Name -CEQ $ResourceName).Checkpoints }
function Get-ClusterParameter { process { if ($_.Error) { throw $_.Error } else { $_.Private } } }
function powershell.exe { Write-Host "$args" }
function Add-Type { throw 'Cannot add type.' }   # where C# is allowed, the type Failsim.Registry exists already

function Get-WinEvent($LogName, [switch]$Oldest, $MaxEvents, $FilterHashtable, $ComputerName = [Stubs.Registry]::Node) {
    $node = $Job.nodes | Where-Object Name -CEQ $ComputerName
    if ($node.Silent) { throw 'Attempted to perform an unauthorized operation.' }
    if ($Oldest) { return [pscustomobject]@{ TimeCreated = [datetime]::FromFileTime($node.LogBegins) } }
    if (-not $node.Log) { Write-Error 'No events were found.' -ErrorId NoMatchingEventsFound }
    foreach ($entry in $node.Log) {   # event 1637: resource, role, old state, new state, and in one version what it waits for
        $properties = $entry[1], 'Role', 'Before', $entry[2] | ForEach-Object { [pscustomobject]@{ Value = $_ } }
        if ($entry[2] -like 'Waiting*') { $properties += [pscustomobject]@{ Value = 'Other' } }
        [pscustomobject]@{ TimeCreated = [datetime]::FromFileTime($entry[0]); Properties = $properties }
    }
}

# As in remoting, the block runs in a new runspace, and its arguments and results are serialized.
function Invoke-Command($ComputerName, $ScriptBlock, $ArgumentList) {
    if (($Job.nodes | Where-Object Name -CEQ $ComputerName).Closed) { throw $Job.refusal }
    $serializer = [Management.Automation.PSSerializer]
    $shell = [powershell]::Create($Job.state).AddScript("$ScriptBlock")
    foreach ($each in $ArgumentList) { $null = $shell.AddArgument($serializer::Deserialize($serializer::Serialize($each))) }
    [Stubs.Registry]::Node = $ComputerName
    try { $shell.Invoke() | ForEach-Object { $serializer::Deserialize($serializer::Serialize($_)) } }
    finally { [Stubs.Registry]::Node = $env:COMPUTERNAME; $shell.Dispose() }
}
