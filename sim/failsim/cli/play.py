"""`failsim play`."""

import webbrowser
from contextlib import suppress
from threading import Thread

import click

from failsim.cli import options, output
from failsim.cli.exit_codes import exit_on, fail
from failsim.harness.session import SimulationError
from failsim.inventory.model import ClusterError
from failsim.playground.level import load_levels
from failsim.playground.own_game import OwnGame
from failsim.playground.page import build_page
from failsim.playground.server import WORKER, Server, Workers
from failsim.playground.worker import CLUSTER
from failsim.syntax.yaml_document import ScenarioError


@options.command(
    ("failsim play", "open the playground"),
    ("failsim play cluster.yaml", "play with your own cluster"),
    ("failsim play --levels course", "add your own levels"),
)
@click.argument("cluster", required=False)
@click.option("--port", metavar="N", type=click.IntRange(0, 65535), default=0, help="Listen on port N (default: any).")
@options.flag("--no-browser", help="Only print the address.")
@click.option("--levels", metavar="DIR", help="Add the level files in DIR.")
def play(cluster: str | None, port: int, no_browser: bool, levels: str | None) -> int:
    """Learn about checkpoints on a simulated cluster in your browser.

    With CLUSTER (a cluster file, a scenario or a collected cluster), fail its nodes, networks and witness, and download
    the result as a regression test.

    Only this computer can open the page. Press Ctrl-C to stop.
    """
    if cluster is not None and levels is not None:
        fail("failsim: --levels cannot be used with a cluster; remove one of them")
    with exit_on(ScenarioError, ClusterError):
        if cluster is None:
            page = build_page(load_levels(levels))
            arguments = [] if levels is None else [levels]
        else:
            with exit_on(SimulationError, prefix=f"{cluster}: "):
                page = build_page({}, own=OwnGame(cluster).describe())
                arguments = [CLUSTER, cluster]
    workers = Workers([*WORKER, *arguments])
    try:
        server = Server(page, workers, port)
    except OSError as error:
        workers.close()
        fail(f"failsim: cannot listen on port {port}: {error.strerror}; choose another with --port")
    with suppress(KeyboardInterrupt), server:
        output.print_line(f"The playground is at {server.url} (press Ctrl-C to stop)")
        if not no_browser:  # in a thread, because a text-mode browser would not return
            Thread(target=webbrowser.open, args=(server.url,), daemon=True).start()
        server.serve_forever()
    return 0
