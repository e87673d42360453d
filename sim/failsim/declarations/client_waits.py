"""How long clients can take to find a role that is online again. This is reported, but is not downtime."""

from collections.abc import Iterable, Iterator

from msgspec.structs import replace

from failsim.history.notes import ClientWait, ScenarioNote, make_assumption, make_note, summarize_names
from failsim.syntax.note_wording import Label, NoteParts
from failsim.syntax.sequences import group_by

CLIENT_WAIT = "client-wait"


def describe_wait(wait: ClientWait, roles: str) -> str:
    return f"Clients of {roles} {describe_delay(wait)}. This does not count as downtime."


def describe_delay(wait: ClientWait) -> str:
    seconds = wait["seconds"]
    length = f"{seconds} s" if seconds % 60 or not seconds else f"{seconds // 60} min"
    if wait["cause"] == "old-address":
        return (
            f"can keep the old address for {length} after a move to another subnet "
            "(HostRecordTTL, with RegisterAllProvidersIP 0), plus any DNS replication between sites"
        )
    return (
        "without MultiSubnetFailover=True can try an offline address first, and wait about "
        f"{length} or time out (RegisterAllProvidersIP 1)"
    )


def note_client_wait(wait: ClientWait) -> ScenarioNote:
    """It has the code of an assumption, because a search collects those from all of its runs."""
    return replace(make_assumption(CLIENT_WAIT, describe_wait(wait, wait["role"]), label=Label.NONE), client_wait=wait)


def group_client_waits(notes: Iterable[ScenarioNote]) -> Iterator[ScenarioNote]:
    """Yield one note for all roles whose clients have the same wait, the longest first."""
    all_waits = filter(None, (note.client_wait for note in notes))
    equal = group_by(all_waits, lambda wait: (-wait["seconds"], wait["cause"]))
    for _, waits in sorted(equal.items()):
        roles = summarize_names(sorted({wait["role"] for wait in waits}))
        yield make_note(CLIENT_WAIT, CLIENT_WAIT, NoteParts(Label.NONE, describe_wait(waits[0], roles)))
