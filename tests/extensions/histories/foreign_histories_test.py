"""Histories as others record them: stores that were not empty, spellings, workloads of Jepsen."""
import json
import re
import subprocess

from commands import Case
from golden import check_golden
from notes import codes_of, notes_in
from simulator import BALLAST, require_error


def operation(process, f, value, answer=None, end="ok", **more):
    """The invocation and the completion of one operation, one after the other."""
    ends = value if answer is None else answer
    return "".join(json.dumps({"process": process, "type": kind, "f": f, "value": what, **more}) +
                   "\n" for kind, what in (("invoke", value), (end, ends)))


class Foreign(Case):
    def check(self, model, text, *words, code=0, name="h.jsonl"):
        (self.folder / name).write_text(text, encoding="utf-8")
        return self.ballast("check", name, "--model", model, *words, code=code)

    def report(self, model, text, *words, **options):
        return json.loads(self.check(model, text, *words, "--json", **options).stdout)

    def errors(self, model, text, *words, code=65, **options):
        return self.report(model, text, *words, code=code, **options)["errors"]

    def violation(self, model, text, *words, core, **options):
        """Returns the only violation, whose operations must begin in the lines `core`."""
        (violation,) = self.report(model, text, *words, code=1, **options)["violations"]
        self.assertEqual([each["line"] for each in violation["core"]], core)
        return violation


class InitialState(Foreign):
    """A read of what was there before the history began."""

    def told(self, model, text, initial, *words):
        """Violated as it stands, and held once the first value is known."""
        self.check(model, text, *words, code=1)
        self.check(model, text, *words, "--initial", initial)

    def test_every_model_has_one(self):
        for model, initial, text in (
                ("register", "0", operation(0, "read", None, 0) + operation(1, "write", 5)),
                ("cas-register", "0", operation(0, "cas", [0, 3]) + operation(1, "read", None, 3)),
                ("kv", "old", operation(0, "get", None, "old", key="a") +
                 operation(0, "get", None, "old", key="b")),
                ("kv", '{"a":[1],"b":"old"}', operation(0, "append", 2, key="a") +
                 operation(0, "get", None, [1, 2], key="a") +
                 operation(0, "get", None, "old", key="b")),
                ("set", "[2,1]", operation(0, "add", 3) + operation(0, "read", None, [1, 2, 3])),
                ("queue", "[7,8]", operation(0, "enqueue", 9) + operation(0, "dequeue", None, 7) +
                 operation(0, "dequeue", None, 8) + operation(0, "dequeue", None, 9)),
                ("counter", "-5", operation(0, "add", 2) + operation(0, "read", None, -3)),
                ("append-list", "[1,2]", operation(0, "append", 3) +
                 operation(0, "read", None, [1, 2, 3])),
                ("consensus", '"a"', operation(0, "propose", "b", "a")),
                ("lock", "3", operation(3, "release", None) + operation(1, "acquire", None)),
                ("fenced-lock", "[3,7]", operation(3, "release", None) +
                 operation(1, "acquire", None, 8)),
                ("fenced-lock", "[null,7]", operation(1, "acquire", None, 8)),
                ("rw-register", '{"x":1}',
                 operation(0, "txn", [["r", "x", None]], [["r", "x", 1]])),
                ("list-append", "[1]", operation(0, "txn", [["r", "x", None], ["append", "x", 2]],
                                                 [["r", "x", [1]], ["append", "x", 2]])),
                ("multi-register", '{"x":1}',
                 operation(0, "txn", [["r", "x", None]], [["r", "x", 1]])),
                ("multi-register", "1", operation(0, "txn", [["r", "x", None], ["w", "x", 2]],
                                                  [["r", "x", 1], ["w", "x", 2]])),
        ):
            with self.subTest(model=model, initial=initial):
                self.told(model, text, initial)

    def test_transactions_have_one_too(self):
        read = operation(0, "txn", [["r", "x", None], ["w", "x", 2]],
                         [["r", "x", 1], ["w", "x", 2]])
        self.told("rw-register", read, '{"x":1}')
        self.told("rw-register", read, "1")
        self.assertIn("""--initial '{"x":1}'""", self.check("rw-register", read, code=1).stdout)
        lists = operation(0, "txn", [["append", "x", 3]]) + operation(
            0, "txn", [["r", "x", None]], [["r", "x", [1, 2, 3]]])
        self.told("list-append", lists, "[1,2]")
        text = self.check("list-append", lists, code=1).stdout
        self.assertIn("""--initial '{"x":[1,2]}'""", text)
        require_error(self.errors("list-append", lists, "--initial", "5", code=64),
                      "wrong_value", "--initial", "[1,2]")

    def test_what_was_there_is_replaced_like_anything_else(self):
        late = operation(1, "write", 5) + operation(0, "read", None, 0)
        found = {late: self.violation("register", late, "--initial", "0", core=[1, 3])}
        self.assertEqual(found[late]["code"], "stale_read")
        empty = operation(0, "read", None, None)
        self.check("register", empty, "--initial", "0", code=1)
        self.check("register", empty, "--initial", "null")
        lost = operation(0, "add", 3) + operation(0, "read", None, [1, 3])
        found[lost] = self.violation("set", lost, "--initial", "[1,2]", core=[3])
        held = operation(1, "acquire", None) + operation(3, "release", None)
        self.check("lock", held, "--initial", "3", code=1)
        found[held] = self.violation("lock", held, "--initial", "3", "--consistency",
                                     "mutual-exclusion", core=[1, 3])
        check_golden("histories/check_initial",
                     "\n".join(f"{text}  => {each['why']}" for text, each in found.items()))

    def test_weaker_models_know_it_too(self):
        back = (operation(1, "write", 5) + operation(0, "read", None, 5) +
                operation(0, "read", None, 0))
        for model in ("sequential", "causal", "session", "bounded-staleness=1"):
            self.check("register", back, "--initial", "0", "--consistency", model, code=1)
        self.check("register", back, "--initial", "0", "--consistency", "bounded-staleness=2")

    def test_a_violation_that_it_would_explain_says_so(self):
        text = operation(0, "read", None, 0) + operation(1, "write", 5)
        self.assertIn("--initial 0\n", self.check("register", text, code=1).stdout)
        told = json.loads(self.check("register", text, "--json", code=1).stdout)
        self.assertEqual(told["explained_by_initial"], 0)
        both = operation(0, "read", None, "it's", key="a") + operation(0, "read", None, 2, key="b")
        line = self.check("register", both, code=1).stdout.splitlines()[-1]
        word = line[line.index("--initial ") + len("--initial "):]
        self.assertEqual(json.loads(subprocess.run(
            f"printf %s {word}", shell=True, capture_output=True, text=True, check=True).stdout),
                         {"a": "it's", "b": 2})
        for model, change, seen in (
                ("set", "add", [1, 2]), ("counter", "add", 17), ("append-list", "append", [4, 2])):
            text = operation(0, change, 2) + operation(0, "read", None, seen)
            self.assertIn("--initial", self.check(model, text, code=1).stdout)
        # No first value explains this read.
        stale = operation(0, "write", 1) + operation(0, "write", 2) + operation(1, "read", None, 1)
        self.assertNotIn("--initial", self.check("register", stale, code=1).stdout)

    def test_a_wrong_kind_says_which_is_right(self):
        for model, initial, expected in (
                ("counter", '"a"', "10"), ("set", "5", r"\[1,2]"),
                ("queue", '{"a":[1],"b":2}', r"}.*\bb\b.*\[1,2]"),
                ("register", "[1,2", "JSON"), ("lock", "[1,2,3]", r"\[3,7]")):
            errors = self.errors(model, "", "--initial", initial, code=64)
            self.assertRegex(require_error(errors, "wrong_value", "--initial")["message"], expected)
        for model, text in (("register", operation(0, "write", 1, key="b")),
                            ("rw-register", operation(0, "txn", [["w", "b", 1]]))):
            for initial, codes in (('{"a":1}', ["unused_initial"]), ('{"b":7}', []),
                                   ('{"b":null}', [])):
                answer = self.report(model, text, "--initial", initial)
                self.assertEqual(codes_of(notes_in(answer)), codes)
        require_error(self.errors("counter", operation(0, "add", 1), "--initial", '{"a":1}'),
                      "conflict", "--initial")


class NothingSucceeded(Foreign):
    def test_it_is_inconclusive_for_every_model(self):
        calls = {"register": ("write", 1), "cas-register": ("cas", [1, 2]), "kv": ("put", 1),
                 "queue": ("enqueue", 1), "lock": ("acquire", None), "counter": ("add", 1),
                 "set": ("add", 1), "append-list": ("append", 1), "fenced-lock": ("acquire", None),
                 "consensus": ("propose", 1), "multi-register": ("txn", [["w", "x", 1]]),
                 "bank": ("transfer", {"from": 1, "to": 2, "amount": 3}),
                 "long-fork": ("write", [["w", "x", 1]]), "set-full": ("add", 1),
                 "list-append": ("txn", [["append", "x", 1]]),
                 "rw-register": ("txn", [["w", "x", 1]])}
        known = self.ballast("list", "models").stdout
        self.assertEqual(set(calls), {line.split()[0] for line in known.splitlines()
                                      if line.startswith("  ") and line[2] != " "})
        for model, (f, value) in calls.items():
            for end in ("info", "fail"):
                text = "".join(operation(process, f, value, end=end) for process in range(4))
                with self.subTest(model=model, end=end):
                    report = self.report(model, text, code=2)
                    self.assertEqual(report["verdict"], "unknown")
                    self.assertIn("why", report)  # Only a history that was not checked has it.


class Spellings(Foreign):
    def test_transactions_go_by_any_name(self):
        wrote = "{:process 0, :type :%s%s, :value [[:w 9 2]]}\n"
        for f in ("", ", :f :txn", ", :f :write"):
            text = wrote % ("invoke", f) + wrote % ("ok", f)
            text += ("{:process 1, :type :invoke, :f :read, :value [[:r 9 nil]]}\n"
                     "{:process 1, :type :ok, :f :read, :value [[:r 9 2]]}\n")
            self.check("rw-register", text)
            self.check("multi-register", text)
            self.check("rw-register", text.replace("[:r 9 2]", "[:r 9 3]"), code=1)
            spelt = text.replace(":r 9", ":read 9").replace(":w 9", ":write 9")
            self.check("rw-register", spelt)
            self.check("multi-register", spelt)

    def test_completions_alone_are_a_history(self):
        cycle = ("[{:type :ok, :value [[:append :x 1] [:r :y [1]]]}\n"
                 " {:type :ok, :value [[:append :x 2] [:append :y 1]]}\n"
                 " {:type :ok, :value [[:r :x [1 2]]]}]")
        text = self.check("list-append", cycle, "--isolation", "serializable", code=1).stdout
        self.assertIn("G1c", text)
        self.check("list-append", cycle.replace("[:r :y [1]]", "[:r :y []]"))
        # Without invocations, only the order within each process is known.
        done = '{"process":%d,"type":"ok","f":"%s","value":%s}\n'
        self.check("register", done % (0, "read", 1) + done % (1, "write", 1))
        self.check("register", done % (0, "write", 1) + done % (0, "read", "null"), code=1)
        self.check("register", done % (0, "read", 1) + done % (1, "write", 1) +
                   '{"process":2,"type":"info","f":"write","value":7}\n' + done % (0, "read", 7))
        timed = "".join(json.dumps({"process": p, "type": "ok", "f": f, "value": v, "time": t}) +
                        "\n" for p, f, v, t in ((0, "write", 1, 50), (0, "read", None, 90)))
        self.check("register", timed, code=1)
        # A missing invocation is an error if other operations have one.
        mixed = done % (0, "write", 1) + operation(1, "read", None, 1)
        require_error(self.errors("register", mixed), "inconsistent_history", line=1)
        # Each error is reported once, without follow-up errors.
        wrong = (operation(0, "append", ["x", 1]) + operation(0, "txn", [["raed", "x", None]]))
        self.assertEqual(codes_of(self.errors("list-append", wrong)), ["unknown_name"] * 2)

    def test_operations_without_a_process(self):
        def nameless(*events):
            return "".join(json.dumps({"type": kind, "f": f, "value": value}) + "\n"
                           for kind, f, value in events)
        one = nameless(("invoke", "write", 1), ("ok", "write", 1), ("invoke", "read", None),
                       ("ok", "read", 1))
        self.check("register", one)
        self.check("register", one.replace('"read", "value": 1', '"read", "value": null'), code=1)
        # Overlapping operations are matched to their completions by their arguments.
        two = nameless(("invoke", "write", 1), ("invoke", "write", 2), ("invoke", "read", None),
                       ("ok", "write", 2), ("ok", "read", 1), ("ok", "write", 1))
        self.check("register", two)
        require_error(self.errors("register", one + operation(3, "read", None, 1)),
                      "missing_key", '"process"', source="h.jsonl", line=1, column=1)

    def test_history_txt_of_jepsen(self):
        text = ("0\t:invoke\t:write\t1\n0\t:ok\t:write\t1\n:nemesis\t:info\t:start\tnil\n"
                ":nemesis\t:info\t:start\t[:isolated {\"n1\" #{\"n2\"}}]\n"
                "1\t:invoke\t:read\tnil\n1\t:ok\t:read\t1\n"
                "2\t:invoke\t:write\t3\n2\t:info\t:write\t3\t:timeout {:a\n"
                "3\t:invoke\t:cas\t[1 2]\n"
                "3\t:fail\t:cas\t[1 2]\tjava.net.SocketException: closed\n")
        self.check("cas-register", text, name="history.txt")
        self.check("cas-register", text.replace("\t", "   "), name="history.txt")
        bad = text.replace(":ok\t:read\t1", ":ok\t:read\t7")
        stuck = self.violation("cas-register", bad, name="history.txt", core=[5])["stuck"]
        self.assertEqual((stuck["invoked"], stuck["returned"]), (5, 6))
        # The log of a test has the same among other lines, which differ from version to version.
        for head in ("INFO  jepsen.util - ", "2021-02-26 11:42:48,806{GMT}\tINFO\t[worker 1] "
                     "jepsen.util: ", "INFO [2018-06-07 11:48:13] jepsen worker 1 - jepsen.util "):
            log = "INFO  jepsen.core - Worker 0 starting\n" + "".join(
                head + line + "\n" for line in text.splitlines())
            self.check("cas-register", log, name="jepsen.log")
            self.check("cas-register", log.replace(":ok\t:read\t1", ":ok\t:read\t7"),
                       name="jepsen.log", code=1)
        require_error(self.errors("cas-register", text + "and so on\n", name="history.txt"),
                      "syntax", ":invoke", source="history.txt", line=11, column=1)
        keyed = "0\t:invoke\t:read\t[5 nil]\n0\t:ok\t:read\t[5 nil]\n"
        self.check("register", keyed, "--partition", "value", name="history.txt")
        moved = "0\t:invoke\t:txn\t[[:append 9 1]]\n0\t:ok\t:txn\t[[:append 9 1]]\n"
        self.check("list-append", moved, name="history.txt")

    def test_a_cas_may_name_its_key(self):
        text = (operation(0, "write", 1, key="x") + operation(0, "cas", ["x", 1, 2]) +
                operation(0, "read", None, 2, key="x"))
        self.check("cas-register", text)
        self.check("cas-register", text.replace("[\"x\", 1, 2]", "[\"x\", 3, 2]"), code=1)
        flat = (operation(0, "write", ["x", 1]) + operation(0, "cas", ["x", 1, 2]) +
                operation(0, "read", ["x", None], ["x", 2]))
        self.check("cas-register", flat, "--partition", "value")
        self.check("cas-register", flat.replace('["x", 2]', '["x", 1]'), "--partition", "value",
                   code=1)


class Workloads(Foreign):
    """The verdicts of Jepsen's own checkers."""

    def test_bank(self):
        moved = operation(0, "transfer", {"from": 0, "to": 1, "amount": 5})

        def read(balances, process=1):
            return operation(process, "read", None, balances)
        self.check("bank", moved + read({"0": 10, "1": 90}) + read({"0": 5, "1": 95}))
        self.check("bank", moved + read([10, 90]) + read([5, 95]))
        shrunk = read({"0": 10, "1": 90}) + read({"0": 10, "1": 85})
        self.assertIn("95", self.violation("bank", shrunk, core=[1, 3])["why"])
        self.assertIn("bank", self.ballast("describe", "consistency", "workload").stdout)
        for wrong in ({"0": -5, "1": 105}, {"0": None, "1": 100}):
            self.check("bank", read({"0": 10, "1": 90}) + read(wrong), code=1)
        self.check("bank", read({"0": 10, "1": 90}), "--initial", "110", code=1)
        self.check("bank", read({"0": 10, "1": 90}), "--initial", '{"0":100,"1":0}')
        self.check("bank", read({"0": 10, "2": 90}), "--initial", '{"0":100,"1":0}', code=1)
        self.check("bank", moved, code=2)
        edn = ("{:process 0, :type :invoke, :f :read, :value nil}"
               "{:process 0, :type :ok, :f :read, :value {0 40, 1 60}}")
        self.check("bank", edn, "--initial", "100", name="h.edn")

    def test_no_model_accepts_an_answer_that_its_type_cannot_have(self):
        def read(value):
            return operation(1, "read", None, value)
        added = operation(0, "add", 7)
        for model, history in [
                ("set", added + read([7, 7])), ("set", added + added + read([7, 7])),
                ("set-full", added + read([7, 7])), ("set-full", added + added + read([7, 7])),
                ("set", added + read(7)), ("set-full", added + read(7) + read([7])),
                ("counter", added + read([7])), ("counter", added + read("7")),
                ("register", operation(0, "write", 7) + read([7])),
                ("register", operation(0, "write", 7) + read("7")),
                ("append-list", operation(0, "append", 7) + read(7)),
                ("queue", operation(0, "enqueue", 7) + operation(1, "dequeue", None, [7])),
                ("bank", read([10, 90]) + read(100)), ("bank", read([10, "90"])),
                ("bank", read([10, "x"]))]:
            with self.subTest(model=model, history=history):
                self.assertIn(self.check(model, history, code=None).returncode, (1, 65))
        self.check("set", added + added + read([7]))
        self.check("set-full", added + added + read([7]))
        self.check("bank", "{:process 0, :type :invoke, :f :read, :value nil}"
                   "{:process 0, :type :ok, :f :read, :value {0 50, 0 50}}", name="h.edn", code=1)

    def test_long_fork(self):
        def read(process, *values):
            asked = [["r", key, None] for key in range(len(values))]
            return operation(process, "read", asked,
                             [["r", key, value] for key, value in enumerate(values)])
        writes = operation(0, "write", [["w", 0, 1]]) + operation(1, "write", [["w", 1, 1]])
        self.check("long-fork", writes + read(2, 1, None) + read(3, 1, 1) + read(4, None, None))
        self.violation("long-fork", writes + read(2, 1, None) + read(3, None, 1), core=[5, 7])
        self.check("long-fork", writes + writes + read(2, 1, 1), code=2)
        self.check("long-fork", writes, code=2)

    def test_set_full(self):
        add = operation(0, "add", 0)
        lacks = operation(1, "read", None, [])
        has = operation(1, "read", None, [0])
        self.check("set-full", add, code=2)
        self.check("set-full", add + has)
        self.check("set-full", add + lacks + has)  # late, but not lost
        self.violation("set-full", add + has + lacks, core=[1, 5])
        self.check("set-full", add + lacks, code=1)
        # Whether a read that overlaps the add sees it is a matter of chance.
        begin, end = add.splitlines(True)
        self.check("set-full", begin + lacks + end, code=2)
        self.check("set-full", begin + has + end)
        self.check("set-full", begin + has + lacks, code=1)  # seen, though never confirmed
        self.check("set-full", begin + lacks, code=2)

    def test_multi_register(self):
        def txn(process, asked, answer=None):
            return operation(process, "txn", asked, answer)
        both = txn(0, [["w", "x", 1], ["w", "y", 1]])
        self.check("multi-register", both + txn(1, [["r", "x", None]], [["r", "x", 1]]))
        half = txn(1, [["r", "x", None], ["r", "y", None]], [["r", "x", 2], ["r", "y", 1]])
        self.check("multi-register", both + txn(0, [["w", "x", 2], ["w", "y", 2]]) + half, code=1)
        # Values may come again, as no analysis of dependencies allows.
        again = both + txn(0, [["w", "x", 2]]) + txn(0, [["w", "x", 1]])
        self.check("multi-register", again + txn(1, [["r", "x", None]], [["r", "x", 1]]))
        keyed = "{:process 0, :type :%s, :f :%s, :value [7 [[:%s 1 %s]]]}\n"
        text = (keyed % ("invoke", "write", "w", 3) + keyed % ("ok", "write", "w", 3) +
                keyed % ("invoke", "read", "r", "nil") + keyed % ("ok", "read", "r", 3))
        self.check("multi-register", text, "--partition", "value", name="h.edn")
        require_error(self.errors("multi-register", text, name="h.edn"),
                      "wrong_value", "--partition value")

    def test_each_model_says_what_it_takes(self):
        for line in self.ballast("list", "models").stdout.splitlines():
            if line[2] == " ":
                continue
            model = line.split()[0]
            text = self.ballast("describe", "model", model).stdout
            example = re.search(r'(?m)\{.*"f":.*\}$', text)[0]
            with self.subTest(model=model):
                event = json.loads(example)
                self.assertIn(f"  {event['f']}: ", text)
                self.write("example.jsonl", example)
                result = subprocess.run(
                    [BALLAST, "check", self.folder / "example.jsonl", "--model",
                     model], capture_output=True, text=True, check=False)
                self.assertIn(result.returncode, (0, 1, 2), result.stderr)
