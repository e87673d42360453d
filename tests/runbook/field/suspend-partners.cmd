@echo off
title Year-end partner freeze
set ROOT=HKLM\SOFTWARE\Tolland\EdiGw\Partners
for %%P in (P100 P200) do call :suspend %%P
cluster group "EDI Group" /moveto:POLLUX /wait
pause
exit /b 0

:suspend
echo Suspending %1
reg add "%ROOT%\%~1" /v Active /t REG_DWORD /d 0 /f >nul || echo FAILED %1
exit /b
