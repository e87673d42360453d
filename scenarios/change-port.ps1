# Stops the service, changes two settings, and starts it again. Both changes are lost.
$key = 'HKLM:\SOFTWARE\Contoso\Spooler'
Stop-ClusterResource -Name Spooler
Set-ItemProperty -Path $key -Name Port -Value 8080
Set-ItemProperty -Path $key -Name LogLevel -Value 'Verbose'
Start-ClusterResource -Name Spooler
