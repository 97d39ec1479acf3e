"""`known_failures` sets the named failures aside, and no others."""
import json

from python_server import ServerCase, sends, shell, template


def false_assertion(message):
    return sends({"antithesis_assert": {"assert_type": "always", "message": message,
                                        "condition": False}})


def flaky(words):
    """A template whose driver fails the first time."""
    return template({"serial_driver_x": f"mkdir once || exit 0\necho '{words}'\nexit 1"},
                    arrivals={"periodic": "1/s"})


class KnownFailures(ServerCase):
    def test_each_report_names_the_entry_that_leads_to_the_next_failure(self):
        scenario = flaky("oops")
        scenario["nodes"]["db"] = shell(
            "sleep 1", false_assertion('a "b" [c]'), "echo WARN RACE", "sleep 1",
            'echo "fatal: slot $$ at $(date +%T)"', "exit 2", max_timeout="100ms",
            never_logs={"warning": "WARN", "race": "RACE"})
        known = []
        for _ in range(5):
            text = self.play(scenario, 1, known_failures=known)
            known.append(self.summary()["violations"][0]["known_as"])
            self.assertIn(f'"known_failures": {json.dumps(known[-1:])}', text)
        self.sweep(scenario, 3, 0, known_failures=[*known, "assertion: gone"],
                   options="--profile none")
        counts = {each["failure"]: each["count"] for each in self.summary()["known_failures"]}
        self.assertEqual(counts, {
            "exit of serial_driver_x: oops": 3, 'assertion: a "b" [c]': 6, "assertion: gone": 0,
            "assertion: warning": 6, "assertion: race": 6, "last words: fatal: slot * at *": 6})

    def test_an_entry_matches_the_whole_name(self):
        for entry, code in (("exit of serial_driver_x", 1), ("exit of *: Type*7", 0),
                            ("exit of serial", 1),
                            ("exit of serial_driver_x: KeyError*", 1), ("assertion: *", 1)):
            self.play(flaky("TypeError: 17"), code, known_failures=[entry])
        self.play_error(flaky(""), "wrong_value", "known_failures", known_failures=["oops"])

    def test_one_failed_test_hides_no_other(self):
        for line in ("FAILED t.py::test_{} - assert 0", "FAIL: test_{} (t.Case)", "not ok {} - x",
                     "--- FAIL: Test{} (0.00s)", "test t::a{} ... FAILED"):
            scenario, known = flaky(f"{line.format(1)}\n{line.format(2)}\n2 failed"), []
            for _ in range(2):
                self.play(scenario, 1, known_failures=known)
                known.append(self.require_violation("assertion")["known_as"])
            self.play(scenario, 0, known_failures=known)

    def test_a_hang_needs_an_entry_of_its_own(self):
        driver = {"parallel_driver_x": "if mkdir once; then sleep 999; fi"}
        entry = "exit of parallel_driver_x: (never ends)"
        self.play(template(driver), 2, entry, known_failures=["exit of parallel_driver_x"])
        for final, code in ({}, 0), ({"finally_y": ""}, 2):
            self.play(template(driver | final), code, known_failures=[entry])
            self.assertEqual(self.summary()["known_failures"], [{"failure": entry, "count": 1}])
        self.play(template({"anytime_x": "", "finally_y": "sleep 999"}), 2,
                  known_failures=["exit of *"])

    def test_a_sweep_shows_the_entry(self):
        self.sweep({"nodes": {"s": shell("sleep 1; echo E12; exit 1")}}, 2, 1,
                   '["last words: E12"]', options="--profile none")

    def test_known_failures_alone_are_no_evidence(self):
        for failing in "first_x", "serial_driver_x", "finally_x":
            self.play(template({"serial_driver_x": "", failing: "exit 1"}), 2,
                      known_failures=["exit of *"])
        self.play({"nodes": {"a": shell(false_assertion("x"))}}, 2, known_failures=["assertion: x"])
