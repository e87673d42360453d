# start from a clean sheet
$key = 'HKLM:\SOFTWARE\Penrose\Indexer'
$old = Get-ItemProperty $key
New-Item -Path $key -Force | Out-Null
New-ItemProperty -Path $key -Name Threads -Value 8 -PropertyType DWord | Out-Null
