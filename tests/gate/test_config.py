"""`failsim.toml`: which file applies, how settings combine, and the errors."""

from __future__ import annotations

import re
from dataclasses import fields
from pathlib import Path

import pytest

from failsim.gate.config import ConfigError, Target, find_config, find_targets
from failsim.gate.settings import Pattern
from failsim.scripts.runbook.procedure import ProcedureOptions
from tests.library import ROOT

SCRIPT = "changes/Set-Port.ps1"
OVERRIDE = "[[overrides]]\nfiles = 'changes'\n"
MANUAL = (ROOT / "sim/docs/reference/configuration.md").read_text(encoding="utf-8")


@pytest.fixture(autouse=True)
def repository(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    for name in (SCRIPT, "changes/sql/a.ps1", "commands/1.txt", "cluster.yaml", "clusters/sql.yaml"):
        Path(name).parent.mkdir(parents=True, exist_ok=True)
        Path(name).touch()


def targets(text: str, file: str = SCRIPT, **given: object) -> list[Target]:
    Path("failsim.toml").write_text(text, encoding="utf-8")
    return find_targets(file, given)


def test_the_examples_in_the_manual_work() -> None:
    first, second = re.findall(r"```toml\n(.*?)```", MANUAL, re.DOTALL)
    assert [(each.name, each.options.arguments) for each in targets(first)] == [
        (f"{SCRIPT}[test]", ("-Port", "8080")),
        (f"{SCRIPT}[production]", ("-Port", "443")),
    ]
    (sql,) = targets(first, "changes/sql/a.ps1")
    assert (sql.cluster, sql.options.on, sql.strict) == ("clusters/sql.yaml", "SQL02", True)
    assert sql.sources["on"] == "failsim.toml:10:6"
    config = find_config(Path())
    assert config.includes("commands/1.txt")
    assert config.excludes("x/build/a.ps1")
    assert not config.excludes(SCRIPT)
    assert [each.name for each in targets(second)] == [f"{SCRIPT}[-Port 8080]", f"{SCRIPT}[-Port 443 -Restart]"]


def test_every_option_has_a_documented_key() -> None:
    rows = dict(re.findall(r"^\| `([\w-]+)` \| `(.*)` \|$", MANUAL, re.MULTILINE))
    seed = rows.pop("seed")
    (checked,) = targets("\n".join(f"{key} = {value}" for key, value in rows.items()))
    (seeded,) = targets(f"seed = {seed}")
    assert {*checked.sources, *seeded.sources} >= {each.name for each in fields(ProcedureOptions)}
    assert (checked.options.within, checked.options.every, seeded.options.seed) == (60_000_000, True, 7)


def test_the_nearest_file_applies_from_any_folder(monkeypatch: pytest.MonkeyPatch) -> None:
    targets(r"cluster = 'clusters\sql.yaml'")
    Path("changes/sql/failsim.toml").write_text("on = 'B'", encoding="utf-8")
    monkeypatch.chdir("commands")
    assert find_targets(f"../{SCRIPT}")[0].cluster == find_targets("-")[0].cluster == "../clusters/sql.yaml"
    (inner,) = find_targets("../changes/sql/a.ps1")
    assert (inner.cluster, inner.options.on) == (None, "B")


def test_later_settings_win_and_lists_accumulate() -> None:
    text = (
        "cluster = 'absent.yaml'\nstrict = true\ncheck = true\ndisturbed = true\non = 'A'\nharmless = 'a'\n"
        f"env = {{ X = 1, Y = 2 }}\n{OVERRIDE}on = 'B'\narguments = [[1], [2]]\n[overrides.env]\nZ = 3"
    )
    given = {"env": {"x": "9"}, "harmless": ("b",), "arguments": ("3",), "seed": 0}
    (target,) = targets(text, cluster="my.yaml", strict=False, on=None, **given)
    assert (target.name, target.cluster, target.strict) == (SCRIPT, "my.yaml", False)
    assert target.options == ProcedureOptions(
        on="B", env={"Y": "2", "Z": "3", "x": "9"}, harmless=("a", "b"), arguments=("3",), seed=0
    )


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16", "cp1252"])
def test_windows_encodings(encoding: str) -> None:
    Path("failsim.toml").write_bytes('# C:\\x "\r\ncall = "Größe C:\\\\x"\r\n'.encode(encoding))
    assert find_targets(SCRIPT)[0].options.call == "Größe C:\\x"


@pytest.mark.parametrize(
    ("pattern", "matches"),
    [
        *(
            (each, True)
            for each in ("*.PS1", "sql", r".\Changes\sql\\", "changes/**", "**/sql/?.ps1", "c*/**/a.*", ".")
        ),
        *((each, False) for each in ("changes/*.ps1", "./sql", "change", "[a].ps1", "c**/a.ps1")),
    ],
)
def test_patterns(pattern: str, matches: bool) -> None:
    Path(SCRIPT).unlink()
    assert Pattern(pattern).matches("changes/sql/a.ps1") is matches
    assert Pattern(pattern).exists_in(Path.cwd()) is matches


@pytest.mark.parametrize(
    ("text", "error"),
    [
        ("\nclustr = 'x'", "2:1: unknown key 'clustr'; did you mean 'cluster'?"),
        ("any_owner = true", "1:1: unknown key 'any_owner'; did you mean 'any-owner'?"),
        (f"{OVERRIDE}{OVERRIDE}  node = 'A'", "5:3: unknown key 'node'; did you mean 'on'?"),
        ("[[override]]", "1:3: unknown key 'override'; did you mean 'overrides'?"),
        ("overrides = [{files = '*', 'x y'.z = 1.5}]", "1:28: unknown key 'x y'"),
        ("[tool.failsim]", "1:2: unknown table 'tool'"),
        ("format = 'sarif'", "1:1: 'format' is not a setting"),
        ("[overrides]", "1:2: 'overrides' must be a list of tables"),
        ("[[overrides]]\non = 'A'", "1:1: this override applies to no file"),
        (f"{OVERRIDE}exclude = []", "3:1: 'exclude' is not allowed in an override"),
        ("[[overrides]]\nfiles = [\n '*', # all\n 'chnges/*',\n]", "4:2: no file matches 'chnges/*'"),
        ("include = '*.md'", "1:11: no file matches '*.md'"),
        (r"exclude = 'C:\x'", r"1:11: 'C:\x' must be relative"),
        ("strict = 'true'", "1:10: 'strict' must be true or false"),
        ("strict = True", "1:10: invalid TOML: invalid value; put text in quotes"),
        ("call = '''\na\n'''\njobs = true", "4:8: 'jobs' must be a whole number of at least 1"),
        ("within = 1979-05-27 07:32:00.5", "1:10: 'within' must be a time"),
        ("pace = 'soon'", "1:8: pace 'soon': "),
        ("policy = 'overwite'", "1:10: unknown policy 'overwite'; did you mean 'overwrite'?"),
        ("arguments = '-Port 1'", "1:13: 'arguments' must be a list"),
        ("arguments = ['-a', true]", "1:20: each value in 'arguments' must be text"),
        ("harmless = ['a', 'reg']", "1:18: harmless 'reg': failsim simulates"),
        ("[env]\nCOMPUTERNAME = 'A'", "2:1: env 'COMPUTERNAME': always set"),
        ("[env]\ncheck = true", "2:1: the setting 'check' is inside the 'env' table"),
        ("cluster = 'absent.yaml'", "1:11: cluster 'absent.yaml' not found"),
        ("profile = 'nt4'", "1:11: 'profile' requires 'cluster'"),
        ("disturbed = true", "1:13: 'disturbed' requires 'check = true'"),
        ("check = true\nseed = 1", "2:1: 'seed' cannot be used with 'check'"),
        ("env = " + "[" * 2000, "1:1: invalid TOML: the values are nested too deeply"),
    ],
    ids=lambda text: text[:30],
)
def test_errors_have_a_location(text: str, error: str) -> None:
    with pytest.raises(ConfigError) as raised:
        targets(text)
    assert str(raised.value).startswith(f"failsim.toml:{error}")


@pytest.mark.parametrize("path", [r"clusters\sql.yaml", r"changes\new.yaml", r"C:\Users\x", "C:\\", r"\\host\share"])
def test_a_windows_path_in_double_quotes_is_shown_in_single_quotes(path: str) -> None:
    with pytest.raises(ConfigError, match=rf"^failsim.toml:1:11: .* use single quotes: '{re.escape(path)}'$"):
        targets(f'cluster = "{path}"\n')


@pytest.mark.parametrize("pattern", ["*a" * 40 + "b", "**/" * 40 + "b", "**/a*/" * 20 + "b"])
def test_a_pattern_with_many_stars_gets_an_answer(pattern: str) -> None:
    path = "/".join(["a" * 60] * 45)
    assert not Pattern(pattern).matches(path)
    assert Pattern(pattern).matches(f"{path}/b" if "/" in pattern else f"{path}b")


@pytest.mark.parametrize(
    ("text", "problem"),
    [
        ("a" + ".a" * 30_000 + " = 1", "1:1: the key has more than 40 parts"),
        ("[a" + ".a" * 30_000 + "]", "1:1: the key has more than 40 parts"),
        ("strict =\u00a0true", "1:9: invalid TOML: found a no-break space"),
    ],
    ids=["key", "table", "no-break space"],
)
def test_unusual_toml_is_refused_with_its_cause(text: str, problem: str) -> None:
    with pytest.raises(ConfigError, match=problem):
        targets(text)
