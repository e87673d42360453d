"""Entity recognition: find the nodes, groups and resources that a sentence names."""

from collections.abc import Iterable, Iterator, Sequence
from functools import lru_cache

from failsim.commands.arguments import ClusterNames
from failsim.json_types import Frozen
from failsim.scripts.tickets.lexicon import make_word_set
from failsim.scripts.tickets.verbs import VERBS
from failsim.syntax import lazy_re as re
from failsim.syntax.sequences import group_by, select_instances


class Entity(Frozen):
    """A cluster object. `kind` is `Node`, `Group` or `Resource`."""

    kind: str
    name: str


NodeNames = tuple[str, ...]
"""Nodes by name, or the symbolic nodes of `node_mentions`."""

Token = Entity | str
"""An entity or a lowercase word."""

_KINDS = {
    **dict.fromkeys(("role", "group", "instance"), "Group"),
    **dict.fromkeys(("resource", "service", "application"), "Resource"),
    **dict.fromkeys(("node", "server", "machine", "host"), "Node"),
}
"""Common nouns for each kind of entity."""

_ALL = {"both", "all", "every", "each"}
_EVERYTHING = {"everything": "Group", **{f"{word}s": kind for word, kind in _KINDS.items()}}
_CONTRACTED_NOT = re.compile_nocase(r"n['\u2019]t\b")
_WORD_OR_SIGN = re.compile(r"[\w$.-]*\w|[^\w\s]")


def tokenize(text: str, names: ClusterNames, about: Sequence[Entity] = ()) -> list[Token]:
    """Split a sentence into tokens. `about`: the entities to which `it`, `they` and `the role` refer."""
    text = _CONTRACTED_NOT.sub(" not", text)
    entities_by_name = _index_names(names)

    tokens: list[Token] = []
    at = 0
    for match in _compile_name_pattern(names).finditer(text):
        tokens += [word.lower() for word in _WORD_OR_SIGN.findall(text[at : match.start()])]
        # A role and a resource may share a name. The next word decides between them: `the Spooler resource`.
        candidates = entities_by_name[match[0].lower()]
        next_word = re.match(r"\W*(?:cluster(?:ed)?\s+)?(\w+)", text[match.end() :])
        kind = _KINDS.get(next_word[1].lower()) if next_word else None
        tokens.append(next((entity for entity in candidates if entity.kind == kind), candidates[0]))
        at = match.end()
    tokens += [word.lower() for word in _WORD_OR_SIGN.findall(text[at:])]

    return list(_resolve_references(tokens, names, about))


def drop_punctuation(tokens: Iterable[Token]) -> list[Token]:
    return [token for token in tokens if re.search(r"\w", str(token))]


def select_entities(tokens: Iterable[Token]) -> list[Entity]:
    return select_instances(Entity, tokens)


def select_nodes(tokens: Iterable[Token]) -> list[Entity]:
    return [entity for entity in select_entities(tokens) if entity.kind == "Node"]


def select_hosted(tokens: Iterable[Token]) -> list[Entity]:
    """Return the entities that a node can host: roles and resources."""
    return [entity for entity in select_entities(tokens) if entity.kind != "Node"]


def select_first_role(names: ClusterNames) -> list[Entity]:
    return [Entity("Group", name) for name in names.groups[:1]]


def find_entities(text: str, names: ClusterNames) -> tuple[Entity, ...]:
    """Return the roles and resources in a sentence, or else its nodes."""
    tokens = tokenize(text, names)
    return tuple(select_hosted(tokens) or select_nodes(tokens))


@lru_cache(16)
def _compile_name_pattern(names: ClusterNames) -> re.Pattern[str]:
    pattern = "|".join(re.escape(name) for name in sorted(_index_names(names), key=len, reverse=True))
    return re.compile_nocase(rf"(?<![\w\\.-])(?:{pattern or '(?!)'})(?![\w\\-])")


@lru_cache(16)
def _index_names(names: ClusterNames) -> dict[str, list[Entity]]:
    """Map each name to its entities, roles first. `CRM` means `SQL Server (CRM)` if it is unambiguous."""
    hosted = [Entity("Group", name) for name in names.groups]
    hosted += [Entity("Resource", name) for name in names.resources]
    nodes = [Entity("Node", name) for name in names.nodes]

    index = group_by(hosted + nodes, lambda entity: entity.name.lower())

    # Add the short names: the text before the parentheses, and the text inside them.
    for entity in hosted:
        parts = re.fullmatch(r"(.+?)\s*\((.+)\)", entity.name)
        for short in parts.groups() if parts else ():
            alike = [
                other for other in hosted if other.kind == entity.kind and short.lower() in _split_name(other.name)
            ]
            if len(alike) == 1 or (entity.kind == "Group" and entity.name.endswith(f"({short})")):
                meanings = index.setdefault(short.lower(), [])
                if all(other.kind != entity.kind for other in meanings):
                    meanings.append(entity)
    return index


def _split_name(name: str) -> list[str]:
    """Return the parts of `SQL Server (CRM)`: `sql server` and `crm`."""
    return [part.strip() for part in re.split(r"[()]", name.lower()) if part.strip()]


def _drop_role_qualifier(tokens: list[Token], names: ClusterNames) -> list[Token]:
    """Shorten `the SQL role` to `the role` if there is only one role."""
    if len(names.groups) != 1:
        return tokens
    return [
        token
        for place, token in enumerate(tokens)
        if not (
            isinstance(token, str)
            and token.isalpha()
            and tokens[place - 1 : place] == ["the"]
            and tokens[place + 1 : place + 2] in (["role"], ["group"], ["instance"])
        )
    ]


def _resolve_references(tokens: list[Token], names: ClusterNames, about: Sequence[Entity]) -> Iterator[Token]:
    """Resolve references such as `it`, `the role` and `both nodes`."""
    names_by_kind = {"Group": names.groups, "Resource": names.resources, "Node": names.nodes}
    tokens = _drop_role_qualifier(tokens, names)

    for place, token in enumerate(tokens):
        before = tokens[place - 1] if place else ""
        if token in ("it", "its", "they", "them", "which") and about:
            yield from about
        elif token == "everything" and before in ("run", "do"):  # the commands, not the roles
            yield token
        elif token == "everything" or (before in _ALL and token in _EVERYTHING):
            kind = _EVERYTHING[str(token)]
            yield from (Entity(kind, name) for name in names_by_kind[kind])
        elif isinstance(token, str) and token in _KINDS and (before in ("the", "cluster", "this") or before in VERBS):
            kind = _KINDS[token]
            only_one = names_by_kind[kind] if len(names_by_kind[kind]) == 1 else ()
            yield from [entity for entity in about if entity.kind == kind] or [Entity(kind, name) for name in only_one]
            yield token
        else:
            yield token


@lru_cache(16)
def name_fragments(names: ClusterNames) -> tuple[str, ...]:
    """Return the distinctive words in role and resource names: `pacs` for PACS Role."""
    words = re.findall(r"[a-z][a-z0-9]{2,}", " ".join((*names.groups, *names.resources)).lower())
    return tuple(sorted(set(words) - _COMMON))


_COMMON = make_word_set("""
    agent application backend cluster database disk engine file files group index mail name network node resource role
    server service services session sql store system web
""")
