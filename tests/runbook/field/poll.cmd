@echo off
setlocal
for /f "usebackq delims=" %%O in (`powershell -NoProfile -Command "(Get-ClusterGroup Picking).OwnerNode.Name"`) do set OWNER=%%O
if not defined OWNER exit /b 1
echo Picking is on %OWNER%
reg add "\\%OWNER%\HKLM\SYSTEM\CurrentControlSet\Services\PickDisp\Parameters" /v PollSeconds /t REG_DWORD /d 0x1e /f
timeout /t 10 /nobreak >nul
echo Done.
