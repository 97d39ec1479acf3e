"""Output files: where they go, which are never replaced, and how hostile names are escaped."""
import csv
import errno
import json
import os
import re
import resource
import shutil
import signal
import subprocess
import xml.etree.ElementTree

import pytest

from commands import SMALL, OutputCase
from simulator import BALLAST, refusal, wait_for_file

pytestmark = [pytest.mark.gate, pytest.mark.heavy]

# This name tries to be a command of GitHub's log, a terminal code, the end of a here-document,
# markup, a formula and a substitution of the shell; the last two turn the direction of writing.
HOSTILE = ("=x\n::error::forged\n\r\x1b[31m##[error]forged\nSHARD\ntouch forged\n# H1 "
           "<img src=x onerror=alert(1)> `$(touch forged)` ${{ github.token }} ' \" | & ]]>"
           "\u202e\x85")


def limited(size):
    """For preexec_fn: no file may become longer, as on a full disk."""
    return lambda: resource.setrlimit(resource.RLIMIT_FSIZE, (size, size))


class FilesOfOthers(OutputCase):
    def test_file_names_alone_do_not_make_a_folder_replaceable(self):
        (self.folder / "thesis/plots").mkdir(parents=True)
        self.write("thesis/summary.md", "precious")
        self.assertIn("manifest.json", self.refuses("run", self.small, "--out", "thesis"))
        # Browser extensions have a manifest.json too.
        self.write("thesis/manifest.json", '{"name": "mine", "version": "1"}')
        self.refuses("run", self.small, "--out", "thesis")
        self.refuses("sweep", self.small, "--seeds", "1..2", "--out", "thesis")
        self.write("thesis/plots/figure.svg", "precious")
        self.assertIn("figure.svg", self.refuses("run", self.small, "--out", "thesis"))

    def test_a_result_to_which_somebody_added_files_stays(self):
        self.ballast("run", self.small, "--out", "out")
        self.ballast("run", self.small, "--out", "out")
        for mine in ("notes.txt", "plots/data.csv", "failures/notes.txt", "trace.jsonl/mine"):
            place = self.folder / "out" / mine
            if place.parent.is_file():
                place.parent.unlink()
            place.parent.mkdir(exist_ok=True)
            place.write_text("precious")
            with self.subTest(mine=mine):
                self.assertIn(mine.split("/")[0], self.refuses("run", self.small, "--out", "out"))
            place.unlink()

    def test_a_picture_is_not_ours_because_of_its_extension(self):
        for number, mine in enumerate(("thesis.png", "cdf.svg", "draft.tmp", "album.png/photo")):
            out = f"out{number}"
            self.ballast("run", self.small, "--out", out)
            place = self.folder / out / "plots" / mine
            place.parent.mkdir(parents=True)
            place.write_text("precious")
            with self.subTest(mine=mine):
                self.assertIn(mine.split("/")[0], self.refuses("run", self.small, "--out", out))

    def test_every_result_may_be_replaced(self):
        for _ in range(2):
            self.ballast("run", "bug.json", "--out", "run", "--trace", "full", code=1)
            self.ballast("shrink", "run")
            self.ballast("sweep", "bug.json", "--vary", "network.loss=0,1%", "--seeds", "1..4",
                         "--profile", "none", "--out", "sweep", code=1)
            self.ballast("sweep", "bug.json", "--seeds", "1..4", "--shard", "1/1", "--out", "part",
                         "--profile", "none")
            self.ballast("merge", "part", "--out", "merged", code=1)

    def test_a_link_is_followed(self):
        (self.folder / "large").mkdir(mode=0o750)
        (self.folder / "here").symlink_to("large")
        (self.folder / "missing").symlink_to("large/inner")
        for link in ("here", "here", "missing"):
            shutil.rmtree(self.folder / "large/inner", ignore_errors=True)
            self.ballast("run", self.small, "--out", link)
            self.assertTrue((self.folder / link).is_symlink())
            self.assertTrue((self.folder / link / "summary.json").exists())
            if link == "here":
                self.assertEqual((self.folder / "large").stat().st_mode & 0o777, 0o750)
                shutil.rmtree(self.folder / "large")
                (self.folder / "large").mkdir(mode=0o750)
        (self.folder / "loop").symlink_to("loop")
        self.refuses("run", self.small, "--out", "loop")

    def test_an_input_is_never_overwritten(self):
        self.refuses(*self.check, "--html", self.history)
        # The same file is refused for another reason if the command does not read it.
        as_input = refusal(*self.check, "--html", self.history, code=73)
        as_other = refusal("diff", self.small, self.small, "--html", self.history, code=73)
        self.assertEqual(as_input["code"], "would_overwrite")
        self.assertNotEqual(as_input["message"], as_other["message"])
        (self.folder / "link").symlink_to(self.history)
        self.refuses(*self.check, "--html", "link")
        self.refuses(*self.check, "--html", self.small)
        self.refuses(*self.check, "--html", ".")
        self.ballast("run", self.small, "--out", "out")
        self.refuses("diff", "out", self.small, "--html", "out/report.html")
        self.refuses("run", "out/scenario.resolved.json", "--out", "out")
        self.refuses("sweep", "out/scenario.resolved.json", "--seeds", "1..2", "--out", "out")
        self.refuses("run", self.small, "--out", ".")
        (self.folder / "inside").mkdir()
        for _ in range(2):
            self.ballast("run", "../small.json", "--out", ".", cwd=self.folder / "inside")
        self.assertEqual(self.read("inside/summary.json")["verdict"], "held")
        self.assertEqual(list(self.folder.rglob("*.tmp-*")), [])
        self.ballast("run", "bug.json", "--out", "broken", code=1)
        shutil.copy(self.folder / "broken/repro.json", self.folder / "x.repro.json")
        self.refuses("shrink", "x.repro.json", "--out", "x.json")
        self.write("mine.md", "# precious")
        self.refuses("shrink", "x.repro.json", "--out", "mine.json")

    def test_a_merge_does_not_overwrite_its_parts(self):
        for i in (1, 2):
            self.ballast("sweep", self.small, "--seeds", "1..4", "--shard", f"{i}/2", "--out",
                         f"parts/{i}", "--profile", "none")
        self.refuses("merge", "parts", "--out", "parts")
        self.refuses("merge", "parts", "--out", "parts/1")
        self.ballast("merge", "parts", "--out", "whole")

    def test_a_page_may_replace_a_page(self):
        for _ in range(2):
            self.ballast(*self.check, "--html", "page.html")
        self.write("empty.html", "")
        (self.folder / "link.html").symlink_to("empty.html")
        self.ballast(*self.check, "--html", "link.html")
        self.assertTrue((self.folder / "link.html").is_symlink())
        self.assertIn('"operations"', (self.folder / "empty.html").read_text())
        shown = self.ballast(*self.check, "--html", "/dev/stdout").stdout
        self.assertIn('"operations"', shown)
        os.mkfifo(self.folder / "pipe")
        self.ballast(*self.check, "--html", "pipe", code=73, timeout=20)
        self.assertEqual(list(self.folder.glob("*.tmp-*")), [])

    def test_names_that_lead_elsewhere(self):
        for name in ("...json", "..json", ".json", "latest.json", "....json"):
            shutil.copy(self.folder / self.small, self.folder / name)
            self.ballast("run", "./" + name)
            self.ballast("sweep", "./" + name, "--seeds", "1..2", "--profile", "none")
        self.write("up.json", json.dumps({"name": "../../../up"}))
        self.ballast("run", self.small, "--profile", "up.json")
        self.assertEqual([path.name for path in self.folder.iterdir() if path.is_dir()],
                         ["results"])
        self.assertTrue((self.folder / "results/latest").is_symlink())
        self.assertFalse((self.folder / "results/seed-7").exists())
        self.ballast("run", self.small, "--out", "a" * 255)
        shutil.rmtree(self.folder / ("a" * 255))
        (self.folder / "results/latest").unlink()
        self.write("results/latest", "precious")
        self.ballast("run", self.small)
        self.assertEqual((self.folder / "results/latest").read_text(), "precious")


class FullDisk(OutputCase):
    sweep = ("sweep", "small.json", "--seeds", "1..400", "--profile", "none", "--corpus", "none",
             "--jobs", "2", "--out", "out")

    def require_resumed(self, stopped, resumed):
        """The second sweep begins by naming the number of runs that the first one has kept."""
        # In the build for coverage, the limit also hits LLVM's profile, which complains at exit.
        lines = [line for line in stopped.stderr.splitlines() if not line.startswith("LLVM ")]
        kept = re.search(r"--resume\D+(\d+)", lines[-1])[1]
        self.assertIn(kept, re.findall(r"\d+", resumed.stderr.splitlines()[0]))

    def test_progress_is_kept_at_every_stage(self):
        self.ballast(*self.sweep[:-1], "whole")
        sizes = sorted(path.stat().st_size for path in (self.folder / "whole").iterdir())
        # Each limit ends the sweep at another file: rows, sums, tables.
        for size in sorted({12_000, 16_000, *(size - 1 for size in sizes if size > 12_000)}):
            with self.subTest(size=size):
                full = self.ballast(*self.sweep, code=74, preexec_fn=limited(size))
                self.assertRegex(full.stderr, os.strerror(errno.EFBIG) + ".*--resume")
                self.assertNotIn(".tmp-", full.stderr)
                self.assertEqual(len(list(self.folder.glob("out.tmp-*/part.json"))), 1)
                full = self.ballast(*self.sweep, "--resume", code=74, preexec_fn=limited(size))
                self.assertEqual(len(list(self.folder.glob("out.tmp-*"))), 1)
                on = self.ballast(*self.sweep, "--resume")
                self.require_resumed(full, on)
                self.same_directories("whole", "out")
                self.assertEqual(list(self.folder.glob("out.tmp-*")), [])
                shutil.rmtree(self.folder / "out")

    def test_a_small_disk(self):
        disk = self.folder / "disk"
        disk.mkdir()
        mount = subprocess.run(["mount", "-t", "tmpfs", "-o", "size=64k", "tmpfs", disk],
                               capture_output=True, check=False)
        if mount.returncode != 0:
            self.skipTest("mounting is not possible here")
        self.addCleanup(subprocess.run, ["umount", disk], check=True)
        (disk / "lost+found").mkdir()
        self.ballast(*self.sweep[:-1], "whole")
        for out in ("disk", "disk/out"):  # the root of a disk can be filled, but not replaced
            subprocess.run(["mount", "-o", "remount,size=64k", disk], check=True)
            full = self.ballast(*self.sweep[:-1], out, code=74)
            self.assertIn(os.strerror(errno.ENOSPC), full.stderr)
            self.assertEqual(len(list(disk.iterdir())), 2)
            subprocess.run(["mount", "-o", "remount,size=4m", disk], check=True)
            on = self.ballast(*self.sweep[:-1], out, "--resume")
            self.require_resumed(full, on)
            self.ballast("run", self.small, "--out", out)
            self.ballast(*self.sweep[:-1], out)
            self.assertEqual(list(disk.rglob("*.tmp-*")), [])
            (disk / "lost+found").rmdir()
            self.same_directories("whole", out)
            for path in disk.iterdir():
                shutil.rmtree(path) if path.is_dir() else path.unlink()
            (disk / "lost+found").mkdir()
            if out == "disk":
                self.write("disk/notes.txt", "precious")
                self.refuses("run", self.small, "--out", "disk")
                (disk / "notes.txt").unlink()

    def test_a_result_is_printed_if_it_cannot_be_written(self):
        self.ballast("run", "bug.json", "--out", "broken", code=1)
        found = self.ballast("shrink", "broken", "--out", "least.json", code=74,
                             preexec_fn=limited(200))
        self.assertIn('"faults"', found.stdout)
        self.assertEqual(list(self.folder.glob("least*")), [])

    def test_a_page_that_does_not_fit_leaves_the_old_one(self):
        self.ballast(*self.check, "--html", "page.html")
        before = self.content()
        self.ballast(*self.check, "--html", "page.html", code=74,
                     preexec_fn=limited(500))
        self.assertEqual(self.content(), before)


class Leftovers(OutputCase):
    long = ("run", "small.json", "--out", "out", "--set", "duration=10h", "--no-check")

    def start(self):
        """Returns a run and its temporary folder. The run is frozen, so that it cannot end."""
        known = set(self.folder.glob("out.tmp-*/history.jsonl"))
        process = subprocess.Popen([BALLAST, *self.long], cwd=self.folder,
                                   stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        history = wait_for_file(process, "out.tmp-*/history.jsonl", other_than=known)
        process.send_signal(signal.SIGSTOP)
        return process, history.parent

    def test_only_leftovers_of_dead_processes_are_removed(self):
        dead, left = self.start()
        dead.send_signal(signal.SIGKILL)
        dead.wait()
        self.assertTrue(left.exists())
        alive, busy = self.start()
        self.assertFalse(left.exists())
        (self.folder / "out.tmp-mine").mkdir()
        self.write("out.tmp-mine/notes.txt", "precious")
        self.ballast("run", self.small, "--out", "out")
        self.assertIsNone(alive.poll())
        self.assertTrue(busy.exists())
        self.assertTrue((self.folder / "out.tmp-mine/notes.txt").exists())

    def test_concurrent_processes_may_write_to_one_directory(self):
        command = [BALLAST, "run", self.small, "--out", "out", "-q"]
        for _ in range(8):
            running = [subprocess.Popen(command, cwd=self.folder, stdout=subprocess.DEVNULL,
                                        stderr=subprocess.PIPE, text=True) for _ in range(8)]
            for each in running:
                self.assertEqual((each.communicate()[1], each.returncode), ("", 0))
        self.assertEqual(list(self.folder.glob("out*")), [self.folder / "out"])


class Names(OutputCase):
    plain = {"GITHUB_ACTIONS": "", "GITHUB_STEP_SUMMARY": "", "BALLAST_SHARD": "", "CI": "1"}

    def setUp(self):
        super().setUp()
        self.odd = HOSTILE.replace("/", "") + ".json"
        bug = json.loads((self.folder / "bug.json").read_text())
        self.write(self.odd, json.dumps({**SMALL, "name": HOSTILE, "description": HOSTILE}))
        self.broken = "broken " + self.odd
        self.write(self.broken, json.dumps({**bug, "name": HOSTILE}))

    def harmless(self, text, commands=False):
        """Asserts that the text holds no terminal codes and no GitHub commands."""
        for line in text.split("\n"):
            if not commands or not line.startswith("::error file="):
                self.assertFalse(line.lstrip().startswith("::"), line)
                self.assertNotIn("##[", line)
        for character in "\x1b\r\u202e\x85":
            self.assertNotIn(character, text)

    def test_terminal_output_is_escaped(self):
        grid = ("--vary", "network.loss=0,1%")
        shown = [
            self.ballast("run", self.odd, "--out", "run"),
            self.ballast("run", self.odd, "--out", "run", "-q"),
            self.ballast("run", self.broken, "--out", HOSTILE.replace("/", ""), code=1),
            self.ballast("sweep", self.odd, "--seeds", "1..3", "--profile", "none", env=self.plain),
            self.ballast("sweep", self.odd, self.broken, *grid, "--seeds", "1..3", "--profile",
                         "none", "--out", "sweep", "--shrink", "0s", env=self.plain, code=1),
            self.ballast("validate", self.odd), self.ballast("fingerprints", self.odd),
            self.ballast("diff", self.odd + "@1", self.odd + "@2", code=1),
            self.ballast("compare", self.odd, "--vary", "network.loss=0,1%", "--seeds", "1..2"),
            self.ballast("frontier", self.odd, "--vary", "network.loss=0%:1%", "--seeds", "1..2"),
            self.ballast("diagnose", self.odd, "--latency", "1h"),
            self.ballast("shrink", self.broken, "--out", "least"),
            self.ballast("run", "no " + self.odd, code=66),
            self.ballast("check", "no " + self.odd, "--model", "register", code=66),
            self.ballast("replay", "no " + self.odd, code=66),
            self.ballast("merge", "no " + self.odd, code=2),
            self.ballast("run", self.odd, "--set", HOSTILE + "=1", code=65),
            self.ballast("run", self.odd, "--profile", HOSTILE, code=64),
            self.ballast("run", self.odd, "--" + HOSTILE, code=64),
            self.ballast(HOSTILE, code=64),
        ]
        for each in shown:
            with self.subTest(command=each.args[1]):
                self.harmless(each.stdout)
                self.harmless(each.stderr)
        # The command that is shown can be pasted.
        again = [line for line in shown[2].stdout.splitlines() if "ballast replay" in line]
        subprocess.run(["bash", "-c", again[0].split("replay", 1)[1]], cwd=self.folder, check=True,
                       capture_output=True)

    def test_files_are_escaped(self):
        github = {**self.plain, "GITHUB_ACTIONS": "true",
                  "GITHUB_STEP_SUMMARY": str(self.folder / "step.md")}
        shown = self.ballast("sweep", self.odd, self.broken, "--vary", "network.loss=0,1%",
                             "--seeds", "1..3", "--profile", "none", "--out", "sweep",
                             env=github, code=1).stdout
        self.harmless(shown, commands=True)
        self.assertIn("\n::error file=", shown)
        pages = [self.folder / "step.md", *self.folder.glob("sweep/**/*.md")]
        self.assertGreater(len(pages), 2)
        for page in pages:
            text = page.read_text(encoding="utf-8")
            self.harmless(text.replace("##[", ""))  # a page is no log
            self.assertNotIn("<img", re.sub("```.*?```", "", text, flags=re.S))
            self.assertNotIn("\n# H1", text)
            self.assertNotIn("\nSHARD", text)
        for name in ("grid.csv", "runs.csv"):
            path = self.folder / "sweep" / name
            with open(path, encoding="utf-8", newline="") as file:
                rows = list(csv.reader(file))
            self.assertEqual(len(path.read_text(encoding="utf-8").splitlines()), len(rows))
            self.assertEqual({len(row) for row in rows}, {len(rows[0])})
            self.assertFalse([cell for row in rows for cell in row if cell[:1] in ("=", "@")])
        suite = xml.etree.ElementTree.parse(self.folder / "sweep/junit.xml").getroot()
        subjects = {case.get("classname") for case in suite.findall(".//testcase")}
        self.assertEqual(len(subjects - {"sweep"}), 4)

    def run_script(self, *command):
        """Runs a script of --emit with an engine that runs every job at once."""
        (self.folder / "bin").mkdir(exist_ok=True)
        self.write("bin/sbatch", "#!/usr/bin/env bash\nscript=$(cat)\n"
                   "case \"$*\" in *--array*) for SLURM_ARRAY_TASK_ID in 1 2; do\n"
                   "  export SLURM_ARRAY_TASK_ID; bash -c \"$script\" >>log 2>&1; done;;\n"
                   "*) bash -c \"$script\" >>log 2>&1;; esac\necho 1\n")
        self.write("bin/parallel", "#!/usr/bin/env bash\n"
                   "while read -r i; do \"$PARALLEL_SHELL\" -c \"shard $i\" || true; done\n")
        (self.folder / "bin/sbatch").chmod(0o755)
        (self.folder / "bin/parallel").chmod(0o755)
        path = f"{self.folder}/bin:{os.environ['PATH']}"
        subprocess.run(command, cwd=self.folder, check=True, capture_output=True,
                       env={**os.environ, **self.plain, "PATH": path})
        self.assertFalse((self.folder / "forged").exists())

    def test_job_scripts(self):
        sweep = ("sweep", self.odd, "--seeds", "1..4", "--profile", "none", "--corpus", "none")
        self.ballast(*sweep, "--out", "whole")
        for engine, command in (("slurm", "bash"), ("parallel", "bash"), ("make", "make")):
            if not shutil.which(command):
                continue
            out = engine + " " + HOSTILE.replace("/", "")
            script = self.ballast(*sweep, "--emit", engine, "--shards", "2", "--out", out).stdout
            self.harmless(script)
            self.write("script", script)
            self.run_script(command, *(["-f"] if engine == "make" else []), "script")
            self.same_directories("whole", out)

    def test_the_workflow_for_github(self):
        try:
            import yaml  # pylint: disable=import-outside-toplevel
        except ImportError:
            self.skipTest("there is no yaml")
        text = self.ballast("sweep", self.odd, "--seeds", "1..4", "--emit", "github",
                            "--shards", "2").stdout
        workflow = yaml.safe_load(text)
        self.assertEqual(list(workflow["jobs"]), ["build", "shard", "merge"])
        self.assertEqual(workflow["defaults"]["run"]["shell"], "bash")
        step, = [each["run"] for each in workflow["jobs"]["shard"]["steps"]
                 if "sweep" in each.get("run", "")]
        self.assertNotIn("${{ github", step)
        # Expand the expressions as GitHub does.
        step = step.replace("${{ '${{' }}", "${{").replace("${{ matrix.shard }}", "1")
        self.write("ballast-simulator", '#!/usr/bin/env bash\nprintf %s "$2" >seen\n')
        self.run_script("bash", "-ec", step)
        self.assertEqual((self.folder / "seen").read_bytes().decode(), self.odd)

    def test_the_job_for_kubernetes(self):
        sweep = ("sweep", self.odd, "--seeds", "1..4", "--profile", "none", "--corpus", "none")
        os.symlink(BALLAST, self.folder / "ballast-simulator")
        self.ballast(*sweep, "--out", "whole")
        job = self.ballast(*sweep, "--emit", "kubernetes", "--shards", "2", "--out", "$(a)").stdout
        self.assertIn("  completionMode: Indexed\n  completions: 2\n", job)
        # Kubernetes turns $$ into $.
        pod = job.split("- |\n")[1].split("resources:")[0].replace("$$", "$")
        for index in (0, 1):
            self.run_script("env", f"JOB_COMPLETION_INDEX={index}", "bash", "-c", pod)
        merge, = [line[1:] for line in job.splitlines() if "simulator merge" in line]
        self.run_script("bash", "-c", merge)
        self.same_directories("whole", "$(a)")

    def test_untrusted_parts(self):
        self.ballast("sweep", "bug.json", "--seeds", "1..9", "--shard", "1/1", "--out", "part",
                     "--shrink", "0s", env=self.plain)
        part = self.read("part/part.json")
        for change in ({"place": "../../up"}, {"place": "/tmp/up"}, {"place": "x/.."}):
            self.write("part/part.json", json.dumps({**part, "plan": {**part["plan"], **change}}))
            self.refuses("merge", "part", code=2)
        part["totals"]["kinds"][0]["id"] = "../../../bug.json"
        self.write("part/part.json", json.dumps(part))
        self.refuses("merge", "part", code=2)

    def test_names_with_invalid_utf8(self):
        name = os.fsdecode(b"latin \xe4.json")
        shutil.copy(self.folder / self.small, self.folder / name)
        sweep = ("sweep", name, self.small, "--seeds", "1..4", "--profile", "none")
        self.ballast(*sweep, "--out", "whole", env=self.plain)
        self.read("whole/summary.json")
        for i in (1, 2):
            self.ballast(*sweep, "--shard", f"{i}/2", "--out", f"parts/{i}", env=self.plain)
        self.ballast("merge", "parts", "--out", "merged", env=self.plain)
        self.ballast("run", name)
