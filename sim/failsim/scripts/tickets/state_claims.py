"""Parser for preconditions on the cluster's state: "the instance is on DB1", "wait until the Spooler is offline".

Each is checked when the run reaches its line. If it is false, the ticket assumes a different cluster state.

`parse_preconditions` drops filler words, and accepts a clause only if an entity and a state or an owner are all that
remains. `parse_node_role` and `parse_node_field` read "active" and "passive". `parse_outage` searches commentary.
"""

from collections.abc import Sequence

from failsim.commands.arguments import ClusterNames, find_name
from failsim.history.events import NO_COMMAND
from failsim.scripts.tickets.entities import (
    Entity,
    Token,
    drop_punctuation,
    name_fragments,
    select_entities,
    select_first_role,
    select_hosted,
    select_nodes,
    tokenize,
)
from failsim.scripts.tickets.items import Precondition
from failsim.scripts.tickets.lexicon import make_word_set
from failsim.syntax import lazy_re as re

_LEAD_INS = make_word_set("""
    check verify confirm ensure make sure see wait until till for once when after as soon while with since now
    that then next first please also and so whether just double-check necessary prerequisite prerequisites
    precondition preconditions requirement important attention caution warning note
""")
"""Words that may introduce a precondition."""

_FILLERS = make_word_set("""
    here the a is are be been has have must should to was were that which it's comes come gone went shows show stays
    says reads reports after afterwards too stay remains remain now still both all again currently already fully
    really at moment there status state role roles group groups resource resources service services instance node
    nodes server servers cluster clustered application active present any more longer anymore do does did taken
    brought put
""")
_ONLINE = make_word_set("online running runs up started available healthy green back starts fine ok okay well")
_STATES = {
    **dict.fromkeys(sorted(_ONLINE), "Online"),
    **dict.fromkeys(("offline", "stopped", "down"), "Offline"),
    **dict.fromkeys(("paused", "drained"), "Paused"),
}
_OPPOSITE = {"Online": "Offline", "Offline": "Online"}
_WHERE = ("on", "by", "to")
_MOVED = ("owned", "hosted", "lives", "moved", "sits", "resides")
_OWNS = ("owns", "hosts", "runs", "has")
# Text that does not affect the claim: `in Failover Cluster Manager`, `before you start`, `for the change`, `tonight`.
_ASIDE = re.compile_nocase(
    r"\A\W*(?:failover\s+)?cluster\s+(?:manager|administrator)\s*:"
    r"|\bin\s+(?:the\s+)?(?:failover\s+)?cluster\s+(?:manager|administrator)\b|\bbefore\s+(?:you\s+)?\w+(?:ing)?(?:\s+on)?\W*\Z"
    r"|\bthe\s+failover\s+cluster\s+manager\b|(?<=\w)\s+(?:for|until|till|after)\s+(?:the|that)\b.*\Z"
    r"|\bin\s+the\s+cluster\b|\b(?:today|tonight|(?:this|next)\s+(?:week|month|year|morning|evening))\b"
)


# `DB1 is the active node`, `log on to DB2, the passive node`, `the owner is DB1`.
# One of `subject` and `complement` is the node's name, and the other is its function.
_ROLE_OF_NODE = re.compile_nocase(
    r"""\W*(?:(?:(?:log\s?on|connect|rdp|ssh|go)\s+to|on)\s+)?(?:the\s+)?(?P<subject>[\w-]+(?:\s+node)?)
    (?:(?P<verb>\s+is)\s+|,\s+|\s*\()(?:currently\s+|now\s+)?(?:the\s+)?
    (?P<complement>[\w-]+(?:\s+(?:node|one|owner))?)\b
    (?P<role>(?:\s+(?:of|for)\s+[^,):]+)?)\W*(?P<rest>.*)""",
    re.VERBOSE | re.DOTALL,
)
_ACTIVE = make_word_set("active owning owner current primary")
_PASSIVE = make_word_set("passive standby inactive secondary")


# `Active node: DB1`, `Current owner: DB1`
_FIELD = re.compile_nocase(r"\W*(?:current\s+)?(?P<of>\w+)(?:\s+(?:node|server))?\W*:\W*(?P<node>\w[\w-]*)\W*")


def parse_node_field(line: int, text: str, names: ClusterNames) -> Precondition | None:
    """Parse a form field such as `Passive node: DB2`, if the cluster has exactly one role."""
    field = _FIELD.fullmatch(text)
    node = None if field is None else find_name(field["node"], names.nodes)
    if field is None or node is None or len(names.groups) != 1 or field["of"].lower() not in _ACTIVE | _PASSIVE:
        return None
    denied = field["of"].lower() in _PASSIVE
    return Precondition(line, text, NO_COMMAND, thing=Entity("Group", names.groups[0]), node=node, denied=denied)


def parse_node_role(
    line: int, whole: str, text: str, names: ClusterNames, about: Sequence[Entity]
) -> tuple[list[Precondition], str]:
    """Parse `DB1 is the active node` or `on DB1, the active node, ...`. Also return the remaining text."""
    match = _ROLE_OF_NODE.fullmatch(text)
    if match is None:
        return [], text

    subject, complement = (match[part].lower().split()[0] for part in ("subject", "complement"))
    node = next((name for name in names.nodes if name.lower() in (subject, complement)), None)
    if node is None:
        return [], text
    function = complement if node.lower() == subject else subject
    named = select_hosted((*tokenize(match["role"], names), *about))
    if function not in _ACTIVE | _PASSIVE or not (match["verb"] or named or len(names.groups) == 1):
        return [], text

    roles = named[:1] or select_first_role(names)
    denied = function in _PASSIVE
    rest = re.sub(r"\Aand\s+", "it ", match["rest"])
    return [Precondition(line, whole, NO_COMMAND, thing=role, node=node, denied=denied) for role in roles], rest


def parse_preconditions(
    line: int, whole: str, text: str, names: ClusterNames, about: Sequence[Entity] = ()
) -> list[Precondition]:
    """Return the preconditions in a clause that says nothing else. `whole` is the full line, for messages."""
    words = drop_punctuation(tokenize(_ASIDE.sub(" ", text), names, about))
    while words and words[0] in _LEAD_INS:
        del words[0]

    owner, hosted = _parse_owner(words, names, about)
    if hosted:
        return [Precondition(line, whole, NO_COMMAND, thing=entity, node=owner) for entity in hosted]

    owner, words = _split_owner(words)
    subjects = select_entities(words)
    if not subjects and re.search_nocase(r"\b(?:wait|until)\b", text):  # `wait until online`
        subjects = list(about)
        if not subjects and len(names.groups) == 1:
            subjects = select_first_role(names)

    # The remaining words must all mean the same state: `up and running`.
    state_words = [word for word in words if isinstance(word, str) and word not in _FILLERS and word != "and"]
    negated = state_words[:1] in (["not"], ["no"])
    if negated:
        del state_words[0]
    states = {_STATES.get(word, "") for word in state_words}
    # Give up on an unknown word, on two states, if nothing is claimed, or if a node is said to be on a node.
    if "" in states or len(states) > 1 or not (states or owner) or (owner and select_nodes(subjects)):
        return []

    state = next(iter(states), "")
    if negated and not owner and state in _OPPOSITE:
        state = _OPPOSITE[state]
        negated = False
    return [
        Precondition(line, whole, NO_COMMAND, thing=subject, state=state, node=owner, denied=negated)
        for subject in subjects
    ]


# `crashed`, `will not start`, `is still down`; but not `failed over`, or `is down during the change`.
_OUTAGE = re.compile_nocase(
    r"""\b(?:(?:failed|fails|crashed|crashes|died|keeps\s+(?:failing|crashing|stopping))\b(?![\s-]+(?:over|back)\b)
    |(?:not|cannot|never|no\s+longer|unable\s+to|refuses\s+to)\s+(?:be\s+)?(?:start\w*|\w+\s+(?:back\s+)?(?:online|up)\b)
    |(?P<stopped>(?:is|are|went|been|has|remains)\s+(?:(?:still|now|currently|gone)\s+)?
        (?:down|offline|stopped|dead|not\s+(?:running|online))\b|(?:down|offline)(?=\W*\Z|\s+since\b)))
    (?!.*\b(?:if|unless|during|while|for\s+(?:about|up\s+to|a\s+few))\b)""",
    re.VERBOSE,
)
# Words before an outage that show that it has not happened: `if it fails`, `it may be down`.
_HYPOTHETICAL = re.compile_nocase(
    r"\b(?:if|unless|when|whether|should|in case|otherwise|while|be|no|nothing|may"
    r"|(?:not|never) (?:take|bring|shut))\b"
)
_OF_A_SERVICE = make_word_set("service role resource instance application app group sql it")


_STOP = re.compile_nocase(r"\s/off(?:line)?\b|\bStop-Cluster(?:Resource|Group)\b")
_START = re.compile_nocase(r"\s/(?:on|move)|\b(?:start|restart|move)\b")


def stays_offline(thing: Entity, commands: Sequence[str]) -> bool:
    """Whether the first command stops it and only the last starts anything, so that its first state is irrelevant."""
    if not (commands and _STOP.search(commands[0])):
        return False
    is_named = re.search_nocase(rf"(?<![\w-]){re.escape(thing.name)}(?:[\"']|\s+[/-]|\s*$)", commands[0])
    return bool(is_named) and not any(map(_START.search, commands[1:-1]))


def parse_outage(line: int, whole: str, text: str, names: ClusterNames, *, is_first: bool) -> list[Precondition]:
    """Parse a report such as `the service has failed`: it is not online at the start. `is_first`: no command is above.

    After a command, `it is down` may describe that command's effect, so only a failure counts.
    """
    for sentence in re.split(r"[.;!?]\s", re.sub(r"n['\u2019]t\b", " not", text)):
        outage = _OUTAGE.search(sentence)
        if outage is None or (outage["stopped"] and not is_first) or _HYPOTHETICAL.search(sentence[: outage.start()]):
            continue

        subject = tokenize(sentence[: outage.start()].strip() or sentence, names)
        affected = select_hosted(subject)
        # For `the print service is down`, take the roles that share a word with it, or else all. The last one is used.
        if not affected and not (_OF_A_SERVICE | set(name_fragments(names))).isdisjoint(subject):
            named = [name for name in names.groups if set(name.lower().split()) & set(subject) - _OF_A_SERVICE]
            affected = [Entity("Group", name) for name in named or names.groups]
        if affected:
            remedy = "if it is not online at the start, add 'state: Failed' to the resource in the cluster file"
            return [Precondition(line, whole, NO_COMMAND, (), remedy, thing=affected[-1], state="Online", denied=True)]
    return []


def _parse_owner(words: list[Token], names: ClusterNames, about: Sequence[Entity]) -> tuple[str, list[Entity]]:
    """Parse `owner node is DB2` or `DB1 hosts the instance` into the node and what it hosts; else `("", [])`."""
    match [word for word in words if word in _OWNS or word not in _FILLERS]:
        case [Entity("Node", node), verb, *objects] if verb in _OWNS and objects == select_hosted(objects):
            return node, select_hosted(objects)

    match words:
        case ["owner", *between, Entity("Node", node)] if _FILLERS.issuperset(between):
            if about or len(names.groups) == 1:
                return node, select_hosted(about) or select_first_role(names)
    return "", []


def _split_owner(words: list[Token]) -> tuple[str, list[Token]]:
    """Return the owner node in `... is online on DB1` or `... is owned by DB1`, and the remaining tokens."""
    for place, token in enumerate(words):
        if token in _WHERE:
            match [word for word in words[place + 1 :] if word not in _FILLERS]:
                case [Entity("Node", node), *after]:
                    before = [word for word in words[:place] if word not in _MOVED]
                    return node, before + after
    return "", words
