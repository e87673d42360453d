@echo off
psexec \\ALPHA reg add HKLM\SOFTWARE\Quill\Dispatch /v Interval /t REG_DWORD /d 20
