"""Runs the starter of each real server once. products_test.py has the thorough tests."""
import json
import os
import re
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


def test_a_workflow_installs_the_known_programs_and_names_the_others(folder):
    (folder / "start.sh").write_text("# Not for nginx.\n[ $1 ] && redis-cli\nexec sleep 99\n")
    nodes = {"a": {"server": "sh start.sh", "ready": True},
             "b": {"server": "env A=1 tail -f /dev/null", "ready": True,
                   "environment": {"join": "", "server": "db:1"}}}
    (folder / "s.json").write_text(json.dumps({"nodes": nodes}))
    workflow = simulator.ballast("sweep", "s.json", "--allow-programs", "--seeds", "1..9", "--emit",
                                 "github").stdout
    assert re.findall("apt-get install.* --no-install-recommends (.*)", workflow) == ["redis-tools"]
    assert re.findall("# Install or compile (.*) here", workflow) == ["tail"]
