@echo off
set F=C:\outbox.reg
> %F% echo REGEDIT4
>>%F% echo.
>>%F% echo [HKEY_LOCAL_MACHINE\SOFTWARE\Tolland\EdiGw]
>>%F% echo "Outbox"="H:\\Out"
cluster . res "EDI Gateway" /offline /wait
start /wait regedit /s %F%
cluster . res "EDI Gateway" /online /wait
rem verbose trace for the first night
reg add HKLM\SOFTWARE\Tolland\EdiGw /v Trace /t REG_DWORD /d 3 /f
ping -n 5 127.0.0.1 >nul
del %F%
