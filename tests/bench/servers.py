#!/usr/bin/env python3
"""Prints the simulated seconds that real servers make in a CPU-second of all processes together.

Each figure is the difference between a long run and a short one, the best of three each, so it
leaves out the start. Takes the simulator; the servers must be in PATH."""
import os
import pathlib
import subprocess
import sys
import tempfile

BALLAST = pathlib.Path(sys.argv[1]).resolve()
REDIS = """{"nodes": {"r": {"client": "redis", "server":
  "redis-server --protected-mode no --appendonly yes --appendfsync always"}},
  "disk": {"flush": "1ms"}, "workload": {"clients": 3, "arrivals": {"poisson": "50/s"}}}"""


def cpu_time(*words):
    before = sum(os.times()[2:4])
    subprocess.run([BALLAST, *words], check=True, stdout=subprocess.DEVNULL)
    return sum(os.times()[2:4]) - before


def run(name, seconds):
    return min(cpu_time("run", f"{name}.json", "--allow-programs", "--trace=none",
                        "--set=faults=[]", f"--set=duration={seconds}s") for _ in range(3))


with tempfile.TemporaryDirectory() as folder:
    os.chdir(folder)
    os.environ["XDG_CONFIG_HOME"] = folder
    pathlib.Path("redis.json").write_text(REDIS)
    for each in "etcd", "redis", "redis-sentinel", "nats", "haproxy", "nginx":
        if each != "redis":
            cpu_time("new", "scenario", each)
        print(f"{each:15} {40 / (run(each, 45) - run(each, 5)):5.1f}", flush=True)
