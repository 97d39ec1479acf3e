"""The diagram in characters, progress, help, the manual page, and completion in real shells."""
import contextlib
import fcntl
import json
import os
import re
import select
import shlex
import shutil
import signal
import struct
import subprocess
import termios

import pytest

import copies
from commands import MS, StormCase
from simulator import BALLAST

ERASE_LINE = "\r\033[K"
LEGEND = "\n# "  # The line below a diagram begins with the sign of a leader.


class Case(StormCase):
    def on_terminal(self, words, answer=lambda text, keyboard, process: None, **env):
        """Returns what a command writes to a terminal of 80 columns."""
        ours, theirs = os.openpty()
        self.addCleanup(os.close, ours)
        fcntl.ioctl(ours, termios.TIOCSWINSZ, struct.pack("4H", 24, 80, 0, 0))
        text = ""
        with subprocess.Popen(words, stdin=theirs, stdout=theirs, stderr=theirs, cwd=self.folder,
                              env={**os.environ, "CI": "", "NO_COLOR": "1", **env},
                              start_new_session=True) as process:
            os.close(theirs)
            with contextlib.suppress(OSError):  # the other side has closed
                while select.select([ours], [], [], 60)[0]:
                    text += os.read(ours, 65536).decode(errors="replace")
                    if answer and answer(text, ours, process):
                        answer = None
            process.kill()
        return text.replace("\r\n", "\n")

    def options(self):
        """The long options of each command, according to --help."""
        listed = self.ballast("help", "--all").stdout
        return {name: re.findall(r"^  (?:-\w,)?(--[\w-]+)", self.ballast("help", name).stdout, re.M)
                for name in re.findall(r"^  (\w\S*)", listed, re.M)}


class Texts(Case):
    def test_arrows_and_lanes_agree_with_the_trace(self):
        trace = [r for r in self.trace() if r["time"] >= 420 * MS][:300]
        shown = self.ballast("show", "run", "--from", "420ms", "--trace", "full", "--limit", 300)
        header, *rows = shown.stdout.split(LEGEND)[0].splitlines()
        rows = [row for row in rows if row != header]
        self.assertEqual(len(rows), len(trace))
        for row, r in zip(rows, trace):
            if r["what"] == "received":
                a, b = header.index(r["peer"]), header.index(r["node"])
                self.assertRegex(row[min(a, b):max(a, b) + 1],
                                 "^[|#%.]-+>o$" if a < b else "^o<-+[|#%.]$")
            if r["node"] != "n1":
                self.assertEqual(row[header.index("n1")] == ".", r["time"] < 500 * MS)

    def test_the_diagram_ends_on_the_violation_and_fits_the_terminal(self):
        shown = self.on_terminal([BALLAST, "show", "bug.json", "--node", "3"])
        diagram = shown.split(LEGEND)[0]
        self.assertEqual(re.findall(r"!.* n3: .*(n\d)", diagram), ["n1", "n2"])  # the two votes
        self.assertNotIn("n1: ", diagram)
        self.assertLessEqual(max(map(len, diagram.splitlines())), 80)
        self.command_error("show bug.json --node n4", 64, "wrong_value", "--node", "n1", "n3")

    def test_paging_reaches_every_record(self):
        def page(*words):
            return json.loads(self.ballast(*words, "--json").stdout)
        everything = set(map(str, page("show", "bug.json", "--limit", 1000)["records"]))
        for way, start in [("earlier", ""), ("later", "--from 0s")]:
            seen, shown = set(), {way: "ballast show bug.json --limit 4 " + start}
            for _ in everything:
                if way in shown:
                    shown = page(*shlex.split(shown[way])[1:])
                    seen.update(map(str, shown["records"]))
            self.assertEqual(seen, everything)

    def test_a_long_run_shows_its_progress_and_erases_it(self):
        shown = self.on_terminal(
            [BALLAST, "run", self.small, "--set", "duration=50000s",
             "--trace", "none"],
            lambda text, _, process: ERASE_LINE in text and not process.send_signal(signal.SIGINT))
        *_, progress, result = shown.split(ERASE_LINE)
        self.assertRegex(progress, r"50000\.000 s.* \d+ s\b.*\Z")  # the duration and the time left
        self.assertRegex(result, "^small ")

    def test_a_curve_shows_a_rough_table_and_erases_it(self):
        rough = re.compile(r"capacity \d.*\n.*?\bruns\b")
        shown = self.on_terminal(
            [BALLAST, "curve", self.small, "--set", "cpu.request=1ms", "--precision", "1%"],
            lambda text, _, curve: rough.search(text) and not curve.send_signal(signal.SIGINT))
        self.assertRegex(shown, rough)
        self.assertIn(ERASE_LINE + "\033[A" + ERASE_LINE, shown[rough.search(shown).end():])

    def test_a_sweep_has_no_more_time_left_than_its_limit(self):
        estimate = re.compile(r", ([\d,]+) s\b")
        shown = self.on_terminal(
            [BALLAST, "sweep", self.small, "--seeds", "1..9999999", "--for", "50s", "--jobs", "1"],
            lambda text, _, sweep: estimate.search(text) and not sweep.send_signal(signal.SIGINT))
        self.assertLessEqual(int(estimate.search(shown)[1].replace(",", "")), 50)

    def test_trying_a_fix_shows_its_progress(self):
        self.write("copies.py", copies.node("not __import__('time').sleep(0.2)"))
        self.write("s.json", json.dumps(copies.SCENARIO))
        self.ballast("run", "s.json", "--out", "r", "--allow-programs", code=1)
        shown = self.on_terminal([BALLAST, "replay", "r", "--fixed", "--allow-programs"])
        *_, progress, result = shown.split(ERASE_LINE)
        self.assertRegex(progress, r"\b1 .* \d+ s\Z")  # the runs and the time so far
        self.assertIn("linearizable", result.splitlines()[0])

    def test_short_forms(self):
        for short, long in [("help run", "run --help"), ("help", "--help"),
                            ("describe raft", "describe algorithm raft"),
                            ("describe nodes.count", "describe scenario nodes.server.count")]:
            self.assertEqual(self.ballast(*short.split()).stdout,
                             self.ballast(*long.split()).stdout)
        network = self.ballast("describe", "scenario", "network").stdout
        self.assertTrue(network.startswith("network: "))
        for typo, meant in [("help rnu", "run"), ("describe ratf", "raft"),
                            ("describe scenario network.los", "loss"),
                            ("describe nodes.cuont", "count")]:
            self.command_error(typo, 64, "unknown_name", suggestion=meant)


# A tab at the bar must insert the rest.
TYPED = ["swe|ep", "--vers|ion", "help diag|nose", "run sma|ll.json", "run -q sma|ll.json",
         "run --trace fu|ll", "run --trace=fu|ll", "run --set a=b sma|ll.json",
         "run --profile de|fault", "run --out s|ub", "run --out=s|ub", "run --seed sma|",
         "sweep -j 2 bug.json sma|ll.json", "diff bug.json@7 sma|ll.json", "export --to pe|rfetto",
         "list fau|lts", "describe raf|t", "describe fault isol|ate", "describe scenario ne|twork"]


@pytest.mark.long
class Shells(Case):
    def setUp(self):
        super().setUp()
        (self.folder / "sub").mkdir()
        self.typed = [line.split("|")[0] for line in TYPED]
        self.wanted = [line.replace("|", "") for line in TYPED]

    def type_into(self, shell, load):
        if not shutil.which(shell[0]):
            self.skipTest(f"no {shell[0]}")
        self.write("_ballast", self.ballast("completion", shell[0]).stdout)
        self.write("typed", "")
        keys = [load, 'ballast() { echo "$*" >>typed; }',
                *(f"ballast {t}\t" for t in self.typed), "exit\n"]
        shown = self.on_terminal(
            shell, lambda _, keyboard, __: os.write(keyboard, "\n".join(keys).encode()),
            HOME=str(self.folder), TERM="xterm")
        typed = (self.folder / "typed").read_text()
        self.assertEqual(typed.replace("/", "").splitlines(), self.wanted, shown)

    def test_bash(self):
        self.type_into(["bash", "--norc", "-i"], "source ./_ballast")

    def test_zsh_from_its_path(self):
        self.type_into(["zsh", "-fi"], "fpath=($PWD $fpath); autoload compinit; compinit -u -D")

    def test_zsh_sourced(self):
        self.type_into(["zsh", "-fi"], "autoload compinit; compinit -u -D; source ./_ballast")

    def test_fish_and_every_option(self):
        self.write("c.fish", self.ballast("completion", "fish").stdout)
        options = self.options()
        script = 'source c.fish; for t in $argv; complete -C "ballast $t"; echo @@; end'
        shown = self.tool("fish", "-c", script,
                          "--", *self.typed, *(name + " --" for name in options),
                          env={**os.environ, "HOME": str(self.folder)})
        offers = (re.findall(r"^[^\s/]+", each, re.M) for each in shown.split("@@"))
        for typed, wanted, offered in zip(self.typed, self.wanted, offers):
            self.assertEqual([word for word in offered if word.startswith(typed.split()[-1])],
                             [] if typed == wanted else wanted.split()[-1:], typed)
        for names, offered in zip(options.values(), offers):
            self.assertCountEqual(offered, names)

    def test_the_manual_page_has_every_option(self):
        page = self.ballast("man").stdout.replace('1 ""', "1 2020-01-01", 1)
        shown = re.sub(".\b", "", self.tool("mandoc", "-Wwarning", "-Tutf8", input=page))
        for name, options in self.options().items():
            section = re.search(rf"\n   {name}\n((?: {{7}}.*\n|\n)*)", shown)[1]
            for option in set(options) - {"--help"}:
                self.assertRegex(section, rf"\n {{7}}(-\w, )?{option}\s")
