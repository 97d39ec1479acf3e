"""How many workers a sweep starts, and that they work while runs are left."""
import json
import os
import pathlib
import signal
import time

import pytest

import commands
from simulator import ballast, started, wait_for_file

SWEEP = ("sweep", "small.json", "--profile", "none", "--seeds", "1..10000000", "--out", "out")


def thread_count(folder, *words, **options):
    """Returns the number of threads of a sweep, once a checkpoint after its start has rows."""
    (folder / "small.json").write_text(json.dumps(commands.SMALL))
    with started(*SWEEP, *words, **options) as sweep:
        part = wait_for_file(sweep, f"out.tmp-*-{sweep.pid}/part.json")
        while json.loads(part.read_text())["rows"] == 0:
            assert sweep.poll() is None
            time.sleep(0.05)
        return len(os.listdir(f"/proc/{sweep.pid}/task"))


def test_the_default_number_of_jobs_honours_the_affinity_and_the_memory(folder):
    def use_one_cpu():
        os.sched_setaffinity(0, {min(os.sched_getaffinity(0))})
    one_job = thread_count(folder, "--jobs", 1)
    assert thread_count(folder, preexec_fn=use_one_cpu) == one_job
    if os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGESIZE") < 2 * 10**12:
        assert thread_count(folder, "--set", "budget.megabytes=1000000") == one_job
    assert thread_count(folder, "--jobs", 3, preexec_fn=use_one_cpu) == one_job + 2


def wait_until_one_thread_works_alone(process):
    """Returns once a thread has used half a CPU-second, while no other worker was awake."""
    tick = 1 / os.sysconf("SC_CLK_TCK")
    alone_since = None
    while process.poll() is None:
        try:
            threads = [path.read_text().rsplit(")", 1)[1].split()
                       for path in pathlib.Path(f"/proc/{process.pid}/task").glob("*/stat")]
        except OSError:  # A worker has just ended.
            continue
        cpu_time = sum(int(fields[11]) + int(fields[12]) for fields in threads) * tick
        # The main thread comes first. It wakes up now and then, as does the watchdog after it.
        workers = [fields[0] for fields in threads[2:]]
        if alone_since is None or len(workers) - workers.count("S") != 1:
            alone_since = cpu_time
        if cpu_time - alone_since >= 0.5:
            return
        time.sleep(0.05)
    raise AssertionError(process.communicate())


@pytest.mark.gate
def test_a_slow_run_holds_up_no_other_worker(folder):
    """The last of 1,500 cells is violated. The sweep can name it only if it has got there."""
    tiny = {**commands.SMALL, "duration": "1ms"}
    endless = {**commands.SMALL, "duration": "1000h", "budget": {"events": 10**12}}
    bug = json.loads(commands.BUG.read_text())
    files = []
    for number, scenario in enumerate([endless, *[tiny] * 1498, bug]):
        files.append(f"{number}.json")
        (folder / files[-1]).write_text(json.dumps({**scenario, "name": f"cell {number}"}))
    with started("sweep", *files, "--profile", "none", "--seeds", bug.get("seed", 1), "--jobs", 2,
                 "--out", "out") as sweep:
        wait_for_file(sweep, "out.tmp-*/runs.csv")
        wait_until_one_thread_works_alone(sweep)
        sweep.send_signal(signal.SIGINT)
        _, errors = sweep.communicate()
    assert sweep.returncode == 130
    assert files[-1] in errors


@pytest.mark.gate
def test_a_sweep_shrinks_to_the_same_file_with_any_number_of_jobs(folder):
    shrunk = set()
    for jobs in 1, 2, 32:
        ballast("sweep", commands.ROOT / "scenarios/quick/raft_five_nodes.json", "--seeds=10..18",
                "--set=bug=vote_not_persisted", '--set=check=["vote_once_per_term"]',
                "--jobs", jobs, "--out", jobs, code=1)
        files = sorted(folder.glob(f"{jobs}/failures/*/shrunk.json"))
        shrunk.add(tuple(path.read_text() for path in files))
    assert len(shrunk) == 1 and shrunk != {()}
