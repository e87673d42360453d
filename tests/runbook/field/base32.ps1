$node = 'MED3'
$base = [Microsoft.Win32.RegistryKey]::OpenRemoteBaseKey('LocalMachine', $node, 'Registry32')
$key  = $base.OpenSubKey('SOFTWARE\Halden\HL7', $true)
Write-Host "was: $($key.GetValue('Charset'))"
$key.SetValue('Charset', 'utf-8')
$key.Close()
