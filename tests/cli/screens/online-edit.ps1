Set-ItemProperty HKLM:\SOFTWARE\Acme\Db Port 1500
