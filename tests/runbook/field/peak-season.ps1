# Peak profile. Stage on the spare (WH-C), then swing the role over: only one outage.
$settings = [ordered]@{
    WaveSize    = 300
    PollSeconds = 5
}
$path = 'HKLM:\SYSTEM\CurrentControlSet\Services\PickDisp\Parameters'
$settings.GetEnumerator() | ForEach-Object {
    Set-ItemProperty -Path $path -Name $_.Key -Value $_.Value
    "{0,-14} -> {1}" -f $_.Key, $_.Value
}
Move-ClusterGroup Picking -Node $env:COMPUTERNAME | Format-Table -AutoSize
