"""On random designs, `survive` agrees with `check` of the whole cluster on the scenarios that it writes.

Each design is reviewed for up to four similar failures, and two cells are checked. A cell is checked with its
last equivalent failure, whose answer comes from another search. A search that ends at `design.searches.PATIENCE`
answers "no or chance", which is counted separately.
"""

from collections import Counter
from random import Random
from unittest.mock import patch

import pytest

import failsim
from failsim.api import load_designs
from failsim.design import searches
from failsim.design.failures import Kind, list_combinations
from failsim.design.search import review
from tests import sizes
from tests.design.random_designs import random_design
from tests.support.disaster_recovery import add_disaster_recovery
from tests.support.yaml_data import parse_to_data

ANSWERS = {(True, True): "yes", (False, False): "no", (False, True): "chance"}


def compare(seed):
    """Assert the agreement for one design, and count the answers."""
    random = Random(seed)
    drawn = random_design(random)
    add_disaster_recovery(random, drawn["cluster"])
    (design,) = load_designs(drawn)
    tried = list(list_combinations(design))
    of_components = [each for each in tried if each.failures[0].storage or Kind.NETWORK in each.kinds]
    sample = random.choice(random.choice([tried, of_components or tried]))
    alike = [each for each in tried if (each.kinds, each.order) == (sample.kinds, sample.order)]
    with patch.object(searches, "_read_answers", wraps=searches._read_answers) as read_answers:
        found = review(design, only=alike[alike.index(sample) :][:4].__contains__)
    doubts = {doubt for call in read_answers.call_args_list for doubt in call.args[1]}
    is_out_of_patience = bool(doubts) and all("every role can stay down" in doubt for doubt in doubts)
    counts = Counter({"designs with several roles": int(len(design.roles) > 1)})
    for cell in random.sample(found.cells, min(2, len(found.cells))):
        document = parse_to_data(found.scenario_text((cell.combination, *cell.equivalent)[-1]), "")
        for role, answer in cell.roles.items():
            if answer.downtime is not None:
                document["expect"]["roles"][role]["max_downtime"] = f"{answer.downtime // 1000}ms"
            else:  # the scenario may demand a role's return with a long limit on its downtime
                document["expect"]["roles"][role] = {"online": True}
        checked = failsim.check(document, at_most=400)
        assert not [line for line in checked.failures if "downtime" in line], (seed, str(cell.combination))
        for role, answer in cell.roles.items():
            expected = checked.availability.comes_back[role]
            proven = ANSWERS.get((expected.always, expected.sometimes))
            if answer.needs_site:  # the scenario assumes that the disk outlives the site
                assert proven != "no", (seed, str(cell.combination), role)
                counts["unknown site"] += 1
                continue
            if answer.survives == "inconclusive" and answer.can_fail and is_out_of_patience:
                assert not expected.always, (seed, str(cell.combination), role)
                counts["no or chance"] += 1
                continue
            assert answer.survives == proven or not proven, (seed, str(cell.combination), role)
            assert answer.can_fail or expected.always is not False, (seed, str(cell.combination), role)
            assert answer.survives != "inconclusive", (seed, str(cell.combination), answer)
            assert "RestartAction" not in answer.reason or "RestartAction" in str(document), (seed, answer.reason)
            counts[proven or "check is incomplete"] += 1
    return counts


@pytest.mark.parametrize("seed", range(1, sizes.DESIGNS + 1))
def test_survive_agrees_with_check(seed):
    counts = compare(seed)
    assert counts.total() > counts["designs with several roles"]
