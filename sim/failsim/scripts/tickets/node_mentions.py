"""Parser for the nodes on which a sentence's instruction runs.

`find_target_nodes` first removes the parts that do not say where to go, and tests whether the rest is an instruction.
It then tries, in this order: any node, all nodes, nodes by name, and nodes by description. A caller that already knows
that a text is a location puts `On ` before it, which makes it an instruction.
"""

from itertools import pairwise

from failsim.commands.arguments import ClusterNames, find_name
from failsim.scripts.tickets.document.form_fields import is_label
from failsim.scripts.tickets.entities import (
    NodeNames,
    drop_punctuation,
    name_fragments,
    select_entities,
    select_hosted,
    select_nodes,
    tokenize,
)
from failsim.scripts.tickets.lexicon import ends_with_colon, make_word_set
from failsim.scripts.tickets.verbs import VERBS
from failsim.syntax import lazy_re as re
from failsim.syntax.sequences import select_instances

# `DB2: run ...` or `[DB2] run ...`
_LABEL = re.compile(r"(?:\[(?=[^\]]+\]\s)|)(?P<label>[^:>|\\\]]{2,40})(?:\]|:)\s+(?P<rest>\S.*)", re.DOTALL)
OWNER, OTHER, ANY, OUTSIDE = "<owner>", "<other>", "<any>", "<outside>"
"""Symbolic nodes: the owner of the role, a passive node, an unspecified node, and a machine outside the cluster.

`<owner> of NAME`: the owner of that role or resource. `<other 2>`: the second passive node.
"""

# What may precede the verb of an instruction: `Could you please`, `Then`, `Step 2:`.
_ASKED = r"(?:(?:could|can|would|will)\s+(?:you|somebody|someone|anyone)\b[^,.?!]{0,40}?\s)?"
_LEAD_IN = _ASKED + r"\W*(?:(?:then|now|next|first|finally|please|just|simply|afterwards|step\s*\d*)\W+)*"
_INSTRUCTION = re.compile_nocase(
    rf"{_LEAD_IN}(?:on|log|connect|rdp|ssh|open|runs?|do|executes?|perform|repeat|types?|enters?|switch|go|apply|make|set|from|use"
    r"|start|import|add|change|edit|modify|correct|replace|rename|delete|remove|remote|merge"
    r"|the same|same|likewise|back|sign|at"
    r"|(?:in|under|below)\W+(?:the\s+)?(?:registry\s+)?(?:key\W+)?HK(?:LM|EY_\w+))\b"
)
"""The start of an instruction, as opposed to a statement."""

_LOGON = re.compile_nocase(
    r"\W*(?:so\s+)?(?:\w+(?:'\w+)?\s+){0,4}(?:log(?:ged|s|ging)?|connect(?:ed|s|ing)?|sign(?:ed|s|ing)?|rdp|ssh)\s+(?:on|in|to)\b"
)
"""A logon: `I'm still logged on to DB2`."""

_SUBORDINATE_CLAUSE = re.compile_nocase(
    r"\W*(?:(?:when|whenever|once|after|before|as|if|while|with|in|for|since|because|now|to|by|until)\b[^,:]*,\s*)+(?=\w)"
)
"""A subordinate clause before the location: `Once it is online, log on to DB2`."""

_CHECKED = re.compile_nocase(
    r"\b(?:(?:make sure|ensure)|(?:check|confirm|verify|note)\s+(?:that|whether|the))\s(?![^,:]*\b(?:you|we|to)\b)"
    r"(?=[^,:]*\b(?:is|are|runs|owns|hosts|has)\b)[^,:]*"
)
"""A check, which does not change the current node: `Make sure the role is on DB1`."""

_USUALLY = re.compile_nocase(r"\b(?:normally|usually)\s+[\w-]+")
"""In `the active node (normally DB1)`, the name is ignored."""

_MOVES = re.compile_nocase(r"\b(?:move\w*|fail\w*\s*over|switch\w* over|drain|evict)\b")
"""Verbs for which a node is the destination or object, not the location."""

_MACHINE = r"(?:nodes?|servers?|machines?|hosts?|members?)"
# `both nodes`, `each of the cluster servers`
_ALL = re.compile_nocase(
    rf"\b(?:both|all|each|every|the two|the three)\s+(?:of\s+(?:the|them)\s*)?(?:[\w-]+\s+){{0,2}}{_MACHINE}\b"
)
# `the active node`, `the server that hosts the role`, `the node where it is running`
_OWNER = re.compile_nocase(
    rf"(?<!non-)\b(?:active|owning|owner|current|primary|live)\s+(?:cluster\s+)?(?:{_MACHINE}|owner|one)\b"
    r"|(?<!non-)\bowner\s?node\b|\b(?:shown|listed|named|displayed|given)\s+(?:there\s+)?(?:as|under|in|at|by)\b.*\bowner"
    rf"|{_MACHINE}\s+(?:(?:that|which)\s+)?(?:currently\s+)?(?:owns|hosts|runs|has|owning|hosting|running)\b"
    rf"|\bowner\s+of\s+(?:the\s+)?(?:[\w-]+\s+){{0,3}}(?:role|group|service|resource|instance)\b"
    rf"|{_MACHINE}\s+(?:where|on which)\b(?!.*\b(?:not|isn't|doesn't)\b).*\b(?:runs|running|online|active)\b"
)
# `the passive node`, `the server that does not own the role`
_OTHER = re.compile_nocase(
    rf"{_MACHINE}\s+(?:(?:that|which)\s+)?(?:does not|doesn't|is not|isn't)\s+(?:own|host|run|have)"
    rf"|{_MACHINE}\s+(?:where|on which)\b.*\b(?:not|isn't|doesn't)\b.*\b(?:run|running|online|active)\b"
    rf"|\b(?:passive|other|standby|inactive|non-(?:active|own\w+)|remaining|secondary)\s+(?:\w+\s+)?(?:{_MACHINE}|ones?\b)"
)


# `except DB1`, `(DB2 is already done)`
_EXCEPT = re.compile_nocase(
    r"(?:\b(?:except|excluding|besides|but|without|other than|apart from|not)\b"
    r"|\((?=[^()]*\b(?:not|except|without|passive|standby|down|later|already|done)\b))[^,.;:]*"
)
_SOME = re.compile_nocase(rf"\b(?:a|the|that|this|it)\s+(?:[\w-]+\s+)?{_MACHINE}\b")
"""A machine that cannot be identified: `the billing server`."""

_CALLED = re.compile_nocase(
    rf"{_LEAD_IN}(?:on|(?:log on|rdp|connect) to)\s+"
    rf"(?:\d+(?:\.\d+){{3}}|the\s+(?!same|cluster)(?P<name>[\w-]+)\s+{_MACHINE})\s*(?:[,:]|\.?\Z|run\b|type\b)"
)
"""`On the DR node`, `on 10.0.0.12`."""

_PARENTHESES = re.compile(r"\([^()]*\)")
_ASIDE = re.compile_nocase(r"\((?![^()]*\b(?:and|or|then|also|too|as well)\b)[^()]*\)")
"""`Log on to DB2 (DB1 is in production)`."""

# The node that is left: `from DB1, connect to DB2`.
_FROM = re.compile_nocase(r"\bfrom\s+[\w-]+,?\s+(?=(?:(?:rdp|ssh|connect|log on)\s+)?(?:in)?to\b)")
# `any node`, `one of the servers`
_ANY = re.compile_nocase(
    rf"\b(?:any|either|one|some|whichever|whatever)\b(?:\s+of)?(?:\s+(?:the|these|them))?(?:\s+[\w-]+){{0,2}}?\s+{_MACHINE}\b"
)
_WORKSTATION = re.compile_nocase(
    r"\b(?:(?:your|my|his|the)\s+(?:own\s+)?(?:pc|laptop|workstation|desktop)|jump\s+(?:host|server))\b"
)
_ORDINALS = ("first", "second", "third", "fourth")


_WHERE = "target|affected|where|place|location|execute|run|server|host|machine|node|system|ci|asset"
_FIELD = re.compile_nocase(
    rf"\W*(?:{_WHERE})\b[^:,.]{{0,20}}:\s*"
    r"(?P<where>\w(?:[^:]*\w)?)\W*"
)
"""A form field that gives the location: `Affected CI: DB2`."""
_MAX_FIELD_WORDS = 4
"""Maximum words in such a field."""


def is_location_label(word: str) -> bool:
    return word.lower() in _WHERE.split("|")


def find_target_nodes(sentence: str, names: ClusterNames) -> NodeNames:
    """Return the nodes on which this sentence and the following steps run; empty if it names none."""
    if subordinate := _SUBORDINATE_CLAUSE.match(sentence):
        sentence = sentence[subordinate.end() :]
    sentence = _CHECKED.sub("", sentence)
    if _MOVES.search(sentence):
        return ()

    field = _FIELD.fullmatch(sentence)
    if field and len(field["where"].split()) <= _MAX_FIELD_WORDS:
        return find_target_nodes(f"On {field['where']}", names)
    if not (_INSTRUCTION.match(sentence) or _LOGON.match(sentence) or ends_with_colon(sentence)):
        return _parse_bare_node(sentence, names)

    # Unwrap `(DB1, DB2)`, so that it is not taken for an aside.
    sentence = _PARENTHESES.sub(lambda match: match[0][1:-1] if _is_node_list(match[0], names) else match[0], sentence)
    exceptions = " ".join(_EXCEPT.findall(sentence))
    excluded = _find_node_names(exceptions, names)

    if _ANY.search(sentence) and not has_owner_or_passive_ref(sentence):
        return (ANY,)
    if _ALL.search(sentence):
        if not excluded and _OWNER.search(exceptions):  # `all nodes except the active one`
            return _passive_nodes(sentence, names, len(names.list_hosts(sentence)) - 1)
        if not _OTHER.search(sentence):
            return tuple(node for node in names.nodes if node not in excluded)
    return _find_named_targets(sentence, names, excluded) or _find_described_targets(sentence, names, excluded)


def _find_named_targets(sentence: str, names: ClusterNames, excluded: NodeNames) -> NodeNames:
    """Return the nodes that a sentence gives by name, or ANY if it names several and may not mean them all."""
    if _OWNER.search(sentence):
        sentence = _USUALLY.sub(" ", sentence)
    sentence = _FROM.sub(" ", sentence)

    # If several nodes follow a word such as `but`, it is unclear which of them are excluded, so all stay.
    named = tuple(node for node in _find_node_names(sentence, names) if node not in excluded or len(excluded) > 1)
    # A name in an aside counts only if there is no other.
    outside_asides = _find_node_names(_ASIDE.sub(" ", sentence), names)
    named = tuple(node for node in outside_asides if node in named) or named
    return (ANY,) if len(named) > 1 and not _are_listed(sentence, named) else named


def _find_described_targets(sentence: str, names: ClusterNames, excluded: NodeNames) -> NodeNames:
    """Return the nodes that a sentence describes: `the active node`, `the second server`, `your laptop`."""
    if _OWNER.search(sentence):
        return (f"{OWNER}{_role_suffix(sentence, names)}",)
    if _OTHER.search(sentence):
        is_plural = re.search_nocase(r"\b(?:nodes|servers|machines|hosts|members|ones)\b", sentence)
        return _passive_nodes(sentence, names, len(names.list_hosts(sentence)) - 1 if is_plural else 1)

    if ordinal := re.search_nocase(rf"\b({'|'.join(_ORDINALS)})\s+{_MACHINE}\b", sentence):
        index = _ORDINALS.index(ordinal[1].lower())
        if index < len(names.nodes):
            return (names.nodes[index],)

    if excluded:  # `not on DB1`
        return (ANY,)
    if _WORKSTATION.search(sentence) or _names_foreign_node(sentence, names):
        return (OUTSIDE,)
    # `On the DR node` is an unknown node, but `on the PACS server` may only name a role's application.
    called = _CALLED.match(sentence)
    if called and (called["name"] or "").lower() not in name_fragments(names):
        return (ANY,)
    return (ANY,) if _LOGON.match(sentence) and _SOME.search(sentence) else ()


def has_owner_or_passive_ref(text: str) -> bool:
    return bool(_OWNER.search(text) or _OTHER.search(text))


def _are_listed(text: str, nodes: NodeNames) -> bool:
    """Return whether all nodes are meant (`DB1 and DB2`), unlike `DB1 or DB2` or `on DB2, to match DB1`."""
    text = text.lower()
    places = sorted((text.find(node.lower()), len(node)) for node in nodes)
    gaps = (text[start + length : end] for (start, length), (end, _) in pairwise(places))
    # The text between two names: only punctuation, `on` and a parenthesis, or anything with a word such as `and`.
    joined = r"(?:\W|on)*(?:\(.*\)(?:\W|on)*)?|.*\b(?:and|then|also|as well as)\b.*"
    return re.search(r"\bor\b", text) is None and all(re.fullmatch(joined, gap) for gap in gaps)


def _names_foreign_node(sentence: str, names: ClusterNames) -> bool:
    """Return whether a sentence has a name that only resembles a node's: `on DB3`, given DB1 and DB2."""
    stems = {node.lower().rstrip("0123456789") for node in names.nodes}
    alike = re.findall(r"\b(?:on|to|at)\s+(([\w-]+?)(?<!\d)\d+)\b", sentence.lower())
    return any(stem in stems and find_name(name, names.nodes) is None for name, stem in alike)


def _passive_nodes(sentence: str, names: ClusterNames, count: int) -> NodeNames:
    """Return placeholders for `count` nodes that do not own the sentence's role or resource."""
    # `<other>`, `<other 2>`, and so on.
    numbers = ("", *(f" {place}" for place in range(2, count + 1)))
    return tuple(f"{OTHER[:-1]}{number}>{_role_suffix(sentence, names)}" for number in numbers[:count])


def _is_node_list(brackets: str, names: ClusterNames) -> bool:
    """Return whether brackets hold names of nodes and nothing else: `on both nodes (DB1, DB2)`."""
    words = re.findall(r"[\w-]+", brackets)
    joining = ("and", "node", "nodes")
    return words != [] and all(find_name(word, names.nodes) or word.lower() in joining for word in words)


def _find_node_names(text: str, names: ClusterNames) -> NodeNames:
    return tuple(node for node in names.nodes if re.search_nocase(rf"(?<![\w\\-]){re.escape(node)}(?![\w-])", text))


def _role_suffix(sentence: str, names: ClusterNames) -> str:
    """Return ` of NAME` for the role or resource that identifies a node, or ""."""
    hosted = select_hosted(tokenize(sentence, names))
    return f" of {hosted[0].name}" if hosted else ""


def split_node_label(text: str, names: ClusterNames) -> tuple[NodeNames, str] | None:
    """Split `Server DB2: run ...` or `Ines (DB1): ...` into the nodes and the text after the colon."""
    match = _LABEL.match(text)
    if match is None:
        return None

    tokens = tokenize(match["label"], names)
    nodes = tuple(node.name for node in select_nodes(tokens))
    words = select_instances(str, tokens)
    if not nodes or select_hosted(tokens) or any(word in VERBS for word in words):
        return None
    if any(is_label(word) and word not in _LOCATION_WORDS for word in words):
        return None  # `Timeout on DB2: 90`
    return nodes, match["rest"]


_LOCATION_WORDS = make_word_set("node server host machine where place location please now it is the on at")


def is_location_only(text: str, names: ClusterNames) -> bool:
    """Return whether a clause only names a location: `Then, on DB2`."""
    words = drop_punctuation(tokenize(text, names))
    if not (select_entities(words) or find_target_nodes(f"On {text}", names)):
        return False

    allowed = _LOCATION_WORDS | _LOGON_WORDS
    if _OWNER.search(text):  # only `the node that hosts Spooler` may name a role or resource
        allowed |= _HOSTING
    elif select_hosted(words):
        return False
    return all(word in allowed or word.isdecimal() for word in words if isinstance(word, str))


_HOSTING = make_word_set("that which currently owns hosts hosting owner role group resource instance normally usually")
"""Words that describe an owner node."""

_LOGON_WORDS = make_word_set("""
    only just step then next first log connect rdp ssh open sign go run type enter execute to into in and a an with your
    this same of as administrator perform locally everything these steps do work powershell window two three four
    prompt console session command elevated remote desktop via from following commands below both all each every other
    nodes servers machines active passive standby owning current live second of cluster
""")


def _parse_bare_node(sentence: str, names: ClusterNames) -> NodeNames:
    """Return the node of a line that only gives its name: `FIN02`, `Place: FIN02.`, `FIN02 it is.`"""
    tokens = tokenize(re.sub(r"\([^)]*\)", " ", sentence), names)
    words = [word for word in drop_punctuation(tokens) if word not in _LOCATION_WORDS]
    nodes = select_nodes(words)
    return (nodes[0].name,) if len(words) == len(nodes) == 1 else ()
