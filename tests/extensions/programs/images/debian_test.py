"""Images that mmdebstrap and umoci build: a newer glibc than this machine's, and musl."""
import json
import os
import pathlib
import shutil
import subprocess

import pytest

import simulator
from small_images import folder_entry, layer, link, log, play

SHOP = pathlib.Path(__file__).with_name("shop")
DEBIAN = simulator.ROOT / "build/tools/images/trixie.tar"
pytestmark = [pytest.mark.long, pytest.mark.needs("host", "yaml"),
              pytest.mark.needs_tool("umoci", "--images")]

POSTGRES = """#!/bin/bash
set -e
if [ "$(id -u)" = 0 ]; then
  find "$PGDATA" ! -user postgres -exec chown postgres {} +
  chmod 700 "$PGDATA"
  install -d -o postgres /var/run/postgresql
  exec gosu postgres "$0" "$@"
fi
if [ ! -e "$PGDATA/complete" ]; then
  find "$PGDATA" -mindepth 1 -delete
  initdb --auth trust --no-sync
  echo 'host all all all trust' >>"$PGDATA/pg_hba.conf"
  sync; touch "$PGDATA/complete"; sync
fi
rm -f "$PGDATA/postmaster.pid" /run/postgresql/.s.*
exec "$@" -c listen_addresses='*'
"""
REDIS = """#!/bin/sh
set -e
if [ "$(id -u)" = 0 ]; then
  chown redis .
  exec setpriv --reuid redis --regid redis --clear-groups "$0" "$@"
fi
exec "$@" --protected-mode no
"""


def debian():
    if not DEBIAN.exists():
        DEBIAN.parent.mkdir(parents=True, exist_ok=True)
        simulator.call("mmdebstrap", "--variant=essential",
                       "--dpkgopt=path-exclude=/usr/share/doc/*",
                       "--include=python3-psycopg2,python3-redis,redis-server,postgresql-17,gosu",
                       "trixie", "debian.tar")
        shutil.move("debian.tar", DEBIAN)
    return DEBIAN


def add_image(name, files, *settings, base=None):
    def umoci(*words):
        simulator.call("umoci", *words)

    if not os.path.exists("images"):
        umoci("init", "--layout", "images")
    if base:
        umoci("tag", "--image", f"images:{base}", name)
    else:
        umoci("new", "--image", f"images:{name}")
    if isinstance(files, dict):
        pathlib.Path("layer.tar").write_bytes(layer(files))
    umoci("raw", "add-layer", "--image", f"images:{name}",
          "layer.tar" if isinstance(files, dict) else files)
    umoci("config", "--image", f"images:{name}", *(f"--config.{each}" for each in settings))


def build_shop():
    add_image("debian:13", debian())
    add_image("postgres:17", {"entry": POSTGRES, "var/lib/postgresql/data": folder_entry()},
              "entrypoint=/entry", "cmd=postgres", "env=PGDATA=/var/lib/postgresql/data",
              "env=PATH=/usr/lib/postgresql/17/bin:/usr/sbin:/usr/bin", base="debian:13")
    add_image("redis:8", {"entry": REDIS}, "entrypoint=/entry", "cmd=redis-server",
              "workingdir=/data", "exposedports=6379/tcp", base="debian:13")
    add_image("shop:1", {"app/shop.py": (SHOP / "shop.py").read_text()}, "workingdir=/app",
              "user=nobody", "exposedports=8000/tcp",
              *(f"cmd={word}" for word in ("python3", "shop.py", "serve")), base="debian:13")
    shutil.copy(SHOP / "compose.yaml", ".")


@pytest.fixture(autouse=True)
def cache(folder, monkeypatch):
    monkeypatch.setenv("XDG_CACHE_HOME", str(folder / "cache"))


def test_a_program_with_musl_starts_through_the_loader_of_its_image():
    source = """#include <netdb.h>
        #include <stdio.h>
        #include <unistd.h>
        int main(void) { puts(gethostbyname("app") ? "found" : "lost"); pause(); }"""
    simulator.call("musl-gcc", "-x", "c", "-", "-o", "app", input=source)
    library = pathlib.Path("/lib/ld-musl-x86_64.so.1").read_bytes()
    add_image("musl", {"app": pathlib.Path("app").read_bytes(), "usr/lib/libc.so": library,
                       "lib/ld-musl-x86_64.so.1": link("/usr/lib/libc.so")}, "cmd=/app")
    play({"app": {"image": "images", "ready": True, "check_determinism": True}})
    assert log() == ["found"]


def test_three_commands_lead_from_compose_to_a_small_failure_that_anyone_replays(
        folder, allow_programs):
    build_shop()
    simulator.ballast("import", "compose.yaml", "--images", "images",
                      "--test", "api=python3 shop.py check")
    sweep = simulator.ballast("sweep", "scenario.json", "--fail-fast", "--out", "out", "--json",
                              code=1)
    (failure,) = json.loads(sweep.stdout)["failures"]
    simulator.require_violation("out", "assertion", "confirmed orders are lost")
    found = folder / "out" / failure["directory"]
    assert len(json.loads((found / "repro.json").read_text())["scenario"]["faults"]) <= 2

    other = folder / "other"
    shutil.copytree(found, other / "failure")
    shutil.move("images", other)
    shutil.copy(simulator.BALLAST, other / "ballast")
    subprocess.run(["chmod", "-R", "a+rwX", other], check=True)
    folder.chmod(0o755)
    replay = simulator.call("./ballast", "replay", "failure", cwd=other,
                            user=65534 if os.geteuid() == 0 else None,
                            env={"XDG_CACHE_HOME": str(other / "cache"), "HOME": str(other)})
    assert "reproduced, bit for bit" in replay.stdout
