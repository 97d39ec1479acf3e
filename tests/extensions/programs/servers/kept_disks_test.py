"""A sweep pays once for a costly first start, and each run has a budget of work."""
import csv
import json

import pytest

import simulator

pytestmark = [pytest.mark.area, pytest.mark.needs("host")]

PREPARE = "i=0; while [ $i -lt 1500 ]; do i=$((i+1)); echo $i >table; done; sync"


def write(folder, script, **more):
    (folder / "s.json").write_text(json.dumps({"duration": "2s", **more, "nodes": {"db": {
        "server": "sh start.sh", "ready": {"log": "ready"}, "files": {"start.sh": script},
        "never_logs": {"panic": "PANIC"}}}}))


def sweep(folder, out, *options, code):
    simulator.ballast("sweep", "s.json", "--allow-programs", "--profile", "none", "--shrink", "0s",
                      "--out", out, *options, code=code)
    return list(csv.DictReader((folder / out / "runs.csv").read_text().splitlines()))


def test_most_seeds_begin_from_kept_disks_and_replay_from_nothing(folder):
    """Only after a kept start is the restart the third start."""
    write(folder, [f"[ -e table ] || {{ {PREPARE}; }}", "[ -e second ] && echo PANIC",
                   "[ -e first ] && : >second", ": >first; sync; echo ready", "exec sleep 99"],
          faults=[{"at": "1s", "crash": 1, "for": "100ms"}])
    rows = sweep(folder, "one", "--seeds", "10..13", "--jobs", "1", code=1)
    assert [row["verdict"] for row in rows] == ["violated", "violated", "held", "violated"]
    assert sweep(folder, "two", "--seeds", "10..13", "--jobs", "2", code=1) == rows
    failure, = (folder / "one/failures").iterdir()
    done = simulator.ballast("replay", failure, "--allow-programs", code=(0, 1))
    assert rows[0]["fingerprint"] in done.stdout


def test_a_short_sweep_meets_a_bug_of_the_first_incarnation(folder):
    write(folder, [f"[ -e table ] || {{ {PREPARE}; is_new=1; }}", "sync; echo ready; sleep 1",
                   '[ "$is_new" ] && echo PANIC', "exec sleep 99"])
    rows = sweep(folder, "out", "--seeds", "1..3", code=1)
    assert [row["verdict"] for row in rows] == ["held", "violated", "held"]


def test_a_server_that_cannot_restart_is_not_accused(folder):
    write(folder, ["[ -e table ] && exit 1", PREPARE, "echo ready", "exec sleep 99"])
    assert {row["verdict"] for row in sweep(folder, "out", "--seeds", "1..2", code=0)} == {"held"}


def test_a_server_that_loops_spends_the_budget_of_work(folder):
    write(folder, ["echo ready; sleep 1", "while :; do echo x >>log; sync log; done"],
          duration="1h", budget={"work": 1_000_000})
    done = simulator.ballast("run", "s.json", "--allow-programs", "--json", code=2)
    assert json.loads(done.stdout)["reasons"][0]["code"] == "work_budget_spent"
