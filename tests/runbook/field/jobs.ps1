# all nodes at once
$nodes = (Get-ClusterNode).Name
Invoke-Command -ComputerName $nodes -ThrottleLimit 10 -ScriptBlock {
    Set-ItemProperty -Path 'HKLM:\SOFTWARE\Halden\Pacs' -Name Timeout -Value 60
} | Out-Null
