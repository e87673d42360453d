"""Build clusters and scenarios as data. `tests/README.md` has an example.

Keyword arguments are the keys of a scenario file. Write `for_` and `as_` for `for` and `as`. None omits a key.
Tables of rules share the clusters in `cluster/three_nodes.py`, `driver/small_cluster.py`, `judge/two_nodes.py` and
`design/small_designs.py`, which are made with this builder. The rows of `smoke/` use `smoke/tables.py`.
"""

from __future__ import annotations

from typing import Any

import failsim
from failsim.syntax.yaml_writer import write
from tests.support.runs import run_once

Data = dict[str, Any]


class Draft(Data):
    """A scenario document, which `failsim.run` and `failsim.check` accept as it is.

    No method changes the draft, so tests can share one and each add to it.
    """

    def having(self, **sections: Any) -> Draft:
        """Add top-level keys, such as `until` or `may`. Dictionaries are merged, and other values are replaced."""
        return Draft(_copy(merged(self, _to_keys(sections))))

    def cluster(self, **settings: Any) -> Draft:
        return self.having(cluster=_to_keys(settings))

    def role(self, name: str, **settings: Any) -> Draft:
        return self.cluster(groups={name: _to_keys(settings)})

    def resource(self, role: str, name: str, **settings: Any) -> Draft:
        """Add or change a resource. Its role is added if it is new."""
        return self.role(role, resources={name: _to_keys(settings)})

    def key(self, path: str, on: str = "all", **values: Any) -> Draft:
        """Add registry values. The path may omit `HKLM`."""
        return self.having(registry={on: {"HKLM\\" + path.removeprefix("HKLM\\"): values}})

    def checkpoint(self, role: str, resource: str, path: str, **values: Any) -> Draft:
        """Add a resource with one checkpointed key, which has these values on every node."""
        return self.resource(role, resource, checkpoints=[path.removeprefix("HKLM\\")]).key(path, **values)

    def steps(self, *steps: str | Data) -> Draft:
        """Append steps. A string is a command."""
        added = [do(step) if isinstance(step, str) else step for step in steps]
        return self.having(steps=[*self.get("steps", ()), *added])

    def expect(self, **expectations: Any) -> Draft:
        return self.having(expect=_to_keys(expectations))

    def to_yaml(self) -> str:
        return write(self)

    def load(self) -> failsim.Scenario:
        return failsim.loads(self.to_yaml())

    def run(self, **options: Any) -> failsim.Verdict:
        return run_once(self.load(), **options)


def nodes(*names: str, **settings: Any) -> Draft:
    """Start a draft with these nodes, and other keys of `cluster:`."""
    return Draft().cluster(nodes=list(names), **settings)


def do(command: str, **settings: Any) -> Data:
    return {"do": command, **_to_keys(settings)}


def fault(kind: str, node: str | None = None, **settings: Any) -> Data:
    return _to_keys({"fault": kind, "node": node, **settings})


def wait(duration: str) -> Data:
    return {"wait": duration}


def merged(one: Data, other: Data) -> Data:
    """Merge dictionaries recursively. In a conflict, `other` wins."""
    nested = [key for key in other if isinstance(one.get(key), dict) and isinstance(other[key], dict)]
    return one | other | {key: merged(one[key], other[key]) for key in nested}


def _copy(value: Any) -> Any:
    """Copy nested dictionaries and lists. `deepcopy` takes several times as long."""
    if isinstance(value, dict):
        return {key: _copy(each) for key, each in value.items()}
    return [_copy(each) for each in value] if isinstance(value, list) else value


def _to_keys(arguments: Data) -> Data:
    return {name.removesuffix("_"): value for name, value in arguments.items() if value is not None}
