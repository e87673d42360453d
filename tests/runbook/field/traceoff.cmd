@echo off
setlocal enabledelayedexpansion
set OK=0
for %%N in (CASTOR POLLUX) do (
    reg add \\%%N\HKLM\SOFTWARE\Tolland\EdiGw /v Trace /t REG_DWORD /d 0 /f
    if !errorlevel! equ 0 set /a OK+=1
)
echo Trace is off on !OK! of 2 nodes.
ping -n 6 localhost >nul
endlocal
