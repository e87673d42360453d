"""The arguments of text filters, and of programs that start others, have the effect that they have on Windows."""

import pytest

import failsim
from failsim.commands.cluster_names import collect_cluster_names
from failsim.scripts.environment import ScriptEnvironment
from failsim.scripts.lowering import predict_requests
from tests.scripts.sampling import with_safe_twins
from tests.support.runs import run_once
from tests.support.two_role_checks import CLUSTER, EDIT, START, STOP, UNDO, check, cluster, shown

ADD = r"reg add HKLM\SOFTWARE\App /f /v"
FILE = "echo one>C:\\a.txt\necho two /x>>C:\\a.txt\n"
UNSAFE, SAFE = f"\n{STOP}\n{UNDO}\n{START}\n", f"\n{UNDO}\n{STOP}\n{START}\n"


def predict(text):
    return predict_requests("cmd", text, ScriptEnvironment(collect_cluster_names(cluster().cluster), "A"))


@pytest.mark.sampled(one_in=2)
@pytest.mark.parametrize(
    ("command", "lines"),
    [
        ('find /c /v "" ^<C:\\a.txt', ["2"]),
        ('find "/x" ^<C:\\a.txt', ["two /x"]),
        ('find /offline "ONE" ^<C:\\a.txt', []),
        ('find /n "one" C:\\a.txt', ["---------- C:\\A.TXT", "[1]one"]),
        ('find /c "o" C:\\a.txt', ["---------- C:\\A.TXT: 2"]),
        ("findstr /n one C:\\a.txt", ["1:one"]),
        ("findstr -v one C:\\a.txt", ["two /x"]),
        ('findstr /ic:"TWO /" C:\\a.txt', ["two /x"]),
        ("findstr /i/v ONE C:\\a.txt", ["two /x"]),
        ("more +1 C:\\a.txt", ["two /x"]),
    ],
)
def test_the_output_of_a_filter(command, lines):
    text = f"""{FILE}for /f "delims=" %%a in ('{command}') do {ADD} "%%a\""""
    result = run_once(failsim.runbook("a.cmd", cluster(), text=text))
    assert [write.value for write in result.writes] == lines


@pytest.mark.parametrize(("switch", "data"), [("/v:on", "1"), ("/v:off", "!X!"), ("/d", "!X!")])
def test_cmd_sets_delayed_expansion(switch, data):
    (request,) = predict(f'cmd {switch} /c "set X=1& {ADD} !X!"')
    assert request.command.text == f"{ADD} {data}"


@pytest.mark.parametrize("nodes", ["A,B", '"A","B"', "A, B"])
def test_wmic_runs_on_every_node(nodes):
    requests = predict(f'wmic /node:{nodes} process call create "{ADD} 1"')
    assert [request.node or "A" for request in requests] == ["A", "B"]


@pytest.mark.parametrize("computer", ["/m B", r"/m \\B", r'-m "\\B"'])
def test_shutdown_finds_its_computer(computer):
    (request,) = predict(f"shutdown /r /t 0 {computer}")
    assert request.command.request.node == "B"


@pytest.mark.parametrize("seconds", ["/t:30", '/t "30"'])
def test_timeout_waits_however_it_is_written(seconds):
    assert predict(f"timeout {seconds}") == predict("timeout 30") != ()


UNKNOWN_SEARCHES = [
    r'reg query "HKLM\SOFTWARE\App\$name" | Select-String Other',
    r"$(reg query HKLM\SOFTWARE\App /v $name | Out-Null; $LASTEXITCODE -ne 0)",
    "cluster res App /status | findstr $name",
    r"'a' | findstr /g:C:\patterns.txt",
    "$(try { $null = Get-DbaDatabase -SqlInstance x -EnableException:$false; -not $? } catch { $false })",
    "cluster res App /priv | findstr /v Level | findstr Mode",
    "$($rows = cluster res App /priv; $null = $rows -match 'Level'; $h = @{}; "
    "foreach ($r in $rows) { $p = -split $r; if ($p.Count -gt 3) { $h[$p[2]] = $p[3] } }; $h.ContainsKey('Mode'))",
    "cluster res App /priv | Where-Object { $_ -notmatch 'Level' } | Select-String Mode",
    "$($rows = cluster res App /priv; $null = $rows -match 'Level'; [regex]::IsMatch(\"$rows\", 'Mode'))",
    "$($rows = cluster res App /priv; $null = $rows -match 'Level'; (-split \"$rows\") -contains 'Mode')",
    "$($rows = cluster res App /priv; $null = $rows -match 'Level'; $rows | ? { $_.Trim().EndsWith('Mode') })",
]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("found", "is_safe"),
    with_safe_twins(UNKNOWN_SEARCHES),
)
def test_a_search_with_an_unknown_result_is_checked_both_ways(found, is_safe):
    listed = CLUSTER.resource("G", "App", parameters={"Level": "high"}).load()
    start = f"{EDIT}\n$name = Get-Content C:\\name.txt -Raw\nif ({found})"
    result = failsim.check_procedure("a.ps1", listed, text=f"{start} {{{SAFE if is_safe else UNSAFE}}}")
    if is_safe:
        assert result.passed is True, shown(result)
    else:
        assert "lost (offline-edit)" in shown(result)


@pytest.mark.slow
def test_alternative_values_of_a_simulated_property_stay_known():
    result = check(EDIT, rf"if ((cluster res App /prop) -match 'PendingTimeout\s+(low|high)') {{{UNSAFE}}}")
    assert result.passed is True, shown(result)


@pytest.mark.parametrize(
    "search",
    [
        "function Test-Row($x) { $x -match 'Mode' }; READ; $found = Test-Row $rows",
        "filter Test-Row { $_ -match 'Mode' }; READ; $found = ($rows | Test-Row) -contains $true",
        "function Test-Row { $script:rows -match 'Mode' }; READ; $found = Test-Row",
        "function Get-Row { READ; $rows }; $found = (Get-Row) -match 'Mode'",
        "$found = cluster res App /priv | findstr -v Level | findstr Mode",
        "$found = cluster res App /priv | findstr /iv Level | findstr Mode",
        "$found = cluster res App /priv | ? { -not ($_ -match 'Level') } | Select-String Mode",
        "READ; $found = $rows | ? { (-split $_)[2] -in 'Mode', 'Other' }",
        "READ; $name = 'Mode'; $found = $rows | ? { (-split $_)[2] -eq $name }",
        "READ; $found = $rows.Where({ $_ -match 'Mode' })",
        "READ; $found = 'Mode' -in ($rows -split ' +')",
        "READ; $kept = @{}; $kept.rows = $rows; $found = $kept.rows -match 'Mode'",
        "$name = 'Level'; READ; $null = $rows -match $name; $name = 'Mode'; $found = $rows -match $name",
    ],
)
def test_a_second_search_may_find_an_unlisted_property(search):
    listed = CLUSTER.resource("G", "App", parameters={"Level": "high"}).load()
    search = search.replace("READ", "$rows = cluster res App /priv; $null = $rows -match 'Level'")
    result = failsim.check_procedure("a.ps1", listed, text=f"{EDIT}\n{search}\nif ($found) {{{UNSAFE}}}")
    assert "lost (offline-edit)" in shown(result)


@pytest.mark.parametrize(("data", "problem"), [('""', "drops an empty"), ("$null", "drops"), (r"'a b\'", "garbles")])
@pytest.mark.parametrize("form", ["{}", "#requires -Version 7.4\nInvoke-Command A {{ {} }}"])
def test_an_argument_that_windows_powershell_loses_is_inconclusive(form, data, problem):
    result = check(form.format(f"{ADD} X /d {data}"))
    assert result.passed is None
    assert f"Windows PowerShell 5.1 {problem}" in shown(result)


@pytest.mark.parametrize("empty", ["''", "$null", "if ($false) { '/reg:64' }"])
@pytest.mark.parametrize(
    "command",
    [
        f"{ADD} X /d 1 $o",
        f"{ADD} X $o $o /d 1",
        r"reg add HKLM\SOFTWARE\App $o /v X /d 1 /f $o",
        r"reg delete HKLM\SOFTWARE\App /v X /f $o",
        "net stop clussvc $o",
        "cluster res App $o /off",
    ],
)
def test_an_empty_optional_argument_is_dropped(command, empty):
    def requests(text):
        environment = ScriptEnvironment(collect_cluster_names(cluster().cluster), "A")
        return [each.command.request for each in predict_requests("powershell", text, environment)]

    assert requests(f"$o = {empty}; {command}") == requests(command.replace(" $o", "")) != []


@pytest.mark.parametrize(
    "command",
    [
        "reg add $o /v X /d 1 /f",
        r"reg delete HKLM\SOFTWARE\App /V $o /f",
        r"reg copy HKLM\SOFTWARE\App $o /f",
        "cluster res $o /off",
        "sc.exe config clussvc start= $o",
    ],
)
def test_an_empty_required_argument_is_inconclusive(command):
    assert check(f"$o = ''; {ADD} X /d 1; {command}").passed is None


@pytest.mark.parametrize(
    "text",
    [
        f"""{ADD} X /d '""'""",
        f'{ADD} X --% /d ""',
        f'#requires -Version 7.3\n{ADD} X /d ""',
        f"""cmd /c '{ADD} X /d ""'""",
    ],
)
def test_an_empty_argument_that_reaches_the_program(text):
    result = check(text)
    assert result.passed is True
    assert 'kept: X = "" ' in shown(result)


@pytest.mark.parametrize(
    ("command", "fails"),
    [
        ("taskkill /f /im AppSvc.exe", True),
        ("taskkill /f /s A /im AppSvc.exe", True),
        ("taskkill /f /s B /im AppSvc.exe", False),
        (r"psexec \\B taskkill /f /im AppSvc.exe", False),
    ],
)
def test_taskkill_fails_a_resource_only_on_its_node(command, fails):
    listed = CLUSTER.resource("G", "App", parameters={"ServiceName": "AppSvc"}).load()
    result = failsim.check_procedure("a.cmd", listed, text=f"{ADD} X /d 1\n{command}")
    assert result.passed is True
    assert ("the process of App ended" in shown(result)) is fails


@pytest.mark.parametrize(
    "command",
    [
        "taskkill /f /im AppSvc.exe /im clussvc.exe",
        """wmic service where "name='AppSvc' or name='clussvc'" call stopservice""",
    ],
)
def test_a_second_target_is_not_ignored(command):
    listed = CLUSTER.resource("G", "App", parameters={"ServiceName": "AppSvc"}).load()
    text = f"{ADD} X /d 1\n{command}"
    assert failsim.check_procedure("a.cmd", listed, text=text).passed is None


@pytest.mark.parametrize(("prompt", "passed"), [("PS C:\\>", None), ("C:\\>", True)])
def test_a_prompt_decides_whether_an_empty_argument_is_dropped(prompt, passed):
    assert failsim.check_procedure("a.txt", cluster(), text=f'{prompt} {ADD} X /d ""').passed is passed


def test_the_comment_of_shutdown_names_no_computer():
    (request,) = predict(r'shutdown /r /c "update from \\B"')
    assert request.command.request.node == "A"


@pytest.mark.parametrize(
    ("before", "condition"),
    [
        (rf"$s = New-PSSession A; icm $s {{ {ADD} X /d 1 }}", "(icm $s { $LASTEXITCODE }) -eq 0"),
        (r"Set-Content C:\step.ps1 'exit 1'; & C:\step.ps1", "-not $?"),
        (r"Start-Process reg 'query HKLM\SOFTWARE\App /v Missing' -Wait", "$?"),
    ],
    ids=["a session keeps its exit code", "a called script exits with a code", "Start-Process only starts"],
)
def test_the_status_of_a_command_decides_the_branch(before, condition):
    assert "lost (offline-edit)" in shown(check(EDIT, before, f"if ({condition}) {{{UNSAFE}}}"))


def test_a_null_argument_is_dropped_by_every_version():
    assert check("#requires -Version 7.4", "$view = $null", f"{ADD} X /d 1 $view").passed is True


@pytest.mark.parametrize(("name", "passed"), [("port", True), ("prot", None), ("script:prot", None)])
def test_using_a_name_that_is_no_variable_of_the_caller_is_inconclusive(name, passed):
    assert check("$port = 81", f"Invoke-Command A {{ {ADD} X /d $using:{name} }}").passed is passed


@pytest.mark.parametrize("line", [f"{ADD} X /d $env:PORT", f"Invoke-Command A {{ {ADD} X /d $using:env:PORT }}"])
def test_an_environment_variable_is_accepted_as_data_with_or_without_using(line):
    assert check(line).passed is True
