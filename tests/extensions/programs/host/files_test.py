"""Crashes the files of programs under the host."""
import json

import pytest

from host_test import HERE, Case, python
from stories import check_story

pytestmark = [pytest.mark.area, pytest.mark.needs("host")]

POWER_LOSS = {"at": "1s", "crash": 1, "for": "100ms"}
KILL = {"at": "1s", "crash": {"nodes": 1, "refuse": True}, "for": "100ms"}
# Runs its first argument for a write. For a read, logs the value of its second argument.
NODE = """import json, mmap, os, sys
say = lambda **members: print(json.dumps(members), flush=True)
new = lambda name: os.open(name, os.O_RDWR | os.O_CREAT)
sync = lambda name: os.fsync(os.open(name, 0))
read = lambda name: open(name, encoding="latin1").read() if os.path.exists(name) else None
for event in map(json.loads, sys.stdin):
    if event["event"] == "hello":
        say(protocol=1, name="files", operations=["read", "write"], handles_write_errors=True)
    elif event["event"] == "request":
        writes = event["operation"] == "write"
        say(state={"found": exec(sys.argv[1]) if writes else eval(sys.argv[2])})
        say(do="reply", request=event["request"], value=0 if writes else 1)
"""
EMPTY = "f = new('a'); os.sync(); "


class Crashes(Case):
    def outcomes(self, change, look="read('a')", faults=(POWER_LOSS,), seeds=12, code=0):
        """The values that `look` has after the faults, over all seeds."""
        server = {"program": python("-c", NODE, change, look), "threads": True}
        script = [{"at": "500ms", "write": 1}, {"at": "50s", "read": 0}]
        found, self.told = set(), ""
        for seed in range(1, seeds + 1):
            self.play({"duration": "51s", "seed": seed, "nodes": {"server": server}}, code,
                      options="--trace full", disk={"flush": "10ms"}, faults=list(faults),
                      workload={"script": script, "retry_after": None})
            lines = (self.folder / "out/trace.jsonl").read_text().splitlines()
            own = [each for each in map(json.loads, lines) if each.get("node") == "n1"]
            found.add(own[-1]["state"].get("found"))
            self.told += " ".join(each.get("files", each.get("how", "")) for each in own)
        return found

    def test_a_story_shows_the_step_that_destroyed_the_file_of_a_write(self):
        save = "f = new('a'); os.write(f, b'%d' % event['value']); os.sync(); "
        for change in ("os.remove('a')", "os.ftruncate(f, 0)", "os.pwrite(f, b'x', 0)",
                       "os.rename('a', 'b'); os.sync(); new('c'); os.rename('c', 'b')"):
            server = {"program": python("-c", NODE, save + change + "; os.sync()", "0"),
                      "threads": True}
            script = [{"at": "500ms", "write": 7}, {"at": "900ms", "read": 0}]
            # The node answers each read with 1, which is the older value.
            self.play({"duration": "1s", "nodes": {"server": server}}, 1, options="--trace full",
                      workload={"script": [{"at": "100ms", "write": 1}, *script]})
            self.assertEqual(check_story(self.folder / "out")["left_out"], 0)

    def test_a_crash_can_wait_for_one_kind_of_change(self):
        """Each change is synced on its own, so the crash comes after the one that it waits for."""
        change = "; os.sync(); ".join(["f = new('a')", "os.write(f, b'xy')", "os.ftruncate(f, 1)",
                                       "os.rename('a', 'b')", "os.remove('b')", "new('c')", "0"])
        files_after = {"create": ["", None], "write": ["xy", None], "truncate": ["x", None],
                       "rename": [None, "x"], "remove": [None, None]}
        read_all = "json.dumps([read('a'), read('b'), read('c')])"
        for kind, files in files_after.items():
            crash = {"nodes": 1, "of": kind, "keep": 9, "down": "1s"}
            # The write is never answered, so the run is inconclusive.
            found = self.outcomes(change, read_all, [{"at": "0s", "crash_at_write": crash}],
                                  seeds=1, code=2)
            self.assertEqual(found, {json.dumps([*files, None])}, kind)

    def test_an_append_is_lost_or_kept_or_keeps_only_its_size(self):
        self.assertEqual(self.outcomes(EMPTY + "os.write(f, b'ab')"), {"", "ab", "\0\0"})
        self.assertRegex(self.told, r"0\.\.1 .*\ba\b")

    def test_sectors_survive_in_any_order_but_each_as_a_whole(self):
        change = "f = new('a'); os.write(f, b'o' * 1024); os.sync(); os.pwrite(f, b'n' * 1024, 0)"
        self.assertEqual(self.outcomes(change, seeds=30),
                         {a * 512 + b * 512 for a in "on" for b in "on"})

    def test_a_name_lasts_only_if_its_own_folder_was_synced(self):
        change = "os.mkdir('d'); os.write(new('d/a'), b'x'); sync('d/a'); sync('.')"
        self.assertEqual(self.outcomes(change, "read('d/a')"), {None, "x"})
        self.assertEqual(self.outcomes(change + "; sync('d')", "read('d/a')", seeds=4), {"x"})

    def test_a_rename_is_atomic_and_may_be_undone(self):
        change = ("new('a.db'); os.sync(); "
                  "os.write(new('b'), b'x'); sync('b'); os.rename('b', 'a.db')")
        self.assertEqual(self.outcomes(change, "read('a.db')"), {"", "x"})
        self.assertIn("a.db", self.told)

    def test_the_story_tells_the_sync_and_the_crash_that_lost_the_write(self):
        node = NODE.replace("0 if writes else 1", "0")
        change = "os.write(new('a'), b'%d' % event['value']); sync('a')"
        script = [{"at": "3.5s", "write": 7}, {"at": "9s", "read": 0}]
        server = {"program": python("-c", node, change, "0"), "threads": True}
        self.play({"duration": "10s", "nodes": {"server": server}}, 1, workload={"script": script},
                  faults=[POWER_LOSS | {"at": f"{at}s"} for at in range(1, 9)])
        story = (self.folder / "out/violation.md").read_text().replace("\\", "")
        self.assertRegex(story, r"(?s)write 7\b.*file_write.*fsync")
        for second in 4, 7, 8:  # the last ones may have done the harm, if the first was a kill
            self.assertRegex(story, rf"At {second}\.000 s: n1 crashed")
        self.assertNotIn("host_synced", story)

    def test_a_renamed_folder_takes_its_files_along(self):
        change = ("os.mkdir('t'); d = os.open('t', 0); os.write(new('t/a'), b'x'); sync('t/a'); "
                  "os.rename('t', 'd'); os.fsync(d); sync('.')")
        self.assertEqual(self.outcomes(change, "read('d/a')", seeds=4), {"x"})

    def test_a_kill_loses_nothing_until_the_power_fails(self):
        change, look = "os.write(new('a.db'), b'x')", "read('a.db')"
        self.assertEqual(self.outcomes(change, look, [KILL, KILL | {"at": "2s"}], seeds=4), {"x"})
        for at in "1050ms", "2s":
            self.assertIn(None, self.outcomes(change, look, [KILL, POWER_LOSS | {"at": at}]))
            self.assertIn("a.db", self.told)

    def test_old_data_is_safe_also_in_mapped_memory(self):
        change = EMPTY + "os.ftruncate(f, 1); os.sync(); m = mmap.mmap(f, 1); m[0] = 120"
        self.assertEqual(self.outcomes(change), {"\0", "x"})
        for each in change, "os.write(new('a'), b'x')":
            late = [KILL | {"at": "20s"}, POWER_LOSS | {"at": "31s"}]
            self.assertEqual(self.outcomes(each, faults=late, seeds=6), {"x"})

    def test_a_failed_sync_loses_its_pages_although_the_next_succeeds(self):
        change = EMPTY + "os.write(f, b'x')\ntry: os.fsync(f)\nexcept OSError: {}os.fsync(f)"
        faults = [{"at": "0s", "write_error": {"nodes": 1, "nth": 2}}, POWER_LOSS]
        for again, left in ("", ""), ("os.pwrite(f, b'x', 0); ", "x"):
            self.assertEqual(self.outcomes(change.format(again), faults=faults, seeds=2), {left})

    def test_the_pages_of_a_failed_sync_outlast_a_kill_but_no_power_loss(self):
        change = EMPTY + "os.write(f, b'x')\ntry: os.fsync(f)\nexcept OSError: pass"
        faults = [{"at": "0s", "write_error": {"nodes": 1, "nth": 2}}, KILL]
        self.assertEqual(self.outcomes(change, faults=faults, seeds=1), {"x"})
        faults.append(POWER_LOSS | {"at": "45s"})
        self.assertEqual(self.outcomes(change, faults=faults, seeds=2), {""})

    def test_a_mapping_may_become_writable_and_a_store_may_be_repeated(self):
        change = """f = new('a'); os.write(f, b'o'); os.sync()
import ctypes; c = ctypes.CDLL(None); c.mmap.restype = ctypes.c_void_p
page = ctypes.c_void_p(c.mmap(None, 1, mmap.PROT_READ, mmap.MAP_SHARED, f, None))
c.mprotect(page, 1, mmap.PROT_READ | mmap.PROT_WRITE)
while ctypes.memset(page, 120, 1) and c.fsync(f): pass"""
        faults = [{"at": "0s", "write_error": {"nodes": 1, "nth": 2}}, POWER_LOSS]
        self.assertEqual(self.outcomes(change, faults=faults, seeds=2), {"x"})

    def test_a_synced_file_that_moves_keeps_one_of_its_names(self):
        start = "os.makedirs('t/u'); os.mkdir('d'); os.write(new('t/u/a'), b'x'); os.sync(); "
        look = "sum(files.count('a') for top in 'tde' for _, _, files in os.walk(top))"
        for moves in ("os.rename('t/u/a', 'd/a'); os.rmdir('t/u'); sync('t')",
                      "os.rename('t/u', 'e'); os.rename('t', 'e/t'); sync('e')",
                      "os.mkdir('e'); os.rename('t/u/a', 'e/a')"):
            self.assertEqual(self.outcomes(start + moves, look, seeds=6), {1}, moves)

    def test_the_story_names_the_file_that_a_later_step_trips_over(self):
        program = python("-c", NODE, "new('a.db')", "os.path.getsize('a.db')")
        self.play({"duration": "9s", "nodes": {"server": {"program": program, "threads": True}}}, 1,
                  verb="sweep", options="--seeds 1..4 --shrink 0s", faults=[POWER_LOSS],
                  workload={"script": [{"at": "500ms", "write": 1}, {"at": "8s", "read": 0}]})
        story, = self.folder.glob("out/failures/*/violation.md")
        self.assertRegex(story.read_text(), r"At 1\.000 s: n1 .* a\.db")

    def test_corruption_flips_a_bit(self):
        rot = {"nodes": 1, "on_recovery": "undetected", "bounded": False}
        found = self.outcomes(EMPTY + "os.write(f, b'\\3' + bytes(99)); os.sync()",
                              "sum(bin(ord(each)).count('1') for each in read('a'))",
                              [{"at": "800ms", "bit_rot": rot}, KILL], seeds=6)
        self.assertLessEqual(found, {1, 3})


@pytest.mark.long
class SQLite(Case):
    def sweep(self, mode, synchronous, code):
        server = {"program": python(HERE / "sqlite_store.py", mode, synchronous), "threads": True}
        faults = [POWER_LOSS | {"at": "7ms", "every": "311ms", "for": "5ms"},
                  KILL | {"at": "290ms", "every": "630ms", "for": "5ms"}]
        load = {"keys": 4, "arrivals": {"poisson": "80/s"}, "operations": {"read": 1, "write": 1}}
        self.play({"duration": "2s", "nodes": {"server": server}}, code, verb="sweep",
                  options="--seeds 1..10 --shrink 0s", faults=faults, workload=load,
                  disk={"flush": {"exponential": "3ms"}})

    def test_its_safe_settings_are_never_accused(self):
        for settings in ("WAL", "FULL"), ("DELETE", "EXTRA"), ("TRUNCATE", "FULL"):
            self.sweep(*settings, 0)

    def test_the_other_settings_lose_commits_as_its_manual_says(self):
        for settings in ("WAL", "NORMAL"), ("DELETE", "FULL"):
            self.sweep(*settings, 1)
