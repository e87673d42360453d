@echo off
rem darker labels, Mr. Olsen, ward 7
set K=SOFTWARE\Zephyr\Labels
echo Standby node first
reg add \\PRT-B\HKLM\%K% /v Darkness /t REG_DWORD /d 15 /f
echo Switching over
cluster group Printing /moveto:PRT-B /wait:120
if errorlevel 1 exit /b %errorlevel%
reg add \\PRT-A\HKLM\%K% /v Darkness /t REG_DWORD /d 15 /f
cluster group Printing /moveto:PRT-A /wait:120
