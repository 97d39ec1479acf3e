"""Runs the starter of each real server once. products_test.py has the thorough tests."""
import json
import os
import shutil

import pytest

import simulator

pytestmark = [
    pytest.mark.gate,
    pytest.mark.heavy,
    pytest.mark.needs("host"),
    pytest.mark.needs("balancing"),
    pytest.mark.needs("proxies"),
]

STARTERS = simulator.ROOT / "sim/extensions/programs/starters/servers"
# Each starter needs the program of its own name, apart from these.
PROGRAMS = {"app": "redis-server", "nats": "nats-server", "redis-sentinel": "redis-server",
            "service": "python3", "zookeeper": "/usr/share/java/zookeeper.jar"}
CLIENT_LIBRARIES = {"postgres": "psycopg2", "zookeeper": "kazoo"}


@pytest.mark.parametrize("name", sorted(path.stem for path in STARTERS.glob("*.json")))
def test_the_printed_command_serves_clients(name):
    program = PROGRAMS.get(name, name)
    if not shutil.which(program, os.F_OK):
        pytest.skip(f"scripts/setup --servers installs {program}")
    if name in CLIENT_LIBRARIES:
        pytest.importorskip(CLIENT_LIBRARIES[name], reason="scripts/setup --servers installs it")
    made = json.loads(simulator.ballast("new", "scenario", name, "--json").stdout)
    summary = json.loads(simulator.call("sh", "-c", made["commands"]["run"] + " --json").stdout)
    assert summary["verdict"] == "held"
    assert summary["operations"]["ok"] > 0
