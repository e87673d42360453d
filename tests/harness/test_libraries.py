"""Services on real libraries get the verdict that follows from each library's source.

`.ci/run long` installs the libraries. Elsewhere, run `pip install -r .ci/libraries.txt`.
"""

import os
from importlib.util import find_spec
from types import SimpleNamespace

import pytest

import failsim
from tests.support.builder import nodes

pytestmark = pytest.mark.long

CLUSTER = nodes("NODE1", "NODE2", release=2022).cluster(
    quorum={"model": "NodeAndFileShareMajority", "witness": r"\\FILES\Witness"},
    groups={"Orders": {"resources": {"Data": {"type": "Physical Disk"}, "Orders": {"depends_on": ["Data"]}}}},
)

TINYDB = r"""
from tinydb import TinyDB
db = TinyDB(r"S:\Orders\jobs.json")
stored = {row["job"] for row in db.all()}
def store(job):
    db.insert({"job": job})
"""

DOTENV = r"""
from dotenv import dotenv_values, set_key
stored = set(dotenv_values(r"S:\Orders\jobs.env"))
def store(job):
    set_key(r"S:\Orders\jobs.env", job, "accepted")
"""

PEEWEE = r"""
from peewee import Model, SqliteDatabase, TextField
db = SqliteDatabase(r"S:\Orders\jobs.db", pragmas={"journal_mode": "wal", "synchronous": "%s"})
class Job(Model):
    name = TextField(unique=True)
    class Meta:
        database = db
db.create_tables([Job])
stored = {row.name for row in Job.select()}
def store(job):
    with db.atomic():
        Job.create(name=job)
"""

SERVE = """
import time, broker
broker.ready(stored)
for job in sorted({"job1", "job2", "job3"} - stored):
    time.sleep(10)
    store(job)
    broker.acknowledge(job)
broker.idle()
while True:
    time.sleep(60)
"""


def require(library):
    if find_spec(library) is None:
        stop = pytest.fail if os.environ.get("FAILSIM_CI") == "1" else pytest.skip
        stop(f"needs {library}: pip install -r .ci/libraries.txt")


def list_losses(program, storage, *, passes=True):
    """Return the crash points that lose an acknowledged job. The service must finish its jobs after every point."""
    acknowledged, lost, finished = set(), [], []  # `lost` has one entry for each start
    broker = SimpleNamespace(
        ready=lambda stored: lost.append(acknowledged - stored),
        acknowledge=acknowledged.add,
        idle=lambda: finished.append(len(lost)),
    )
    service = program(storage + SERVE, stand_ins={"broker": broker})

    def applications():
        for record in (acknowledged, lost, finished):
            record.clear()
        return {"Orders": service}

    losses = []
    folder = failsim.SharedFolder(r"S:\Orders", disk="Data")
    for sim in failsim.crashes(CLUSTER, applications=applications, shared=[folder], during="40s"):
        sim.advance("40s")
        assert sim.role("Orders").online
        assert len(lost) in finished
        if any(lost):
            losses.append(sim.crash_point)
        if not (any(lost) and passes):
            assert sim.result().passed is passes
    return losses


@pytest.mark.parametrize(
    ("library", "storage"),
    [
        pytest.param("tinydb", TINYDB, id="tinydb syncs a file that only grows"),
        pytest.param("peewee", PEEWEE % "full", id="peewee syncs each commit"),
    ],
)
def test_a_safe_service_keeps_its_jobs(program, library, storage):
    require(library)
    assert list_losses(program, storage) == []


@pytest.mark.parametrize(
    ("library", "storage", "line", "loss"),
    [
        pytest.param("dotenv", DOTENV, 5, r"S:\Orders\jobs.env reverts", id="dotenv replaces without a sync"),
        pytest.param(
            "peewee", PEEWEE % "off", 11, r"the unsynced commits to S:\Orders\jobs.db", id="peewee with syncs off"
        ),
    ],
)
def test_an_unsafe_service_loses_jobs_in_a_power_loss(program, library, storage, line, loss):
    require(library)
    points = list_losses(program, storage, passes=library != "peewee")  # a commit without a sync is itself a failure
    assert points
    for point in points:
        assert "loses power, and the data that was not synced is lost" in point
        assert f"main.py line {line}" in point
        assert f"Lost: {loss}" in point
