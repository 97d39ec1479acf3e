"""Rolling upgrades, and replays after a program has changed."""
import json
import subprocess

import pytest

import simulator
from notes import notes_in, require_note
from python_server import PYTHON, ServerCase, server, store

pytestmark = pytest.mark.area

SAYS = "import sys; print('says', *sys.argv[1:], open('conf').read().strip())\n"
VERSIONS = {"new": {"server": f"{PYTHON} main.py again", "config": {"size": 2}}, "old": {}}


def group(code="", **keys):
    return server(SAYS + code, **{"files": {"conf": ["{size}"]}, "config": {"size": 1},
                                  "versions": VERSIONS, **keys})


def stop(at, version, nodes=1):
    return {"at": at, "for": "1s", "stop": {"nodes": nodes, "version": version}}


class Versions(ServerCase):
    def starts(self, node=1):
        return [line[5:] for line in self.log(node).splitlines() if line.startswith("says ")]

    def test_a_node_keeps_its_version_until_its_own_turn(self):
        self.logs(group(count=2), faults=[
            {"at": "1s", "rolling_restart": {"nodes": "g0", "version": "new", "wait": "5s"}},
            {"at": "4s", "crash": "g0", "for": "1s"}, stop("20s", ""), stop("30s", "old")])
        self.assertEqual(self.starts(1), ["1", "again 2", "again 2", "again 2", "1"])
        self.assertEqual(self.starts(2), ["1", "1", "again 2"])
        self.command("replay out --allow-programs", 0)

    def test_an_upgrade_replaces_a_file_that_the_server_has_changed(self):
        """Later changes stay, and neither a power loss nor a rollback brings the old text back."""
        for change in ("f = open('conf', 'r+'); f.write('mine'); f.close(); os.sync()",
                       "open('next', 'w').write('mine'); os.rename('next', 'conf'); os.sync()"):
            self.logs(group("time.sleep(2); " + change), faults=[
                stop("3s", "new"), {"at": "5s", "crash": 1, "for": "1s"}, stop("10s", "new"),
                {"at": "20s", "for": "1s", "wipe": {"nodes": 1, "bounded": False}},
                {"at": "30s", "for": "1s", "rollback": {"nodes": 1, "bounded": False}}])
            self.assertEqual(self.starts(),
                             ["1", "again 2", "again 2", "again mine", "again 2", "again 2"])

    def test_a_sweep_finds_a_version_that_cannot_read_the_old_data(self):
        checks = """os.makedirs('format{format}', exist_ok=True); os.sync()
assert {format} == 1 or not os.path.exists('format1')"""
        scenario = store(before=checks, config={"format": 1},
                         versions={"new": {"config": {"format": 2}}})
        self.play(scenario, 0)
        require_note(self.summary(), "unused_files_or_patterns", "versions.new")
        self.sweep(scenario, 4, 1, options="--profile default", check=[{"except": "linearizable"}],
                   faults=[{"at": "1s", "rolling_restart": {"nodes": "s", "version": "new"}}])
        self.require_violation("server_ended", "AssertionError")

    def test_mistakes_are_refused(self):
        error = self.play_error({"nodes": {"s": group()}}, "wrong_value",
                                faults=[stop("1s", "nev")])
        self.assertEqual(error["suggestion"], "new")
        for nodes, code, value in [
                ({"algorithm": "raft"}, "wrong_value", "versions"),
                (group(config={}), "invalid_config", "size"),
                (group(versions={"new": {"config": {"sise": 2}}}), "invalid_config", "sise"),
                (group(versions={"new": {"server": "./missing"}}), "program_failed", "./missing")]:
            self.play_error({"nodes": {"s": nodes}}, code, value, faults=[stop("1s", "new")])

    def test_consent_covers_the_commands_of_versions(self):
        self.command("new scenario service", 0)
        self.command("run service.json --set duration=1s", 0)
        change = 'nodes.service.versions={"new": {"server": "id"}}'
        self.command_error(f"run service.json --set '{change}'", 65, "not_allowed")


class ChangedFiles(ServerCase):
    def build(self, milliseconds):
        subprocess.run([simulator.COMPILER, "-shared", "-fPIC", "-xc", "-o", "libwait.so", "-"],
                       input=f"int wait_ms(void) {{ return {milliseconds}; }}",
                       text=True, check=True)

    def changed(self, code):
        told = self.command_json("replay out --allow-programs", code)
        return [each["file"] for each in told.get("changed", [])]

    def test_a_replay_names_a_library_that_is_loaded_late(self):
        self.build(5)
        self.logs("""time.sleep(1); import ctypes
time.sleep(ctypes.CDLL('./libwait.so').wait_ms() / 1000)""")
        self.assertNotIn("/", json.dumps(self.summary()["program_files"]))
        self.assertEqual(self.changed(0), [])
        self.build(7)
        self.assertEqual(self.changed(4), [str(self.folder.resolve() / "libwait.so")])

    def test_the_script_of_a_version_is_a_part_of_the_program(self):
        script, digests = self.folder / "new.sh", set()
        for text in "exit 1", f"exec {PYTHON} main.py":
            script.write_text(text)
            self.logs(group(versions={"new": {"server": "sh new.sh"}}), code=(1, 2),
                      faults=[stop("1s", "new")])
            digests.add(self.summary()["program_digest"])
            self.assertEqual(bool(notes_in(self.summary(), "version_ended_at_start")),
                             text == "exit 1")
        self.assertEqual(len(digests), 2)
        script.unlink()
        require_note(self.command_json("replay out --allow-programs", 4), "program_files_unread",
                     "new.sh")

    def test_a_replay_names_a_script_even_if_the_run_is_the_same(self):
        self.command("new node --language python node", 0)
        self.command("run node/node.json --out out", 0)
        with open("node/node.py", "a") as script:
            script.write("# A remark.\n")
        self.assertEqual(self.changed(0), [str(self.folder.resolve() / "node/node.py")])
