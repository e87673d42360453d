"""Parser for cluster actions in prose: "take Spooler offline", "fail over to DB2", "right-click it, Stop Role".

A sentence is parsed in four steps. For `Then take Spooler offline on DB1 (two minutes)`:

1. Remove the asides, and rewrite a menu path as a right-click: `Then take Spooler offline on DB1`.
2. Recognize the cluster's names, and drop the filler words: `take Spooler offline on DB1`.
3. Split it into the `verb` (`take`), the roles or resources that it names (`targets`: Spooler), its `nodes` (DB1), and
   the `rest` of its words (`offline on`).
4. Look for a rule for that verb and that rest. Here it gives `Stop-ClusterResource -Name 'Spooler'`.

The rules compare the whole rest, so a sentence matches only if it says nothing else: an unknown word could change its
meaning. Only the rules for resuming a node, for a Windows service and for a checkpoint accept other words. A sentence
with a condition or another time is not a step, except that the rule for resuming a node does not test for one.

A result of None means "not understood". `clause_handlers` then tries other readings, and reports the sentence unless
it is commentary. `about` is always what the earlier text has named, to which `it` and `the role` refer.
"""

from collections.abc import Iterable, Sequence

from msgspec.structs import replace

from failsim.commands.arguments import ClusterNames, find_name
from failsim.files.text import collapse_spaces
from failsim.json_types import Frozen
from failsim.scripts.tickets.entities import (
    Entity,
    Token,
    drop_punctuation,
    select_entities,
    select_first_role,
    select_hosted,
    select_nodes,
    tokenize,
)
from failsim.scripts.tickets.lexicon import list_words, make_word_set
from failsim.scripts.tickets.verbs import find_verbs
from failsim.syntax import lazy_re as re
from failsim.syntax.quoting import quote_powershell
from failsim.syntax.sequences import distinct


class ClusterAction(Frozen):
    """A command that performs an action which a sentence describes."""

    text: str
    """The command line."""
    powershell: bool
    """Whether it is a PowerShell command; otherwise it is one for cmd.exe."""
    at: tuple[Entity, str] | None = None
    """A role or resource, and the node that the sentence says it is on. This is checked before the command runs."""
    here: bool = False
    """The command acts on the operator's current machine, as `Stop-Service` does, and not on the cluster."""


ParsedActions = list[ClusterAction] | None
"""The commands for a sentence; None if it is not understood."""

LEAD_IN = (
    r"\W*(?:(?:then|now|next|first|finally|please|just|simply|afterwards|after that|and|could you"
    r"|we|i|will|you (?:must|should|need to|have to)|in\s+[^,]{3,40},)\W+)*"
)
"""Words that may precede an instruction: `Then please`, `You need to`, `In the maintenance window,`."""

_FILLERS = make_word_set("""
    the a an please then now next first finally also again back and we you i they could can will would should must
    need have role roles group groups resource resources instance clustered cluster node server servers nodes
    kindly done finished completely afterwards after that once more gracefully manually all both one by
    just simply immediately
""")
"""Words that the rules ignore: `Then please take the Spooler resource offline again` is `take Spooler offline`."""

_ASIDE = re.compile_nocase(
    # `so that nobody can print`, `(two minutes)`
    r"\b(?:so that|so nobody|because|in order to)\b.*|\([^)]*\)"
    # `and test it` or `and check that it works`, at the end
    r"|\s+and\s+(?:check|verify|test|confirm)(?:\s+(?:it|that\s+it\s+(?:works|runs|starts|is\s+up)))?\W*\Z"
    # `in Failover Cluster Manager`
    r"|\b(?:in|from|with|using|via)\s+(?:the\s+)?(?:failover\s+)?cluster\s+(?:manager|administrator|console)\b"
    # `in the Actions pane`, `under Roles`
    r"|\b(?:in|under)\s+(?:the\s+)?(?:\w+\s+)?(?:pane|list|tree|roles|resources|context menu|menu)\b"
    # `Failover test:`, at the start
    r"|\A\W*(?:[\w-]+\s+){0,2}(?:test|check|step)\s*:"
    # `Failover Cluster Manager >`, at the start
    r"|\A\W*(?:failover\s+)?cluster\s+(?:manager|administrator)\s*[:>,-]+"
)
"""Text that does not affect the action. It is removed first, so that it does not become part of the rest."""

_DRAINS = re.compile_nocase(r"\s+(?:and|with)\s+drain(?:ing)?\s+(?:(?:the|its|all)\s+)*roles\b")
"""The end of `pause DB1 and drain its roles`. It becomes `drain`; otherwise `all roles` would name them as targets."""

_TO_THE_OTHER = re.compile_nocase(
    r"(?<!\s)\s+(?:on)?to\s+the\s+(?:(?:currently\s+)?passive|other|stand-?by|inactive)\s+(?:cluster\s+)?"
    r"(?:node|server|host|machine|one)\b"
)
"""The destination in `fail over to the other node` or `move Print Group to the passive node`."""

AND_BACK = re.compile_nocase(r",?\s+and\s+(?:then\s+)?back(?:\s+again)?\W*\Z")
"""The end of `fail the role over to DB2 and back`."""

_BARE_FAILOVER = re.compile_nocase(r"\A(\s*fail\s?over)(?=\.?\s*\Z)")
"""A sentence that is only `Fail over.` or `Failover`."""

_TAKE = {"take", "bring", "put", "set", "turn", "switch"}
"""Verbs that leave the direction to the word `online` or `offline`: `set Spooler offline`."""

_MOVE = {"move", "fail", "failover", "switch", "shift", "relocate", "transfer"}
"""Verbs that move a role: `fail it over`, `switch the role to DB2`."""

_MOVE_PARTICLES = ("", "over", "to", "over to")
"""The rest that such a verb may have. `Fail the role over to DB2` has `over to`."""

_RESTART = {"restart", "reboot", "bounce", "recycle", "cycle"}
"""Verbs that restart a role, a resource or a node: `bounce Spooler`, `reboot DB1`."""

_SERVICE = {"service", "services"}
"""Dropped like filler words, but they make `start` and `stop` ambiguous (see `_parse_state_change`)."""

_CLICK_WORDS = re.compile(r"\b(?:select|choose|click|pick|on|in|menu|more|actions|ok|yes)\b")
"""Words that only operate a menu. Without them, `choose More Actions, Take Offline` leaves the item `take offline`."""

_MENU = {
    "take offline": "Stop", "offline": "Stop", "stop": "Stop", "bring online": "Start", "online": "Start",
    "start": "Start",
}  # fmt: skip
"""The cmdlet's verb for each menu item. `Stop Role` is listed as `stop`, because `role` is a filler word."""


def parse_actions(text: str, names: ClusterNames, about: Sequence[Entity] = ()) -> ParsedActions:
    """Return the commands for a sentence, or None if it is not understood."""
    # `Move the role from DB1 to DB2` is a plain move that also says where the role is now.
    any_node = "|".join(map(re.escape, names.nodes))
    origin = re.search(rf"\bfrom\s+(?:node\s+)?({any_node})\s+(?=(?:over\s+)?to\b)", text, re.I)
    if origin:
        actions = parse_actions(f"{text[: origin.start()]}{text[origin.end() :]}", names, about)
        owner = str(find_name(origin[1], names.nodes))
        roles = [entity for entity in select_entities(tokenize(text, names, about)) if entity.kind == "Group"]
        if actions and roles:
            return [replace(action, at=(roles[0], owner)) for action in actions]
        return actions

    # With two nodes, `the other node` is where a move without a destination goes. With one role, `Fail over.` can
    # mean only that role.
    if len(names.nodes) == 2:
        if back := AND_BACK.search(text):
            there = parse_actions(text[: back.start()], names, about) or []
            if there and all(action.text.startswith("Move-") for action in there):
                return there + [ClusterAction(action.text.partition(" -Node ")[0], True) for action in there]
        text = _TO_THE_OTHER.sub("", text)
    if len(names.groups) == 1:
        text = _BARE_FAILOVER.sub(r"\1 the role", text)
    return _parse_service_action(text, names) or _parse_cluster_action(text, names, about)


def _parse_cluster_action(text: str, names: ClusterNames, about: Sequence[Entity]) -> ParsedActions:
    """Reduce a sentence to its verb and objects, and pass them to the parser for that kind of action."""
    simplified = _DRAINS.sub(" drain", _rewrite_menu_path(text, names))
    tokens = tokenize(_without_asides(simplified, names), names, about)
    words = [word for word in drop_punctuation(tokens) if word not in _FILLERS | _SERVICE]
    if not words or isinstance(words[0], Entity):  # an instruction starts with its verb, unlike `Spooler is offline`
        return None
    if words in (["online"], ["offline"]):  # `Then online again`, about what was named before
        return _start_or_stop(_MENU[words[0]], select_hosted(about)) or None

    verb, rest = _drop_light_verb(words[0], " ".join(word for word in words[1:] if isinstance(word, str)))
    entities = select_entities(distinct(words))  # each once, even if the sentence refers to it twice
    if verb in _TAKE and rest in ("offline", "online"):  # `Bring online` may leave out its object
        entities = entities or select_hosted(about)
    if not entities:
        return None
    targets = select_hosted(entities)
    nodes = select_nodes(entities)

    # This comes before the test for negation, because of `resume DB1, do not fail roles back`.
    if not targets and (verb == "resume" or (verb == "right-click" and "resume" in rest)):
        return _resume_nodes(text, nodes) if _RESUME_WORDS.issuperset(rest.split()) else None
    if not is_unconditional(words):
        return None
    if verb == "right-click":
        return _parse_menu_item(rest, targets, nodes, names)
    if not targets:
        return _parse_node_action(verb, rest, nodes, names)

    verb, rest = _normalize_synonyms(verb, rest)
    if verb in _MOVE and rest in _MOVE_PARTICLES:
        # `Move it back` means the previous owner, which is not known here. With two nodes, it can only be the other.
        # `back` is a filler word, so it is in `tokens` but not in `words`.
        if "back" in tokens and not nodes and len(names.nodes) > 2:
            return None
        return _parse_move(verb, rest, targets, nodes)
    return _parse_state_change(verb, rest, targets, nodes, says_service=not _SERVICE.isdisjoint(tokens))


def _parse_move(verb: str, rest: str, targets: list[Entity], nodes: list[Entity]) -> ParsedActions:
    """Parse `move the role to DB2` or `fail it over`. A bare `switch the role` is not understood."""
    # `to` needs one destination, and without it the sentence must name no node. A resource moves only with its role.
    expected_nodes = 1 if rest.endswith("to") else 0
    if len(nodes) != expected_nodes or not _are_roles(targets) or (verb, rest) == ("switch", ""):
        return None
    return _move_roles(targets, nodes)


def _parse_state_change(
    verb: str, rest: str, targets: list[Entity], nodes: list[Entity], *, says_service: bool
) -> ParsedActions:
    """Parse a start, stop or restart of roles or resources.

    `Stop the Spooler service` and `start the Spooler service` are not understood: they may mean the Windows service.
    """
    # `on` needs one node, as in `stop Spooler on DB1`. Without it, the sentence must name none.
    expected_nodes = 1 if rest.endswith("on") else 0
    if len(nodes) != expected_nodes:
        return None

    # `Bring it online on DB2` moves it there, whereas `take it offline on DB1` only says where it is.
    if (verb in _TAKE and rest == "online on") or (verb == "start" and rest == "on"):
        return _move_roles(targets, nodes) + _start_or_stop("Start", targets) if _are_roles(targets) else None
    if (verb in _TAKE and rest == "online") or (verb == "start" and not rest and not says_service):
        return _start_or_stop("Start", targets)

    is_bare = rest in ("", "on")  # `stop Spooler` or `stop Spooler on DB1`
    if (verb in _TAKE and rest in ("offline", "offline on")) or (verb == "stop" and is_bare and not says_service):
        return _start_or_stop("Stop", targets, nodes)
    if verb in _RESTART and is_bare:  # each target is started again before the next one is stopped
        actions = []
        for target in targets:
            actions += _start_or_stop("Stop", [target], nodes) + _start_or_stop("Start", [target], nodes)
        return actions
    return None


def _are_roles(entities: list[Entity]) -> bool:
    return all(entity.kind == "Group" for entity in entities)


_LIGHT_VERBS = make_word_set("do perform initiate trigger make give execute")
"""Verbs that leave the action to a noun: `perform a failover of the role`, `give it a restart`."""

_ACTION_NOUNS = make_word_set("restart reboot failover")
"""The nouns that may follow a light verb. Each is also a verb of `_RESTART` or `_MOVE`, and takes its place."""

_PARTICLES = {
    **dict.fromkeys(("down", "off", "out"), "offline"),
    **dict.fromkeys(("down on", "off on"), "offline on"),
    **dict.fromkeys(("up", "on"), "online"),
    "up on": "online on",
}
"""The standard form of an informal rest: `bring the role up on DB2` means `bring the role online on DB2`."""

_BRINGS = make_word_set("take bring shut start turn switch put power get")
"""Verbs that start or stop something when they have one of the `_PARTICLES`: `shut it down`, `turn it on`."""

_CARRIES = make_word_set("get put bring pull push send swing take carry")
"""Verbs that mean a move only when they have a destination: `swing it over to DB2`, `put the role on DB2`."""


def _drop_light_verb(verb: str, rest: str) -> tuple[str, str]:
    """Normalize `do a restart of ...` to `restart ...`."""
    noun, _, after_noun = rest.partition(" ")
    return (
        (noun, after_noun.removeprefix("of").strip())
        if verb in _LIGHT_VERBS and noun in _ACTION_NOUNS
        else (verb, rest)
    )


def _normalize_synonyms(verb: str, rest: str) -> tuple[str, str]:
    """Normalize synonyms for an action on a role or resource: `shut it down` means take it offline."""
    # A move is tested first, because `put` with the rest `on` fits both rules, and `put the role on DB2` is a move.
    if verb in _CARRIES and rest in ("to", "over to", "on", "over on"):
        return "move", "to"
    if verb in _BRINGS and rest in _PARTICLES:
        return ("take" if "off" in _PARTICLES[rest] else "bring"), _PARTICLES[rest]
    return ("stop" if verb == "halt" else verb), rest


def _without_asides(text: str, names: ClusterNames) -> str:
    """Remove asides and parentheses, except those in a name such as `SQL Server (CRM)`."""
    # The names come first in the pattern, so that a name is consumed whole before its parenthesis can match.
    bracketed = [re.escape(name) for name in (*names.groups, *names.resources) if "(" in name]
    name_or_aside = re.compile_nocase("|".join([*bracketed, rf"(?P<aside>{_ASIDE.pattern})"]))
    return name_or_aside.sub(lambda match: " " if match["aside"] else match[0], text)


def _parse_service_action(text: str, names: ClusterNames) -> ParsedActions:
    """Parse an action on a service given by its Windows name, which bypasses the cluster: `stop MSSQL$CRM`."""
    # A word may contain `$`, `.` and `-`, as such names do, but does not include the period that ends the sentence.
    words = [word.lower() for word in re.findall(r"[\w$.-]*[\w$]", text)]
    # A name that is also a resource's is left to the rules for resources.
    service = next((name for name in names.services if name.lower() in words and name not in names.resources), None)
    verbs = [verb.base for _, verb in find_verbs(words) if verb.form == "base"]
    if service is None or verbs not in (["stop"], ["start"], ["restart"]) or not is_unconditional(words):
        return None
    return [ClusterAction(f"{verbs[0].title()}-Service -Name {quoted(service)}", True, here=True)]


def _rewrite_menu_path(text: str, names: ClusterNames) -> str:
    """Rewrite a menu path (`Roles > Print Group > Stop Role`) as a right-click on its last role or resource."""
    parts = re.split(r"\s*(?:>|\u2192|->|\u00bb)\s*", text)  # `>`, an arrow, `->` or a guillemet
    if "right-click" in text.lower():  # it already says what is clicked
        return ", ".join(parts)
    # The last part is the menu item, so the search starts before it. The parts before the match only navigate.
    for place in range(len(parts) - 2, -1, -1):
        if select_hosted(tokenize(parts[place], names)):
            return f"right-click {', '.join(parts[place:])}"
    return text


def _parse_menu_item(rest: str, targets: list[Entity], nodes: list[Entity], names: ClusterNames) -> ParsedActions:
    """Return the commands for a context menu item of a role, a resource or a node."""
    item = collapse_spaces(_CLICK_WORDS.sub(" ", rest))
    if not targets:  # `right-click DB1, Pause, Drain Roles` has the item `pause drain`
        verb, _, submenu = item.partition(" ")
        return _parse_node_action(verb, submenu, nodes, names)
    if item in _MENU and not nodes:
        return _start_or_stop(_MENU[item], targets)
    # `Move, Select Node, DB2` leaves `move`, and `Move, Best Possible Node` leaves `move best possible`.
    if item in ("move", "move best possible") and len(nodes) < 2 and _are_roles(targets):
        return _move_roles(targets, nodes)
    return None


def is_unconditional(words: Iterable[Token]) -> bool:
    """Return whether the words contain no condition, other time or negation."""
    return _NOT_NOW.isdisjoint(words)


_NOT_NOW = make_word_set("""
    not never later if when unless before care otherwise else except maybe tomorrow tonight weekend week month
    someday
""")
"""Words that show that an action may not happen at this step: `do not stop it`, `if it hangs`, `next week`."""


def _start_or_stop(verb: str, targets: Iterable[Entity], on: Sequence[Entity] = ()) -> list[ClusterAction]:
    """Return commands that start or stop roles or resources. `on`: their owner node, if the sentence states it."""
    return [
        ClusterAction(
            f"{verb}-Cluster{target.kind} -Name {quoted(target.name)}", True, (target, on[0].name) if on else None
        )
        for target in targets
    ]


def _move_roles(roles: list[Entity], to: list[Entity]) -> list[ClusterAction]:
    """Return commands that move roles. `to`: the destination node; if it is empty, the cluster chooses."""
    destination = f" -Node {to[0].name}" if to else ""
    return [ClusterAction(f"Move-ClusterGroup -Name {quoted(role.name)}{destination}", True) for role in roles]


_RESUME_WORDS = make_word_set(", resume do not with without fail failing failback when is comes up online")
"""The words for failback, and for `when it is up`. Any other may postpone the step or add a condition to it."""


def _resume_nodes(text: str, nodes: list[Entity]) -> list[ClusterAction]:
    """Return commands that resume nodes, with failback if the sentence asks for it."""
    # `and fail the roles back`, `without failing back`
    failback = re.search(r"(?P<negation>\bnot\b.*|\bwithout\b.*)?\bfail(?:ing)?\s*(?:\w+\s+){0,2}back\b", text, re.I)
    option = ""
    if failback:
        option = " -Failback NoFailback" if failback["negation"] else " -Failback Immediate"
    return [ClusterAction(f"Resume-ClusterNode -Name {node.name}{option}", True) for node in nodes]


_NODE_COMMANDS = {
    **dict.fromkeys(("drain", "pause drain"), "Suspend-ClusterNode -Name {} -Drain"),
    **dict.fromkeys(sorted(_RESTART), r"shutdown /r /m \\{}"),
    **dict.fromkeys(("shut down", "shutdown", "power off"), r"shutdown /s /t 0 /m \\{}"),
    **dict.fromkeys(("start", "boot", "power on", "turn on"), "Start-ClusterNode -Name {}"),
}
"""The command for each action on a node, by its verb and rest. `{}` is the node's name."""


def _parse_node_action(verb: str, rest: str, nodes: list[Entity], names: ClusterNames) -> ParsedActions:
    """Parse an action on nodes: `drain DB1`, `reboot DB1`, `shut down DB1` or `power on DB1`."""
    # `Fail over to DB2` names no role, so it is understood only if the cluster has just one.
    if verb in _MOVE and rest in ("to", "over to") and len(nodes) == len(names.groups) == 1:
        return _move_roles(select_first_role(names), nodes)
    command = _NODE_COMMANDS.get(f"{verb} {rest}".rstrip())
    if command is None:
        return None
    return [ClusterAction(command.format(node.name), not command.startswith("shutdown")) for node in nodes]


def parse_checkpoint_change(text: str, names: ClusterNames, about: Sequence[Entity], key: str) -> str | None:
    """Return the command for a sentence such as `remove the checkpoint from Spooler`, or None.

    `key`: the registry key that the sentence names, or else that of the last checkpoint change; empty if there is none.
    """
    words = tokenize(text, names, about)
    # `Add it again`, after a key's checkpoint was removed.
    is_implied = {"it", "them"} & set(list_words(text)) and key and "again" in words
    if _CHECKPOINTS.isdisjoint(words) and not is_implied:
        return None

    # A resource in the sentence takes precedence over one that was named before.
    entities = select_entities((*words, *about))
    resource = next((entity.name for entity in entities if entity.kind == "Resource"), None)
    verbs = {verb.base for _, verb in find_verbs(words) if verb.form == "base"}
    if resource is None or not is_unconditional(words) or len(verbs) != 1:
        return None

    # A checkpoint cannot be added without its key, but `Remove-ClusterCheckpoint` needs none.
    if verbs <= _REGISTERS and key:
        return f"Add-ClusterCheckpoint -ResourceName {quoted(resource)} -RegistryCheckpoint {quoted(key)}"
    if verbs <= _REMOVES:
        key_option = f" -CheckpointName {quoted(key)}" if key else ""
        return f"Remove-ClusterCheckpoint -ResourceName {quoted(resource)}{key_option} -Force"
    return None


_CHECKPOINTS = make_word_set("checkpoint checkpoints replication")
"""Words that show that a sentence is about a checkpoint, as in `remove the registry replication`."""

_REGISTERS = make_word_set("add create register")
_REMOVES = make_word_set("remove delete clear")


_CLUSTER_ACTION = re.compile_nocase(
    # `cluster res Spooler /offline`, `net stop Spooler`, `shutdown /r`, `$service.Stop()`
    r"/off|/on|/move|/fail|/pause|/resume|\b(?:stop|start|shutdown)\b|\.(?:Stop|Start)\("
    # `Move-ClusterGroup`, `Restart-Service`
    r"|\b(?:Stop|Start|Move|Suspend|Resume|Restart)-(?:Cluster|Service|Computer)"
)


def has_cluster_action(commands: str) -> bool:
    """Return whether commands start, stop or move something."""
    return _CLUSTER_ACTION.search(commands) is not None


def is_repeated_below(acts: Sequence[ClusterAction], below: str) -> bool:
    """Return whether the text `below` also performs all of these actions.

    This tells a headline from a step. A ticket's first line, such as `Reboot DB1`, is a headline only if a later step
    repeats it. Otherwise it must run, or the ticket could pass without that step.
    """
    for act in acts:
        verb = re.split("[- ]", act.text)[0]  # `Stop` in `Stop-ClusterGroup`, or `shutdown`
        node = "".join(re.findall(r"(?:-Name |\\\\)(\S+)", act.text))  # `-Name DB1` or `\\DB1`
        pattern = _ACTION_PATTERNS.get(verb, verb).replace("NODE", rf" (?:{re.escape(node)}|it|the node|the server)\b")
        if not re.search_nocase(pattern, below):
            return False
    return True


_ACTION_PATTERNS = {
    "Stop": r"\bstop|/off|\boffline\b",
    "Start": r"\bstart|/on|\bonline\b",
    "Restart": r"\brestart|\bstop",
    "Move": r"\bmove|/move|\bfail",
    "Suspend": r"suspend-clusternode|/drain|/pause|\b(?:drain|pause).*NODE",
    "Resume": r"resume-clusternode|/resume|\bresume.*NODE",
    "shutdown": r"(?:restart|stop)-computer|shutdown\S* [/-]|\b(?:shut ?down|reboot|restart)NODE",
}
"""How a later step may express each verb: `Stop` as `net stop`, `/offline` or `take it offline`.

`NODE` stands for the node's name, `it`, `the node` or `the server`. Without it, `restart Spooler` would count as a
repetition of `reboot DB1`.
"""


def parse_wait(text: str) -> tuple[str, str] | None:
    """Parse a wait into a command and the remaining text: `wait two minutes` gives `timeout /t 120`."""
    wait = _WAITS.match(text)
    if wait is None:
        return None
    count, unit = wait.groups()
    seconds = (_COUNTS.get(count.lower()) or int(count)) * _SECONDS[unit.lower()]
    return f"timeout /t {seconds}", text[wait.end() :]


_SECONDS = {"s": 1, "m": 60, "h": 3600}
"""The seconds in each unit, by the unit's first letter."""

_COUNTS = {"a": 1, "an": 1, "one": 1, "two": 2, "three": 3, "four": 4, "five": 5, "ten": 10, "twenty": 20, "thirty": 30}
"""The numbers that may be written as words: `give it a minute`."""

_WAITS = re.compile_nocase(
    rf"{LEAD_IN}(?:wait|give\s+it)\s+(?:for\s+)?(?:about\s+)?(\d+|(?:{'|'.join(_COUNTS)})\b)\s*"
    r"(s|m|h)(?:ec(?:ond)?|in(?:ute)?|(?:ou)?r)?s?\b",
    re.ASCII,
)
"""`Then wait for about 30 seconds`, `give it 2 min`. The groups are the count and the unit's first letter."""


def quoted(text: str) -> str:
    """Quote text for PowerShell, unless it is a number."""
    return text if re.fullmatch(r"\d+|0x[0-9a-fA-F]+", text) else quote_powershell(text, verbatim=True)
