"""`check` takes the folders of Maelstrom's store without options."""
import simulator
from golden import check_golden
from notes import require_note
from simulator import require_error

SENDS = [("send", f'[[:send "1" {n + 7}]]', f'[[:send "1" [{n} {n + 7}]]]') for n in range(4)]
ADDS = [("add", 5, 5), ("add", -2, -2), ("read", "nil", 0)]
# The operations of a workload, of which the last is right; a wrong result for it; and the name of
# the workload or its model.
WORKLOADS = [
    ([("echo", '"a"', '{:type "echo_ok", :echo "a"}')], '{:echo "b"}', "echo"),
    ([("generate", "nil", '["n1" 1]'), ("generate", "nil", '["n1" 2]')], '["n1" 1]', "unique-ids"),
    ([("broadcast", 1, 1), ("broadcast", 2, 2), ("read", "nil", "[2 1]")], "[2]", "set-full"),
    ([("add", 1, 1), ("add", 2, 2), ("read", "nil", "#{2 1}")], "[1]", "set-full"),
    ([*ADDS, ("read, :final? true", "nil", 3)], 5, "pn-counter"),
    ([("write", "[0 1]", "[0 1]"), ("write", "[1 2]", "[1 2]"), ("read", "[0 nil]", "[0 1]")],
     "[0 2]", "cas-register"),
    ([("txn", "[[:append 1 2]]", "[[:append 1 2]]"), ("txn", "[[:r 1 nil]]", "[[:r 1 [2]]]")],
     "[[:r 1 [3]]]", "list-append"),
    ([*SENDS, ("poll", "[[:poll]]", '[[:poll {"1" [[0 7] [1 8]]}]]')],
     '[[:poll {"1" [[1 8]]}]]', "kafka"),
    ([*SENDS, ("poll", "[[:poll]]", '[[:poll {"1" [[0 7]]}]]'), ("assign", '["1"]', '["1"]'),
      ("poll", "[[:poll]]", '[[:poll {"1" [[0 7]]}]]'), ("poll", "[[:poll]]", "[[:poll]]")],
     '[[:poll {"1" [[2 9]]}]]', "kafka")]


class Store(simulator.Case):
    def check(self, operations, code, options=""):
        (self.folder / "history.edn").write_text("".join(
            f"{{:process 0, :type :{kind}, :f :{f}, :value {value}}}\n"
            for f, *values in operations for kind, value in zip(("invoke", "ok"), values)))
        return self.command_json(f"check . {options}", code)

    def test_each_workload_is_recognised_and_judged(self):
        reports = []
        for operations, wrong, name in WORKLOADS:
            with self.subTest(name, wrong):
                self.check(operations, 0)
                told = self.check([*operations[:-1], (*operations[-1][:2], wrong)], 1)
                self.assertEqual(told.get("workload") or told["model"], name)
                done = self.ballast("check", ".", code=1)
                reports.append(f"> {name} with {wrong}\n{done.stderr}{done.stdout}")
        check_golden("extensions/programs/store_violations", "\n".join(reports))

    def test_the_log_gives_the_isolation_level(self):
        stale = [("txn", steps, steps) for steps in ("[[:w 1 2]]", "[[:r 1 nil]]")]
        require_note(self.check(stale, 1), "guessed_model",
                     "rw-register --isolation strict-serializable")
        (self.folder / "jepsen.log").write_text("lein run test --consistency-models read-committed")
        self.assertEqual(self.check(stale, 0)["isolation"], "read-committed")
        self.check(stale, 1, options="--isolation strict-serializable")
        (self.folder / "jepsen.log").write_text(":consistency-models [:read-committed :x]")
        require_error(self.check(stale, 64)["errors"], "ambiguous", "jepsen.log", "--isolation")

    def test_nothing_passes_unchecked(self):
        self.command_error("check .", 66, "cannot_read", "history.edn")
        require_error(self.check(ADDS, 64)["errors"], "ambiguous", "history.edn", "--model")
        require_error(self.check([("fly", 1, 1)], 64)["errors"], "unsupported", "--model")
        require_error(self.check(SENDS, 64, "--html a.html")["errors"], "conflict", "--html")
        histories = [([("generate", "nil")], 2),
                     ([*ADDS, ("read, :final? true", "nil")], 2),
                     ([("poll", "nil", '[[:poll {"1" [[0 "x"]]}]]')], 2),
                     ([SENDS[0], ("txn", "nil", '[[:poll] [:send "1" [0 9]]]')], 1),
                     ([*SENDS, ("poll", "[[:poll]]", "[[:poll {}]]")], 2),
                     ([*SENDS, ("poll", "[[:poll]]", '[[:poll {"1" [[0 7]]}]]')], 0)]
        check_golden("extensions/programs/store_gaps", "\n".join(
            f"> ending with {' '.join(operations[-1])}\n{self.check(operations, code)['why']}\n"
            for operations, code in histories))
