Measure-Command { Set-ItemProperty HKLM:\SOFTWARE\Halden\Pacs Timeout 60 } | Select-Object TotalSeconds
