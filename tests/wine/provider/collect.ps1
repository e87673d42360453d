# Runs the collector with the cluster cmdlets of ../../inventory/stubs, but with the real registry and the real Add-Type.
. ([scriptblock]::Create((Get-Content -Raw "$PSScriptRoot\commands.ps1").Replace('[Stubs.Registry]::Node', '$env:COMPUTERNAME')))
Remove-Item Function:\Add-Type
$Job = Get-Content -Raw "$PSScriptRoot\job.json" | ConvertFrom-Json
$env:COMPUTERNAME = 'NODE1'

# NODE2 has the same registry, except for one value. As in remoting, arguments and results are serialized.
function Invoke-Command($ComputerName, $ScriptBlock, $ArgumentList) {
    Set-ItemProperty HKLM:\SOFTWARE\Fabrikam\Print Port 81
    $serializer = [Management.Automation.PSSerializer]
    $given = $serializer::Deserialize($serializer::Serialize($ArgumentList, 2)).ToArray()
    $serializer::Deserialize($serializer::Serialize((& $ScriptBlock @given)))
}

& "$PSScriptRoot\collector.ps1" -Here -Out "$PSScriptRoot\collected" -KeyFile "$PSScriptRoot\mask.key" -Show $Job.show
