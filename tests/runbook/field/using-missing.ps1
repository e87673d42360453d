$key = 'HKLM:\SOFTWARE\Halden\Pacs'
$v = 60
Invoke-Command MED1 {
    Set-ItemProperty -Path $key -Name Timeout -Value $v
}
