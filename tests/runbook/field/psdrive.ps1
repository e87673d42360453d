New-PSDrive -Name PACS -PSProvider Registry -Root 'HKLM:\SOFTWARE\Halden\Pacs' | Out-Null
# short paths from here on
Set-ItemProperty -Path PACS:\ -Name Timeout -Value 60
Remove-PSDrive PACS
