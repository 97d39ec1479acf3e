#!/usr/bin/env python3
"""Uses the page of scripts/playground in Chromium, and compares it with the command line.

  playground_test.py PAGE BALLAST [TEST...]
"""
import base64
import json
import pathlib
import re
import statistics
import subprocess
import sys
import tempfile
import time
import unittest
import zlib

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/support"))
from browser import Browser, skip_without_browser

PAGE, BALLAST = (pathlib.Path(path).resolve() for path in sys.argv[1:3])
GOLDEN = {name: value for value, name in re.findall(
    r"(\w+) scenarios/(.*)\.json", (ROOT / "tests/golden/fingerprints.txt").read_text())}
VOTE, FIGURE_8 = "bugs/raft_vote_not_persisted", "bugs/raft_commit_prior_term"
EDITOR = "document.querySelector('.CodeMirror').CodeMirror"


def source(name):
    return (ROOT / f"scenarios/{name}.json").read_text()


def changed(example, **keys):
    return json.dumps({**json.loads(source(example)), **keys}, indent=1)


def link_to(text):
    return "scenario=" + base64.urlsafe_b64encode(zlib.compress(text.encode())).decode()


def native(text, *words, read=None):
    """Returns the output of a command, or a file that it wrote."""
    with tempfile.TemporaryDirectory() as folder:
        pathlib.Path(folder, "scenario.json").write_text(text)
        done = subprocess.run([BALLAST, *words, "scenario.json"], cwd=folder, text=True,
                              capture_output=True)
        return pathlib.Path(folder, read).read_text() if read else done.stdout + done.stderr


def without_paths(output):
    return [line for line in output.splitlines()[1:] if "results/" not in line]


class Playground(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.browser = Browser()
        cls.addClassCleanup(cls.browser.close)
        cls.js = cls.browser.evaluate

    def tearDown(self):
        self.assertEqual(self.browser.errors, [])

    def until(self, condition):
        deadline = time.monotonic() + 120
        while not (value := condition()):
            if time.monotonic() > deadline:
                self.fail(f"waited in vain; the page shows: {self.text('#result')}")
            time.sleep(0.05)
        return value

    def texts(self, selector):
        return self.js(f"[...document.querySelectorAll('{selector}')].map(e => e.textContent)")

    def text(self, selector):
        return "".join(self.texts(selector))

    def click(self, selector):
        self.js(f"document.querySelector('{selector}').click()")

    def verdict(self):
        return self.until(lambda: self.text("#result:not([data-kind=waiting]) #headline"))

    def open(self, fragment=""):
        self.browser.open(PAGE, fragment)
        return self.verdict()

    def choose(self, name):
        self.js(f"examples.value = '{name}'; examples.dispatchEvent(new Event('change'))")
        return self.verdict()

    def type(self, text):
        self.js(f"{EDITOR}.execCommand('selectAll'); {EDITOR}.replaceSelection({json.dumps(text)})")

    def wait_for_report(self):
        self.until(lambda: self.texts("iframe.drawn"))

    def assert_as_on_command_line(self):
        expected = native(self.js(f"{EDITOR}.getValue()"), "run", "--trace", "none")
        self.assertIn("fingerprint", expected)
        self.assertEqual(without_paths(self.text("#output")), without_paths(expected))

    def test_every_scenario_has_its_golden_fingerprint_and_its_native_figures(self):
        self.open()
        times = {}
        for name, fingerprint in GOLDEN.items():
            with self.subTest(name):
                self.choose(name)
                self.click("#stop")
                self.assertEqual(self.text("#fingerprint"), fingerprint, self.text("#result"))
                self.assert_as_on_command_line()
                times[name] = int(re.search(r"(\d+) ms", self.text("#figures"))[1])
        median = statistics.median(times.values())
        slow = {name: each for name, each in times.items() if each >= 500}
        print(f"{len(times)} of {len(GOLDEN)} fingerprints; median {median} ms; slow: {slow}")
        self.assertLess(median, 500)

    def test_first_minute(self):
        self.assertEqual(self.open(), "Violated: vote_once_per_term")
        self.wait_for_report()
        self.click("#mend")
        self.assertEqual(self.verdict(), "Held")
        self.assertEqual(self.texts("#shrink, #mend"), [])
        self.click("#reseed")
        self.verdict()
        self.assertIn("seed 6", self.text("#output"))
        self.assert_as_on_command_line()
        self.js("history.go(-2)")
        self.until(lambda: self.text("#fingerprint") == GOLDEN[VOTE])
        for name in self.js("[...tour.children].map(button => button.value)"):
            self.click(f'#tour [value="{name}"]')
            self.wait_for_report()
            self.assertEqual(self.text("#fingerprint"), GOLDEN[name])

    def test_errors_appear_at_their_place_while_typing(self):
        self.open()
        self.type('{"name": "é😀",\t"sead": 1,\n"duration": 3,\n'
                  '"nodes": {"a": {"count": 3, "algorithm": "raft"}}}')
        self.assertEqual(self.until(lambda: self.texts(".wrong")), ['"sead"', "3"])
        self.click(".error button")
        self.until(lambda: len(self.texts(".error")) == 1)
        self.assertIn('😀",\t"seed": 1,', self.js(f"{EDITOR}.getValue()"))
        self.click("#run")
        self.assertEqual(self.verdict(), "Cannot run")
        self.assertIn("expected a duration", self.text(".error"))
        for broken in ("", '{"name":\n', "[" * 5000):
            self.type(broken)
            self.click("#run")
            self.verdict()
            self.assertEqual(self.text("#report"), native(broken, "run"))
            self.assertTrue(self.texts(".error"))
        self.type(source(VOTE))
        self.until(lambda: not self.texts(".error, .wrong"))

    def test_programs_are_refused_with_the_reason(self):
        self.open()
        for path in sorted(ROOT.glob("scenarios/external/*.json")):
            self.assertEqual(self.choose(f"external/{path.stem}"), "Cannot run")
            self.assertIn("a browser cannot start a program", self.text(".error"))
            self.assertEqual(len(self.texts(".error")), 1, self.text("#report"))

    def test_stop_ends_the_worker(self):
        def workers():
            targets = self.browser.call("Target.getTargets")["targetInfos"]
            return [each for each in targets if each["type"] == "worker"]

        self.browser.open(PAGE, link_to(changed("quick/raft_five_nodes", duration="100h")))
        time.sleep(2)
        self.until(workers)
        self.assertEqual(self.text("#headline"), "Running")
        self.click("#stop")
        self.assertEqual(self.verdict(), "Stopped")
        self.until(lambda: not workers())
        self.choose(VOTE)
        self.assertEqual(self.text("#fingerprint"), GOLDEN[VOTE])

    def test_shrinking_gives_the_scenario_of_the_command_line(self):
        self.open()
        self.click("#shrink")
        self.assertEqual(self.verdict(), "Violated: vote_once_per_term")
        self.assertEqual(self.js(f"{EDITOR}.getValue()"),
                         native(source(VOTE), "shrink", "--out", "s.json", read="s.json"))
        self.assertIn("Nothing more can be removed", self.text("#notes"))
        self.assert_as_on_command_line()
        self.wait_for_report()

    def test_a_link_holds_the_scenario_and_the_moment(self):
        listen = self.browser.call(
            "Page.addScriptToEvaluateOnNewDocument",
            source="addEventListener('message', ({data}) => window.announced = data.moment)")
        self.addCleanup(self.browser.call, "Page.removeScriptToEvaluateOnNewDocument", **listen)
        text = "// é😀 & #\n" + source(FIGURE_8)
        self.open()
        self.type(text)
        self.click("#run")
        self.wait_for_report()
        first = self.js("announced")
        self.js("document.querySelector('iframe').focus()")
        self.until(lambda: self.browser.key("p") or self.js("announced") != first)
        self.until(lambda: self.js("location.hash.endsWith(encodeURIComponent(announced))"))
        self.js("navigator.clipboard.writeText = text => window.copied = text")
        self.click("#copy")
        link = self.until(lambda: self.js("window.copied"))
        moment = self.js("new URLSearchParams(copied).get('moment')")
        self.assertNotIn(moment, (None, first))

        self.open(link.partition("#")[2])
        self.assertEqual(self.js(f"{EDITOR}.getValue()"), text)
        self.assertEqual(self.text("#fingerprint"), GOLDEN[FIGURE_8])
        self.assertEqual(self.text("#notes"), "")
        self.until(lambda: self.js("window.announced") == moment)

    def test_a_link_to_another_run_says_so(self):
        self.open(f"example={VOTE}&fingerprint={GOLDEN[FIGURE_8]}")
        self.assertIn("saw another run", self.text("#notes"))

    def test_bad_links_are_explained(self):
        for link, reason in [(link_to(source(VOTE))[:-20], "damaged"), ("scenario=%%%", "damaged"),
                             ("scenario=", "damaged"), ("example=__proto__", "lacks the example"),
                             (link_to(" " * 10**8), "at most 512 KiB")]:
            self.assertEqual(self.open(link), "Cannot run")
            self.assertIn(reason, self.text("#sentence"))
        self.assertIn("Violated", self.choose(VOTE))

    def test_a_link_cannot_become_markup(self):
        attack = "</script></pre>'\"><img src=x onerror=alert(1)><!--"
        self.open(link_to(changed(VOTE, **{attack: attack})))
        self.assertIn("<img", self.text(".error"))
        self.assertEqual(self.texts("img"), [])
        self.open(link_to(changed(VOTE, name=attack, description=attack)) +
                  f"&moment={attack}&fingerprint={attack}")
        self.wait_for_report()
        self.assertIn("<img", self.text("#output"))
        self.assertEqual(self.texts("img"), [])
        self.assertIsNone(self.js("document.querySelector('iframe').contentDocument"))


if __name__ == "__main__":
    skip_without_browser()
    unittest.main(argv=[sys.argv[0], *sys.argv[3:]])
