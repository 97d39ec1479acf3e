"""The failure of a sweep is one tiny run, and the run that the sweep found stays beside it."""
import json

import pytest

import simulator
from small_node import small_node

pytestmark = pytest.mark.needs("programs")

# With the bug, this store saves a write only if SAVES holds. It keeps KEYS keys apart.
STORE = """
if boots:
    data = {each["body"]["key"]: each["body"]["value"] for each in e["journal"]}
    saved = len(e["journal"])
if writes:
    data[e["key"] % KEYS] = e["value"]
    if not has_bug or SAVES:
        saved += 1
        persist("Put", key=e["key"] % KEYS, value=e["value"])
if reads or writes: reply(data.get(e["key"] % KEYS, 0))
"""
LOAD = {"arrivals": {"poisson": "10/s"}, "retry_after": None}
REPEATING_CRASH = {"at": "300ms", "every": "300ms", "crash": 1, "for": "5ms"}
OWN_FAULTS = "--seeds 1..3 --profile none"


def store(saves="False", keys=1000):
    return small_node(STORE.replace("SAVES", saves).replace("KEYS", str(keys)))


class Case(simulator.Case):
    def find(self, nodes, options=OWN_FAULTS, **more):
        """Sweeps the nodes with their bug, and returns the folder of the failure."""
        (self.folder / "bug").touch()
        self.play({"duration": "8s", "nodes": nodes, "workload": LOAD} | more, 1, verb="sweep",
                  options=f"--fail-fast {options}")
        failure, = self.folder.glob("out/failures/*")
        return failure

    def fix(self, path, code=0):
        return self.command_json(f"replay {path} --fixed --keep kept --allow-programs", code)


class Folder(Case):
    def test_the_headline_and_the_files_at_the_top_belong_to_the_shrunk_run(self):
        failure = self.find(store(), faults=[REPEATING_CRASH])
        repro, shrunk, summary, story, original = (
            json.loads((failure / f"{name}.json").read_text())
            for name in ("repro", "shrunk.repro", "summary", "story", "original/repro"))
        self.assertEqual(repro, shrunk)
        self.assertEqual(summary["fingerprint"], repro["fingerprint"])
        self.assertEqual(self.summary()["failures"][0]["sentence"], story["sentence"])
        self.assertEqual(len(repro["scenario"]["faults"]), 1)
        self.assertEqual(summary["operations"]["invoked"], 2)
        self.assertGreater(len(original["scenario"]["faults"]), 20)
        # A replay of a folder also compares its trace and its history.
        for folder in failure, failure / "original":
            self.command(f"replay {folder} --allow-programs", 0)
        self.find(store(), faults=[REPEATING_CRASH])
        self.assertFalse((self.folder / "out/earlier").exists())

    def test_shrinking_the_folder_again_leaves_its_top_as_it_is(self):
        failure = self.find(store(), faults=[REPEATING_CRASH])
        before = {each: each.read_bytes() for each in failure.glob("*.*")}
        self.command(f"shrink {failure} --allow-programs", 0)
        self.assertEqual({each: each.read_bytes() for each in failure.glob("*.*")}, before)
        # A fix must pass that run too, wherever the path points into the folder.
        store(saves="True")
        again = failure / "original/shrunk.repro.json"
        again.write_text(json.dumps(json.loads(again.read_text()) | {"fingerprint": "0" * 16}))
        for path in failure, f"{failure}/original/", again:
            self.assertEqual(self.fix(path)["runs"], 3)

    def test_a_shrunk_run_that_does_not_repeat_itself_never_replaces_the_original(self):
        """The node works just while Ballast records the shrunk run into its draft folder."""
        nodes = small_node("""
            if boots: is_recorded = any(path.endswith(".shrunk") for path, _, _ in os.walk("."))
            if writes and not is_recorded: do("fail", sentence="no write is expected")
            elif reads or writes: reply()
            """)
        self.play({"duration": "1s", "nodes": nodes, "workload": LOAD}, 4, verb="sweep",
                  options="--seeds 1..1 --profile none")
        failure, = self.folder.glob("out/failures/*")
        self.assertFalse((failure / "original").exists())
        self.command(f"replay {failure} --fixed --allow-programs", 1)

    def test_a_fix_must_also_hold_in_the_original_run_and_both_are_kept(self):
        failure = self.find(store(), faults=[REPEATING_CRASH])
        store(saves="e['value'] < 3")
        for path in failure, failure / "shrunk.repro.json":
            self.assertFalse(self.fix(path, 1)["fixed"])
        store(saves="True")
        self.assertEqual(self.fix(failure)["runs"], 2)
        self.assertEqual(len(list(self.folder.glob("kept/*"))), 2)

    def test_a_shrunk_run_that_lacks_a_written_request_does_not_undo_a_fix(self):
        """The corrected node relies on the script's first write, which shrinking has removed."""
        nodes = small_node("""
            if boots: data = {}
            if writes and (e["key"] == 0 or not has_bug and 0 in data): data[e["key"]] = e["value"]
            if reads or writes: reply(data.get(e["key"], 0))
            """)
        script = [{"at": "0s", "write": 1}, {"at": "100ms", "write": {"key": 1, "value": 2}},
                  {"at": "200ms", "read": 1}]
        failure = self.find(nodes, workload={"script": script, "keys": 2},
                            network={"latency": "1ms"})
        self.assertNotIn("confirm_original", self.fix(failure, 1))
        (self.folder / "bug").unlink()
        self.assertEqual([note["code"] for note in self.fix(failure)["notes"]],
                         ["shrunk_run_lacks_precondition"])
        self.assertEqual(len(list(self.folder.glob("kept/*"))), 1)

    def test_a_run_that_reads_only_an_unwritten_key_holds_once_it_is_fixed(self):
        script = [{"at": "0s", "write": 1}, {"at": "100ms", "read": 1}]
        failure = self.find(store("True", keys=1), workload={"script": script})
        store("True")
        self.fix(failure)

    def test_a_run_that_was_shrunk_to_a_write_holds_once_its_assertion_is_fixed(self):
        fails = 'if writes and has_bug: do("fail", sentence="no write is expected")'
        failure = self.find(small_node(STORE.replace("SAVES", "True").replace("KEYS", "9") + fails))
        (self.folder / "bug").unlink()
        self.fix(failure)
        self.assertEqual(len(list(self.folder.glob("kept/*"))), 2)

    def test_a_read_that_the_scenario_never_sends_refutes_no_fix(self):
        nodes = small_node("""
            if reads or writes and has_bug: do("fail", sentence="unexpected")
            elif writes: reply()
            """)
        failure = self.find(nodes, workload={"script": [{"at": "1s", "write": 1}]})
        (self.folder / "bug").unlink()
        self.assertEqual(self.fix(failure, 2)["verdict"], "inconclusive")


@pytest.mark.long
class Assumptions(Case):
    """Each node is correct only under what its scenario says. A shrunk run that went beyond that
    would also fail without the bug."""

    def require_only_the_bug(self, nodes, options=OWN_FAULTS, **more):
        failure = self.find(nodes, options, **more)
        self.assertTrue((failure / "original").exists())
        (self.folder / "bug").unlink()
        self.fix(failure)
        return failure

    def test_a_register_that_ignores_the_key(self):
        self.require_only_the_bug(store("saved < 8", keys=1), "--seeds 1..30")

    def test_a_register_that_forgets_the_key_in_a_crash(self):
        nodes = small_node("""
            if boots:
                data = {0: each["body"]["value"] for each in e["journal"]}
                saved = len(e["journal"])
            if writes:
                data[e["key"]] = e["value"]
                if not has_bug or saved < 8:
                    saved += 1
                    persist("Put", value=e["value"])
            if reads or writes: reply(data.get(e["key"], 0))
            """)
        (self.folder / "p.json").write_text(json.dumps(
            {"name": "p", "families": ["crash"], "family_probability": 1, "write_once_share": 0}))
        failure = self.require_only_the_bug(nodes, "--seeds 1..30 --profile p.json")
        (self.folder / "bug").touch()
        self.command(f"shrink {failure} --allow-programs", 0)
        (self.folder / "bug").unlink()
        self.fix(failure / "original")
        self.require_only_the_bug(nodes, faults=[REPEATING_CRASH])

    def test_a_node_that_is_crashed_for_good(self):
        nodes = small_node("""
            if boots: data, counts = {}, {}
            if receives:
                key = e["body"]["key"]
                counts[key] = counts.get(key, 0) + 1
                if not has_bug or counts[key] < 7: data[key] = e["body"]["value"]
                do("reply", request=e["body"]["request"])
            elif (reads or writes) and me == 2 and e["monotonic"] < 5e8:
                do("reply", request=e["request"], outcome="redirect", leader=1)
            elif writes and me == 1:
                data[e["key"]] = e["value"]
                send(2, "Copy", key=e["key"], value=e["value"], request=e["request"])
            elif reads:
                reply(data.get(e["key"], 0))
            """, count=2)
        self.require_only_the_bug(
            nodes, duration="2s", network={"latency": "1ms"}, faults=[{"at": "400ms", "crash": 1}],
            workload={"arrivals": {"periodic": "100/s"}})

    def test_a_store_that_saves_later(self):
        nodes = small_node("""
            if boots:
                saved = len(e["journal"])
                value = e["journal"][-1]["body"]["value"] if saved else 0
            if fired and (not has_bug or saved < 5):
                saved += 1
                persist("Put", value=value)
            if writes:
                value = e["value"]
                timer("once", "100ms")
            if reads or writes: reply(value)
            """)
        script = [{"at": f"{200 * i}ms", "write": i} for i in range(1, 7)]
        self.require_only_the_bug(nodes, workload={"script": [*script, {"at": "4s", "read": 0}]},
                                  faults=[{"at": "3200ms", "crash": 1, "for": "500ms"}])

    def test_a_script_that_waits_for_a_write_to_spread(self):
        nodes = small_node("""
            if boots: shown, count = 0, 0
            if writes:
                value, count = e["value"], count + 1
                timer("once", "300ms")
            if fired and (not has_bug or count < 6): shown = value
            if reads or writes: reply(shown)
            """)
        script = [{"at": f"{10 * i}ms", "write": i} for i in range(1, 7)]
        self.require_only_the_bug(nodes, workload={"script": [*script, {"at": "400ms", "read": 0}]})
