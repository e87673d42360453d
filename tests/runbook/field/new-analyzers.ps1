$devices = @'
Name,Address
Haem1,192.0.2.31
Coag1,192.0.2.32
'@ | ConvertFrom-Csv

foreach ($d in $devices) {
    $k = "HKLM:\SOFTWARE\Corvane\LabLink\Analyzers\$($d.Name)"
    if (Test-Path $k) { Write-Warning "$($d.Name) exists"; continue }
    New-Item -Path $k | Out-Null
    New-ItemProperty -Path $k -Name Address -Value $d.Address | Out-Null
    New-ItemProperty -Path $k -Name Enabled -Value 1 -PropertyType DWord | Out-Null
}
Start-Sleep 15
Move-ClusterGroup -Name LabLink
