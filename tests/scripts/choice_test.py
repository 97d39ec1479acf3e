"""scripts/test chooses the tests of an area or of a change. Here ctest only lists its choice."""
import os
import re
import shutil
import subprocess

import pytest

import simulator
from simulator import BUILD, ROOT

pytestmark = [pytest.mark.gate, pytest.mark.heavy]

RAFT = "algorithms/consensus/raft"
ALWAYS = {"scripts/tidy.sh", "scenarios/fingerprints.sh"}


class Choice(simulator.Case):
    def setUp(self):
        super().setUp()
        self.write(".gitignore", "/build/\n/bin/\n")
        for name in ("scripts/test", "scripts/cpus", "scripts/progress.sh"):
            self.write(name, (ROOT / name).read_text())
        self.write("sim/kernel/disk.h")
        self.write("sim/fault/injector.h", '#include "sim/kernel/disk.h"\n')
        self.write("sim/load/client.h", '#include "sim/kernel/clock.h"\n')
        self.write("sim/trials/trials.h", '#include "sim/fault/injector.h"\n')
        for name in ("scripts/setup", "bin/cmake", "bin/ninja"):
            self.write(name, "#!/bin/sh\n")
        self.write("bin/ctest", f"""#!/bin/sh
            shift 2
            {shutil.which("ctest")} --test-dir build/release/tests -N "$@"
            echo '100% tests passed out of 1'""")
        for name in ("folders.txt", "CTestTestfile.cmake"):
            self.write(f"build/release/tests/{name}", (BUILD / "tests" / name).read_text())
        (self.folder / "build/asan").symlink_to("release")
        subprocess.run("git init -q; git add -A; git -c user.name=a -c user.email=a commit -qmm",
                       shell=True, cwd=self.folder, check=True)

    def write(self, name, text=""):
        (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
        (self.folder / name).write_text(text)
        (self.folder / name).chmod(0o755)

    def chosen(self, *words, code=0):
        done = simulator.call("scripts/test", *words, code=code,
                              env={"PATH": f"bin:{os.environ['PATH']}"})
        return set(re.findall(r"Test +#\d+: (\S+)", done.stdout))

    def test_an_algorithm_and_a_change_in_it_get_the_same_tests(self):
        wanted = {RAFT, f"{RAFT}/paper", f"{RAFT}/etcd.py", f"{RAFT}:mutants",
                  f"{RAFT}/etcd_oracle.py", f"{RAFT}/forwarding.py", f"{RAFT}/elected.py",
                  "algorithms/consensus", "algorithms/consensus/snapshot_size.py",
                  "algorithms/consensus/large_values.py", f"{RAFT}/like_etcd.py",
                  f"{RAFT}/etcd_membership.py",
                  "algorithms/consensus:long", "algorithms/consensus/snapshot_size.py:long",
                  *ALWAYS}
        self.assertEqual(self.chosen("raft"), wanted)
        self.assertEqual(self.chosen("--changed"), ALWAYS)
        self.write(f"{RAFT}/checks/new.cc")
        self.assertEqual(self.chosen("--changed"), wanted)

    def test_a_change_in_the_core_concerns_its_folder_and_its_direct_users(self):
        self.write("sim/kernel/disk.cc")
        self.assertEqual(self.chosen("--changed"), self.chosen("kernel", "fault"))

    def test_a_source_without_a_header_concerns_the_users_of_its_folder(self):
        self.write("sim/kernel/new.cc")
        self.assertEqual(self.chosen("--changed"), self.chosen("kernel", "fault", "load"))

    def test_a_change_in_the_fixtures_concerns_all_fast_tests(self):
        self.write("tests/conftest.py")
        self.assertLessEqual(self.chosen(), self.chosen("--changed"))

    def test_the_sanitizers_run_only_the_area(self):
        self.assertEqual(self.chosen("--sanitize", "kernel"),
                         self.chosen("kernel") - ALWAYS - {"kernel:long"})
        self.chosen("--sanitize", "--dev", "kernel", code=64)

    def test_each_test_belongs_to_the_gate_or_to_the_night(self):
        listed = simulator.call("ctest", "--test-dir", "build/release/tests", "-N").stdout
        # The steps `routers` and `curves` of the night run these pages.
        chosen = [*self.chosen(), *self.chosen("--gate"), *self.chosen("--long"),
                  *self.chosen("--small"),
                  "scenarios/guide/explanation/inference.md",
                  "scenarios/guide/how-to/operating-a-cluster.md"]
        self.assertCountEqual(chosen, re.findall(r"Test +#\d+: (\S+)", listed))

    def test_the_gate_searches_for_no_mutants(self):
        self.assertEqual([name for name in self.chosen("--gate") if "mutants" in name], [])

    def test_the_most_expensive_tests_of_the_gate_include_the_fast_ones(self):
        for number in range(12):
            self.write(f"build/release/tests/cpu/{number}", f"{number}.000 0.500 area/t{number}\n")
        shown = simulator.call("scripts/test", "--gate", env={"PATH": f"bin:{os.environ['PATH']}"})
        self.assertEqual(re.findall(r"(\S+) +area/t(\d+)", shown.stdout),
                         [(f"{number}.5", str(number)) for number in range(11, 1, -1)])

    def test_an_unknown_area_or_commit_is_refused(self):
        self.chosen("rafft", code=64)
        self.chosen("--changed=nowhere", code=64)
