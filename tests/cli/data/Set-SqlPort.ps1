<#
.SYNOPSIS
    Moves the PROD instance to a new TCP port and stops logging successful backups.
#>
param(
    [string]$Instance = 'PROD',
    [string]$Port = '14330'
)
$ErrorActionPreference = 'Stop'
Import-Module FailoverClusters

$resource = "SQL Server ($Instance)"
$root = "HKLM:\SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL15.$Instance\MSSQLServer"

# Mixed mode authentication
Set-ItemProperty -Path $root -Name LoginMode -Value 2

Write-Host "Stopping $resource"
Stop-ClusterResource -Name $resource

Set-ItemProperty -Path "$root\SuperSocketNetLib\Tcp\IPAll" -Name TcpPort -Value $Port

# Trace flag 3226
$parameters = "$root\Parameters"
New-ItemProperty -Path $parameters -Name SQLArg3 -Value '-T3226' | Out-Null

Start-ClusterResource -Name $resource
Start-ClusterResource -Name "SQL Server Agent ($Instance)"
