"""A new field of `World` or of one of its parts is copied and fingerprinted, without being listed anywhere."""

import pytest
from msgspec import defstruct
from msgspec.structs import asdict

from failsim.driver.core.mutable import Mutable
from failsim.explore.checker.fingerprint import IGNORED_FIELDS, Fingerprints
from failsim.simulated.run import start_run
from tests.support.builder import fault, nodes

EDIT = {"script": r"Set-ItemProperty HKLM:\SOFTWARE\Shop Port 81; Start-Sleep 60", "shell": "powershell"}
SHOP = nodes("A", "B").checkpoint("Shop", "Till", r"SOFTWARE\Shop", Port=80)
FROZEN_OWNER = SHOP.steps(fault("hang", "A", resource="Till", at="1s"), fault("freeze", "A", at="2s", for_="20s"))
SCRIPT = SHOP.steps(EDIT)

PARTS = ["database", "ticks", "operations", "progress", "checkpoints", "faults", "processes"]


def add_field(part, monkeypatch):
    """Return the part as if its class had one more field, an optional dictionary of lists."""
    kind = type(part)
    extended = defstruct(kind.__name__, [("added", dict[str, list[int]] | None, None)], bases=(kind,), kw_only=True)
    monkeypatch.setitem(IGNORED_FIELDS, extended, IGNORED_FIELDS.get(kind, frozenset()))
    return extended(**asdict(part), added={"A": [1]})


def start_script():
    run = start_run(SCRIPT.load())
    while not run.world.scripts:
        assert run.step()
    return run.world


@pytest.mark.parametrize("name", ["world", "script", *PARTS])
def test_a_new_field_is_copied_and_fingerprinted(name, monkeypatch):
    def get_part(world):
        return world if name == "world" else world.scripts[0] if name == "script" else getattr(world, name)

    world = start_script()
    extended = add_field(get_part(world), monkeypatch)
    if name == "world":
        world = extended
    elif name == "script":
        world.scripts[0] = extended
    else:
        setattr(world, name, extended)

    other, fingerprints = world.copy(), Fingerprints()
    assert fingerprints._part(other) == fingerprints._part(world)
    get_part(other).added["A"].append(2)
    assert extended.added == {"A": [1]}
    assert fingerprints._part(other) != fingerprints._part(world)


def test_every_part_is_tested():
    parts = {name for name, value in asdict(start_script()).items() if isinstance(value, Mutable)}
    assert parts == {*PARTS, "recorder"}  # the judge's state key stands for the recorder


def test_every_ignored_field_exists():
    for kind, names in IGNORED_FIELDS.items():
        assert [name for name in names if not hasattr(kind, name)] == []


def list_mutable(value):
    """Yield the mutable objects in a value, also those inside tuples."""
    if isinstance(value, dict | list | set | Mutable):
        yield value
    if isinstance(value, Mutable):
        value = [field for name, field in asdict(value).items() if name not in value.SHARED]
    if isinstance(value, dict | list | tuple):
        for item in value.values() if isinstance(value, dict) else value:
            yield from list_mutable(item)


@pytest.mark.parametrize("scenario", [FROZEN_OWNER, SCRIPT], ids=["frozen-owner", "script"])
def test_a_copy_shares_nothing_mutable(scenario):
    run = start_run(scenario.load())
    while run.step():
        own = {id(each) for each in list_mutable(run.world)}
        assert [each for each in list_mutable(run.world.copy()) if id(each) in own] == []
