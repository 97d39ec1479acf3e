"""Damage to the files of a server, and syncs that fail."""
import json
import re

import pytest

import simulator
from notes import require_note
from python_server import ServerCase, server, shell, store

pytestmark = pytest.mark.long

# Each start prints both files. The first start replaces one many times, and never syncs the other.
WRITES = ["[ -e state ] && cat state data/1.blk || {",
          "for n in 1 2 3 4 5 6 7 8 9; do echo state-$n > new; sync; mv new state; sync; done",
          "mkdir data; echo block-of-data > data/1.blk; }"]
KILL = {"at": "2s", "crash": {"nodes": 1, "refuse": True}, "for": "100ms"}


def rot(**keys):
    return {"at": "1s", "bit_rot": {"nodes": 1, "on_recovery": "undetected", "bounded": False,
                                    **keys}}


class Damage(ServerCase):
    def restarted(self, *faults, seed=1):
        """Returns what the last start has printed."""
        return self.logs(shell(*WRITES), duration="4s", seed=seed,
                         faults=faults).rpartition("started\n")[2]

    def test_damage_always_reaches_a_file_that_exists(self):
        self.assertEqual(self.restarted(KILL), "state-9\nblock-of-data")
        hit = set()
        for seed in range(1, 13):
            self.assertNotEqual(self.restarted(rot(), KILL, seed=seed), "state-9\nblock-of-data")
            hit.update(re.findall(r"bit_rot .* of (\S+)", self.log(1)))
        self.assertEqual(hit, {"state", "data/1.blk"})

    def test_a_fault_names_its_file(self):
        for seed, file in enumerate(["*.blk", "data/*", "1.blk"]):
            state, block = self.restarted(rot(file=file), KILL, seed=seed).split("\n", 1)
            self.assertEqual(state, "state-9")
            self.assertNotEqual(block, "block-of-data")

    def test_a_truncation_outlasts_a_power_loss(self):
        power_loss = {"at": "3s", "crash": 1, "for": "100ms"}
        for seed in range(1, 5):
            said = self.restarted(rot(file="state", on_recovery="truncate"), KILL, power_loss,
                                  seed=seed)
            size = int(re.search(r"cut state from 8 to (\d)", self.log(1))[1])
            self.assertEqual(said[:size], "state-9"[:size])
            self.assertNotIn("state-9\n", said)

    def test_damage_that_was_not_done_is_named(self):
        self.restarted(rot(file="wal/*"), KILL)
        simulator.require_entry(self.summary()["reasons"], "message", "wal/*", "data/1.blk",
                                code="wrong_setting")
        self.restarted(rot(file="state"))
        require_note(self.summary(), "damage_without_start", "state")
        self.logs(shell(), code=65, faults=[rot(file="state", on_recovery="refuse")])

    def test_only_a_server_that_promises_to_cope_may_end(self):
        check = ("if os.path.exists('id') and open('id').read() != 'abc': os._exit(1)\n"
                 "with open('id', 'w') as file: file.write('abc')\nos.sync()")
        for promises, code in (False, 1), (True, 0):
            self.play(store(before=check, handles_corruption=promises), code, faults=[rot(), KILL])

    def test_a_server_may_end_after_a_failed_sync(self):
        syncs = ("time.sleep(1); log = os.open('log', os.O_RDWR | os.O_CREAT)\n"
                 "os.write(log, b'x'); os.fsync(log); print('synced')")
        said = self.logs(server(syncs, handles_write_errors=True), duration="6s",
                         faults=[{"at": "500ms", "write_error": 1}])
        self.assertRegex(said, r"(?s)Errno 5.*synced")
        require_note(self.summary(), "server_gave_up", "Errno 5")

    def test_a_failed_sync_excuses_no_late_end_and_no_segmentation_fault(self):
        ignores = ("time.sleep(1); log = os.open('log', os.O_RDWR | os.O_CREAT)\n"
                   "os.write(log, b'x')\ntry: os.fsync(log)\nexcept OSError: ")
        for end in "time.sleep(3); os._exit(1)", "import ctypes; ctypes.string_at(8)":
            self.logs(server(ignores + end, handles_write_errors=True), code=1, duration="6s",
                      faults=[{"at": "500ms", "write_error": 1}])

    def test_sweeps_damage_files_only_where_that_is_promised(self):
        keeps_a_file = "with open('id', 'w') as file: file.write('abc')"
        (self.folder / "disk.json").write_text(json.dumps(
            {"name": "disk", "families": ["disk"], "family_probability": 1, "liveness": 0,
             "interval": {"min": "1/20", "max": "1/20"},
             "duration": {"min": "1/20", "max": "1/20"}}))
        for promises, wanted in (False, set()), (True, {"undetected", "truncate"}):
            found = set()
            for seed in range(1, 7):
                group = server(keeps_a_file, count=3, handles_corruption=promises)
                self.play({"duration": "4s", "nodes": {"s": group}}, 2,
                          options=f"--profile disk.json --seed {seed}")
                found.update(re.findall(r'"on_recovery": ?"(undetected|truncate)"',
                                        (self.folder / "out/summary.json").read_text()))
            self.assertEqual(found, wanted)
