"""A failure of real servers shrinks to a few faults in a few trials, and stays a fair test."""
import json
import pathlib
import shutil

import pytest

import simulator

pytestmark = [pytest.mark.long, pytest.mark.needs("host")]

HERE = pathlib.Path(__file__).resolve().parent
PYTHON = "/usr/bin/python3 -Su"
SUBMIT = {"port": 80, "operations": {"submit": {"send": "GET /submit"}}}
KEYS = {"port": 80, "operations": {"write": {"send": "GET /{key}/{value}"},
                                   "read": {"send": "GET /{key}", "value": r"^200 (\d+)\."}}}
ACCEPTED = {"accepted": r"accepted (?P<job>\d+)"}
DELIVERY = [{"eventually": {"after": "accepted", "event": "delivered", "key": "job"}}]


def group(role, peer="", **keys):
    return {"server": f"{PYTHON} planted.py {role} {{twin}} {peer}", "config": {"twin": "broken"},
            "max_timeout": "500ms", **keys}


def jobs(nodes, check):
    return {"nodes": nodes, "check": check,
            "workload": {"arrivals": {"poisson": "3/s"}, "operations": {"submit": 1}}}


def delivery(role):
    return jobs({"api": group(role, "sink", client=SUBMIT, facts=ACCEPTED),
                 "sink": group("sink", facts={"delivered": r"delivered (?P<job>\d+)"})}, DELIVERY)


def store(role):
    return {"nodes": {"db": group(role, client=KEYS)},
            "workload": {"arrivals": {"poisson": "10/s"}, "keys": 3, "timeout": "500ms"}}


def command(role):
    return ["#!/bin/sh", f"exec {PYTHON} planted.py {role} correct bank"]


# Each application has its scenario, and the number of faults that its bug needs.
APPLICATIONS = {
    "relay": (delivery("relay"), 1),
    "ledger": (store("ledger"), 1),
    "spooler": (delivery("spooler"), 2),
    "mailer": (jobs({"queue": group("queue", client=SUBMIT),
                     "mailer": group("mailer", "queue", ready={"log": "polling"},
                                     facts={"mailed": r"mailed (?P<job>\d+)"})},
                    [{"at_most_once": {"event": "mailed", "key": "job"}}]), 1),
    "bank": ({"nodes": {"bank": group("bank"),
                        "tester": {"server": "sleep infinity", "ready": True, "spared": True,
                                   "max_timeout": "500ms", "real_files": ["planted.py"],
                                   "files": {"t/parallel_driver_pay": command("driver"),
                                             "t/finally_audit": command("auditor")}}},
              "workload": {"template": "t"}}, 1),
    "compactor": (store("compactor"), 2),
}


def ballast(*words, code):
    done = simulator.ballast(*words, "--allow-programs", "--json", code=code)
    return json.loads(done.stdout)


@pytest.mark.parametrize("name", APPLICATIONS)
def test_a_planted_bug_ends_in_a_small_run(name, folder):
    scenario, needed = APPLICATIONS[name]
    shutil.copy(HERE / "planted.py", folder)
    (folder / "s.json").write_text(json.dumps({"duration": "5s", "disk": {"flush": "1ms"},
                                               **scenario}))
    ballast("sweep", "s.json", "--fail-fast", "--shrink", "0s", "--out", "out", code=1)
    failure, = (folder / "out/failures").iterdir()
    shrunk = ballast("shrink", failure, code=0)
    print(name, shrunk["before"]["faults"], "faults to", shrunk["after"]["faults"], "in",
          shrunk["runs"], "runs")
    assert needed <= shrunk["after"]["faults"] <= 3
    assert shrunk["runs"] - len(shrunk["ablation"]) <= (15 if needed == 1 else 60)
    ballast("replay", failure, "--fixed", code=1)
    source = folder / "planted.py"
    source.write_text(source.read_text().replace('twin == "broken"', "False"))
    fixed = ballast("replay", failure, "--fixed", "--keep", "corpus", code=0)
    assert fixed["fixed"] and len(list((folder / "corpus").iterdir())) == 2
