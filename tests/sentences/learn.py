"""Learns which sentences of tickets are talk, and tells how often that is wrong (`failsim.scenario.prose.talk`).

pip install -e .[learn]
python -m tests.sentences.learn              # minutes; writes talk.json anew
python -m tests.sentences.learn --exam       # only how good it is
python -m tests.sentences.learn --groups     # groups the words anew as well, with a model of some 90 MB
"""

from __future__ import annotations

import argparse
import math
import re
from collections import Counter
from collections.abc import Iterator
from itertools import product
from pathlib import Path
from typing import Any

import failsim
import msgspec
from failsim.history.events import NO_COMMAND
from failsim.scenario.prose import talk
from failsim.scenario.prose.commands import Instruction
from failsim.scenario.prose.reading import read, said
from failsim.scenario.scripted import is_script
from failsim.shells.surroundings import names_of

from tests.sentences.labelled import FILES, rows
from tests.shells.procedures import PROCEDURES

LEARNT = Path(talk.__file__).with_name("talk.json")

RISK = 0.15
"""A sentence is talk only if less than this speaks against it: to take what counts for talk is the worse mistake."""
SIZES = (40, 150, 500)
"""Into so many groups the words are put, three times over."""
LEAST = 0.05
"""What says less for the one or the other is left out."""
SCALE = 100
OFTEN, ROUNDS = 2, 12
"""So many times what has to be right is learnt at first, and so often it is tried again."""

Row = tuple[list[str], bool]
"""The words of a sentence, and whether it counts."""


def sentences(name: str) -> Iterator[Row]:
    """The words of each sentence of a file, and whether it counts."""
    for row in rows(name):
        yield talk.words(row.text, row.names, talk.Commands(row.commands, row.commands)), row.counts


def sure(name: str) -> Iterator[Row]:
    """What has to be right, as it is left in a ticket once all is taken out that is understood."""
    for row, ticket in product(rows(name), ("1. {}\n2. {}", "{}\n\n{}")):
        parts = list(said(ticket.format(row.text, row.commands), row.names))
        if not row.counts or [text.strip() for text, _ in parts] == [row.text.strip()]:
            yield from ((talk.words(text, row.names, commands), row.counts) for text, commands in parts)


def procedures() -> Iterator[Row]:
    """What is said in the procedures of the tests: where nothing is open, all is talk; what alone is open counts."""
    for procedure in PROCEDURES:
        if procedure.status not in (0, 3) or is_script(procedure.file):
            continue
        names = names_of(failsim.loads(procedure.cluster).cluster)
        parts = [talk.words(sentence, names, commands) for sentence, commands in said(procedure.text, names)]
        reading = read(procedure.text, names)
        others = [each for each in (reading.steps if reading else ()) if not isinstance(each, Instruction)]
        if procedure.status == 0 or (len(parts) == 1 and all(each.why.endswith(NO_COMMAND) for each in others)):
            yield from ((words, procedure.status != 0) for words in parts)


def grouped(seen: list[str]) -> dict[str, str]:
    """All common words in groups of what is near each other."""
    from sentence_transformers import SentenceTransformer
    from sklearn.cluster import KMeans

    model = SentenceTransformer("sentence-transformers/all-MiniLM-L6-v2")
    known = [word for word in model.tokenizer.get_vocab() if re.fullmatch(r"[a-z]{3,}", word)]
    words = sorted({*known, *(word for word in seen if word.isalpha())})
    places = model.encode(words, batch_size=256)
    chosen = [at for at, word in enumerate(words) if word in set(seen)]
    found = [KMeans(size, n_init=1, random_state=0).fit(places[chosen]).predict(places) for size in SIZES]
    return {
        word: " ".join(f"{'abc'[size]}{group[at]}" for size, group in enumerate(found)) for at, word in enumerate(words)
    }


def learnt(rows: list[Row], certain: list[Row], groups: Any) -> talk.Learnt:
    """What each feature weighs. What is certain is learnt more often as long as it is wrong."""
    from sklearn.feature_extraction import DictVectorizer
    from sklearn.linear_model import LogisticRegression

    rows = [*rows, *certain]
    often = Counter(feature for words, _ in rows for feature in set(talk.features(words, groups)))
    vectors = DictVectorizer()
    table = vectors.fit_transform(
        [{each: 1 for each in sorted(set(talk.features(words, groups))) if often[each] > 1} for words, _ in rows]
    )
    counted = [1.0] * (len(rows) - len(certain)) + [float(OFTEN)] * len(certain)
    for _ in range(ROUNDS):
        model = LogisticRegression(C=0.5, max_iter=5000).fit(table, [counts for _, counts in rows], counted)
        weights = {"": round(SCALE * (model.intercept_[0] - math.log(RISK / (1 - RISK))))}
        for feature, weight in zip(vectors.get_feature_names_out(), model.coef_[0], strict=True):
            if abs(weight) >= LEAST:
                weights[feature] = round(SCALE * weight)
        found = talk.Learnt(dict(sorted(groups.items())), dict(sorted(weights.items())))
        wrong = [at for at, (words, counts) in enumerate(certain) if talk.speaks_for_talk(words, found) is counts]
        print(f"{len(wrong)} of {len(certain):,} that are certain are wrong")
        if not wrong:
            break
        for at in wrong:
            counted[len(rows) - len(certain) + at] *= 2
    return found


def main() -> None:
    """Learn, or only tell how good it is."""
    options = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    options.add_argument("--exam", action="store_true", help="only tell how good it is")
    options.add_argument("--groups", action="store_true", help="group the words anew as well")
    given = options.parse_args()
    if not given.exam:
        learn = [row for name in FILES if not name.startswith(("exam", "sure")) for row in sentences(name)]
        certain = [*procedures(), *(row for name in FILES if name.startswith("sure") for row in sure(name))]
        seen = {word for words, _ in [*learn, *certain] for word in words}
        found = learnt(learn, certain, grouped(sorted(seen)) if given.groups else talk.learnt().groups)
        LEARNT.write_bytes(msgspec.json.format(msgspec.json.encode(found), indent=0) + b"\n")
        talk.learnt.cache_clear()
        print(f"{len(learn) + len(certain):,} sentences, {len(found.weights):,} weights")
    for name in FILES:
        if name.startswith("exam"):
            judged = [(counts, talk.speaks_for_talk(words, talk.learnt())) for words, counts in sentences(name)]
            missed = [talks for counts, talks in judged if counts]
            alarms = [not talks for counts, talks in judged if not counts]
            print(f"{name}: {sum(missed)} of {len(missed)} that count are taken for talk,", end=" ")
            print(f"{sum(alarms)} of {len(alarms)} that are talk are not")


if __name__ == "__main__":
    main()
