"""Verb conjugation, and conversion of statements to imperatives: `Tom stopped it` becomes `stop it`."""

from collections.abc import Iterable, Iterator
from enum import Enum, auto

from failsim.json_types import Frozen
from failsim.scripts.tickets.lexicon import CHANGE_VERBS, DOUBLED, IRREGULAR, STATE_VERBS, list_words, make_word_set
from failsim.syntax import lazy_re as re


class VerbKind(Enum):
    """The effect of a verb: it starts, stops or moves something (RUNS), or changes configuration (CHANGES)."""

    RUNS = auto()
    CHANGES = auto()


class Verb(Frozen):
    """An inflected verb. `base`: its base form. `form`: `base`, `s`, `past` or `ing`."""

    base: str
    form: str
    does: VerbKind


def conjugate(base: str) -> Iterator[tuple[str, str]]:
    """Yield each inflection of a verb with the name of its form: `("stops", "s")`."""
    stem = base  # before -ed and -ing
    if base.endswith("e"):
        stem = base[:-1]
    elif base in DOUBLED:
        stem = base + base[-1]

    present = f"{base}s"
    past = f"{stem}ed"
    if base.endswith("y") and base[-2] not in "aeiou":
        present = f"{base[:-1]}ies"
        past = f"{base[:-1]}ied"
    elif base.endswith(("sh", "ch", "x", "s", "o")):
        present = f"{base}es"

    yield base, "base"
    yield present, "s"
    yield from ((form, "past") for form in IRREGULAR.get(base) or (past,) if form != base)
    yield f"{stem}ing", "ing"


VERBS = {
    form: Verb(base, kind, does)
    for does, bases in ((VerbKind.CHANGES, CHANGE_VERBS), (VerbKind.RUNS, STATE_VERBS))
    for base in sorted(bases)
    for form, kind in reversed(list(conjugate(base)))
}
"""The verbs, by inflected form."""

_SUBJECTS = make_word_set("""
    i we you they he she and or then to please kindly must should will would can could shall may might let
""")
_STARTS = make_word_set("""
    , ; : . ! > ( ) - first now next finally also just afterwards therefore simply again not n't
""")
_NOUN_BEFORE = make_word_set("""
    the a an no any this that next last of per each every our your my his her its their another
""")
_OBJECT = make_word_set("the a an it them all both this that his her its your our every each")


def find_verbs(words: Iterable[object]) -> Iterator[tuple[int, Verb]]:
    """Yield (index, verb), skipping nouns that are spelled the same: `no restart`, `the monthly updates`.

    Items that are not strings are cluster entities.
    """
    words = list(words)
    for place, word in enumerate(words):
        verb = VERBS.get(word) if isinstance(word, str) else None
        if verb is None or (word == "start" and words[place + 1 : place + 2] == [">"]):  # a menu
            continue

        before = words[place - 1] if place else ":"
        if before in ("next", "first") and place > 1:
            before = words[place - 2]
        after = words[place + 1] if place + 1 < len(words) else "."

        is_verb = True
        if verb.form == "base":  # `please restart`, not `no restart`
            is_verb = before in _SUBJECTS or before in _STARTS or not isinstance(before, str)
        elif verb.form == "s":  # `Tom updates it`, not `the updates`
            is_verb = before not in _NOUN_BEFORE and (after in _OBJECT or not isinstance(after, str))
        if is_verb:
            yield place, verb


_NOT_A_PERSON = make_word_set("""
    this that it which what who when while if once after before until unless because not never nobody no none step
    command script change window value key as since with without for in on at by from where how restart reboot is
    are was were be been cluster service role group resource server node instance
""")
"""Words that show that the subject of a verb is not a person."""

_AUXILIARIES = make_word_set("is are was were be been has have had will would shall should must can could may")
_ASKED = make_word_set("you we i please kindly")
_NOT_A_REQUEST = make_word_set("""
    not no never nobody none without if unless when while before until whether who how why cannot otherwise else
""")
_MAX_SUBJECT_WORDS = 5
"""Maximum words in a person's name or job title."""

_INTRANSITIVE = make_word_set("to in on at from by after before when again and or with for during")
_MODAL = make_word_set("will would shall should must can could may to")
_WORD = re.compile(r"[A-Za-z][\w'\u2019-]*")


_SEQUENCE_WORDS = make_word_set("then after that this afterwards and so now first next finally later also")
_PASSIVE = re.compile_nocase(
    r"(?P<what>\W*\w.{0,120}?)\s(?:was|were)\s(?:then\s+)?(?P<verb>\w+)(?P<rest>(?:\s.*)?)", re.DOTALL
)
_EARLIER = make_word_set("""
    already earlier yesterday last previously when if once while after before until which that who not never
""")


def _rewrite_passive(text: str) -> str:
    """Convert `The role was taken offline` to `take the role offline`."""
    passive = _PASSIVE.fullmatch(text)
    if passive is None or _EARLIER.intersection(list_words(text)):
        return text
    verb = VERBS.get(passive["verb"].lower())
    if verb is None or verb.form != "past":
        return text
    without_actor = re.sub(r" by (?:the )?[a-z]+(?= *[.]?$)", "", passive["rest"])
    return f"{verb.base} {passive['what'].strip()}{without_actor}"


def to_imperative(text: str, things: Iterable[str] = ()) -> str:
    """Convert a statement such as `Operations takes X offline` or `Tom stopped X` to an imperative.

    `things`: the names of cluster objects, which are never the actor.
    """
    text = _rewrite_passive(text)

    # The verb must come before the first cluster object or punctuation mark.
    boundary = re.search_nocase("|".join([r"[\\>:,;|\u2192.]", *map(re.escape, things)]), text)
    words = list(_WORD.finditer(text, 0, boundary.start() if boundary else len(text)))

    subject: list[str] = []
    for match in words:
        word = match[0].lower()
        if not subject and word in _SEQUENCE_WORDS:
            continue
        following = _WORD.match(text, match.end() + 1)
        next_word = following[0].lower() if following else ""
        if word not in VERBS or next_word in _AUXILIARIES:  # before `is`, it is a noun
            subject.append(word)
        elif _is_instruction(subject, VERBS[word], next_word):
            return f"{text[: words[0].start()]}{VERBS[word].base}{text[match.end() :]}"
        else:
            break
    return text


def _is_instruction(subject: list[str], verb: Verb, next_word: str) -> bool:
    """Return whether a verb says what a person does or is asked to do. `subject`: the words before it."""
    is_person = _NOT_A_PERSON.isdisjoint(subject) and len(subject) <= _MAX_SUBJECT_WORDS
    if verb.form == "base":
        previous = subject[-1] if subject else ""
        is_request = previous in _ASKED and _NOT_A_REQUEST.isdisjoint(subject)  # `could you stop it`
        return is_request or (is_person and previous in _MODAL)  # `Tom will stop it`

    if subject and (not next_word or next_word in _INTRANSITIVE):
        return False  # `the client moves to a new server`
    return is_person and verb.form != "ing"
