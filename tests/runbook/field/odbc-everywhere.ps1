#Requires -Modules FailoverClusters
[CmdletBinding()]
param (
    [string] $Cluster = '.',
    [string] $NewServer = 'billsql2,1433'
)
$ErrorActionPreference = 'Stop'
$nodes = (Get-ClusterNode | Where-Object State -eq 'Up').Name
$result = Invoke-Command -ComputerName $nodes -ScriptBlock {
    Set-ItemProperty -Path 'HKLM:\SOFTWARE\ODBC\ODBC.INI\Billing' -Name 'Server' -Value $using:NewServer
    [pscustomobject]@{ Node = $env:COMPUTERNAME; Server = (Get-ItemProperty 'HKLM:\SOFTWARE\ODBC\ODBC.INI\Billing').Server }
}
$result | Sort-Object Node | Format-Table Node, Server -AutoSize
if (($result | Select-Object -ExpandProperty Server -Unique).Count -gt 1) { Write-Warning 'Nodes differ' }
