"""Histories judged on the command line: verdicts, exit codes, mistakes, reports."""
import json
import random

import pytest

from commands import Case
from golden import check_golden
from notes import notes_in, require_note
from simulator import ROOT, ballast, refusal, require_error


def lines(*operations):
    """JSON Lines of (process, f, value seen or written, begin, end), the end None if unknown."""
    events = []
    for process, f, value, begin, end in operations:
        asked = None if f == "read" else value
        events.append((begin, 0, {"process": process, "type": "invoke", "f": f, "value": asked,
                                  "time": begin}))
        if end is not None:
            events.append((end, 1, {"process": process, "type": "ok", "f": f, "value": value,
                                    "time": end}))
    return "".join(json.dumps(each) + "\n" for _, _, each in sorted(events, key=lambda e: e[:2]))


GOOD = lines((0, "write", 1, 1, 5), (1, "read", 1, 3, 8), (2, "write", 2, 4, None))
STALE = lines((0, "write", 1, 1, 2), (0, "write", 2, 3, 4), (1, "read", 1, 5, 6))


class Check(Case):
    def check(self, text, *words, model="register", code=0):
        (self.folder / "h.jsonl").write_text(text, encoding="utf-8")
        return self.ballast("check", "h.jsonl", "--model", model, *words, code=code)

    def report(self, text, *words, **options):
        return json.loads(self.check(text, *words, "--json", **options).stdout)

    def errors(self, text, *words, code=65, **options):
        return self.report(text, *words, code=code, **options)["errors"]

    def test_a_linearizable_history_is_held(self):
        report = self.report(GOOD)
        self.assertEqual((report["verdict"], report["operations"], report["objects"]),
                         ("linearizable", 3, 1))

    def test_a_stale_read_is_violated_and_explained(self):
        self.assertEqual(self.report(STALE, code=1)["violations"][0]["code"], "stale_read")
        check_golden("histories/check_stale_read", self.check(STALE, code=1).stdout)

    def test_json_holds_the_core(self):
        report = self.report(STALE, code=1)
        self.assertEqual(report["verdict"], "not linearizable")
        core = report["violations"][0]["core"]
        self.assertEqual([each["value"] for each in core], [1, 2, 1])
        self.assertEqual(core[2]["line"], 5)

    def test_the_page_loads_nothing(self):
        self.check(STALE, "--html", "why.html", code=1)
        page = (self.folder / "why.html").read_text(encoding="utf-8")
        self.assertIn('"core"', page)
        for outside in ("http:", "https:", "src=", "@import", "url("):
            self.assertNotIn(outside, page.replace("http://www.w3.org/2000/svg", ""))

    def test_edn(self):
        edn = ("[{:process 0, :type :invoke, :f :write, :value 1}"
               " {:process 0, :type :ok, :f :write, :value 1}\n"
               " {:process 0, :type :invoke, :f :read, :value nil}"
               " {:process 0, :type :ok, :f :read, :value nil}]")
        (violation,) = self.report(edn, code=1)["violations"]
        self.assertEqual((violation["code"], violation["stuck"]["value"]), ("stale_read", None))

    def test_no_memory_is_unknown(self):
        many = []
        for i in range(0, 30000, 10):
            many += [(0, "write", i % 5, i, i + 8), (1, "write", i % 7, i + 1, i + 9)]
        report = self.report(lines(*many), "--memory", "1kB", code=2)
        self.assertEqual((report["verdict"], len(report["undecided"])), ("unknown", 1))

    def test_each_consistency_has_a_verdict_of_its_own(self):
        words = ("--consistency", "linearizable", "--consistency", "sequential",
                 "--consistency", "bounded-staleness=2", "--consistency", "read-your-writes")
        text = self.check(STALE, *words, code=1).stdout
        reports = self.report(STALE, *words, code=1)
        self.assertEqual([each["verdict"] for each in reports],
                         ["not linearizable", "holds", "holds", "holds"])
        for each in reports:
            self.assertEqual((each["operations"], each["objects"]), (3, 1))
            self.assertIn(each["headline"], text)
        self.assertRegex(reports[1]["headline"], r"\b2\b")  # the number of processes
        self.check(STALE, *words[2:])
        reports = self.report(STALE, *words[2:])
        self.assertEqual([each["consistency"] for each in reports],
                         ["sequential", "bounded-staleness=2", "read-your-writes"])

    def test_a_session_that_goes_back_is_told(self):
        back = lines((0, "write", 5, 1, 2), (0, "write", 7, 3, 4), (1, "read", 7, 5, 6),
                     (1, "read", 5, 7, 8))
        report = self.report(back, "--consistency", "monotonic-reads", "--html", "why.html", code=1)
        (violation,) = report["violations"]
        self.assertEqual([(each["process"], each["f"], each["value"])
                          for each in violation["core"][2:]], [(1, "read", 7), (1, "read", 5)])
        self.assertRegex(violation["why"], "read -> 5.*read -> 7")
        self.assertIn('"core"', (self.folder / "why.html").read_text(encoding="utf-8"))
        self.check(back, "--consistency", "monotonic-reads", "--write-order", "any")

    def test_what_cannot_be_told_apart_is_unknown(self):
        twice = lines((0, "write", 5, 1, 2), (0, "write", 5, 3, 4), (1, "read", 5, 5, 6))
        (reason,) = self.report(twice, "--consistency", "session", code=2)["not_checked"]
        self.assertRegex(reason, r"5\D+1\D+3")  # the value, and the lines that wrote it

    def test_a_consistency_must_fit_the_model_and_its_bound(self):
        require_error(self.errors(STALE, "--consistency", "mutual-exclusion", code=64),
                      "conflict", "register", "lock")
        require_error(self.errors(STALE, "--consistency", "bounded-staleness", code=64),
                      "wrong_value", "bounded-staleness=")
        require_error(self.errors(STALE, "--consistency", "sequentail", code=64),
                      "unknown_name", suggestion="sequential")
        self.assertIn("Lamport", self.ballast("describe", "consistency", "sequential").stdout)

    def transactions(self, text, *words, code=0):
        (self.folder / "t.edn").write_text(text, encoding="utf-8")
        return self.ballast("check", "t.edn", "--model", "list-append", *words, code=code)

    def test_transactions_are_held_to_an_isolation(self):
        skew = ("{:process 0 :type :invoke :f :txn :value [[:r :x nil] [:append :y 1]]}"
                "{:process 1 :type :invoke :f :txn :value [[:r :y nil] [:append :x 1]]}"
                "{:process 0 :type :ok :f :txn :value [[:r :x []] [:append :y 1]]}"
                "{:process 1 :type :ok :f :txn :value [[:r :y []] [:append :x 1]]}")
        self.transactions(skew, "--isolation", "snapshot-isolation")
        report = json.loads(self.transactions(skew, "--json", code=1).stdout)
        self.assertEqual([report[key] for key in ("isolation", "verdict", "transactions", "keys")],
                         ["strict-serializable", "violated", 2, 2])
        self.assertEqual([each["anomaly"] for each in report["anomalies"]], ["G2-item"])
        self.assertEqual(report["strongest"], ["snapshot-isolation"])
        self.transactions(skew, "--consistency", "causal", code=64)
        self.check(STALE, "--isolation", "serializable", code=64)
        require_error(self.errors("{:process 0 :type :invoke :f :read}", model="list-append"),
                      "unknown_name", '"txn"', '"read"', line=1, column=1)
        check_golden("histories/check_write_skew", self.transactions(skew, code=1).stdout)

    def test_mistakes_have_places(self):
        errors = self.errors('{"process":0,"type":"ok","f":"read","value":1}\n{"process":0}\n')
        require_error(errors, "inconsistent_history", source="h.jsonl", line=1, column=1)
        require_error(errors, "missing_key", '"type"', source="h.jsonl", line=2, column=1)

    def test_what_is_no_history_has_a_place_and_never_a_crash(self):
        begin = '{"process":0,"type":"invoke","f":"write","value":1,"time":%s}\n'
        end = '{"process":0,"type":"ok","f":"write","value":1,"time":%s}\n'
        edn = "{:process 0, :type :invoke, :f :write, :value %s}"
        messages = []
        for text, code, line, column in (
                (begin % "1.5" + end % 2, "wrong_value", 1, 1),
                (begin % 1 + end % "99999999999999999999", "wrong_value", 2, 1),
                (begin % '"soon"' + end % 2, "wrong_value", 1, 1),
                (begin % 5 + end % 3, "inconsistent_history", 2, 1),
                (begin % 1 + begin % 2, "inconsistent_history", 2, 1),
                (begin % 1 + end % 2 + end % 3, "inconsistent_history", 3, 1),
                ((begin % 1).replace("invoke", "begin"), "unknown_name", 1, 1),
                ('{"value":' + "[" * 50000 + "]" * 50000 + "}\n", "syntax", 1, 1),
                ("[" * 50000, "too_large", 1, 103),
                (edn % ("[" * 50000), "too_large", 1, 147),
                (edn % ("#_" * 50000), "too_large", 1, 249),
                (edn % ("#a " * 50000), "too_large", 1, 346),
                (edn % ("^a " * 50000), "too_large", 1, 345),
                (edn % "1" + "]", "syntax", 1, 49),
                ("[" + edn % "1", "syntax", 1, 50),
                ("{:process 0, :type}", "syntax", 1, 20),
                (edn % '"\\u12"', "syntax", 1, 49),
                (edn % '"\\ud83d"', "syntax", 1, 49),
                ((begin % 1).replace('"write"', '"txn"'), "unknown_name", 1, 1),
                ('{:f "wri', "syntax", 1, 9),
                ("[" + begin % 1, "syntax", 2, 1),
                ("[" + begin % 1 + ", 5]", "syntax", 2, 1),
                ("[" + begin % 1 + "]\n[]", "syntax", 2, 1)):
            error = require_error(self.errors(text), code, line=line, column=column)
            messages += [row[:80].rstrip() for row in text.splitlines()]
            messages.append(f"  => {error['message']}")
        require_error(self.errors(begin % 1 + (end % 2)[:20]), "syntax", "JSON", line=2, column=1)
        bad = b'{"process":0,"type":"invoke","f":"write","value":"\xff","time":1}\n'
        (self.folder / "h.jsonl").write_bytes(bad)
        error = self.command_error("check h.jsonl --model register", 65, "syntax", "JSON")
        self.assertEqual((error["line"], error["column"]), (1, 1))
        bad = b'{:process 0, :type :invoke,\n :f :write, :value "\xc3"}'
        (self.folder / "h.edn").write_bytes(bad)
        error = self.command_error("check h.edn --model register", 65, "syntax", "UTF-8")
        self.assertEqual((error["line"], error["column"]), (2, 21))
        check_golden("histories/check_malformed", "\n".join(messages))

    def test_what_jepsen_writes_is_read(self):
        edn = ("; a test\r\n"
               "#jepsen.history.Op{:type :info, :f :start, :process :nemesis, :time 10}\r\n"
               "{:type :invoke, :f :start, :process :nemesis, :time 11}\r\n"
               "^{:a 1} {:type :invoke, :f :write, :value [1 5], :process 0, :time 100}\r\n"
               "{ :type :invoke, :f :read, :value [1 nil], :process 1, :time 101}\r\n"
               "{:type :ok, :f :write, :value [1 5], :process 0, :time 103, :error \\{}\r\n"
               "{:type :ok, :f :read, :value [1 5], :process 1, :time 104} #_{:type :bogus}\r\n"
               "{:type :invoke, :f :cas, :value [1 [7 6]], :process 1, :time 105}\r\n"
               "{:type :fail, :f :cas, :value [1 [7 6]], :process 1, :time 106, :error [:no 1]}\r\n"
               "{:type :invoke, :f :read, :value [2 nil], :process 3, :time 107}\r\n"
               "{:type :info, :f :read, :value [2 nil], :process 3, :time 108, :error :timeout}\r\n"
               "{:type :info, :f :stop, :process :nemesis, :time 110, :value {:a #{1 2}}}\r\n")
        words = ("--partition", "value", "--json")
        for text in (edn, "\ufeff" + edn):
            report = json.loads(self.check(text, *words, model="cas-register").stdout)
            self.assertEqual((report["verdict"], report["objects"]), ("linearizable", 2))
        # A refused cas that looked would have found the 5 that it asks for.
        seen = edn.replace("[7 6]", "[5 6]")
        self.check(seen, *words, model="cas-register")
        self.check(seen, *words, "--fail", "observed", model="cas-register", code=1)
        # Microseconds since 1970, and no times at all.
        self.check(GOOD.replace('"time": ', '"time": 178000000000000000'))
        self.check(STALE.replace('"time"', '"when"'), code=1)

    def test_a_history_without_operations_proves_nothing(self):
        failed = ('{"process":0,"type":"invoke","f":"write","value":1}\n'
                  '{"process":0,"type":"fail","f":"write","value":1}\n')
        nemesis = "{:type :info, :f :start, :process :nemesis}"
        said = []
        for text in ("", "\n\n", "; nothing\n", "[]", failed, nemesis):
            said.append(f"{text!r}\n  {self.check(text, code=2).stdout}")
            self.check(text, "--consistency", "session", code=2)
            report = self.report(text, code=2)
            self.assertEqual((report["verdict"], report["operations"]), ("unknown", 0))
        self.assertEqual(self.report("", model="list-append", code=2)["why"], report["why"])
        written = failed.replace('"fail"', '"ok"')
        self.check(written)
        unread = written + failed.replace('"write","value":1', '"read"')
        said.append(f"{unread!r}\n  {self.check(unread, code=2).stdout}")
        check_golden("histories/check_nothing", "".join(said))

    def test_what_cannot_be_read_says_what_to_do(self):
        said = []
        for begin in b"\x1f\x8b\x08\x00", b"PK\x03\x04", b"\x28\xb5\x2f\xfd", b"\xff\xfe{\0}\0":
            (self.folder / "h.bin").write_bytes(begin + b"\x00\n\x00")
            error = refusal("check", "h.bin", "--model", "register", code=65)
            require_error([error], "syntax", source="h.bin", line=1, column=1)
            said.append(f"{begin}\n  => {error['message']}")
        again = ('{"process":0,"type":"invoke","f":"write","value":1}\n'
                 '{"process":0,"type":"info","f":"write","value":1}\n'
                 '{"process":0,"type":"invoke","f":"read"}\n')
        error = require_error(self.errors(again), "inconsistent_history", line=3, column=1)
        said.append(f"{again}  => {error['message']}")
        pair = "{:process 0, :type :invoke, :f :read, :value [7 nil]}"
        require_error(self.errors(pair), "wrong_value", "jepsen.independent", "--partition value")
        self.check(pair + pair.replace("invoke", "ok"), "--partition", "value")
        other = ('{"process":0,"type":"invoke","f":"write","value":1}\n'
                 '{"process":0,"type":"ok","f":"write","value":%s}\n')
        error = require_error(self.errors(other % 2), "inconsistent_history", line=2, column=1)
        said.append(f"{other % 2}  => {error['message']}")
        self.check(other % "null")
        check_golden("histories/check_advice", "\n".join(said))

    def test_a_guessed_model_is_named_if_it_cannot_read_the_history(self):
        self.write("h.jsonl", lines((0, "write", 1, 1, 2), (0, "cas", 3, 3, None)))
        self.assertIn("--model cas-register", self.ballast("check", "h.jsonl", code=65).stderr)

    def test_equal_times_are_concurrent_and_all_equal_ones_are_mentioned(self):
        # The read may come before the write, because all operations overlap.
        both = self.check(lines((0, "write", 1, 5, 5), (1, "read", None, 5, 5)), "--json")
        require_note(json.loads(both.stdout), "equal_times")
        self.check(lines((0, "write", 1, 5, 5), (1, "read", 7, 5, 5)), code=1)
        later = self.check(lines((0, "write", 1, 5, 5), (1, "read", None, 5, 6)), "--json")
        self.assertEqual([], notes_in(json.loads(later.stdout)))

    def test_one_array_of_json_is_as_good_as_lines(self):
        operations = STALE.replace("\n", ",\n")[:-2]
        told = self.check(STALE, "--json", code=1).stdout
        self.assertEqual(self.check("[" + operations + "]\n", "--json", code=1).stdout,
                         told)
        spread = " [\n" + operations.replace(", ", ",\r\n  ") + "\n]"
        report = json.loads(self.check(spread, "--json", code=1).stdout)
        self.assertEqual(report["verdict"], "not linearizable")
        text = '{"process":0,"type":"invoke","f":"write","value":"}]\\"{"}'
        self.check("[" + text + "]", code=2)  # read, but nothing succeeded
        require_error(self.errors("[\n" + text + ',\n{"f"}]'), "syntax", "JSON", line=3, column=1)

    def test_processes_may_have_names(self):
        named = STALE.replace('"process": 1', '"process": "client-a"')
        told = self.check(named, code=1).stdout
        self.assertIn("client-a", told)
        report = json.loads(self.check(named, "--json", code=1).stdout)
        self.assertIn("client-a", [each["process"] for each in report["violations"][0]["core"]])
        self.check(named, "--consistency", "monotonic-reads", "--consistency", "sequential")
        edn = ("{:process :alice, :type :invoke, :f :write, :value 1}"
               "{:process :alice, :type :invoke, :f :write, :value 2}")
        require_error(self.errors(edn), "inconsistent_history", "alice", line=1, column=54)
        # A process that only logs remarks is not a client, whatever its name.
        wrote = edn.split("}")[0] + "}"
        self.check("{:process :kill-nodes, :type :info, :f :kill}" + wrote +
                   wrote.replace("invoke", "ok"))

    def test_values_are_compared_to_the_digit(self):
        line = '{"process":0,"type":"%s","f":"%s","value":%s}\n'

        def wrote_and_read(written, seen):
            return (line % ("invoke", "write", written) + line % ("ok", "write", written) +
                    line % ("invoke", "read", "null") + line % ("ok", "read", seen))
        great = "123456789012345678901234567890"
        for value, other in (("18446744073709551615", "-1"), (great, great[:-1] + "1"),
                             ("2305843009213693952", "2305843009213693953"), ("1.5", "1.25"),
                             ('{"a":1,"b":2}', '{"a":2,"b":1}')):
            self.check(wrote_and_read(value, value))
            self.check(wrote_and_read(value, other), code=1)
        self.check(wrote_and_read('{"a":1,"b":2}', '{"b":2,"a":1}'))
        line = "{:process 0, :type :%s, :f :%s, :value %s}\n"
        for value, same in (("+5", "5"), ("5N", "5"), (great + "N", great), ("#{1 2}", "#{2 1}"),
                            ("{:a 1, :b 2}", "{:b 2, :a 1}"), ("1/3", "1/3"), ("-7", "-7"),
                            ('"x\\u00e9\\u20acy"', '"xé€y"')):
            self.check(wrote_and_read(value, same).replace(":value null", ":value nil"))
        self.check(wrote_and_read("[1 2]", "[2 1]").replace("null", "nil"), code=1)

    def test_any_number_of_jobs_says_the_same(self):
        events = []
        for key in range(40):
            # Few values under many clients: some keys take a search, and one is wrong.
            for i in range(60):
                process = key * 10 + i % 6
                f, value = ("write", i % 3) if i % 2 == 0 else ("read", (i - 1) % 3)
                if key == 33 and i == 59:
                    value = 7
                for kind, time in (("invoke", i * 10 + i % 6), ("ok", i * 10 + 50)):
                    events.append((time, kind == "ok", {
                        "process": process, "type": kind, "f": f, "key": key, "time": time,
                        "value": None if f == "read" and kind == "invoke" else value}))
        events.sort(key=lambda event: event[:2])
        text = "".join(json.dumps(each) + "\n" for _, _, each in events)
        for more in ((), ("--memory", "64kB"), ("--json",)):
            said = {self.check(text, "--jobs", str(jobs), *more, code=1).stdout
                    for jobs in (1, 2, 7, 0)}
            self.assertEqual(len(said), 1)
            self.assertIn("7", said.pop())

    def test_no_such_file_and_wrong_words(self):
        self.ballast("check", "none.jsonl", "--model", "register", code=66)
        self.assertEqual(refusal("check", "x", "--model", "registre")["suggestion"], "register")
        self.ballast("check", "x", "--model", "register", "--memory", "much", code=64)

    def test_what_correct_machines_did_is_linearizable(self):
        raft = ROOT / "scenarios" / "raft"
        for machine in ("lock", "counter", "queue"):
            self.ballast("run", raft / f"{machine}.json", "--out", machine, "--quiet")
            self.ballast("check", machine, "--model", machine)
        self.ballast("check", "lock", "--model", "fenced-lock")

    def test_a_lock_that_two_hold_is_violated(self):
        def acquire(process, kind, time, **more):
            event = {"process": process, "type": kind, "f": "acquire", "time": time, **more}
            return json.dumps(event) + "\n"
        text = (acquire(0, "invoke", 1) + acquire(0, "ok", 2, value=1) +
                acquire(1, "invoke", 3) + acquire(1, "ok", 4, value=2))
        self.check(text, model="lock", code=1)
        # A holder that is given its own token again, and one that is not.
        again = text.replace('"process": 1', '"process": 0')
        self.check(again, model="lock", code=1)
        self.check(again.replace('"value": 2', '"value": 1'), model="lock")

    def test_the_history_of_a_run(self):
        self.ballast("run", self.small, "--out", "run")
        self.ballast("check", "run", "--model", "cas-register")


@pytest.mark.area
def test_a_search_ends_with_its_budget(folder):
    """Each of 200 operations without an answer may have taken effect at any time."""
    chance, lines = random.Random(1), []
    for process in range(200):
        call = ({"f": "write", "value": process % 23} if process % 2
                else {"f": "cas", "value": [chance.randrange(23), chance.randrange(23)]})
        lines += [{"process": process, "type": each, **call} for each in ("invoke", "info")]
    for _ in range(150):
        lines += [{"process": 999, "type": "invoke", "f": "read", "value": None},
                  {"process": 999, "type": "ok", "f": "read", "value": chance.randrange(23)}]
    (folder / "h.jsonl").write_text("".join(json.dumps(line) + "\n" for line in lines))
    done = ballast("check", "h.jsonl", "--model", "cas-register", "--json", code=2)
    require_note(json.loads(done.stdout), "search_budget_spent")
