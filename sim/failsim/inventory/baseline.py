"""The baseline of an audit: a file of accepted findings, so that a nightly job reports only new ones.

Invariant: the file has names and fingerprints, and no registry data. A finding is accepted only while its data is
           unchanged. Gaps in the collected data are not findings, so no baseline accepts them.
Masked:    the collector's hashes differ in every collection. The key's last write time is used instead of masked data.
           Without that time, a change cannot be detected, so the finding is never accepted.
"""

import hashlib
import json
from collections.abc import Iterable
from functools import lru_cache
from pathlib import Path

import msgspec
from msgspec.structs import replace

from failsim.inventory.audit import Audit, Finding, Kind
from failsim.inventory.model import Cluster, ClusterError, CollectedRegistry, get_secret_mask, is_same_name
from failsim.inventory.replicas import list_groups
from failsim.json_types import Frozen
from failsim.registry import EMPTY, KeyPath, as_typed
from failsim.registry.names import is_covered
from failsim.registry.placeholders import MASKED
from failsim.syntax.sequences import distinct

VERSION = 1

ROUNDS = 2_000
"""The work to compute a fingerprint, which slows down attempts to guess the data."""


class Accepted(Frozen, forbid_unknown_fields=True):
    """One finding of a baseline. `value` is None if the finding is about the key itself."""

    key: str
    value: str | None
    kind: Kind
    resource: str
    node: str
    fingerprint: str

    @property
    def place(self) -> tuple[str, ...]:
        """The identity of the finding, which excludes its data."""
        names = (self.key, "" if self.value is None else f":{self.value}", self.kind, self.resource, self.node)
        return tuple(name.upper() for name in names)

    def __str__(self) -> str:
        value = "" if self.value is None else f" : {self.value or '(default)'}"
        node = f" on {self.node}" if self.node else ""
        return f"{self.kind}: {self.key}{value}{node}"


class Baseline(Frozen, forbid_unknown_fields=True):
    """The contents of a baseline file. `failsim_baseline` is the version of the format."""

    failsim_baseline: int
    cluster: str
    findings: tuple[Accepted, ...]

    def encode(self) -> bytes:
        """JSON with one finding on each line, in a fixed order."""
        ordered = sorted(set(self.findings), key=lambda entry: (entry.place, entry.fingerprint))
        lines = ",".join(f"\n    {json.dumps(msgspec.to_builtins(entry))}" for entry in ordered)
        head = f'  "failsim_baseline": {self.failsim_baseline},\n  "cluster": {json.dumps(self.cluster)},\n'
        return f'{{\n{head}  "findings": [{lines}\n  ]\n}}\n'.encode("ascii")


def read_baseline(file: str, cluster: Cluster) -> Baseline:
    """Read the baseline of this cluster. Raises ClusterError."""
    fix = "restore it, or delete it and run with --update-baseline"
    try:
        document = json.loads(Path(file).read_bytes())
        version = document.get("failsim_baseline") if isinstance(document, dict) else None
        baseline = msgspec.convert(document, Baseline) if version == VERSION else None
    except FileNotFoundError:
        raise ClusterError(f"{file}: file not found; to create the baseline, add --update-baseline") from None
    except OSError as error:
        raise ClusterError(f"{file}: cannot be read: {error.strerror}; name a baseline file") from None
    except ValueError, RecursionError, msgspec.ValidationError:
        raise ClusterError(f"{file}: the baseline is damaged, or this is not a baseline; {fix}") from None

    if baseline is None and isinstance(version, int):
        raise ClusterError(f"{file}: baseline version {version} is not supported; upgrade failsim")
    if baseline is None:
        raise ClusterError(f"{file}: this file is not a baseline; name another file")
    if not is_same_name(baseline.cluster, cluster.name):
        names = f"{baseline.cluster!r}, not {cluster.name!r}"
        raise ClusterError(f"{file}: the baseline is for the cluster {names}; use one file for each cluster")
    return baseline


def make_baseline(audit: Audit, cluster: Cluster, old: Baseline | None) -> Baseline:
    """Accept the findings of an audit. Keep the entries of the `old` baseline that this audit could not check."""
    current = [_make_entry(finding, cluster) for finding in audit.findings]
    accepted = [entry for entry in current if entry.fingerprint]
    if old:
        places = {entry.place for entry in current}
        accepted += [entry for entry in old.findings if entry.place not in places and _is_hidden(entry, audit)]
    return Baseline(VERSION, cluster.name, tuple(accepted))


def apply_baseline(audit: Audit, cluster: Cluster, baseline: Baseline) -> Audit:
    """Return the audit with only the findings that are new, or whose data has changed."""
    accepted = {(old.place, old.fingerprint) for old in baseline.findings}
    listed = {old.place for old in baseline.findings}

    new = []
    baselined = []
    places = set()
    for finding in audit.findings:
        entry = _make_entry(finding, cluster)
        places.add(entry.place)
        if not entry.fingerprint:
            new.append(replace(finding, why=f"{finding.why} {_NOT_COMPARABLE}"))
        elif (entry.place, entry.fingerprint) in accepted:
            baselined.append(finding)
        elif entry.place in listed:
            new.append(replace(finding, why=f"{finding.why} It has changed since the baseline was written."))
        else:
            new.append(finding)

    fixed = (str(old) for old in baseline.findings if old.place not in places and not _is_hidden(old, audit))
    return replace(audit, findings=tuple(new), baselined=tuple(baselined), fixed=distinct(fixed))


_NOT_COMPARABLE = "A baseline cannot accept this finding, because later changes to masked data would not be detected."


def _is_hidden(entry: Accepted, audit: Audit) -> bool:
    """Whether the audit would miss this finding if it still existed."""
    if audit.inconclusive:
        return True

    # Outside checkpoints, it is missed unless its key, or one above it, was collected on every possible owner.
    if entry.kind is Kind.UNPROTECTED:
        key = f"{entry.key}\\".upper()
        return all(row.unknown for row in audit.coverage if key.startswith(f"{as_typed(row.key)}\\".upper()))

    # The checkpoints of a resource that is not online are not compared.
    return any(finding.kind is Kind.UNSETTLED and finding.resource == entry.resource for finding in audit.findings)


def _make_entry(finding: Finding, cluster: Cluster) -> Accepted:
    """The entry for a finding. Its fingerprint is empty if changes to the finding cannot be detected."""
    # Other kinds name the owner node, or any node but the owner, which changes with every failover.
    node = finding.node if finding.kind in (Kind.EDITED, Kind.DIFFERS) else None
    # A replica's setting belongs to all groups on the instance, and older baselines name none of them.
    is_shared = finding.kind is Kind.UNPROTECTED and any(
        group.name == finding.resource for group in list_groups(cluster)
    )
    resource = "" if is_shared else finding.resource or ""
    entry = Accepted(as_typed(finding.key), finding.value, finding.kind, resource, node or "", "")

    data = list(_list_data(finding, cluster))
    if None in data or MASKED in f"{entry.key}{entry.value}":
        return entry
    return replace(entry, fingerprint=_fingerprint(json.dumps(data), json.dumps(entry.place)))


@lru_cache(1 << 14)  # an update makes each entry twice
def _fingerprint(data: str, salt: str) -> str:
    return hashlib.pbkdf2_hmac("sha256", data.encode(), salt.encode(), ROUNDS, 8).hex()


def _list_data(finding: Finding, cluster: Cluster) -> Iterable[str | None]:
    """The data that a finding is about; None for a part that cannot be compared between collections."""
    key = finding.key
    if finding.kind in (Kind.MISSING, Kind.SHARED):
        holders = (resource for resource in cluster.resources if is_covered(key, resource.checkpoints))
        yield from sorted(holder.name for holder in holders)
    elif finding.kind in (Kind.EDITED, Kind.DIFFERS):
        owner = next(cluster.host(resource) for resource in cluster.resources if resource.name == finding.resource)
        for node in (str(finding.node), owner):
            yield _describe_value(cluster.registry[node], key, finding.value)
    elif finding.kind is Kind.UNPROTECTED:
        for node, local in sorted(cluster.registry.items()):
            yield from (node, _describe_value(local, key, finding.value))
    else:  # unsettled: every value in and below the key, on every node
        for node, local in sorted(cluster.registry.items()):
            subtrees = dict((local.key(key) or EMPTY).walk())
            for path in sorted(subtrees):
                for name in sorted(name for name, _ in subtrees[path].values):
                    yield from (node, *path, name, _describe_value(local, key.descend(path), name))


def _describe_value(local: CollectedRegistry, key: KeyPath, name: str | None) -> str | None:
    """Return a text that changes when the value does, or None if there is none. Without `name`, describe the key."""
    tree = local.key(key)
    if name is None:
        return "no key" if tree is None else "key"

    value = (tree or EMPTY).value(name)
    if value is None:
        return "no value"
    if get_secret_mask(value) is None:
        return f"{int(value.type)}:{value.data.hex()}"
    written = local.written_at(key)
    return None if written is None else written.isoformat()
