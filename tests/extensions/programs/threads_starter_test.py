"""Tests `ballast new node --language go --threads` and `ballast new node --kit 6.5840`."""
import json
import pathlib

import pytest

import simulator

pytestmark = [
    pytest.mark.long,
    pytest.mark.heavy,
    pytest.mark.needs("host"),
    pytest.mark.needs_tool("go", "--languages"),
    pytest.mark.needs_tool("gcc", "--languages"),
]

RAFT = (pathlib.Path(__file__).parent / "lab/raft.go").read_text(encoding="utf-8")

# The first request that wakes states the decision. GAP lies between the check and the act.
STATE_ONCE = """<-n.done
    n.mu.Lock()
    if !stated {
        GAP
        stated = true
        observe("decided", object{"slot": 1, "value": n.chosen})
    }
    n.mu.Unlock()
"""
# Prints whether a goroutine ever ran between two read locks of another.
PROBE = """package main
import ("fmt"; "runtime"; "sync"; "sync/atomic")
func main() {
    runtime.GOMAXPROCS(1)
    var mu sync.RWMutex
    var ran int32
    go atomic.StoreInt32(&ran, 1)
    for i := 0; i < 200; i++ { mu.RLock(); mu.RUnlock() }
    fmt.Print(atomic.LoadInt32(&ran))
}
"""


class Case(simulator.Case):
    OPTIONS = ()

    def setUp(self):
        self.node = self.folder / "it's $a folder/my-own"
        made = self.ballast("new", "node", *self.OPTIONS, "--json", self.node)
        self.commands = json.loads(made.stdout)["commands"]

    def build(self, code=0):
        return simulator.call("sh", "-c", self.commands["build"], code=code).stderr

    def replace(self, name, old, new):
        text = (self.node / name).read_text(encoding="utf-8")
        self.assertIn(old, text)
        (self.node / name).write_text(text.replace(old, new), encoding="utf-8")

    def sweep(self, seeds, *words, code=0, shrinks=False):
        """Returns the summary."""
        self.ballast("sweep", self.node / "my-own.json", "--seeds", f"1..{seeds}", "--jobs", "1",
                     "--fail-fast", "--out", "out", *([] if shrinks else ["--shrink=0s"]), *words,
                     code=code)
        return self.summary()

    def failure(self, name):
        [file] = self.folder.glob(f"out/failures/*/{name}")
        return file


class Threads(Case):
    OPTIONS = ("--language", "go", "--threads")

    @pytest.mark.gate
    def test_the_node_holds_and_repeats(self):
        self.assertEqual(self.build(), "")
        line = self.commands["run"] + " --profile default --seed 2 --json"
        runs = [json.loads(simulator.call("sh", "-c", line).stdout) for _ in range(2)]
        self.assertEqual((runs[0]["verdict"], runs[0]["nodes"]["decisions"]), ("held", 1))
        self.assertEqual(runs[0], runs[1])
        swept = self.sweep(10)
        self.assertEqual(swept["held"], 10)
        self.assertGreater(swept["crashes"], 1)

    def test_a_data_race_is_a_violation(self):
        self.replace("node.go", "int {\n\tn.mu.Lock()\n\tdefer n.mu.Unlock()\n", "int {\n")
        self.build()
        self.sweep(20, code=1)
        # Go's race detector ends a program with the exit code 66.
        self.require_violation("assertion", " 66", "newBallot", code="program_ended")

    def test_only_the_overlay_finds_a_gap_between_two_locks(self):
        self.replace("node.go", '\tobserve("decided", object{"slot": 1, "value": value})\n', "")
        self.replace("node.go", "func main()", "var stated bool\n\nfunc main()")
        self.replace("node.go", "<-n.done\n", STATE_ONCE.replace("GAP", "// no gap"))
        crowd = ("--profile", "none", "--set", "duration=400ms", "--set", "workload.clients=8")
        self.build()
        self.sweep(10, *crowd)
        self.replace("node.go", "// no gap", "n.mu.Unlock(); n.mu.Lock()")
        self.build()
        self.sweep(40, *crowd, code=1)
        self.require_violation("integrity")
        simulator.call("sh", "-c", 'cd "$0" && go build -buildvcs=false -o node', self.node)
        self.sweep(20, *crowd)

    def test_a_missing_fsync_is_found_and_shrunk(self):
        self.replace("node.go", "\tmust(file.Sync())\n", "")
        self.build()
        failure, = self.sweep(20, code=1, shrinks=True)["failures"]
        self.assertRegex(failure["sentence"], "end of JSON input|invalid char")  # Go's own words
        repro = json.loads(self.failure("shrunk.repro.json").read_text(encoding="utf-8"))
        self.assertEqual(len(repro["scenario"]["faults"]), 1)
        self.assertIn("crash", json.dumps(repro["scenario"]["faults"]))

    def test_the_script_builds_another_program_even_without_a_c_compiler(self):
        (self.folder / "probe.go").write_text(PROBE, encoding="utf-8")
        done = simulator.call("env", "CC=no-such-cc", "sh", self.node / "build.sh", "-o", "probe",
                              "probe.go")
        self.assertIn("no-such-cc", done.stderr)
        self.assertEqual(simulator.call("./probe").stdout, "1")

    def test_the_script_refuses_a_go_that_it_cannot_patch(self):
        (self.folder / "src/sync").mkdir(parents=True)
        (self.folder / "src/sync/mutex.go").write_text("package sync\n", encoding="utf-8")
        done = simulator.call("env", f"GOROOT={self.folder}", "sh", self.node / "build.sh", code=1)
        self.assertRegex(done.stderr, r"mutex\.go .* Mutex\.Lock")


class Kit(Case):
    OPTIONS = ("--kit", "6.5840")

    def copy_raft(self):
        (self.node / "raft/raft.go").write_text(RAFT, encoding="utf-8")

    def test_the_build_asks_for_a_raft(self):
        self.assertIn("cp LAB/src/raft*/*.go", self.build(code=1))

    @pytest.mark.gate
    def test_a_correct_raft_holds(self):
        self.copy_raft()
        self.build()
        swept = self.sweep(6)
        self.assertEqual(swept["held"], 6)
        self.assertGreater(min(swept["elections"], swept["crashes"]), 1)

    def test_a_raft_that_votes_twice_has_two_leaders(self):
        self.copy_raft()
        self.replace("raft/raft.go", "rf.Vote == args.From", "true")
        self.build()
        self.sweep(60, code=1)
        self.require_violation("election_safety")

    def test_a_raft_of_2022_catches_up_by_a_snapshot(self):
        self.copy_raft()
        for old, new in (('\t"6.5840/raftapi"\n\ttester "6.5840/tester1"\n', ""),
                         ("6.5840/", "6.824/"), ("raftapi.Raft", "*Raft"), ("raftapi.", ""),
                         ("tester.", ""), (".Save(", ".SaveStateAndSnapshot("),
                         ("type Entry ", """type ApplyMsg struct {
                            Command any; Snapshot []byte; CommandValid, SnapshotValid, Extra bool
                            CommandIndex, SnapshotTerm, SnapshotIndex int
                          }
                          func (rf *Raft) CondInstallSnapshot(int, int, []byte) bool {
                            fmt.Println("asked to install"); return true
                          }
                          type Entry """)):
            self.replace("raft/raft.go", old, new)
        for name, text in (("persister.go", "type Persister struct {}"), ("test_test.go", "?")):
            (self.node / "raft" / name).write_text(f"package raft\n{text}\n", encoding="utf-8")
        self.assertIn("raft/persister.go", self.build())
        self.ballast("run", self.node / "my-own.json", "--out", "out", "--set",
                     'faults=[{"at": "1s", "crash": "leader", "for": "3s"}]')
        self.assertIn("asked to install",
                      (self.folder / "out/program.log").read_text(encoding="utf-8"))
