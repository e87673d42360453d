"""Runs the engine apart from the page: as a process of `failsim play`, or in a web worker under Pyodide.

A request is one line of JSON. The reply is any number of `{"progress": TEXT}` lines, and then `{"response": ...}`.
"""

import json
import sys
from collections.abc import Callable, Mapping
from typing import TYPE_CHECKING

from failsim.playground.level import Level, load_levels
from failsim.playground.protocol import answer

if TYPE_CHECKING:
    from failsim.playground.own_game import OwnGame

CLUSTER = "--cluster"
"""The process takes either this word and the user's cluster file, or a folder of levels, or nothing."""


def reply(
    request: str, send: Callable[[str], None], levels: Mapping[str, Level] | None = None, game: OwnGame | None = None
) -> None:
    """Answer one request, and pass each line of the reply to `send`."""
    try:
        response = json.loads(answer(request, lambda text: send(json.dumps({"progress": text})), levels, game))
    except Exception as error:  # a bug in failsim must not end the session
        response = {"error": f"failsim has an internal error ({type(error).__name__}). Undo your last change."}
    send(json.dumps({"response": response}))


if __name__ == "__main__":
    loaded = None
    own = None
    if sys.argv[1:-1] == [CLUSTER]:
        from failsim.playground.own_game import OwnGame

        own = OwnGame(sys.argv[-1])
    else:
        loaded = load_levels(*sys.argv[1:])
    for line in sys.stdin.buffer:
        reply(line.decode(errors="replace"), lambda text: print(text, flush=True), loaded, own)
