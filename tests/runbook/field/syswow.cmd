@echo off
rem the program is 32-bit, so use the 32-bit tools
%windir%\SysWOW64\reg.exe add HKLM\SOFTWARE\Halden\HL7 /v Listen /t REG_DWORD /d 2576 /f
