"""Three applications on real servers: a sweep passes each correct twin, and fails the broken."""
import json
import pathlib
import shutil

import pytest

import simulator

pytestmark = [pytest.mark.long, pytest.mark.needs("host")]

HERE = pathlib.Path(__file__).resolve().parent


class Applications(simulator.Case):
    def sweep_file(self, name, code, options):
        self.command(f"sweep {name}.json --out out --allow-programs --shrink 0s {options}", code)

    def sweep_twins(self, name, group):
        shutil.copytree(HERE, self.folder, dirs_exist_ok=True)
        self.sweep_file(name, 0, "--seeds 1..6")
        self.sweep_file(name, 1, f"--fail-fast --set nodes.{group}.config.twin=broken")

    @pytest.mark.needs_tool("redis-server", "--servers")
    def test_a_job_queue_on_redis(self):
        self.command("new scenario app", 0)
        self.sweep_file("app", 0, "--seeds 1..6")
        source = self.folder / "app_jobs.py"
        correct = source.read_text()
        removal = 'if redis("LREM", claimed, 1, job) == 1:\n        print(f"billed job {job}")'
        early_bill = 'print(f"billed job {job}")\n    redis("LREM", claimed, 1, job)'
        for check, right, wrong in (("eventually", 'redis("LINDEX", claimed, 0) or ', ""),
                                    ("at_most_once", removal, early_bill)):
            source.write_text(correct.replace(right, wrong))
            self.sweep_file("app", 1, "--fail-fast")
            self.require_violation(check)

    @pytest.mark.needs_tool("etcd", "--servers")
    def test_a_leader_by_lease_on_etcd(self):
        self.sweep_twins("lease", "scheduler")
        self.require_violation("one_holder", code="two_holders")

    @pytest.mark.needs_tool("postgres", "--servers")
    def test_transfers_on_postgresql(self):
        self.sweep_twins("bank", "api")
        self.require_violation("assertion", promise="the total is conserved")


@pytest.mark.parametrize("name, broken, line", [
    pytest.param("app", [], "logged: accepted job",
                 marks=pytest.mark.needs_tool("redis-server", "--servers")),
    pytest.param("lease", ["--set=nodes.scheduler.config.twin=broken"],
                 "logged: could not renew the lease",
                 marks=pytest.mark.needs_tool("etcd", "--servers")),
    pytest.param("bank", ["--set=nodes.api.config.twin=broken"], "logged: changed account",
                 marks=pytest.mark.needs_tool("postgres", "--servers"))],
    ids=["app", "lease", "bank"])
def test_the_story_quotes_the_line_that_leads_to_the_cause(name, broken, line, folder):
    shutil.copytree(HERE, folder, dirs_exist_ok=True)
    if name == "app":
        simulator.ballast("new", "scenario", "app")
        source = folder / "app_jobs.py"
        source.write_text(source.read_text().replace('redis("LINDEX", claimed, 0) or ', ""))
    done = simulator.ballast("sweep", f"{name}.json", *broken, "--fail-fast", "--allow-programs",
                             "--out=out", "--json", code=1)
    [failure] = json.loads(done.stdout)["failures"]
    story = json.loads((folder / "out" / failure["directory"] / "story.json").read_text())
    assert line in json.dumps(story["steps"])
