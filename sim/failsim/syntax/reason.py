"""Why a command is unresolved or was not reached, as a code with arguments.

A reason is also its own text, because `why` is a released text field. Decisions read its data, never that text.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from failsim.syntax.reason_wording import REMEDIES, WORDINGS

CallPath = tuple[tuple[int, int], ...]
"""The source's identity and the point of each call that leads to a command and did not run, the innermost first."""


class Reason(str):
    """A reason, and what the user can do about it (`remedy`).

    `kind`: its key in `WORDINGS`; empty for a message that only one place writes. `code`: as in `Entry`.
    """

    remedy: str
    code: str
    kind: str
    arguments: Mapping[str, Any]

    def __new__(cls, text: str, remedy: str = "", code: str = "") -> Reason:
        reason = super().__new__(cls, text)
        reason.kind = get_kind(text)
        reason.arguments = text.arguments if isinstance(text, Reason) else {}
        reason.remedy = remedy
        reason.code = code or CODES_BY_REMEDY.get(remedy) or reason.kind.partition(".")[0]
        return reason

    @staticmethod
    def of(kind: str, **arguments: object) -> Reason:
        """Return a reason with the wording and the standard remedy of its kind."""
        remedy = REMEDIES.get(kind, "").format_map(arguments)
        reason = Reason(WORDINGS[kind].format_map(arguments), remedy, kind.partition(".")[0])
        reason.kind = kind
        reason.arguments = arguments
        return reason


class HarmlessOffer(str):
    """A remedy that offers to declare a command harmless.

    `program`: the name for `--harmless`; empty if it offers a comment. `is_alone`: it offers nothing else.
    """

    program: str
    is_alone: bool

    def __new__(cls, text: str, program: str = "", is_alone: bool = True) -> HarmlessOffer:
        offer = super().__new__(cls, text)
        offer.program = program
        offer.is_alone = is_alone
        return offer

    def among(self, *choices: str) -> HarmlessOffer:
        """Return a remedy that lists several choices, one of which is this offer."""
        return HarmlessOffer("; ".join(choices), self.program, is_alone=False)


STANDARD_REMEDIES = {code: REMEDIES[code] for code in ("file-not-supplied", "unknown-name", "no-target")}
"""The remedies that give a reason its code, unless it has another."""
CODES_BY_REMEDY = {remedy: code for code, remedy in STANDARD_REMEDIES.items()}


def get_kind(why: str) -> str:
    """Return the kind; empty if there is none."""
    return why.kind if isinstance(why, Reason) else ""


def is_race(why: str) -> bool:
    """Whether a command was simulated, but only in one of the orders in which it may run."""
    return get_kind(why) in ("race.background", "race.parallel")


def get_argument(why: str, name: str) -> Any:
    """Return an argument of a reason, or of the reason that is its `cause`; None if there is no such argument."""
    if not isinstance(why, Reason):
        return None
    return why.arguments[name] if name in why.arguments else get_argument(why.arguments.get("cause", ""), name)


def get_uses(why: str) -> Mapping[CallPath, str]:
    """Return the reason for each call of a function that did not run. Any other reason has the empty path."""
    return get_argument(why, "uses") or {(): why}


def with_arguments(why: str, **arguments: object) -> Reason:
    """Return the reason with more data, and the same text."""
    reason = Reason(why, why.remedy, why.code) if isinstance(why, Reason) else Reason(why)
    reason.arguments = {**reason.arguments, **arguments}
    return reason


def as_variant(why: str, variant: str) -> str:
    """Return the reason as it is worded in a certain place, if it has a wording for that place."""
    kind = f"{get_kind(why)}:{variant}"
    if not isinstance(why, Reason) or kind not in WORDINGS:
        return why
    return Reason(Reason.of(kind, **why.arguments), why.remedy, why.code)


def unsupported(what: str, rest: str = "") -> Reason:
    """The reason for something that failsim does not simulate. `rest` continues the sentence."""
    return Reason.of("not-simulated", what=what, rest=rest)


def endless(why: str) -> Reason:
    """Mark the reason for which failsim stops following a loop or a wait."""
    return with_arguments(why, endless=True)


def refused(what: str, rest: str = "") -> Reason:
    """The reason for a valid command or option that failsim rejects. `rest` continues the sentence."""
    return Reason.of("not-simulated.refused", what=what, rest=rest)


def depends_on_unsupported(what: str, rest: str = "") -> Reason:
    """The reason for a value that comes from something that failsim does not simulate."""
    return Reason.of("unknown-value.not-simulated", what=what, rest=rest)
