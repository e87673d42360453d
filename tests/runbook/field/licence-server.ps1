# lic01 is retired at month end
$new = 'lic02.example'
Stop-ClusterGroup -Name LabLink | Out-Null
$report = foreach ($n in Get-ClusterNode) {
    Invoke-Command -ComputerName $n.Name -ScriptBlock {
        Set-ItemProperty HKLM:\SOFTWARE\Corvane\Licensing -Name Server -Value $using:new
        [pscustomobject]@{ Node = $env:COMPUTERNAME; Server = (gp HKLM:\SOFTWARE\Corvane\Licensing).Server }
    }
}
Start-ClusterGroup -Name LabLink | Out-Null
$report | Format-Table Node, Server
