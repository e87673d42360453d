"""Whatever is done to a cluster in the playground, the download passes `run --strict` with the outcome that was shown.

`FAILSIM_CLUSTERS` can name a folder with more cluster files.
"""

import re

import msgspec
import pytest

import failsim
from failsim.judge.wording import format_elapsed
from failsim.playground.own_frames import add_equipment, word_warning
from failsim.report.picture import tell
from tests import sizes
from tests.playground.own_player import COLLECTED, Player, copy_cluster, list_clusters, run_as_played
from tests.support.click_runner import call
from tests.support.runs import run_once


@pytest.mark.sampled(one_in=6)
@pytest.mark.slow
@pytest.mark.parametrize("cluster", [*list_clusters(), COLLECTED], ids=lambda path: path.stem)
@pytest.mark.parametrize("seed", range(sizes.OWN_GAMES))
def test_the_download_passes_with_the_outcome_that_was_shown(cluster, seed, tmp_path):
    player = Player(copy_cluster(cluster, tmp_path))
    player.play(f"{cluster.name} {seed}", 10)
    path = player.download()

    # For a folder, the command does not search for fixes, which can take a minute in such a game.
    done = call("run", "--strict", tmp_path)
    assert (done.exit_code, path.name in done.output.replace("\n", "")) == (0, True), done.output
    result = run_as_played(path)
    picture = add_equipment(tell(result)[-1].picture, failsim.load(path).cluster)
    assert msgspec.json.decode(msgspec.json.encode(picture)) == player.picture

    # A fate is shown only when it changes, so the last one shown must be the final one.
    output = "\n".join(filter(None, player.list_shown("output")))
    for write in result.listed_writes:
        _, found, rest = output.rpartition(
            f"{write.value or write.key} on {write.node} at {format_elapsed(write.at)} is "
        )
        assert found
        assert rest.startswith(write.fate)
    bars = [bar for shown in player.list_shown("result") if shown for bar in shown["bars"]]
    for name, role in result.availability.roles.items():
        # An outage is drawn again after each action, until it ends.
        periods = sorted(
            (each["start"], each["end"]) for bar in bars if name in bar["roles"] for each in bar["segments"]
        )
        assert sum(end - start for start, end in dict(periods).items()) == role.downtime

    # Exactly the warnings of the run are accepted, and each of them was in the log.
    text = path.read_text(encoding="utf-8")
    accepted = re.search(r"(?m)^accept_warnings: \[(.*)\]\n", text)
    warnings = run_once(failsim.loads(text.replace(accepted[0], ""), folder=tmp_path)).all_warnings if accepted else ()
    assert ", ".join(sorted({note.code for note in warnings})) == (accepted[1] if accepted else "")
    assert set(map(word_warning, warnings)) <= set(player.list_shown("sentence", "warning"))
