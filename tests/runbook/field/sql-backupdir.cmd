@echo off
rem New backup LUN. No cluster.exe on these boxes.
set PS=powershell.exe -NoProfile -Command
set KEY=HKLM\SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL14.WMS\MSSQLServer
reg export "%KEY%" "%TEMP%\wms-before.reg" /y
%PS% "Stop-ClusterGroup 'SQL Server (WMS)'"
reg add "%KEY%" /v BackupDirectory /t REG_SZ /d "U:\Bak" /f
%PS% "Start-ClusterGroup 'SQL Server (WMS)'"
reg query "%KEY%" /v BackupDirectory
