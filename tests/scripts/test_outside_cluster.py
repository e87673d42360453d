"""Permissions, certificates, .NET types and services outside the cluster do not block a verdict."""

import pytest

import failsim
from tests.scripts.sampling import with_safe_twins
from tests.support.runs import run_once
from tests.support.short_scripts_with_unknowns import CLUSTER, KEY, run

RULE = "$rule = New-Object Security.AccessControl.FileSystemAccessRule('svc', 'Read', 'Allow')\n"
CERT = "$cert = Get-ChildItem Cert:\\LocalMachine\\My | Select-Object -First 1\n"
X509 = "Security.Cryptography.X509Certificates"
AGENT = "$s = Get-Service WatchAgent -ErrorAction SilentlyContinue\n"

HARMLESS = [
    RULE + "$acl = Get-Acl D:\\a; $acl.SetAccessRuleProtection($true, $false); "
    "$acl.AddAccessRule($rule); Set-Acl D:\\a $acl",
    "Get-Acl D:\\a | Set-Acl D:\\b",
    "$acl = Get-Acl D:\\a; $acl.SetOwner([Security.Principal.NTAccount]'svc'); $acl | Set-Acl",
    "Get-ChildItem D:\\a -Recurse | Set-Acl -AclObject (Get-Acl D:\\a)",
    "Get-ChildItem D:\\a | ForEach-Object { Set-Acl -Path $_.FullName -AclObject (Get-Acl D:\\a) }",
    "$f = Get-Item D:\\a; $acl = $f.GetAccessControl('Access'); $f.SetAccessControl($acl)",
    "[IO.Directory]::SetAccessControl('D:\\a', [Security.AccessControl.DirectorySecurity]::new())",
    "$r = [Security.AccessControl.FileSystemRights]::Read -bor [Security.AccessControl.FileSystemRights]'Write'",
    CERT + RULE + f"$key = [{X509}.RSACertificateExtensions]::GetRSAPrivateKey($cert)\n"
    '$path = "$env:ALLUSERSPROFILE\\Microsoft\\Crypto\\Keys\\$($key.Key.UniqueName)"\n'
    "$acl = Get-Acl -Path $path; $acl.AddAccessRule($rule); Set-Acl -Path $path -AclObject $acl",
    CERT + "$p = Join-Path $env:ProgramData $cert.PrivateKey.Name; Set-Acl $p (Get-Acl $p)",
    CERT
    + "$f = Get-ChildItem $env:ProgramData -Recurse | ? Name -eq $cert.Name; Set-Acl $f.FullName (Get-Acl $f.FullName)",
    CERT + "[IO.File]::WriteAllBytes('D:\\a.cer', $cert.Export('Cert'))",
    CERT + f"$store = [{X509}.X509Store]::new('My', 'LocalMachine'); $store.Open('ReadWrite'); $store.Add($cert)",
    f"$all = New-Object {X509}.X509Certificate2Collection; $all.Import('D:\\a.pfx', 'x', 'PersistKeySet')",
    "Get-ChildItem Cert:\\LocalMachine\\My -DnsName a -ExpiringInDays 3 -Eku b | Remove-Item -DeleteKey",
    "Remove-Item Cert:\\LocalMachine\\My\\AB -DeleteKey",
    "Push-Location Cert:\\LocalMachine\\My; dir -CodeSigningCert | Out-Host; Pop-Location",
    "$aes = [Security.Cryptography.Aes]::Create(); $aes.GenerateKey(); $aes.CreateEncryptor().Dispose()",
    "[Security.Cryptography.ProtectedData]::Protect([Text.Encoding]::UTF8.GetBytes('a'), $null, 'LocalMachine')",
    "[Net.ServicePointManager]::SecurityProtocol = [Net.SecurityProtocolType]::Tls12",
    "[Console]::Title = 'a'; [Console]::Error.WriteLine('b'); [Console]::ReadKey()",
    "$set = [Collections.Generic.HashSet[string]]::new(); [void]$set.Add('a'); $set.Remove('b')",
    "$q = New-Object Collections.Queue; $q.Enqueue(1); Write-Host $q.Dequeue()",
    "$x = 1 -as [Contoso.Thing]; $y = $x -is [Contoso.Thing]; [Contoso.Thing]::Size",
    "$r = New-Object Net.Sockets.UdpClient -Property @{ Ttl = 1 }",
    "net stop w32time; sc.exe start WatchAgent; sc.exe \\\\NODE2 stop WatchAgent",
    AGENT + "if ($s) { Start-Service $s.Name; $s | Restart-Service; Stop-Service -InputObject $s }",
    AGENT + "if ($s.Status -eq 'Running') { $s.Stop(); $s.WaitForStatus('Stopped') }",
]


@pytest.mark.parametrize(("text", "is_safe"), with_safe_twins(HARMLESS))
def test_harmless_code_does_not_block_a_verdict(text, is_safe):
    assert run(f"$ErrorActionPreference = 'Stop'\n{text}\n{'EDIT' if is_safe else 'LOSE'}").passed is is_safe


@pytest.mark.parametrize(
    "text",
    [
        "Set-Acl KEY (Get-Acl KEY)",
        "Get-Acl KEY | Set-Acl",
        "Get-Item KEY | Set-Acl -AclObject (Get-Acl D:\\a)",
        "Set-Location KEY; Set-Acl . (Get-Acl .)",
        "Set-Acl (Read-Host) (Get-Acl D:\\a)",
        "Get-Acl D:\\a | Set-Acl (Read-Host)",
        "Get-Content D:\\keys.txt | Set-Acl -AclObject (Get-Acl D:\\a)",
        "(Get-Item KEY).SetAccessControl([Security.AccessControl.RegistrySecurity]::new())",
        "$q = [Collections.Queue]::new(); $q.Enqueue((Get-Item KEY)); $q.Dequeue().DeleteValue('Port')",
        "[Text.RegularExpressions.Regex]::new('a').Replace('a', { Remove-Item KEY })",
        "[Contoso.Thing]::Apply()",
        "net stop (Read-Host)",
        "net stop lanmanserver",
        "$s = Get-Service Spooler -ComputerName OTHER; $s.Stop()",
    ],
)
def test_code_that_may_reach_the_cluster_stays_inconclusive(text):
    assert run(f"{text}\nEDIT").passed is None


def test_permissions_of_a_key_are_not_offered_as_harmless():
    (skipped,) = run("Set-Acl KEY (Get-Acl KEY)").to_json()["passed_over"]
    assert "harmless" not in skipped["remedy"]


@pytest.mark.parametrize(
    "text",
    [
        "New-Object Contoso.Thing",
        "[Contoso.Thing]::new(1).Go()",
        "'a'.Go()",
        "[Contoso.Thing]::Parse('a')",
        "[type]'Contoso.Thing'",
    ],
)
def test_unsupported_net_code_does_not_throw(text):
    verdict = run(f"try {{\n$x = {text}\nLOSE\n}} catch {{ }}")
    assert ([write.fate for write in verdict.writes], bool(verdict.passed)) == (["lost"], False)


def test_an_answer_about_a_collection_ends_when_it_changes():
    text = "$c = [Collections.Specialized.StringCollection]::new(); if (-not $c) { $c.Add(1); if ($c) { LOSE } }"
    assert run(text).passed is not True


def test_a_resolved_path_names_its_key():
    assert run("$key = Resolve-Path KEY; Set-ItemProperty $key Port 1").passed
    assert run("STOP; Set-ItemProperty (Resolve-Path KEY) Port 1; START").passed is False


@pytest.mark.parametrize(("handler", "passed"), [("echo failed", True), ("cluster res Spooler /offline", None)])
def test_an_unrelated_service_may_fail_to_start_in_a_batch_file(handler, passed):
    text = f"net start w32time\nif errorlevel 1 {handler}\n"
    text += f"reg add HKLM\\{KEY} /v Port /d 1 /f\ncluster res Spooler /online"
    assert run_once(failsim.runbook("change.cmd", CLUSTER, text=text)).passed is passed


@pytest.mark.parametrize("method", ["ToggleAudit", "TOGGLE", "IssueNewKey", "Encrypt", "SetOwner", "ToXml", "getname"])
def test_only_a_reading_verb_is_harmless_on_a_vendors_object(method):
    result = run(f"$c = New-Object Contoso.Thing # failsim: harmless\n$c.{method}()\nEDIT")
    assert result.passed is (True if method in ("ToXml", "getname") else None)
