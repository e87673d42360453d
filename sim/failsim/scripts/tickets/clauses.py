"""Splitting of sentences into sequential clauses."""

from failsim.scripts.tickets.lexicon import ABBREVIATED, make_word_set
from failsim.scripts.tickets.routine import ROUTINE_STEP
from failsim.scripts.tickets.verbs import VERBS
from failsim.syntax import lazy_re as re

_ABBREVIATED = re.compile_nocase(rf"\b({'|'.join(map(re.escape, sorted(ABBREVIATED)))})\.(?=\s|\w)")
_INITIAL = re.compile(r"(?<![\w.-])([A-Z])\.(?=\s[A-Z][a-z])")
_NUMBER_ABBREVIATION = re.compile_nocase(r"\b(no|fig)\.(?=\s*(?:\d|[A-Z]{2}))|_{2,}")
_DOTS = re.compile(r"\s?\.{3,}:?\s+(?=\w)")
"""A dot leader between a field and its value: `Place ..... DB1`."""


def strip_inner_periods(text: str) -> str:
    """Remove the periods that do not end a sentence, as in `Dr. Miller` and `no. 5`."""
    text = _DOTS.sub(": ", text)
    return _NUMBER_ABBREVIATION.sub(r"\1", _INITIAL.sub(r"\1", _ABBREVIATED.sub(r"\1", text)))


_CONDITION = re.compile_nocase(r"\W*(?:only\s+)?(?:if|in case|unless|should|provided|in the event)\b")
_SEPARATOR = re.compile_nocase(r"\s*,\s+(?:and\s+then\s+|and\s+|then\s+)?|\s+(?:and\s+then|and|then)\s+|:\s+")
_NEGATION_OR_CONDITION = re.compile_nocase(r"\b(?:if|unless|not|never|don't)\b")
_ALSO_BEGIN = make_word_set("wait right-click repeat do check verify make log rdp sign leave keep exit")


def split_sentences(text: str) -> list[str]:
    return re.split(r"(?<=[.!;])\s+|(?<=\?)\s+(?=\w+\s+\w)", text)


def split_clauses(text: str) -> list[str]:
    """Split a line into clauses: `drain NODE1`, `reboot it`. A conditional sentence stays in one piece."""
    clauses = []
    for sentence in split_sentences(text):
        begin = 0
        separators = () if _CONDITION.match(sentence) else _SEPARATOR.finditer(sentence)
        for separator in separators:
            before = sentence[begin : separator.start()]
            after = sentence[separator.end() :]
            if ":" in separator[0] and not _is_topic(before, after):
                continue
            # In `do not stop it and move it`, the negation may cover both verbs.
            is_qualified = _NEGATION_OR_CONDITION.search(sentence, begin, separator.start())
            if _starts_instruction(after, after_comma="," in separator[0]) and not is_qualified:
                clauses.append(before)
                begin = separator.end()
        clauses.append(sentence[begin:])
    return [clause for clause in clauses if re.search(r"\w", clause)]


def _is_topic(before: str, behind: str) -> bool:
    """Return whether the text before a colon is only a time or topic: `tonight's job: take ...`."""
    has_verb = any(word in VERBS for word in re.findall(r"[\w-]+", before.lower()))
    return not has_verb and ">" not in before + behind


def _starts_instruction(text: str, *, after_comma: bool) -> bool:
    """Return whether an instruction starts here. `and set it to 8080` continues the previous clause."""
    word = re.match(r"[\w-]+", text)
    if word is None or re.match_nocase(r"(?:set|change)\s+it\s+to\b|drain\s+(?:\w+\s+)?roles\b", text):
        return False
    if ROUTINE_STEP.match(text) and (text[0].islower() or text.startswith(("I'", "I\u2019"))):
        return True
    if after_comma and text[0].isupper():
        return False  # a menu item
    verb = VERBS.get(word[0].lower())
    return (verb is not None and verb.form == "base") or word[0].lower() in _ALSO_BEGIN
