"""The reason and hint for an unknown program, which depend on whether an edit would be lost where it runs."""

from msgspec.structs import replace

from failsim.cluster.records import State
from failsim.commands.reasons import DECLARE_KEY, REWRITE_EDIT
from failsim.driver.core.world import World
from failsim.history.account import EXPOSED
from failsim.registry import as_typed
from failsim.scenario.script_loader import can_declare_writes
from failsim.scenario.script_protocol import Skipped
from failsim.syntax import lazy_re as re
from failsim.syntax.quoting import quote_argument
from failsim.syntax.reason import HarmlessOffer, Reason

_CONFIGURES = re.compile(r"setup|install|upgrade|patch|\bmsi|\.ms[ip]\b|\breg|HKLM|config|setting|\bset\b", re.I)
"""Words that suggest a change of settings, as in `setup.exe /quiet` or `appcmd set config`."""
_SQL_PATCH = re.compile_nocase(r"""\s/Action=["']?(?:Remove)?Patch\b""")
"""A SQL Server update, which belongs on a passive node first (KB 958734)."""
_WRAPPED = re.compile_nocase(r"REG_(?:\w*SZ|[DQ]WORD|BINARY|NONE)\b|/\w+(?=[\s:=]|$)")
"""A registry type or a switch, as in `REG_DWORD /d 1` or `/f`, but not `/bin/sh`. No command starts with one."""
_CONTROLS = {
    sign + verb for verb in ("stop", "restart", "remove", "uninstall", "offline") for sign in ("", "-", "--", "/")
}
"""Arguments that stop or remove something, such as `stop` and `/restart`."""


def advise_on_program(world: World, asked: Skipped, script: str) -> Skipped:
    """Return the skipped command with a more specific reason and hint, if there is one.

    Offer `--writes` for a command that could be declared harmless; only that, if declaring it would hide a loss.
    """
    offer = asked.remedy if isinstance(asked.remedy, HarmlessOffer) else None
    if offer is None and asked.remedy != DECLARE_KEY:
        return asked

    # Typing mistakes that only look like a program.
    if start := _WRAPPED.match(asked.text):
        why = f"{start[0]} is not a command, so this line seems to be the end of a wrapped line"
        return replace(asked, why=why, remedy="join this line to the command above it")
    if asked.text.isidentifier() and re.search_nocase(rf"\${asked.text}\s*=", script):
        why = f"{asked.text} has no $ sign, so PowerShell runs it as a command"
        return replace(asked, why=why, remedy=f"did you mean the variable ${asked.text}?")

    can_declare = can_declare_writes(asked)
    arguments = {word.strip("'\"").lower() for word in asked.text.split()[1:]}
    node = asked.node
    if not can_declare:  # the command may run on a node that it names
        node = next((name for name in world.plan.nodes if name.lower() in arguments), node)

    # Guess whose settings the program changes: preferably those of a stopped resource, then of one on this node.
    cluster = world.cluster
    keys = {name: as_typed(listed[0].key) for name in cluster.resources if (listed := world.list_checkpoints(name))}
    stopped = [name for name in keys if not cluster.resources[name].is_running]
    mentioned = [name for name in keys if name.lower() in script.lower()] or list(keys)
    owned = [name for name in mentioned if cluster.owner(name) == node]
    # A resource that has been offline from the start is the least likely one, unless the script names it.
    idle = {name for name in stopped if not world.plan.resources[name].online}
    stopped.sort(key=lambda name: (name in idle, name not in mentioned))
    resource = next(iter(stopped or owned or mentioned), "")
    declare = _suggest_declaration(offer, keys.get(resource, r"HKLM\SOFTWARE\..."))

    is_on_passive_node = node in world.plan.nodes and mentioned and not owned
    # A change could be lost here. Say so, and do not offer to declare the program harmless.
    if stopped or (is_on_passive_node and not _SQL_PATCH.search(asked.text)):
        state = f"{node} does not own {resource}"
        where = f"on {cluster.owner(resource)}"
        if stopped:
            state = f"{resource} is not online"
            where = f"while {resource} is online" if resource in idle else f"before {resource} is stopped"
        kind = "exposed.stopped" if stopped and cluster.state_of(resource) is State.ONLINE else "exposed.offline"
        why = Reason.of(kind, cause=asked.why.removesuffix("."), state=state, resource=resource)
        remedy = f"if this command changes the settings of {resource}, run it {where}"
        if can_declare:
            remedy += f". To simulate that change, {declare}"
        return replace(asked, why=why, remedy=remedy, code=EXPOSED)
    return _advise_by_text(world, asked, script, arguments, declare)


def _suggest_declaration(offer: HarmlessOffer | None, key: str) -> str:
    """Say how to declare that the program writes to this key."""
    if offer and offer.program:
        writes = quote_argument(f"{offer.program}={key}")
        return f"name the key, as in --writes {writes}"
    return f"name the key in a comment above it, as in 'failsim: writes {key}'"


def _advise_by_text(world: World, asked: Skipped, script: str, arguments: set[str], declare: str) -> Skipped:
    """Choose the hint by what the command seems to do, if neither its place nor its time suggests a loss."""
    for resource in world.plan.resources:
        if arguments & {resource.lower(), world.plan.service_name(resource).lower()} and arguments & _CONTROLS:
            why = Reason.of("exposed.controls", cause=asked.why, resource=resource)
            return replace(asked, why=why, remedy=REWRITE_EDIT, code=EXPOSED)

    offer = asked.remedy
    text = asked.text.lower()
    if not isinstance(offer, HarmlessOffer):
        return asked if can_declare_writes(asked) else replace(asked, remedy=REWRITE_EDIT)
    if not offer.is_alone or not can_declare_writes(asked) or text.startswith(("get-", "test-", "write-")):
        return asked

    # All calls of a program get the same hint, so that it is printed once.
    words = text.split()
    program = words[: 2 if words[:1] in (["exec"], ["execute"]) else 1]  # EXEC and its procedure
    calls = [line for line in script.splitlines() if line.lower().split()[: len(program)] == program]
    if any(map(_CONFIGURES.search, (asked.text, *calls))):
        return replace(asked, remedy=offer.among(f"if this command writes to the registry, {declare}", offer))
    return replace(asked, remedy=offer.among(offer, f"if it writes to the registry, {declare}"))
