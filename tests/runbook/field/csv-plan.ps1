$plan = @'
Role;Key;Name;Value
PACS Role;SOFTWARE\Halden\Pacs;Timeout;45
HL7 Role;SOFTWARE\WOW6432Node\Halden\HL7;Ack;0
'@ | ConvertFrom-Csv -Delimiter ';'
foreach ($row in $plan) {
    $node = (Get-ClusterGroup $row.Role).OwnerNode.Name
    $remote = [Microsoft.Win32.RegistryKey]::OpenRemoteBaseKey('LocalMachine', $node)
    $key = $remote.OpenSubKey($row.Key, $true)
    if ($key) { $key.SetValue($row.Name, [int]$row.Value, 'DWord') }
    else { Write-Warning "no $($row.Key) on $node" }
}
