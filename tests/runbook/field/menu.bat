@echo off
title Label speed
if /i "%~1"=="undo" goto undo
if /i "%~1"=="" goto apply
echo usage: %~nx0 [undo]
goto :eof

:apply
for /f "tokens=2*" %%a in ('reg query HKLM\SOFTWARE\Zephyr\Labels /v Speed ^| findstr Speed') do (
  echo old speed: %%b
  echo %%b> "%TEMP%\speed.old"
)
set /a NEW=2*3
reg add HKLM\SOFTWARE\Zephyr\Labels /v Speed /t REG_DWORD /d %NEW% /f
goto :eof

:undo
reg add HKLM\SOFTWARE\Zephyr\Labels /v Speed /t REG_DWORD /d 4 /f
