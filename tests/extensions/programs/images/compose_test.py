"""`ballast import compose.yaml`. Compose itself is the oracle for what a file means.

With BALLAST_COMPOSE_FILES=PATTERN, the files that match are compared too.
"""
import glob
import json
import os
import pathlib
import random
import shlex

import pytest

import simulator
from differential import chosen_cases
from small_images import base_layer, layer, log, save

COMPOSE = simulator.ROOT / "build/tools/compose/bin/docker-compose"
TEMPLATE = layer({"opt/antithesis/test/v1/main/serial_driver_a": "#!/bin/sh\necho driven\n"})
DEFAULTS = {"Entrypoint": ["/entry"], "Cmd": ["usual"]}
pytestmark = [pytest.mark.area, pytest.mark.needs("host", "yaml")]


@pytest.fixture(autouse=True)
def cache(folder, monkeypatch):
    monkeypatch.setenv("XDG_CACHE_HOME", str(folder / "cache"))


def write(services, **more):
    pathlib.Path("compose.yaml").write_text(json.dumps({"services": services, **more}, indent=1))


def imported(*options, file="compose.yaml", code=0):
    done = simulator.ballast("import", file, "--json", *options, code=code)
    return json.loads(done.stdout if code else pathlib.Path("scenario.json").read_text())


@pytest.mark.gate
def test_the_services_of_a_file_run_with_the_template_of_their_image(allow_programs):
    save("images.tar", {"app:latest": ([base_layer(), TEMPLATE], {"Cmd": ["sleep", "999"]})})
    pathlib.Path("greeting").write_text("hello\n")
    pathlib.Path(".env").write_text("WHO=you\n")
    write({"client": {"image": "docker.io/library/app", "depends_on": ["db"], "user": "db",
                      "command": "sh -c 'cat /g; echo $WHO $$A; id -u; sleep 999'",
                      "environment": ["A=1"], "volumes": ["./greeting:/g:ro"]},
           "db": {"image": "app", "deploy": {"replicas": 2},
                  "healthcheck": {"test": "cat /etc/passwd"}}})
    assert imported()["workload"] == {"template": "main"}
    summary = json.loads(simulator.ballast("run", "scenario.json", "--out", "out", "--json").stdout)
    assert log() == ["hello", "you 1", "70"] and summary["verdict"] == "held"


@pytest.mark.parametrize("keys, name", [
    ({"volumes": ["data:/data"], "scale": 2}, "data"), ({"network_mode": "host"}, "network_mode"),
    ({"volumes": ["/var/run/docker.sock:/d"]}, "/var/run/docker.sock"), ({"novel": 1}, "novel"),
    ({"deploy": {"mode": "global"}}, "deploy.mode"), ({"command": "echo ${HOME:-x}"}, "$HOME"),
    ({"command": "echo {name}"}, "{name}"), ({"volumes": ["./a:/a", "/a/b"]}, "/a/b"),
    ({"volumes": ["v:/a", "v:/b"]}, "/b"),
    ({"environment": {"V": 1e22}}, "V"), ({"tmpfs": "/data"}, "tmpfs"),
    ({"volumes": [{"type": "tmpfs", "target": "/data"}]}, "tmpfs")])
def test_what_a_scenario_lacks_is_refused_until_it_is_accepted(keys, name):
    save("images.tar", {"app:1": ([TEMPLATE], DEFAULTS)})
    write({"a": {"image": "app:1", **keys}})
    assert [error["suggestion"] for error in imported(code=2)["errors"]] == [name]
    assert not os.path.exists("scenario.json")
    assert imported("--accept", name)["nodes"]["a"]["image"] == "images.tar#app:1"


def test_each_mount_is_a_volume_and_none_hides_one_of_the_image():
    save("images.tar", {"app:1": ([TEMPLATE], DEFAULTS | {"Volumes": {"/app/data": {}}})})
    os.mkdir("src")
    pathlib.Path("conf").touch()
    write({"a": {"image": "app:1",
                 "volumes": ["./src:/app", "/kept", "v:/bare:nocopy", "./conf:/conf:ro"]}})
    assert [error["suggestion"] for error in imported(code=2)["errors"]] == ["/app/data"]
    group = imported("--accept", "/app/data")["nodes"]["a"]
    assert (group["volumes"], group["files"]) == (
        ["/app", "/kept", "/bare", "/conf:ro"], {"/bare/": []})


def test_a_file_of_variables_sees_the_earlier_ones():
    save("images.tar", {"app:1": ([TEMPLATE], DEFAULTS)})
    pathlib.Path("a.env").write_text("MODE=on\n")
    pathlib.Path("b.env").write_text("S=file\nUSED=${MODE:-off}-$S\n")
    write({"a": {"image": "app:1", "env_file": ["a.env", "b.env"], "environment": {"S": "own"}}})
    assert imported()["nodes"]["a"]["environment"] == {"MODE": "on", "S": "own", "USED": "on-own"}


def test_a_command_that_compose_would_cut_or_ballast_rewrite_is_refused():
    save("images.tar", {"app:1": ([TEMPLATE], {"Cmd": ["echo", "{name}"]})})
    write({"a": {"image": "app:1", "command": "srv 'a && b' && srv two"}})
    assert imported(code=65)["errors"][0]["code"] == "wrong_value"
    write({"a": {"image": "app:1"}})
    errors = imported("--test", "a=echo {index}", code=2)["errors"]
    assert [error["suggestion"] for error in errors] == ["{name}", "{index}"]


def test_a_line_that_an_alias_repeats_is_refused_once():
    pathlib.Path("compose.yaml").write_text("services:\n  a: &a {image: a, novel: 1}\n  b: *a\n")
    assert [error["suggestion"] for error in imported(code=2)["errors"]] == ["novel"]


def test_shared_folders_and_overrides_are_refused_by_name():
    write({"a": {"image": "a", "volumes": ["./data/:/a", "one:/b"]},
           "b": {"image": "a", "volumes": ["./data/sub:/a", "two:/b"]}},
          volumes={"one": {"name": "same"}, "two": {"name": "same"}})
    pathlib.Path("compose.override.yml").touch()
    assert {error["suggestion"] for error in imported(code=2)["errors"]} == {
        "data", "same", "compose.override.yml"}


def test_a_job_may_end_and_a_start_may_be_slow(allow_programs):
    save("images.tar", {"app:1": ([base_layer(), TEMPLATE], {})})
    write({"job": {"image": "app:1", "command": "sh -c 'echo job'", "restart": "on-failure"},
           "slow": {"image": "app:1", "command": "sh -c 'sleep 12; : >/up; sleep 999'",
                    "healthcheck": {"test": ["CMD", "ls", "/up"]}}})
    imported()
    simulator.ballast("run", "scenario.json", "--out", "out")
    assert log() == ["job"]


def test_it_asks_for_missing_images_and_for_a_test():
    write({"a": {"image": "app:1"}, "b": {"image": "app:1"}, "c": {"build": "."}}, name="p")
    simulator.require_error(imported(code=66)["errors"], "cannot_read",
                            "docker save -o images.tar app:1 p-c")
    save("images.tar", {name: ([layer({"a": ""})], DEFAULTS) for name in ("app:1", "p-c:latest")})
    simulator.require_error(imported(code=64)["errors"], "missing_argument", "--test")
    assert len(imported("--test", "b=./check")["nodes"]["b"]["files"]) == 2


def compare_with_compose(file):
    """Returns the names that had to be accepted."""
    done = simulator.call("env", "-i", COMPOSE, "-f", file, "config", "--format", "json", code=None)
    if done.returncode:
        return imported(file=file, code=(2, 65))["errors"][0]["code"]
    project = json.loads(done.stdout.replace("$$", "$"))
    images = {each.get("image", f"{project['name']}-{name}")
              for name, each in project["services"].items()}
    save("images.tar", {name: ([TEMPLATE], DEFAULTS) for name in images})

    def refusals(accepted):
        done = simulator.call("env", "-i", f"HOME={os.getcwd()}", simulator.BALLAST, "import", file,
                              "--images", "images.tar", "--json",
                              *(f"--accept={name}" for name in accepted), code=(0, 2))
        return sorted({error["suggestion"] for error in json.loads(done.stdout).get("errors", [])})

    refused = refusals([])
    assert not refused or not refusals(refused)
    groups = json.loads(pathlib.Path("scenario.json").read_text())["nodes"]
    groups = {name if name in project["services"] else name.removesuffix("_service"): group
              for name, group in groups.items()}
    assert groups.keys() == project["services"].keys()
    for name, service in project["services"].items():
        group, entry = groups[name], service.get("entrypoint")
        command = service.get("command") or (DEFAULTS["Cmd"] if entry is None else [])
        assert shlex.split(group.get("server", "/entry usual")) == (
            DEFAULTS["Entrypoint"] if entry is None else entry) + command
        assert group.get("environment", {}) == service.get("environment", {})
        assert group.get("count", 1) == service.get("deploy", {}).get("replicas", 1)
        assert group.get("user") == service.get("user")
        assert ({each.removesuffix("_service") for each in group.get("after", [])}
                == {each.removesuffix("_service") for each in service.get("depends_on", {})})
        for mount in service.get("volumes", []):
            if mount.get("read_only") and mount.get("source") not in refused:
                assert mount["target"] + ":ro" in group["volumes"]
            is_copied = mount["type"] == "bind" and mount["source"] not in refused
            if is_copied and os.path.exists(mount["source"]):
                assert os.path.samefile(group["real_files"][mount["target"]], mount["source"])
    return refused


def random_text(chance, depth=0):
    def part():
        name = chance.choice(["SET", "EMPTY", "UNSET"])
        inner = random_text(chance, depth + 1) if depth < 1 else "x"
        return chance.choice(["a", "b c", "$$", f"${name}/", f"${{{name}}}", "#", "=", "\u00e4",
                              f"${{{name}{chance.choice(['-', ':-', '+', ':+'])}{inner}}}"])
    return "".join(part() for _ in range(chance.randint(1, 3)))


@pytest.mark.skipif(not COMPOSE.exists(), reason="scripts/setup --images")
@pytest.mark.parametrize("seed", chosen_cases(range(10), int))
def test_variables_mean_what_they_do_in_compose(seed):
    chance = random.Random(seed)
    forms = ["{}={}", "export {}={} # no value", '{}="{}\\n\\" #"', "{} = '{}\n'", "{}: {}  "]
    pathlib.Path(".env").write_text("SET=1\r\n# a remark\n\nEMPTY=\n")
    pathlib.Path("more").write_text("".join(
        form.format(f"F{number}", random_text(chance)) + "\n" for number, form in enumerate(forms)))
    write({"a": {"image": "a:${SET}", "env_file": "more", "command": f"x '{random_text(chance)}'",
                 "environment": {"F0": random_text(chance), "SET": None, "UNSET": None}},
           "b": {"image": "b", "entrypoint": [random_text(chance)], "links": ["a:other"],
                 "environment": [f"X={random_text(chance)}", "SET", "Y="]}})
    assert compare_with_compose("compose.yaml") == []


@pytest.mark.nightly
@pytest.mark.parametrize("file", sorted(glob.glob(os.environ.get("BALLAST_COMPOSE_FILES", ""))))
def test_further_files(file):
    print(f"\n{file}: {compare_with_compose(file) or 'agrees'}")
