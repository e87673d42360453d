@ECHO OFF
REM Auditors want 400 days of interchanges
CLUSTER GROUP "EDI Group" /STATUS | FIND /I "%COMPUTERNAME%" >NUL
IF ERRORLEVEL 1 (
  ECHO This is the passive node.
  EXIT /B 2
)
REG ADD HKLM\SOFTWARE\Tolland\EdiGw /V KeepDays /T REG_DWORD /D 400 /F
PING -n 11 127.0.0.1 >NUL
CLUSTER RES "EDI Gateway" /OFF /WAIT
CLUSTER RES "EDI Gateway" /ON /WAIT
