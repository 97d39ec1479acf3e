"""The packages of cpack, as a user without root or the source gets them, and their site."""
import os
import platform
import re
import shlex
import shutil
import subprocess
import unittest
import urllib.parse
import xml.etree.ElementTree

import pytest
import yaml

import simulator
from github_job import Job
from simulator import BUILD, ROOT
from stranger import Stranger

pytestmark = [pytest.mark.long, pytest.mark.lock("installation")]

TUTORIALS = ("1-replay.md", "2-sweep-in-ci.md", "3-curves.md")
NOTICES = {"boost": "Boost Software License", "cli11": "University of Cincinnati",
           "libstdc++": "RUNTIME LIBRARY EXCEPTION", "nlohmann-json": "Niels Lohmann",
           "re2": "RE2", "yaml-cpp": "Jesse Beder"}
on_debian_12 = unittest.skipUnless(platform.libc_ver() == ("glibc", "2.36"),
                                   "releases are built on Debian 12")


def output(*words):
    return simulator.call(*words).stdout


def files(folder):
    return {path.relative_to(folder).as_posix() for path in folder.rglob("*") if path.is_file()}


@pytest.mark.needs_tool("dpkg-shlibdeps", "--release")
@pytest.mark.needs_tool("file", "--release")
@pytest.mark.needs_tool("mkdocs", "--release")
@pytest.mark.skipif(not (BUILD / "CPackConfig.cmake").exists(),
                    reason="only a release build for Linux has packages")
@pytest.mark.shared_folder
class Release(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.addClassCleanup(os.umask, os.umask(0o022))
        cls.folder.chmod(0o755)
        output("cpack", "--config", BUILD / "CPackConfig.cmake", "-B", cls.folder / "made")
        shutil.rmtree(cls.folder / "made/_CPack_Packages")
        (archive,), (cls.deb,) = (cls.folder.glob(f"made/*.{end}") for end in ("tar.gz", "deb"))
        output("tar", "-xf", archive, "-C", cls.folder)
        cls.archive = archive
        cls.prefix = cls.folder / archive.name.removesuffix(".tar.gz")
        cls.documents = cls.prefix / "share/ballast"
        cls.version = output(cls.prefix / "bin/ballast", "--version").split()[1]

    def setUp(self):
        home = self.folder / self._testMethodName
        home.mkdir()
        self.user = Stranger(home)
        self.user.environment["PATH"] = f"{self.prefix}/bin:{self.user.environment['PATH']}"

    def succeed(self, *words):
        done = self.user.run(*words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode, 0, done.stdout)
        return done.stdout

    def test_the_tutorials(self):
        runner = shutil.copy(ROOT / "tests/scenarios/run_blocks.py", self.folder)
        self.succeed("python3", runner, "--installed", self.prefix / "bin/ballast",
                     *(self.documents / "scenarios/guide/tutorials" / name for name in TUTORIALS))

    def test_the_workflow_installs_the_archive_and_always_publishes_junit(self):
        home = self.user.home
        simulator.ballast("new", "node", "it's/mine", cwd=home)
        workflow = simulator.ballast("sweep", "it's/mine/mine.json", "--seeds", "1..3", "--shrink",
                                     "0s", "--emit", "github", cwd=home).stdout
        node = home / "it's/mine/node.py"
        correct = node.read_text()
        wrong = correct.replace("slot=1, value=self.proposal", "slot=1, value=99999")
        # The violation ends each run before liveness is judged, and that is an error.
        for source, archive, expected in ((correct, self.archive, set()),
                                          (wrong, self.archive.as_uri(), {"failure", "error"}),
                                          ("no Python", self.archive, {"error"})):
            node.write_text(source)
            shutil.rmtree(home / "results", ignore_errors=True)
            job = Job(home, home / "cache", BALLAST_ARCHIVE=archive)
            job.environment["XDG_CONFIG_HOME"] = str(home / "without consent")
            job.play(workflow, "sweep")
            self.assertEqual([job.has_failed, "sweep" in job.artifacts], [bool(expected)] * 2,
                             job.log)
            tags = {each.tag for each in
                    xml.etree.ElementTree.parse(job.artifacts["sweep-junit"]).iter()}
            self.assertEqual(tags & {"failure", "error"}, expected)

    def test_the_nightly_workflow_builds_a_simulator_against_the_archive(self):
        simulator.ballast("new", "policy", "mine", cwd=self.user.home)
        workflow = simulator.ballast("sweep", ROOT / "scenarios/guide/uneven.json", "--emit",
                                     "github", "--shards", 2).stdout
        job = Job(self.user.home / "mine", "cache", BALLAST_ARCHIVE=self.archive)
        job.play(workflow.replace("SIMULATOR: 'ballast'", "SIMULATOR: mine_sim"), "build")
        self.assertFalse(job.has_failed, job.log)
        output(job.artifacts["simulator"], "describe", "policy", "mine")

    def test_the_action_builds_once_for_each_version_of_the_sources(self):
        """The build itself is a stand-in that leaves this build in place."""
        home, action = self.user.home, ".github/actions/sweep"
        shutil.copytree(ROOT / action, home / action)
        simulator.call("sh", "-ec", 'mkdir sim algorithms scenarios scripts build; '
                       'touch CMakePresets.json; cp /bin/true scripts/ballast; '
                       'ln -s "$0" build/release', BUILD, cwd=home)
        has_built = []
        for number, version in enumerate("aab"):
            (home / "CMakeLists.txt").write_text(version)
            job = Job(home / str(number), home / "cache")
            job.workspace.mkdir()
            job.play_action(home / action, {"arguments": "scenarios/guide/first.json --seeds 1"})
            self.assertFalse(job.has_failed, job.log)
            has_built.append("Build Ballast" in job.steps_run)
        self.assertEqual(has_built, [True, False, True])

    def test_the_first_example_of_the_help(self):
        example = re.search(r"\n +(\S*ballast run .*)", self.succeed("ballast", "run", "--help"))[1]
        self.assertIn("HELD", self.succeed(*shlex.split(example)))

    def test_the_archive_is_complete_and_does_not_name_the_source(self):
        shipped = files(self.prefix)
        self.assertLessEqual(
            {"share/man/man1/ballast.1", "share/bash-completion/completions/ballast",
             "share/zsh/site-functions/_ballast", "share/fish/vendor_completions.d/ballast.fish",
             "lib/cmake/ballast/ballast-config.cmake", "include/ballast/sim/protocol/step.h",
             *(f"share/ballast/scenarios/{name}" for name in files(ROOT / "scenarios")
               if not name.startswith("external/"))}, shipped)
        # With a clone in /src, the middle of another path, as in fantoch/src/sim, must not count.
        source = re.compile(b"(?<![a-z0-9])" + re.escape(os.fsencode(ROOT / "sim")))
        self.assertEqual([name for name in shipped
                          if source.search((self.prefix / name).read_bytes())], [])

    def test_the_change_log_and_the_installation_name_this_version(self):
        guide = self.documents / "scenarios/guide"
        self.assertIn(f"\n## {self.version}\n",
                      (guide / "reference/changelog.md").read_text("utf-8"))
        for name in (f"{self.prefix.name}.tar.gz", self.deb.name):
            self.assertIn(re.sub("x86_64.*|a(arch|md|rm)64.*", "", name),
                          (guide / "how-to/install.md").read_text("utf-8"))

    def test_the_notes_of_a_release_link_to_files_of_its_tag(self):
        workflow = yaml.safe_load((ROOT / ".github/workflows/release.yml").read_text("utf-8"))
        job = Job(self.user.home, "cache")
        for name in ("CMakeLists.txt", "scenarios"):
            (job.workspace / name).symlink_to(ROOT / name)
        job.environment |= {"GITHUB_SERVER_URL": "https://host", "GITHUB_REPOSITORY": "a/b",
                            "GITHUB_REF_NAME": f"v{self.version}"}
        job.play_steps(step for step in workflow["jobs"]["build"]["steps"]
                       if ">notes.md" in step.get("run", ""))
        self.assertFalse(job.has_failed, job.log)
        links = re.findall(r"\]\(([^)#]*)", (job.workspace / "notes.md").read_text("utf-8"))
        self.assertTrue(links)
        for link in links:
            before, _, path = link.partition(f"/blob/v{self.version}/")
            self.assertEqual([before, (ROOT / path).is_file()], ["https://host/a/b", True], link)

    @on_debian_12
    def test_the_notices(self):
        for name, words in NOTICES.items():
            notice = self.prefix / f"share/doc/ballast/notices/{name}.txt"
            self.assertTrue(words in notice.read_text("utf-8"), name)

    @on_debian_12
    def test_the_program_and_the_preloaded_library_need_only_glibc_2_34(self):
        self.assertRegex(output("dpkg-deb", "--field", self.deb, "Depends"),
                         r"^libc6 \(>= 2\.34\), libgcc-s1 [^,]*$")
        for binary in (self.prefix / "bin/ballast", BUILD / "sim/images/preload"):
            shown = output("readelf", "--dynamic", "--version-info", binary)
            self.assertNotRegex(shown, "libstdc|RPATH|RUNPATH|GLIBC_ABI")
            self.assertLessEqual(max(map(int, re.findall(r"GLIBC_2\.(\d+)", shown))), 34)

    def test_the_debian_package(self):
        control = dict(re.findall(r"(?m)^(\S+): (.*)", output("dpkg-deb", "--field", self.deb)))
        self.assertEqual([control[key] for key in ("Package", "Version", "Architecture")],
                         ["ballast", self.version, output("dpkg", "--print-architecture").strip()])
        self.assertIn("python3-matplotlib", control["Recommends"])
        for line in output("dpkg-deb", "--contents", self.deb).splitlines():
            self.assertRegex(line, r"^[d-]rw.r-.r-. root/root .* \./usr/")
        self.succeed("dpkg-deb", "--extract", self.deb, "root")
        self.assertEqual(files(self.user.home / "root/usr"), {
            name.replace("site-functions", "vendor-completions") for name in files(self.prefix)})
        self.assertIn(self.version, self.succeed("root/usr/bin/ballast", "--version"))

    def test_no_link_of_the_shipped_documents_is_dead(self):
        """The site and the archive hold the same folder, so the site's links stand for both."""
        site = self.folder / "site"
        output("mkdocs", "build", "-q", "-f", ROOT / "scripts/site/mkdocs.yml", "-d", site)
        (site / "404.html").unlink()
        contents = (site / "index.html").read_text("utf-8").partition("<article")[0]
        for page in site.rglob("*.html"):
            self.assertIn(f'href="{page.relative_to(site)}"', contents)
            self.assertNotRegex(page.read_text("utf-8"), r"```|\|-+:?\|", f"raw Markdown in {page}")
        self.assertIn("idempotency", (site / "search/search_index.json").read_text("utf-8"))
        links = [(page, link) for page in site.rglob("*.html") for link in re.findall(
            r'<(?:a href|img [^>]*src)="([^":]*)"', page.read_text("utf-8"))]
        self.assertTrue(any(link.endswith(".svg") for _, link in links))
        dead = []
        for page, link in links:
            path, _, anchor = urllib.parse.unquote(link).partition("#")
            target = page.parent / path if path else page
            if not target.is_file() or anchor and f'id="{anchor}"' not in target.read_text("utf-8"):
                dead.append(f"{page.relative_to(site)}: {link}")
        self.assertEqual(dead, [])
