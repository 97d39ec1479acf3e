"""scripts/setup and scripts/ballast on machines that are not Debian: PATH holds only what a test
puts there."""
import os
import shutil
import subprocess
import unittest

import pytest

import simulator
from simulator import ROOT
from stranger import Stranger, advice_of_setup

pytestmark = pytest.mark.heavy

HEADERS = ("nlohmann/json.hpp", "CLI/CLI.hpp", "doctest/doctest.h",
           "boost/graph/adjacency_list.hpp", "re2/re2.h")


class Machine(unittest.TestCase):
    """A prefix with a compiler, the build tools and the libraries."""

    def setUp(self):
        self.folder.chmod(0o755)  # One test runs as another user.
        self.prefix = self.folder / "a prefix"
        self.bin = self.prefix / "bin"
        for name in (*(f"include/{name}" for name in HEADERS), "bin/c++", "bin/cmake", "bin/ninja"):
            self.write(name)
        for name in "bash dirname env find grep ln mkdir mv readlink rm sleep tail touch".split():
            (self.bin / name).symlink_to(shutil.which(name))
        shutil.copytree(ROOT / "scripts", self.prefix / "source/scripts")

    def write(self, name, commands=""):
        path = self.prefix / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(f"#!/bin/sh\n{commands}\n", "utf-8")
        path.chmod(0o755)


class Setup(Machine):
    def test_each_system_gets_its_own_names(self):
        (self.bin / "ninja").unlink()
        (self.prefix / "include/CLI/CLI.hpp").unlink()
        told = advice_of_setup(PATH=str(self.bin))
        self.assertEqual(told.returncode, 69)
        for line in ("Ubuntu +sudo apt-get install ninja-build libcli11-dev",
                     "Fedora +sudo dnf install ninja-build cli11-devel",
                     "macOS .* brew install ninja cli11",
                     "-c conda-forge gxx=16 cmake=4.4 ninja .* libboost-devel re2"):
            self.assertRegex(told.stderr, line + "\n")
        self.assertRegex(told.stderr, "(?m)^ballast: (?!.*sudo).*apt-get")

    def test_python_does_not_start_in_the_working_directory(self):
        self.write("bin/python3", f"pwd >'{self.prefix}/started_in'")
        setup = self.prefix / "source/scripts/setup"
        setup.write_text(setup.read_text().replace("/usr/lib*/python3", "/no/such/folder"))
        subprocess.run([setup, "--plot"], cwd=self.prefix, env={"PATH": str(self.bin)}, check=True)
        self.assertEqual((self.prefix / "started_in").read_text(), "/\n")

    def test_a_package_without_a_name_elsewhere_is_not_dropped_in_silence(self):
        self.assertRegex(advice_of_setup("--scale").stderr, "dnf install .* #.* parallel")

    def test_apt_without_root_gives_the_same_advice(self):
        self.write("bin/apt-get")
        (self.bin / "ninja").unlink()
        user = Stranger(self.prefix)
        user.environment["PATH"] = str(self.bin)
        told = user.run("source/scripts/setup", capture_output=True)
        self.assertRegex(told.stderr, r"(?ms)^ballast: [^\n]*sudo.*conda create")
        self.assertEqual(told.returncode, 69)

    def test_libraries_beside_the_path_or_in_the_prefixes_of_cmake_suffice(self):
        self.assertEqual(advice_of_setup(PATH=str(self.bin)).returncode, 0)
        (self.prefix / "include").rename(self.prefix / "source/include")
        self.assertEqual(advice_of_setup(PATH=str(self.bin)).returncode, 69)
        self.assertEqual(advice_of_setup(
            PATH=str(self.bin), CMAKE_PREFIX_PATH=f"/opt:{self.prefix}/source").returncode, 0)


class Build(Machine):
    def setUp(self):
        super().setUp()
        self.write("source/build/release/build.ninja")
        self.write("source/build/release/ballast", 'echo "ran $*"')
        self.write("bin/cmake", 'mkdir "$2/busy" && sleep 0.3 && rm -r "$2/busy"')
        (self.bin / "ballast").symlink_to("../source/scripts/ballast")

    def succeed(self, count):
        calls = [subprocess.Popen([self.bin / "ballast", "run"], env={"PATH": str(self.bin)},
                                  text=True, stdout=subprocess.PIPE) for _ in range(count)]
        for call in calls:
            self.assertEqual(call.communicate(timeout=60)[0], "ran run\n")
        self.assertFalse(os.path.lexists(self.prefix / "source/build/release/.builder"))

    def test_calls_through_a_link_build_one_after_the_other(self):
        self.succeed(3)

    def build(self, code):
        return simulator.call(self.bin / "ballast", "run", code=code, env={"PATH": str(self.bin)},
                              timeout=60)

    def test_without_a_terminal_a_silent_build_shows_its_progress_twice_a_minute(self):
        # In this test a second takes no time. The build ends after 100 of them.
        (self.bin / "sleep").unlink()
        self.write("bin/sleep", """until [ -s seconds ]; do :; done; read -r now <seconds
            [ "$now" -lt 100 ] || { touch over; exit 1; }; echo $((now + 1)) >seconds""")
        self.write("bin/cmake", "echo [3/29]; echo 0 >seconds; until [ -e over ]; do :; done")
        done = self.build(0)
        self.assertEqual((done.stdout, done.stderr.count("[3/29]")), ("ran run\n", 3))

    def test_a_failed_build_shows_its_errors_and_runs_nothing(self):
        self.write("bin/cmake", "echo a.cc:1: error; exit 1")
        done = self.build(70)
        self.assertIn("a.cc:1: error", done.stderr)
        self.assertEqual(done.stdout, "")

    def test_the_lock_of_a_killed_build_stops_nobody(self):
        (self.prefix / "source/build/release/.builder").symlink_to("99999999")
        self.succeed(1)


class FirstBuild(Machine):
    def setUp(self):
        super().setUp()
        self.write("source/build/release/build.ninja", "small_ballast")
        # The small program accepts only raft.json.
        self.write("program", '[ "$1" = validate ] && { [ "$3" = raft.json ]; exit; }; echo "$0"')
        for name in ("raft.json", "paxos.json", "source/sim", "source/algorithms",
                     "source/CMakeLists.txt", "source/CMakePresets.json"):
            self.write(name)
        self.write("bin/cmake", f'echo "$4" >>built; cp "{self.prefix}/program" "$2/$4"')

    def call(self, *words):
        """Returns the program that ran, the targets built so far, and whether the script has said
        that the program with only Raft does not suffice."""
        done = subprocess.run([self.prefix / "source/scripts/ballast", *words], cwd=self.prefix,
                              env={"PATH": f"{self.bin}:/bin:/usr/bin"}, text=True,
                              capture_output=True, check=True)
        return (os.path.basename(done.stdout.strip()), (self.prefix / "built").read_text().split(),
                "Raft" in done.stderr)

    def test_the_rest_is_built_once_and_only_when_a_command_needs_it(self):
        small, both = ["small_ballast"], ["small_ballast", "ballast"]
        self.assertEqual(self.call("run", "raft.json"), ("small_ballast", small, False))
        self.assertEqual(self.call("run", "raft.json"), ("small_ballast", small, False))
        self.assertEqual(self.call("run", "paxos.json"), ("ballast", both, True))
        self.assertEqual(self.call("run", "raft.json"), ("ballast", both, False))
