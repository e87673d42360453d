"""The baseline of an audit: a file of accepted findings, so that a nightly job reports only new ones.

Invariant: the file has names and fingerprints, and no registry data. A finding is accepted only while its data is
           unchanged. Gaps in the collected data are not findings, so no baseline accepts them.
Private:   a fingerprint of private data depends on a key that is not in the file, so it cannot confirm a guess. That is
           the collector's key, or for unmasked files the user's. If the entry has another key, or the collector kept
           none, last write times stand for the data. Without those, the finding is not accepted.

The functions take the cluster from `reader.read_unmasked`, because failsim's own masks do not change with the data.
"""

import hashlib
import hmac
import json
from collections.abc import Callable, Iterable
from functools import cache, lru_cache, partial
from pathlib import Path

import msgspec
from msgspec.structs import replace

from failsim.inventory.audit import Audit, Finding, Kind
from failsim.inventory.interpreted import Privacy
from failsim.inventory.model import Cluster, ClusterError, CollectedRegistry, is_same_name
from failsim.inventory.private_key import identify_key, read_key
from failsim.inventory.replicas import list_groups
from failsim.json_types import Frozen
from failsim.registry import EMPTY, KeyPath, as_typed
from failsim.registry.masks import UNLABELED, get_mask, is_from_collector
from failsim.registry.names import is_covered
from failsim.registry.placeholders import MASKED
from failsim.syntax.sequences import distinct, group_pairs

VERSION = 1

ROUNDS = 2_000
"""The iterations of a fingerprint, which are part of the format."""


class Accepted(Frozen, forbid_unknown_fields=True, omit_defaults=True):
    """One finding of a baseline. `value` is None if the finding is about the key itself.

    `key_id`: the private keys of the fingerprint, if any. `written`: the fingerprint with times for the private data.
    """

    key: str
    value: str | None
    kind: Kind
    resource: str
    node: str
    fingerprint: str
    key_id: str = ""
    written: str = ""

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
    fingerprints = _Fingerprints(cluster, creates_key=True)
    current = [fingerprints.make_entry(finding) for finding in audit.findings]
    accepted = [entry for entry in current if entry.fingerprint]
    if old:
        places = {entry.place for entry in current}
        accepted += [entry for entry in old.findings if entry.place not in places and _is_hidden(entry, audit)]
    return Baseline(VERSION, cluster.name, tuple(accepted))


def apply_baseline(audit: Audit, cluster: Cluster, baseline: Baseline) -> Audit:
    """Return the audit with only the findings that are new, or whose data has changed."""
    listed = group_pairs((old.place, old) for old in baseline.findings)
    fingerprints = _Fingerprints(cluster, creates_key=False)

    new = []
    baselined = []
    places = set()
    for finding in audit.findings:
        entry = fingerprints.make_entry(finding)
        places.add(entry.place)
        earlier = listed.get(entry.place, ())
        if not entry.fingerprint:
            new.append(replace(finding, why=f"{finding.why} {_NOT_COMPARABLE}"))
        elif any(fingerprints.is_unchanged(finding, entry, old) for old in earlier):
            baselined.append(finding)
        elif earlier:
            has_other_key = all(old.key_id != entry.key_id for old in earlier)
            new.append(replace(finding, why=f"{finding.why} {_OTHER_KEY if has_other_key else _CHANGED}"))
        else:
            new.append(finding)

    fixed = (str(old) for old in baseline.findings if old.place not in places and not _is_hidden(old, audit))
    return replace(audit, findings=tuple(new), baselined=tuple(baselined), fixed=distinct(fixed))


_NOT_COMPARABLE = "A baseline cannot accept this finding, because later changes to masked data would not be detected."
_CHANGED = "It has changed since the baseline was written."
_OTHER_KEY = (
    "It has changed since the baseline was written, or its data is now masked in another way. If the audit or the "
    "collector now runs with another home folder, as in a CI job, copy .failsim/mask.key there from the original one. "
    "Otherwise, review it, and run --update-baseline."
)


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


_Describe = Callable[[CollectedRegistry, KeyPath, str | None], str | None]
"""Returns a text that changes when a value does, or None if there is none. Without a name, it describes the key."""


class _Fingerprints:
    """Makes and compares the entries of one cluster. The user's key is read only if a finding has unmasked text."""

    def __init__(self, cluster: Cluster, *, creates_key: bool) -> None:
        self._cluster = cluster
        self._privacy = Privacy(cluster.shown)
        self._get_key = cache(lambda: read_key(create=creates_key))

    def make_entry(self, finding: Finding) -> Accepted:
        """The entry for a finding. Its fingerprint is empty if changes to the finding cannot be detected."""
        entry = _identify(finding, self._cluster)
        if MASKED in f"{entry.key}{entry.value}":
            return entry
        key_ids: set[str] = set()
        fingerprint = self._compute(finding, entry, partial(self._describe_with_key, key_ids=key_ids))
        written = self._compute(finding, entry, self._describe_by_time) if key_ids else ""
        return replace(entry, fingerprint=fingerprint, key_id=" ".join(sorted(key_ids)), written=written)

    def is_unchanged(self, finding: Finding, entry: Accepted, old: Accepted) -> bool:
        """Whether a finding, whose entry is `entry`, has the data that `old` accepted."""
        if old.key_id == entry.key_id:
            return old.fingerprint == entry.fingerprint
        if not old.key_id:
            return old.fingerprint == self._compute(finding, entry, _describe_value) != ""
        return old.written == entry.written != ""

    def _compute(self, finding: Finding, entry: Accepted, describe: _Describe) -> str:
        data = list(_list_data(finding, self._cluster, describe))
        return "" if None in data else _fingerprint(json.dumps(data), json.dumps(entry.place))

    def _describe_with_key(
        self, local: CollectedRegistry, key: KeyPath, name: str | None, key_ids: set[str]
    ) -> str | None:
        """Also adds the ID of the private key that it uses to `key_ids`."""
        mask = None if name is None else get_mask(local.tree.value_at(key, name))
        if mask and mask != UNLABELED and is_from_collector(mask) and self._cluster.key_id:
            key_ids.add(self._cluster.key_id)
            return mask
        described = _describe_value(local, key, name)
        if described is None or not self._is_private(local, key, name):
            return described
        key_ids.add(identify_key(self._get_key()))
        return hmac.digest(self._get_key(), described.encode(), "sha256").hex()

    def _describe_by_time(self, local: CollectedRegistry, key: KeyPath, name: str | None) -> str | None:
        return _describe_time(local, key) if self._is_private(local, key, name) else _describe_value(local, key, name)

    def _is_private(self, local: CollectedRegistry, key: KeyPath, name: str | None) -> bool:
        value = None if name is None else local.tree.value_at(key, name)
        return value is not None and self._privacy.is_private(key, name or "", value)


def _identify(finding: Finding, cluster: Cluster) -> Accepted:
    """The entry for a finding, without a fingerprint."""
    # Other kinds name the owner node, or any node but the owner, which changes with every failover.
    node = finding.node if finding.kind in (Kind.EDITED, Kind.DIFFERS) else None
    # A replica's setting belongs to all groups on the instance, and older baselines name none of them.
    is_shared = finding.kind is Kind.UNPROTECTED and any(
        group.name == finding.resource for group in list_groups(cluster)
    )
    resource = "" if is_shared else finding.resource or ""
    return Accepted(as_typed(finding.key), finding.value, finding.kind, resource, node or "", "")


@lru_cache(1 << 14)  # an update makes each entry twice
def _fingerprint(data: str, salt: str) -> str:
    return hashlib.pbkdf2_hmac("sha256", data.encode(), salt.encode(), ROUNDS, 8).hex()


def _list_data(finding: Finding, cluster: Cluster, describe: _Describe) -> Iterable[str | None]:
    """The data that a finding is about; None for a part that cannot be compared between collections."""
    key = finding.key
    if finding.kind in (Kind.MISSING, Kind.SHARED):
        holders = (resource for resource in cluster.resources if is_covered(key, resource.checkpoints))
        yield from sorted(holder.name for holder in holders)
    elif finding.kind in (Kind.EDITED, Kind.DIFFERS):
        owner = next(cluster.host(resource) for resource in cluster.resources if resource.name == finding.resource)
        for node in (str(finding.node), owner):
            yield describe(cluster.registry[node], key, finding.value)
    elif finding.kind is Kind.UNPROTECTED:
        for node, local in sorted(cluster.registry.items()):
            yield from (node, describe(local, key, finding.value))
    else:  # unsettled: every value in and below the key, on every node
        for node, local in sorted(cluster.registry.items()):
            subtrees = dict((local.key(key) or EMPTY).walk())
            for path in sorted(subtrees):
                for name in sorted(name for name, _ in subtrees[path].values):
                    yield from (node, *path, name, describe(local, key.descend(path), name))


def _describe_value(local: CollectedRegistry, key: KeyPath, name: str | None) -> str | None:
    """A `_Describe` that uses no key: the data itself, or for a mask, the last write time."""
    tree = local.key(key)
    if name is None:
        return "no key" if tree is None else "key"

    value = (tree or EMPTY).value(name)
    if value is None:
        return "no value"
    return _describe_time(local, key) if get_mask(value) else f"{int(value.type)}:{value.data.hex()}"


def _describe_time(local: CollectedRegistry, key: KeyPath) -> str | None:
    written = local.written_at(key)
    return None if written is None else written.isoformat()
