@echo off
:: VAN provider migration
setlocal
set "GRP=EDI Group"
set "LOG=%TEMP%\%~n0.log"
echo %DATE% %TIME% start >>"%LOG%"
cluster group "%GRP%" /offline /wait:90 >>"%LOG%" 2>&1
if errorlevel 1 goto failed
reg add HKLM\SOFTWARE\Tolland\EdiGw /v VanHost /t REG_SZ /d van2.example /f >>"%LOG%"
cluster group "%GRP%" /online /wait:90 >>"%LOG%" 2>&1
goto :eof
:failed
echo Group did not stop, see %LOG%
exit /b 1
