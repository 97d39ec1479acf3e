"""`check` takes the folders of Maelstrom's store without options."""
import simulator

SENDS = [("send", f'[[:send "1" {n + 7}]]', f'[[:send "1" [{n} {n + 7}]]]') for n in range(4)]
ADDS = [("add", 5, 5), ("add", -2, -2), ("read", "nil", 0)]
# The operations of a workload, of which the last is right; a wrong result for it; and the report.
WORKLOADS = [
    ([("echo", '"a"', '{:type "echo_ok", :echo "a"}')], '{:echo "b"}', 'has "b" instead of "a"'),
    ([("generate", "nil", '["n1" 1]'), ("generate", "nil", '["n1" 2]')], '["n1" 1]', "in line 4"),
    ([("broadcast", 1, 1), ("broadcast", 2, 2), ("read", "nil", "[2 1]")], "[2]", "1 is lost"),
    ([("add", 1, 1), ("add", 2, 2), ("read", "nil", "#{2 1}")], "[1]", "2 is lost"),
    ([*ADDS, ("read, :final? true", "nil", 3)], 5, "add up to 3"),
    ([("write", "[0 1]", "[0 1]"), ("write", "[1 2]", "[1 2]"), ("read", "[0 nil]", "[0 1]")],
     "[0 2]", "cas-register --partition value"),
    ([("txn", "[[:append 1 2]]", "[[:append 1 2]]"), ("txn", "[[:r 1 nil]]", "[[:r 1 [2]]]")],
     "[[:r 1 [3]]]", "list-append"),
    ([*SENDS, ("poll", "[[:poll]]", '[[:poll {"1" [[0 7] [1 8]]}]]')],
     '[[:poll {"1" [[1 8]]}]]', "a message is lost"),
    ([*SENDS, ("poll", "[[:poll]]", '[[:poll {"1" [[0 7]]}]]'), ("assign", '["1"]', '["1"]'),
      ("poll", "[[:poll]]", '[[:poll {"1" [[0 7]]}]]'), ("poll", "[[:poll]]", "[[:poll]]")],
     '[[:poll {"1" [[2 9]]}]]', "skips to offset 2")]


class Store(simulator.Case):
    def check(self, operations, code, *parts, options=""):
        (self.folder / "history.edn").write_text("".join(
            f"{{:process 0, :type :{kind}, :f :{f}, :value {value}}}\n"
            for f, *values in operations for kind, value in zip(("invoke", "ok"), values)))
        self.command(f"check . {options}", code, *parts)

    def test_each_workload_is_recognised_and_judged(self):
        for operations, wrong, report in WORKLOADS:
            with self.subTest(report):
                self.check(operations, 0)
                self.check([*operations[:-1], (*operations[-1][:2], wrong)], 1, report)

    def test_the_log_gives_the_isolation_level(self):
        stale = [("txn", steps, steps) for steps in ("[[:w 1 2]]", "[[:r 1 nil]]")]
        self.check(stale, 1, "rw-register --isolation strict-serializable")
        (self.folder / "jepsen.log").write_text("lein run test --consistency-models read-committed")
        self.check(stale, 0, "read-committed")
        self.check(stale, 1, options="--isolation strict-serializable")
        (self.folder / "jepsen.log").write_text(":consistency-models [:read-committed :x]")
        self.check(stale, 64, "choose one level")

    def test_nothing_passes_unchecked(self):
        self.command("check .", 66, "history.edn")
        self.check([("generate", "nil")], 2, "no operation succeeded")
        self.check([*ADDS, ("read, :final? true", "nil")], 2, "no final read")
        self.check([("poll", "nil", '[[:poll {"1" [[0 "x"]]}]]')], 2, "line 2 is not as")
        self.check(ADDS, 64, "marks no final reads")
        self.check([SENDS[0], ("txn", "nil", '[[:poll] [:send "1" [0 9]]]')], 1, "two messages")
        self.check([("fly", 1, 1)], 64, "no model has")
        self.check(SENDS, 64, "does not apply", options="--html a.html")
        self.check([*SENDS, ("poll", "[[:poll]]", "[[:poll {}]]")], 2, "no poll returned")
        self.check([*SENDS, ("poll", "[[:poll]]", '[[:poll {"1" [[0 7]]}]]')], 0,
                   "the last 3 messages", options="--json")
