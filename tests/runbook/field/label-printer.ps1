param([string]$Printer = 'ZEB07')
# WinRM is closed in the warehouse VLAN, hence remote registry
$target = (Get-ClusterResource 'Pick Dispatcher').OwnerNode.Name
$hive = [Microsoft.Win32.RegistryKey]::OpenRemoteBaseKey('LocalMachine', $target)
$key = $hive.OpenSubKey('SYSTEM\CurrentControlSet\Services\PickDisp\Parameters', $true)
if ($key.GetValue('LabelPrinter') -ne $Printer) {
    $key.SetValue('LabelPrinter', $Printer, [Microsoft.Win32.RegistryValueKind]::String)
}
$key.Close()
$hive.Close()
Start-Sleep -Seconds 5
