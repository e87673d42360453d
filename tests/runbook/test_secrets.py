"""The data of an argument or variable with a secret name is masked, and that changes no result into a pass."""

import json

import pytest

import failsim
from failsim.scripts.secret_inputs import SecretMasker
from tests.support.builder import do, nodes

KEY = r"HKLM:\SOFTWARE\Shop"
REG = r"HKLM\SOFTWARE\Shop"
CLUSTER = nodes("A", "B", release=2022).checkpoint("Shop", "Till", r"SOFTWARE\Shop", Port=80)
SHOP = CLUSTER.load()
PLUM = "Plum-41"
SET = f"Set-ItemProperty {KEY} Port 81"
LOSE = f"Stop-ClusterResource Till; {SET}; Start-ClusterResource Till"
ADD = f"reg add {REG} /v Port /t REG_DWORD /d 81 /f"
LOSE_IN_BATCH = f"(\ncluster res Till /offline /wait\n{ADD}\ncluster res Till /online /wait\n) else ({ADD})"


@pytest.mark.parametrize(
    ("shell", "text"),
    [
        ("powershell", "$Password = '§'"),
        ("powershell", "$dbPw = 'it''s $x §'"),
        ("powershell", 'param([string]$ApiKey = "§`$")'),
        ("powershell", "$env:GITHUB_TOKEN='§'; $c = @{ User = 'sa'; Pass = '§' }; $c.PasswordOld = '§2'"),
        ("powershell", "$any = ConvertTo-SecureString -AsPlainText '§' -Force"),
        ("powershell", "Connect-Shop -User sa -Password § -ClientSecret:'§'"),
        ("powershell", "sqlcmd -U sa -P § -Q 'SELECT 1'; tool.exe /password:§ --api-key §"),
        ("powershell", '$cs = "Server=$name;Pwd=§;"; $q = "ALTER LOGIN a WITH PASSWORD = N\'§\'"'),
        ("powershell", "# Don't use: $Password = '§'\n<# -Token § #>"),
        ("powershell", '$Password = "§$"; $Token = ("$$§"); Use-It -Password §$ -Token `\n §'),
        ("powershell", "@{ 'User' = $u; 'Password' = '§' }; $c['Token'] = '§'; ${Secret} = [string]'§'"),
        ("powershell", "ConvertTo-SecureString -String § -AsPlainText; sqlcmd -U sa -P§ -b"),
        ("powershell", 'setup.exe /SAPWD=§ /token:"§" --password=§ DB_PASS=§; sc.exe config Shop password= §'),
        ("cmd", "sqlcmd -U sa -P§ -b"),
        ("commands", "Don't wait\n$Password = '§'\nset TOKEN=a §\nIt's done"),
        ("cmd", 'set PASSWORD=§ & set "DB_PASS=§ & more" & set TOKEN="§"'),
        ("cmd", "if 1==1 (set secret=§^&1%%)"),
        ("cmd", 'sc config Shop obj= svc password= §\nsqlcmd -U sa -P "§"\ntool /token:§'),
        ("cmd", 'set "CS=Server=a;Pwd=§;"'),
        ("tsql", "DECLARE @pwd nvarchar(50) = N'§'; ALTER LOGIN a WITH PASSWORD = '§'\n:setvar SaPassword \"§\""),
        ("commands", "PS C:\\> $Password = '§'\nC:\\> set TOKEN=§"),
    ],
)
def test_a_secret_is_masked_and_restored(shell, text):
    text = text.replace("§", PLUM)
    masker = SecretMasker()
    masked = masker.mask_text(text, shell)
    assert PLUM not in masked
    assert masker.restore(masked) == text
    assert SecretMasker().mask_text(masked, shell) == masked


@pytest.mark.parametrize(
    ("shell", "text"),
    [
        ("powershell", "$Key = 'HKLM:\\A'; $TokenFile = 'a.txt'; $Bypass = 'x'; $PasswordLength = '12'; $Pass = 'yes'"),
        ("powershell", '$Password = Get-Secret; $Token = "$(Stop-Service A)"; Use-It -Password $p -Token (Get-It)'),
        ("powershell", "Write-Host 'Password = ' + $x + 'more'; $line -match 'Password=(.*)'; mkdir -P folder"),
        ("powershell", '$Password=Get-It; @{ Token=Get-It; Pin=Get-It }; $Token = "a$b"; Use-It -Pin a$b'),
        ("powershell", "Start-Process sqlcmd -PassThru; sqlcmd -i a.sql | Out-File -Path $log"),
        ("cmd", 'set "PASSWORD=%~1"\nset TOKEN=!OTHER!\nset /a pass=pass+1\nif pass==x echo\nset USE_TOKEN=1'),
        ("tsql", "ALTER LOGIN a WITH PASSWORD = '$(SaPassword)'; PRINT 'password = ' + @x + 'more'"),
    ],
)
def test_code_and_other_data_are_not_masked(shell, text):
    assert SecretMasker().mask_text(text, shell) == text


WRITE = f"Stop-ClusterResource Till\nSet-ItemProperty {KEY} Login $Password\nStart-ClusterResource Till\n"
WRITE_IN_BATCH = (
    f"cluster res Till /offline /wait\nreg add {REG} /v Login /d %PASSWORD% /f\ncluster res Till /online /wait\n"
)
INPUTS = [
    ("param($Password)\n", {"arguments": ["-Password", PLUM]}),
    ("param([string]$Password)\n", {"arguments": [f"-passw:{PLUM}"]}),
    ("param($Port, [switch]$Force, $Password)\n", {"arguments": ["-Force", "80", PLUM]}),
    ("param($Port, $Password)\n", {"arguments": [PLUM, "-Port", "80"]}),
    ("param($Port, [Parameter(Position = 0)]$Password)\n", {"arguments": [PLUM]}),
    ("$Password = $env:TOKEN\n", {"env": {"TOKEN": PLUM}}),
    (f"$Password = '{PLUM}'\n", {}),
    ('set "PASSWORD=%~2"\n', {"arguments": ["A", PLUM]}),
    ("set X=%2\nset PASSWORD=%X%\n", {"arguments": ["/password", PLUM]}),
    ("rem\n", {"env": {"PASSWORD": PLUM}}),
    (f"set PASSWORD={PLUM}\n", {}),
]


def check(head, powershell, batch, **options):
    is_batch = head.startswith(("set", "rem"))
    text = head + (batch if is_batch else powershell)
    return failsim.check_procedure("a.cmd" if is_batch else "a.ps1", SHOP, text=text, **options)


@pytest.mark.parametrize(("head", "inputs"), INPUTS)
def test_a_lost_secret_is_in_no_report_and_the_fix_keeps_its_text(head, inputs):
    result = check(head, WRITE, WRITE_IN_BATCH, fix=True, **inputs)
    assert result.passed is False
    assert "Login = (masked) is deleted" in result.findings()[0].message
    assert PLUM not in json.dumps(result.to_json()) + result.to_html() + repr(result.verdict.history)
    assert result.fix.verdict.passed
    assert head in result.fix.text
    assert "masked" not in result.fix.text


@pytest.mark.parametrize(("head", "inputs"), INPUTS)
def test_a_condition_on_a_secret_is_tried_both_ways(head, inputs):
    scripts = (
        f"if ($Password -like 'Plum*') {{ {LOSE} }} else {{ {SET} }}",
        f'if "%PASSWORD:~0,1%"=="P" {LOSE_IN_BATCH}',
    )
    assert check(head, *scripts, show="*", **inputs).passed is False
    result = check(head, *scripts, **inputs)
    assert result.passed is not True
    assert "--show" in json.dumps(result.to_json())


@pytest.mark.parametrize(
    "test",
    [
        "$Password.Length -eq 7",
        "($Password -split '-').Count -eq 2",
        "$Password.ToCharArray().Count -eq 7",
        "([char[]]$Password).Count -eq 7",
        "-not ($Password -replace 'Plum-41')",
        "@{'Plum-41' = 1}[$Password]",
        "@{'Plum-41' = 1}.ContainsKey($Password)",
        "[string]::Equals($Password, 'Plum-41')",
        f"(reg add {REG} /v Login /d $Password /f) -and (Get-ItemProperty {KEY}).Login -eq 'Plum-41'",
    ],
)
def test_nothing_that_is_computed_from_a_secret_is_known(test):
    script = f"if ({test}) {{ {LOSE} }} else {{ {SET} }}"
    assert check("param($Password)\n", script, "", arguments=[PLUM], show="password").passed is False
    assert check("param($Password)\n", script, "", arguments=[PLUM]).passed is not True


@pytest.mark.parametrize(
    ("parameter", "test", "arguments"),
    [
        ("[switch]$KeepPassword", "-not $KeepPassword", ["-KeepPassword:$false"]),
        ("[bool]$KeepPassword", "-not $KeepPassword", ["-KeepPassword", "$false"]),
        ("$Password", "-not $Password", ["$null"]),
        ("[string[]]$Token", "$Token.Count -eq 2", ["-Token", f"{PLUM},Pear"]),
    ],
)
def test_masking_keeps_switches_and_arrays(parameter, test, arguments):
    script = f"if ({test}) {{ {LOSE} }} else {{ {SET} }}"
    assert check(f"param({parameter})\n", script, "", arguments=arguments).passed is False


@pytest.mark.parametrize("parameter", ["[int]$Pin", "[ValidateLength(4, 4)]$Pin"])
def test_a_parameter_does_not_reject_a_mask(parameter):
    script = f"function Use-It({parameter}) {{ {LOSE} }}\ntry {{ Use-It -Pin '2345' }} catch {{ {SET} }}"
    assert check("\n", script, "").passed is False


@pytest.mark.parametrize(("head", "inputs"), INPUTS)
def test_a_secret_is_not_empty_and_can_be_passed_on(head, inputs):
    powershell = f'if (-not $Password) {{ {LOSE} }}\nSet-ItemProperty {KEY} Login "sa/$Password"'
    batch = f'if "%PASSWORD%"=="" {LOSE_IN_BATCH}\nreg add {REG} /v Login /d "sa/%PASSWORD%" /f'
    assert check(head, powershell, batch, **inputs).passed is True


def test_a_page_offers_neither_a_masked_script_nor_a_hash_that_confirms_a_guess():
    def render(password):
        text = f"$Password = '{password}'\n{WRITE}".encode()
        return failsim.check_procedure("a.ps1", SHOP, text=text, fix=True).to_html()

    assert render(PLUM) == render("Pear-42")
    assert "Do not run this text" in render(PLUM)
    assert 'data-part="copy">' not in render(PLUM)


def set_login(password):
    return f"$Password = '{password}'; Set-ItemProperty {KEY} Login $Password"


@pytest.mark.parametrize("kind", ["script", "do"])
@pytest.mark.parametrize(("second", "passed"), [(PLUM, True), ("Pear-42", False)])
def test_the_steps_of_a_scenario_share_their_masks(kind, second, passed):
    steps = {kind: set_login(PLUM)}, "Stop-ClusterResource Till", {kind: set_login(second)}
    result = CLUSTER.steps(*steps, "Start-ClusterResource Till").expect(changes="survive").run()
    assert result.passed is passed
    assert PLUM not in repr(result.history)


@pytest.mark.parametrize(
    "step",
    [do(set_login(PLUM)), {"script": f"set PASSWORD={PLUM}\nreg add {REG} /v Login /d %PASSWORD% /f", "shell": "cmd"}],
)
def test_an_expectation_of_a_masked_secret_is_inconclusive(step):
    result = CLUSTER.steps(step).expect(registry={"A": {REG: {"Login": PLUM}}}).run()
    assert result.passed is None
    assert "rename" in result.unresolved[0].remedy
