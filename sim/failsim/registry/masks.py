"""Masks: the texts that replace private data, and the options that show that data.

    (masked 1F0C5A7E93B2D648)    from the collector: a keyed hash of the value's path and data
    (masked #12)                 from failsim, for files that have the real data: a serial number
    (masked #12 NODE1)           either kind, for text that contains node names; the label is that of the other text
    (masked)                     from the collector or by hand; it cannot be compared
    __masked_Password__          a secret in a script or its inputs (`failsim.scripts.secret_inputs`)

Invariant: masks with labels are equal only for equal data of one value. A masked value keeps its registry type.
"""

import re
from collections.abc import Iterable

from failsim.registry.tree import KeyTree
from failsim.registry.values import Value
from failsim.syntax.reason import Reason
from failsim.syntax.sequences import distinct

UNLABELED = "(masked)"
_SERIAL = "(masked #"

SECRET_MASK = re.compile(r"__masked\d*_(?P<name>\w+?)__")


def format_secret_mask(name: str, number: int) -> str:
    """`number` counts the different secrets with this name, from 1."""
    word = re.sub(r"[^A-Za-z0-9]+", "_", name).strip("_")
    return f"__masked{number if number > 1 else ''}_{word}__"


def explain_secret(text: str) -> Reason | None:
    """Return the reason for whatever depends on a text that has the mask of a secret; None for any other text."""
    found = SECRET_MASK.search(text) if "__masked" in text else None
    if found is None:
        return None
    name = found["name"]
    remedy = f"add --show {name} to 'failsim runbook', or in a scenario's step, rename {name}"
    return Reason(f"depends on {name}, whose data is masked", remedy)


def format_mask(number: int, nodes: Iterable[str] = ()) -> str:
    return " ".join((f"{_SERIAL}{number}", *nodes)) + ")"


def get_mask(value: object) -> str | None:
    """Return the mask of a registry value, or None if it has none."""
    text = value.placeholder() if isinstance(value, Value) else None
    return text if text and text.startswith("(masked") else None


def is_from_collector(mask: str) -> bool:
    """Whether the real data is missing from the collected files too."""
    return not mask.startswith(_SERIAL)


def has_placeholders(tree: KeyTree) -> bool:
    return any(value.placeholder() for _, key in tree.walk() for _, value in key.values)


def format_shown_names(names: Iterable[str]) -> str:
    """Return the argument of `--show` or `-Show`. A wildcard replaces each character that a shell could change."""
    listed = ",".join(distinct(re.sub(r"[^\w .()-]+", "*", name or "(default)") for name in names))
    return listed if re.fullmatch(r"[\w.,-]+", listed) else f'"{listed}"'


def suggest_show(mask: str, *names: str) -> str:
    """Return how to get the data of the values that have masks of this kind."""
    if is_from_collector(mask):
        return f"collect the cluster again with -Show {format_shown_names(names)}"
    return f"add --show {format_shown_names(names)} to the command that reads the collected files"


def explain_placeholder(name: str, placeholder: str) -> Reason:
    """Return the reason for whatever depends on a value whose data is masked, or was not collected.

    `name` is `*` if it is not known.
    """
    shown = {"": "(default)", "*": "a value"}.get(name, name)
    if placeholder.startswith("(masked"):
        return Reason(f"depends on {shown}, whose data is masked", suggest_show(placeholder, name))
    remedy = "create a cluster file with 'failsim import', and enter the real value there"
    return Reason(f"depends on {shown}, whose data was not collected", remedy)


def explain_placeholders(tree: KeyTree, name: str | None = None) -> Reason | None:
    """Return `explain_placeholder` for the values with this name (None: any) in and below a key, if there are any."""
    values = (
        entry for _, key in tree.walk() for entry in key.values if name is None or entry[0].lower() == name.lower()
    )
    hidden = [(each, text) for each, value in values if (text := value.placeholder())]
    if not hidden:
        return None
    first = explain_placeholder(*hidden[0])
    names = distinct(each for each, _ in hidden)
    if len(names) == 1 or not hidden[0][1].startswith("(masked"):
        return first
    return Reason("depends on registry values whose data is masked", suggest_show(hidden[0][1], *names))
