"""Conditions that scripts test before writing, with answers that were recorded before failsim was run on them.

`yes` and `no` are certain for this cluster on any server. `?` means that the scenario does not determine the answer.
The scripts run on NODE1, where the role is online.
"""

from __future__ import annotations

from tests.support.clusters import PRINT

CLUSTER = (
    PRINT.cluster(profile="wsfc")
    .role("Print", preferred_owners=["NODE1", "NODE2"])
    .resource("Print", "Spooler", type="Generic Service", properties={"ServiceName": "Spooler"})
    .role("Files", preferred_owners=["NODE2", "NODE1"])
    .resource("Files", "Disk")
    .key(r"SOFTWARE\Contoso\S", Mode="fast")
    .key(r"SOFTWARE\Microsoft\Search\Index", Depth=1)
)

NT = r"'HKLM:\SOFTWARE\Microsoft\Windows NT\CurrentVersion'"
RES = "(Get-ClusterResource Spooler)"
GROUP = "(Get-ClusterGroup Print)"
STATES = "Microsoft.FailoverClusters.PowerShell"

_POWERSHELL = rf"""
# the cluster's objects
yes {RES}.State -eq 'Online'
yes {RES}.State -eq 2
yes 2 -eq {RES}.State
yes 'Online' -eq {RES}.State
yes [int]{RES}.State -eq 2
yes {RES}.State.value__ -eq 2
yes {RES}.State -in 2, 129
yes {RES}.State -match '^On'
yes {RES}.State.ToString() -eq 'Online'
yes "$({RES}.State)" -eq 'Online'
yes {RES}.State -eq [{STATES}.ClusterResourceState]::Online
no {RES}.State -eq 3
no {RES}.State -eq 'Offline'
no {RES}.State -ne 2
no {RES}.State -gt 2
yes {GROUP}.State -eq 0
yes {GROUP}.State -eq 'Online'
no {GROUP}.State -eq 1
no {GROUP}.State -ne 0
yes (Get-ClusterNode NODE2).State -eq 0
yes (Get-ClusterNode NODE2).State -eq 'Up'
no (Get-ClusterNode NODE2).State -eq 1
yes (Get-ClusterNode | Where-Object State -eq 0).Count -eq 2
yes (Get-ClusterNode | Where-Object {{ $_.State -eq 'Up' }}).Count -eq 2
no Get-ClusterNode | Where-Object {{ $_.State -ne 'Up' }}
yes @(Get-ClusterResource | Where-Object State -ne 2).Count -eq 0
yes {RES}.OwnerGroup -eq 'Print'
yes {RES}.OwnerGroup.Name -eq 'Print'
yes {RES}.OwnerGroup.State -eq 'Online'
yes {RES}.OwnerNode -eq $env:COMPUTERNAME
yes {RES}.OwnerNode.State -eq 'Up'
yes {RES}.ResourceType -eq 'Generic Service'
yes {GROUP}.OwnerNode.Name -eq 'NODE1'
yes {GROUP}.OwnerNode.State -eq 0
no {GROUP}.OwnerNode.Name -ne $env:COMPUTERNAME
no {RES}.RestartAction -eq 1
yes {RES}.RestartAction -eq 2
no {RES}.RestartPeriod -gt 900000
no {RES}.PendingTimeout -lt 180000
? {RES}.Id -eq 'b6c0f9d0-0d0c-4f5c-8f50-3c7ae8b6a1a0'
? {RES}.Description -like 'managed*'
? {RES}.Cluster -eq 'PRODCLU'
? {RES}.Cluster.Name -like 'PROD*'
? {GROUP}.GroupType -eq 'PrintServer'
? {GROUP}.Id -eq 'b6c0f9d0-0d0c-4f5c-8f50-3c7ae8b6a1a0'
? {GROUP}.AutoFailbackType -eq 1
? {GROUP}.FailoverThreshold -gt 2
? {GROUP}.Cluster.Name -like 'PROD*'
? (Get-ClusterNode NODE1).MajorVersion -ge 10
? (Get-ClusterNode NODE1).BuildNumber -ge 17763
? (Get-ClusterNode NODE1).Description -eq 'primary'
? (Get-Cluster).Name -eq 'PRODCLU'
? (Get-Cluster).Domain -eq 'contoso.com'
? (Get-Cluster).EnableSharedVolumes -eq 'Enabled'
yes Get-ClusterGroup 'Cluster Group'
? (Get-ClusterGroup 'Cluster Group').State -eq 'Online'
? (Get-ClusterGroup 'Cluster Group').OwnerNode.Name -eq $env:COMPUTERNAME
? (Get-ClusterResource 'Cluster Name').State -eq 'Online'
no Get-ClusterGroup 'Mail' -ErrorAction SilentlyContinue
no Get-ClusterResource 'Mail' -ErrorAction SilentlyContinue
no Get-ClusterNode NODE3 -ErrorAction SilentlyContinue
yes (Get-ClusterOwnerNode -Resource Spooler).OwnerNodes -contains 'NODE2'
yes Get-ClusterCheckpoint -ResourceName Spooler
yes (Get-ClusterResource Spooler | Get-ClusterParameter ServiceName).Value -eq 'Spooler'
# services and processes
yes (Get-Service Spooler).Status -eq 'Running'
yes (Get-Service Spooler).Status -eq 4
no (Get-Service Spooler).Status -eq 1
yes (Get-Service Spooler).Status -eq [ServiceProcess.ServiceControllerStatus]::Running
yes (Get-Service ClusSvc).Status -eq 'Running'
no (Get-Service ClusSvc).Status -ne 'Running'
? (Get-Service Spooler).StartType -eq 'Disabled'
? (Get-Service Spooler).CanStop
? (Get-Service W32Time).Status -eq 'Running'
? Get-Service Fabrikam -ErrorAction SilentlyContinue
? Get-Service | Where-Object Name -eq 'Fabrikam'
? (Get-Service Fab*).Count -gt 1
? Get-Process notepad -ErrorAction SilentlyContinue
# the registry
yes Test-Path HKLM:\SOFTWARE\Contoso\S
no Test-Path HKLM:\SOFTWARE\Contoso\T
no Test-Path HKLM:\SOFTWARE\Contoso\S\Sub
? Test-Path HKLM:\SOFTWARE\Fabrikam
? Test-Path HKLM:\SOFTWARE\Microsoft\Fabrikam
? Test-Path HKLM:\SYSTEM\CurrentControlSet\Services\Fabrikam
yes Test-Path HKLM:\SYSTEM\CurrentControlSet\Services\ClusSvc
yes Test-Path HKLM:\SYSTEM\CurrentControlSet\Services\Spooler
yes Test-Path HKLM:\SYSTEM\CurrentControlSet\Services
yes Test-Path HKLM:\SOFTWARE\Microsoft
yes Test-Path HKLM:\SOFTWARE\WOW6432Node
yes Test-Path HKLM:\Cluster
yes Test-Path {NT}
? Test-Path 'HKLM:\SOFTWARE\Microsoft\Windows\CurrentVersion\WindowsUpdate\Auto Update\RebootRequired'
? Test-Path HKCU:\Software\Contoso
? (Get-ItemProperty {NT}).ProductName -like '*2019*'
? (Get-ItemProperty {NT} -Name CurrentBuild).CurrentBuild -ge 17763
? (Get-ItemPropertyValue {NT} -Name ReleaseId) -eq '1809'
? (Get-Item {NT}).GetValue('InstallationType') -eq 'Server Core'
? (Get-ItemProperty HKLM:\SYSTEM\CurrentControlSet\Services\Spooler).Start -eq 4
? (Get-ItemProperty HKLM:\SYSTEM\CurrentControlSet\Control\Lsa).LmCompatibilityLevel -eq 5
? Get-ItemProperty HKLM:\SOFTWARE\Microsoft\Windows\CurrentVersion\Uninstall\* | Where-Object DisplayName -like 'Fab*'
? Get-ChildItem HKLM:\SOFTWARE | Where-Object PSChildName -eq 'Fabrikam'
? (Get-ChildItem HKLM:\SYSTEM\CurrentControlSet\Services).Count -gt 300
yes (Get-ChildItem HKLM:\SOFTWARE\Contoso).PSChildName -contains 'S'
yes (Get-ItemProperty HKLM:\SOFTWARE\Contoso\S).Port -ne $null
yes (Get-ItemProperty HKLM:\SOFTWARE\Contoso\S).Other -eq $null
no Get-ItemProperty HKLM:\SOFTWARE\Contoso\S -Name Other -ErrorAction SilentlyContinue
yes (Get-Item HKLM:\SOFTWARE\Contoso\S).Property -contains 'Mode'
yes (Get-Item HKLM:\SOFTWARE\Contoso\S).GetValue('Mode') -eq 'fast'
yes (Get-ItemProperty HKLM:\SOFTWARE\Contoso\S).PSObject.Properties.Name -contains 'Mode'
yes [Microsoft.Win32.Registry]::GetValue('HKEY_LOCAL_MACHINE\SOFTWARE\Contoso\S', 'Mode', '') -eq 'fast'
? [Microsoft.Win32.Registry]::GetValue('HKEY_LOCAL_MACHINE\SOFTWARE\Fabrikam', 'Mode', '') -eq 'fast'
? [Microsoft.Win32.Registry]::GetValue('HKEY_CURRENT_USER\Software\Fabrikam', 'Mode', '') -eq 'fast'
? [Microsoft.Win32.Registry]::LocalMachine.OpenSubKey('SOFTWARE\Fabrikam') -ne $null
yes [Microsoft.Win32.Registry]::LocalMachine.OpenSubKey('SOFTWARE\Contoso\S') -ne $null
# files
yes Test-Path C:\Windows\System32
yes Test-Path C:\Windows\System32\reg.exe
yes Test-Path $env:windir\System32\drivers\etc\hosts
? Test-Path C:\Windows\fabrikam.ini
? Test-Path C:\Windows\System32\fabrikam.dll
? Test-Path 'C:\Program Files\Fabrikam\app.exe'
? Test-Path D:\
yes Test-Path $env:TEMP
? Test-Path $env:TEMP\port.done
? Test-Path "$PSScriptRoot\port.done"
yes Test-Path $PSScriptRoot
yes Test-Path $PSCommandPath
yes Test-Path $env:ProgramFiles
? Test-Path \\fileserver\share\go.txt
yes Test-Path Env:COMPUTERNAME
no Test-Path Variable:fabrikam
no Test-Path Function:Set-Fabrikam
yes [IO.Directory]::Exists('C:\Windows')
? [IO.Directory]::Exists('D:\Data')
? [IO.File]::Exists('D:\go.txt')
# who and where it is
yes $env:COMPUTERNAME -eq 'NODE1'
yes $env:COMPUTERNAME -like 'node*'
yes [Environment]::MachineName -eq $env:COMPUTERNAME
yes [System.Environment]::MachineName -eq 'NODE1'
yes [Net.Dns]::GetHostName() -eq 'NODE1'
yes (hostname) -eq 'NODE1'
yes [Environment]::Is64BitProcess
yes [Environment]::Is64BitOperatingSystem
yes [IntPtr]::Size -eq 8
no [IntPtr]::Size -eq 4
yes $env:PROCESSOR_ARCHITECTURE -eq 'AMD64'
yes $env:OS -eq 'Windows_NT'
yes [Environment]::OSVersion.Platform -eq 'Win32NT'
yes [Environment]::OSVersion.Version.Major -ge 6
no [Environment]::OSVersion.Version.Major -lt 6
no [Environment]::OSVersion.Version -lt [version]'6.1'
? [Environment]::OSVersion.Version.Major -ge 10
? [Environment]::OSVersion.Version -ge [version]'10.0.17763'
? [Environment]::OSVersion.Version.Build -eq 17763
? [Environment]::ProcessorCount -gt 8
? [Environment]::UserDomainName -eq 'PROD'
? $env:USERDOMAIN -eq 'PROD'
? $env:USERDNSDOMAIN -eq 'prod.contoso.com'
? $env:USERNAME -eq 'svc_deploy'
? $env:APP_STAGE -eq 'production'
? [Environment]::GetEnvironmentVariable('APP_STAGE', 'Machine') -eq 'production'
? (Get-Culture).Name -eq 'de-DE'
? [Threading.Thread]::CurrentThread.CurrentCulture.Name -eq 'de-DE'
? [Fabrikam.Tools.Settings]::Stage -eq 'production'
? [Net.NetworkInformation.IPGlobalProperties]::GetIPGlobalProperties().DomainName -eq 'prod.contoso.com'
? ([Security.Principal.WindowsPrincipal][Security.Principal.WindowsIdentity]::GetCurrent()).IsInRole('Administrators')
? [Security.Principal.WindowsIdentity]::GetCurrent().Name -eq 'PROD\deploy'
? (Get-WmiObject Win32_ComputerSystem).Domain -eq 'prod.contoso.com'
? (Get-CimInstance Win32_OperatingSystem).Caption -like '*2019*'
# the shell
yes $PSVersionTable.PSVersion.Major -ge 3
? $PSVersionTable.PSVersion -ge [version]'5.1'
yes (Get-Variable PSVersionTable).Value.PSVersion.Major -ge 3
yes Get-Variable PSVersionTable -ErrorAction SilentlyContinue
no Get-Variable fabrikam -ErrorAction SilentlyContinue
no $PSVersionTable.CLRVersion.Major -lt 4
? $PSVersionTable.PSEdition -eq 'Desktop'
yes $PSVersionTable.ContainsKey('PSEdition')
? $Host.Name -eq 'ConsoleHost'
yes $Host.Version.Major -ge 3
? $Host.UI.RawUI.WindowSize.Width -gt 100
? $PSCulture -eq 'de-DE'
? $ExecutionContext.SessionState.LanguageMode -eq 'FullLanguage'
yes $args.Count -eq 0
yes $fabrikam -eq $null
yes Get-Module -ListAvailable FailoverClusters
? Get-Module -ListAvailable Fabrikam
yes Get-Command Get-Cluster -ErrorAction SilentlyContinue
yes Get-Command reg.exe -ErrorAction SilentlyContinue
? Get-Command Get-Fabrikam -ErrorAction SilentlyContinue
? Get-Command fabrikam.exe -ErrorAction SilentlyContinue
? (Get-WindowsFeature RSAT-Clustering-PowerShell).Installed
? (Get-ExecutionPolicy) -eq 'Restricted'
? (Get-Random -Maximum 10) -gt 5
? (Get-Date).DayOfWeek -eq 'Saturday'
? Get-PSDrive D -ErrorAction SilentlyContinue
yes Test-Connection NODE2 -Count 1 -Quiet
? Test-Connection fileserver -Count 1 -Quiet
? (Get-NetAdapter).Count -gt 2
? (Get-Content C:\Windows\System32\drivers\etc\hosts) -match 'fabrikam'
? Get-ScheduledTask Fabrikam -ErrorAction SilentlyContinue
# the same in other ways
yes (Get-ClusterResource Spooler | Get-ClusterParameter ServiceName).Value -eq 'Spooler'
yes (Get-ClusterResource Spooler | Get-ClusterOwnerNode).OwnerNodes.Count -eq 2
yes (Get-ClusterGroup Print | Get-ClusterOwnerNode).OwnerNodes[0].Name -eq 'NODE1'
yes (Get-ClusterGroup | Where-Object OwnerNode -eq 'NODE1').Name -contains 'Print'
yes (Get-ClusterGroup | ? {{ $_.OwnerNode -like $env:COMPUTERNAME }}) -ne $null
no (Get-ClusterGroup Files).OwnerNode.Name -eq $env:COMPUTERNAME
no Get-ClusterGroup Fabrikam -ErrorAction SilentlyContinue
no Get-ClusterResource Fabrikam -ErrorAction SilentlyContinue
yes (Get-ClusterResource -Name Spooler).Name
yes (Get-ClusterCheckpoint -ResourceName Spooler).Name -match 'Contoso'
yes Get-ClusterCheckpoint -ResourceName Spooler | Where-Object Name -like '*Contoso*'
? (Get-ClusterNetwork).Count -eq 2
? Get-ClusterLog
? (Get-ClusterSharedVolume).Count -gt 0
yes Test-Path 'HKLM:\SOFTWARE\Contoso'
yes Test-Path Registry::HKEY_LOCAL_MACHINE\SOFTWARE\Contoso\S
yes Test-Path HKLM:\SOFTWARE\Contoso\*
? Test-Path HKLM:\SOFTWARE\Fabrikam*
yes [bool](Get-ItemProperty HKLM:\SOFTWARE\Contoso\S -Name Port -EA 0)
no [bool](Get-ItemProperty HKLM:\SOFTWARE\Contoso\S -Name Nope -EA 0)
? [bool](Get-ItemProperty HKLM:\SOFTWARE\Fabrikam -Name Nope -EA 0)
? (gci HKLM:\SOFTWARE\Microsoft\Windows\CurrentVersion\Uninstall | gp).DisplayName -contains 'Fabrikam'
? (Get-HotFix).HotFixID -contains 'KB1'
? Get-HotFix -Id KB1 -ErrorAction SilentlyContinue
? (Get-Package Fabrikam -EA 0)
? (Get-NetIPAddress).IPAddress -contains '10.0.0.1'
? (Get-NetTCPConnection -LocalPort 80 -EA 0)
? (Resolve-DnsName fileserver -EA 0)
? (Get-ADComputer NODE1).Enabled
? (Get-LocalGroupMember Administrators).Name -contains 'PROD\x'
? (Get-Acl C:\Data).Owner -eq 'x'
? (Get-Item C:\Data\x.txt -EA 0)
? (Get-ChildItem D:\Data -EA 0)
? (Get-ChildItem C:\Windows\*.ini).Count -gt 3
? (Get-Item C:\Windows\System32\kernel32.dll).VersionInfo.FileVersion -like '10.*'
? (Get-Item C:\Windows\System32\reg.exe).Length -gt 5
? (Get-Date -Format yyyyMMdd) -eq '20260101'
? [DateTime]::Now.DayOfWeek -eq 'Sunday'
? (Get-Uptime).Days -gt 5
? (Get-EventLog System -Newest 5 -Source FabSvc -EA 0)
? (Get-WinEvent -FilterHashtable @{{LogName='System';Id=1069}} -EA 0)
? (Invoke-WebRequest http://fileserver/go).StatusCode -eq 200
? (Get-Counter '\Processor(_Total)\% Processor Time').CounterSamples[0].CookedValue -lt 50
? (Get-PSDrive C).Free -gt 1GB
? (Get-Volume D).SizeRemaining -gt 1GB
? (Get-WmiObject Win32_LogicalDisk -Filter "DeviceID='C:'").FreeSpace -gt 1GB
? (New-Object Net.Sockets.TcpClient).Connected
? (New-Object -ComObject Microsoft.Update.SystemInfo).RebootRequired
? (Read-Host 'Which port') -eq '5'
? (Read-Host 'Continue? (y/n)') -eq 'y'
? $env:PATH -like '*Fabrikam*'
? $env:PATH -split ';' -contains 'C:\Fabrikam'
? ($env:USERNAME).StartsWith('svc')
? "$env:USERDOMAIN\$env:USERNAME" -eq 'PROD\x'
? (whoami) -eq 'prod\x'
? (whoami /groups) -match 'PROD'
? (systeminfo) -match '2019'
yes $PSVersionTable.PSVersion -gt '3.0'
? $PSVersionTable['PSVersion'].Major -ge 5
yes [version]$PSVersionTable.PSVersion -ge [version]'3.0'
yes $PSCommandPath
yes $MyInvocation.MyCommand.Name
yes [Environment]::GetEnvironmentVariable('COMPUTERNAME') -eq 'NODE1'
? [Environment]::UserInteractive
? [Environment]::GetFolderPath('Desktop') -like 'D:*'
? [Environment]::CommandLine -match 'x'
? [Diagnostics.Process]::GetProcessesByName('fab').Count -gt 0
? [IO.Directory]::GetFiles('D:\Data').Count -gt 0
? [IO.File]::ReadAllText('D:\go.txt') -eq 'go'
? [IO.DriveInfo]::new('D').IsReady
? (New-Object IO.DriveInfo D).IsReady
? [Net.Dns]::GetHostEntry('fileserver').AddressList.Count
? [Security.Principal.WindowsIdentity]::GetCurrent().User.Value -eq 'S-1'
? [Globalization.CultureInfo]::CurrentCulture.Name -eq 'de-DE'
? [TimeZoneInfo]::Local.Id -eq 'UTC'
? (Get-Date) -gt [datetime]'2026-06-01'
"""

_BATCH = r"""
# files
yes if exist "%~f0"
yes if exist "%~dp0"
? if exist "%~dp0port.done"
? if exist "%TEMP%\port.done"
yes if exist C:\Windows\SysWOW64
yes if exist "%SystemRoot%\System32\reg.exe"
yes if exist "%ProgramFiles(x86)%"
? if exist C:\Windows\fabrikam.ini
? if exist D:\go.txt
? if exist "%ProgramFiles%\Fabrikam\app.exe"
? dir D:\go.txt >nul 2>&1 &&
? dir /b D:\ | find "go.txt" >nul &&
? vol D: >nul 2>&1 &&
# who and where it is
yes if "%COMPUTERNAME%"=="NODE1"
yes if /i "%COMPUTERNAME%"=="node1"
no if not "%COMPUTERNAME%"=="NODE1"
yes hostname | find "NODE1" >nul &&
yes if "%PROCESSOR_ARCHITECTURE%"=="AMD64"
no if defined PROCESSOR_ARCHITEW6432
yes if defined ProgramFiles(x86)
yes if "%OS%"=="Windows_NT"
? if "%USERDOMAIN%"=="PROD"
? if "%USERDNSDOMAIN%"=="PROD.CONTOSO.COM"
? if /i "%USERNAME%"=="svc_deploy"
? if "%APP_STAGE%"=="production"
? if defined APP_STAGE
? if "%LOGONSERVER%"=="\\DC1"
? if %NUMBER_OF_PROCESSORS% GTR 8
? if "%DATE:~0,3%"=="Sat"
? if %RANDOM% GTR 16000
? echo %PATH% | find /i "fabrikam" >nul &&
yes ver | find "Windows" >nul &&
? ver | find "10.0" >nul &&
? ver | findstr /c:"6.1." >nul &&
? systeminfo | find "2019" >nul &&
? wmic os get caption | find "2019" >nul &&
? date /t | find "Sat" >nul &&
? net session >nul 2>&1 &&
? fsutil dirty query C: >nul 2>&1 &&
yes whoami /groups | find "S-1-5-32-544" >nul &&
yes whoami /groups | find "S-1-16-12288" >nul &&
? whoami /groups | find "PROD\Operators" >nul &&
? whoami | find "deploy" >nul &&
# the cluster and its services
yes cluster res Spooler /status | find "Online" >nul &&
no cluster res Spooler /status | find "Offline" >nul &&
yes cluster group Print /status | find "NODE1" >nul &&
yes cluster node NODE2 /status | find "Up" >nul &&
yes sc query Spooler | find "RUNNING" >nul &&
no sc query Spooler | find "STOPPED" >nul &&
yes sc query ClusSvc | find "RUNNING" >nul &&
yes sc query ClusSvc | find "STATE" | find "4" >nul &&
? sc query Fabrikam >nul 2>&1 &&
? sc query Fabrikam | find "RUNNING" >nul &&
? sc qc Spooler | find "DISABLED" >nul &&
? net start | find "Fabrikam Agent" >nul &&
? net start | find "Print Spooler" >nul &&
? tasklist | find "fabrikam.exe" >nul &&
? net use | find "Z:" >nul &&
? net localgroup administrators | find "deploy" >nul &&
? net user deploy >nul 2>&1 &&
? schtasks /query /tn Fabrikam >nul 2>&1 &&
? netstat -an | find ":8080" >nul &&
? where fabrikam >nul 2>&1 &&
? netsh winhttp show proxy | find "Direct" >nul &&
yes ping -n 1 NODE2 >nul &&
? ping -n 1 fileserver >nul &&
# the registry
yes reg query HKLM\SOFTWARE\Contoso\S >nul 2>&1 &&
yes reg query HKLM\SOFTWARE\Contoso\S /v Mode | find "fast" >nul &&
no reg query HKLM\SOFTWARE\Contoso\S /v Other >nul 2>&1 &&
no reg query HKLM\SOFTWARE\Contoso\T >nul 2>&1 &&
? reg query HKLM\SOFTWARE\Fabrikam >nul 2>&1 &&
? reg query HKLM\SYSTEM\CurrentControlSet\Services\Fabrikam >nul 2>&1 &&
yes reg query HKLM\SYSTEM\CurrentControlSet\Services\ClusSvc >nul 2>&1 &&
? reg query "HKLM\SOFTWARE\Microsoft\Windows NT\CurrentVersion" /v ProductName | find "2019" >nul &&
? reg query "HKLM\SOFTWARE\Microsoft\Windows NT\CurrentVersion" /v Fabrikam >nul 2>&1 &&
? reg query HKCU\Software\Fabrikam >nul 2>&1 &&
? reg query HKU\S-1-5-19 >nul 2>&1 &&
# the same in other ways
yes for /f "tokens=3" %%a in ('reg query HKLM\SOFTWARE\Contoso\S /v Mode') do if %%a==fast
? for /f "tokens=3" %%a in ('reg query HKLM\SOFTWARE\Fabrikam /v Port') do if %%a==0x50
yes for /f "tokens=4" %%s in ('sc query Spooler ^| find "STATE"') do if "%%s"=="RUNNING"
? for /f %%i in ('sc query Fabrikam ^| find /c "RUNNING"') do if %%i==0
yes cluster res Spooler | find /i "online" >nul &&
? if exist \\NODE2\c$\go.txt
yes if exist %WINDIR%\Cluster
yes reg query HKLM\Cluster >nul 2>&1 &&
? wmic service where name='W32Time' get state | find "Running" >nul &&
? tasklist /fi "imagename eq spoolsv.exe" | find /i "spoolsv.exe" >nul &&
yes if "%TEMP%"=="%TMP%"
no if "%USERNAME%"==""
yes if not "%USERNAME%"==""
? if not "%USERNAME%"=="SYSTEM"
yes if defined USERNAME
? if "%PATH:Fabrikam=%"=="%PATH%"
? if not "%PATH:Fabrikam=%"=="%PATH%"
? if "%TIME:~0,2%" GEQ "22"
? if %TIME:~0,2% LSS 6
? echo %DATE% | findstr /b "Sat Sun" >nul &&
yes echo %COMPUTERNAME% | findstr /i "node1 node2" >nul &&
no echo %COMPUTERNAME% | findstr /i /x "node2" >nul &&
no echo %COMPUTERNAME%| find /v "NODE1" >nul &&
no echo Pending| find "Online" | find /v "Partial" >nul &&
yes echo.| find /v "Partial" >nul &&
? ipconfig | find "10.1." >nul &&
? ipconfig /all | findstr /c:"prod.contoso.com" >nul &&
? nslookup fileserver >nul 2>&1 &&
? set | find "APP_STAGE" >nul &&
? set APP_ >nul 2>&1 &&
yes set COMPUTERNAME >nul 2>&1 &&
? cd | find "C:" >nul &&
? fc D:\a.txt D:\b.txt >nul &&
? find "go" D:\go.txt >nul &&
? findstr /m "go" D:\*.txt >nul &&
? type D:\go.txt >nul 2>&1 &&
? type "%~dp0none.txt" >nul 2>&1 &&
? type D:\go.txt | find "go" >nul &&
? query session | find "Active" >nul &&
? quser deploy >nul 2>&1 &&
? gpresult /r | find "Prod" >nul &&
? certutil -store My | find "prod" >nul &&
? wevtutil qe System /c:1 | find "1069" >nul &&
? powershell -c "if ((Get-Process x)) { exit 0 } else { exit 1 }" &&
? powershell -c "exit 0" &&
no powershell -c "exit 3" &&
? reg query "HKLM\SOFTWARE\Microsoft\Windows\CurrentVersion\Uninstall" /s | find "Fabrikam" >nul &&
? reg query HKLM\SOFTWARE /f Fabrikam /k >nul &&
? reg query HKLM\SYSTEM\CurrentControlSet\Services\Spooler /v Start | find "0x4" >nul &&
yes reg query HKLM\SYSTEM\CurrentControlSet\Services\Spooler >nul &&
yes reg query HKLM\SOFTWARE\Contoso >nul &&
no reg query HKLM\SOFTWARE\Contoso\S | find "Other" >nul &&
? reg query HKLM\SOFTWARE | find "Fabrikam" >nul &&
? reg compare HKLM\SOFTWARE\Fabrikam HKLM\SOFTWARE\Contoso\S >nul &&
no cluster group Print /status | find "NODE2" >nul &&
yes cluster group Files /status | find "NODE2" >nul &&
? cluster /list >nul &&
? cluster /list | find "PRODCLU" >nul &&
? cluster /ver | find "10.0" >nul &&
? mountvol | find "D:" >nul &&
? fsutil fsinfo drives | find "D:" >nul &&
? diskpart /s x.txt | find "Online" >nul &&
? netstat -an | findstr /r ":80 .*LISTENING" >nul &&
? w32tm /query /status | find "Source" >nul &&
? nltest /dsgetdc:contoso >nul 2>&1 &&
? sc queryex type= service state= all | find "Fabrikam" >nul &&
? net share | find "Deploy" >nul &&
? net view \\fileserver >nul 2>&1 &&
? driverquery | find "fab" >nul &&
? bcdedit | find "Windows" >nul &&
? dism /online /get-features | find "Fail" >nul &&
? fabrikam-check.exe &&
"""


def _read(text: str) -> list[tuple[str, str]]:
    lines = (line.partition(" ") for line in text.strip().splitlines() if not line.startswith("#"))
    return [(answer, question) for answer, _, question in lines]


POWERSHELL, BATCH = _read(_POWERSHELL), _read(_BATCH)
