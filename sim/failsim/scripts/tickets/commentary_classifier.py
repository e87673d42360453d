"""Linear text classifier: is a sentence commentary ("talk"), which changes nothing and on which nothing depends?

Rules cannot separate `the restart took an hour` from `the restart comes afterwards`, so the weights are trained. The
features are n-grams of words and of word clusters.

Retrain:  `python -m tests.maintenance.classifier.train`, which also prints the error rate on held-out sentences.
Source:   `classifier.json`, trained on the model-labelled sentences beside that program. The clusters are based on
          word similarity in sentence-transformers/all-MiniLM-L6-v2 (Apache-2.0).
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import lru_cache
from importlib.resources import files
from itertools import pairwise

import msgspec

from failsim.commands.arguments import ClusterNames
from failsim.json_types import Frozen
from failsim.scripts.tickets.command_text import is_performed_by
from failsim.scripts.tickets.entities import name_fragments
from failsim.scripts.tickets.lexicon import make_word_set
from failsim.syntax import lazy_re as re

NODE = "<node>"
ROLE = "<role>"
RESOURCE = "<resource>"
PART = "<part>"
VALUE, SETTING, CLOCK, NUMBER, DONE = "<value>", "<setting>", "<clock>", "<number>", "<done>"
"""Placeholders: cluster names and their fragments; a number or value name from the commands; times and other
numbers; a verb that the commands perform."""

SIZES = 3
"""The number of cluster granularities."""

_STEP = re.compile(r"\A\W*\d+[.)]\s+")
_CLOCK = re.compile(r"\b\d{1,2}[:.]\d\d\b(?:\s*(?:[ap]\.?m\b\.?|h\b|uhr\b))?")
# A value name: a word before `/t`, `/d`, `/f`, `-Value` or `-Type`, or before the last word of the text.
_SETTING = re.compile(r"(?:/v\s+|-Name\s+|\s)[\"']?([A-Za-z]\w+)[\"']?(?=\s+(?:/t|/d|/f|-Value|-Type|\S+\s*\Z))")
_WORD = re.compile(r"<[a-z]+>|[a-z][a-z'-]*[a-z]|[a-z]|[?!.:;,]")


class CommandContext(Frozen):
    """The commands around a sentence. `led_to`: those it introduces. `every`: all. `heads`: it is a title."""

    led_to: str = ""
    every: str = ""
    heads: bool = False


class ClassifierModel(Frozen):
    """Trained model. `groups`: each word's clusters, largest first. `weights`: positive means not commentary."""

    groups: dict[str, str]
    weights: dict[str, int]


def is_predicted_commentary(text: str, names: ClusterNames, commands: CommandContext, margin: int = 0) -> bool:
    """Return whether the classifier takes a sentence, or a part of one, for commentary, by at least this margin."""
    words = normalize_words(_STEP.sub("", text), names, commands)
    bonus = TITLE_BONUS if commands.heads else 0
    return predict_commentary(words, load_model(), bonus - margin)


def repeats_commands(text: str, names: ClusterNames, commands: CommandContext) -> bool:
    """Return whether a sentence only says what the commands below it do."""
    words = normalize_words(_STEP.sub("", text), names, commands)
    return DONE in words and _CAPTIONS.issuperset(words)


def has_unseen_word(text: str, said: Sequence[str]) -> bool:
    """Return whether a sentence starts with a rare word or has one without a weight. `said`: its words."""
    # Words of four or more letters that are not names or parts of a path. Only the first may be capitalized.
    plain = {word.lower() for word in re.findall(r"(?:\A[A-Z]|(?<=\s)[a-z])[a-z]{3,}(?![\w\\'-]|\.\w)", text)}
    rare = [word for word in said if word in plain and word not in load_model().groups]
    return any(word == said[0] or word not in load_model().weights for word in rare)


def is_english(text: str) -> bool:
    """Return whether most words of a line are in the classifier's vocabulary. Names alone count as English."""
    words = re.findall(r"[^\W\d_]{3,}", text)
    not_names = [word for word in words if not (word[0].isupper() and word.isascii())]
    if not not_names:
        return True
    # The first word counts even if it is capitalized.
    plain = [word.lower() for word in words[:1] + [word for word in words[1:] if word in not_names]]
    return 2 * sum(word in load_model().groups for word in plain) > len(plain)


def find_set_value_names(commands: str) -> set[str]:
    """Return the value names in lowercase."""
    return {name.lower() for name in _SETTING.findall(commands)}


_CAPTIONS = make_word_set("""
    <done> <node> <role> <resource> <part> <value> <setting> the a an of on for to in from with then now next first
    please and we you role group service resource node server cluster value key setting registry checkpoint again
    away it them both all every one after other everything services roles groups resources nodes up down back : , .
    today tonight
""")
"""The vocabulary of sentences that only restate their commands: `Then restart the role:`."""


TITLE_BONUS = 60
"""Bias toward commentary for a title, because the steps below it state the actions."""


def predict_commentary(said: Sequence[str], by: ClassifierModel, least: int = 0) -> bool:
    """Return whether the sum of the feature weights is below the threshold `least`."""
    bias = by.weights[""]
    features = set(extract_ngrams(said, by.groups))
    return bias + sum(by.weights.get(feature, 0) for feature in features) < least


@lru_cache(1)
def load_model() -> ClassifierModel:
    return msgspec.json.decode(files(__package__).joinpath("classifier.json").read_bytes(), type=ClassifierModel)


def normalize_words(text: str, names: ClusterNames, commands: CommandContext) -> list[str]:
    """Return a sentence's words in lowercase, with placeholders for ticket-specific names and numbers."""
    for placeholder, known_names in ((ROLE, names.groups), (RESOURCE, names.resources), (NODE, names.nodes)):
        for name in sorted(known_names, key=len, reverse=True):
            text = re.sub(rf"(?<![\w-]){re.escape(name)}(?![\w-])", f" {placeholder} ", text, flags=re.IGNORECASE)
    for part in name_fragments(names):
        text = re.sub(rf"(?<![\w<-]){re.escape(part)}(?![\w>-])", f" {PART} ", text, flags=re.IGNORECASE)

    text = _CLOCK.sub(f" {CLOCK} ", text.lower().replace("\u2019", "'"))
    numbers = set(re.findall(r"(?<![\w.])\d+(?![\w.])", commands.every))
    text = re.sub(r"\b\d+\b", lambda number: f" {VALUE if number[0] in numbers else NUMBER} ", text)

    settings = find_set_value_names(commands.every)
    words = [SETTING if word in settings else word for word in _WORD.findall(text)]
    return [DONE if is_performed_by(word, commands.led_to) else word for word in words]


def extract_ngrams(said: Sequence[str], groups: Mapping[str, str]) -> Iterator[str]:
    """Yield 1- to 3-grams of the words and of their clusters."""
    row = ["^", *said, "$"]
    yield from _ngrams(row)

    # Repeat this at each granularity, with every word replaced by its cluster. An unknown word stands for itself.
    clusters = (groups[word].split() if word in groups else [word] * SIZES for word in row)
    for grouped in zip(*clusters, strict=True):
        yield from _ngrams(grouped)
        for (word, group), (next_word, next_group) in pairwise(zip(row, grouped, strict=True)):
            yield f"{group} {next_word}"
            yield f"{word} {next_group}"


def _ngrams(row: Sequence[str]) -> Iterable[str]:
    for place, word in enumerate(row):
        yield word
        yield " ".join(row[place : place + 2])
        yield " ".join(row[place : place + 3])
        yield " * ".join(row[place : place + 3 : 2])  # a 3-gram without its middle word
