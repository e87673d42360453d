@echo off
reg save HKLM\SOFTWARE\Quill\Dispatch\Map %TEMP%\map.hiv /y
reg add HKLM\SOFTWARE\Quill\Dispatch\Map /v Zoom /t REG_DWORD /d 9 /f
reg restore HKLM\SOFTWARE\Quill\Dispatch\Map %TEMP%\map.hiv
