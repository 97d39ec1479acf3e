"""actionlint must accept our workflows and those that `ballast sweep --emit github` prints."""
import shutil

import pytest

from simulator import ROOT, ballast, call

pytestmark = pytest.mark.long

ACTIONLINT = shutil.which("actionlint") or str(ROOT / "build/tools/actionlint/bin/actionlint")
needs_actionlint = pytest.mark.needs_tool(ACTIONLINT, "--actionlint")


@needs_actionlint
def test_our_workflows():
    call(ACTIONLINT, *ROOT.glob(".github/workflows/*"))


@needs_actionlint
@pytest.mark.parametrize("shards", ["", "--shards 3"])
def test_the_workflow_of_a_sweep(shards):
    workflow = ballast("sweep", "scenarios/quick/raft_leader_crash.json", "--seeds", "1..90",
                       "--emit", "github", *shards.split(), cwd=ROOT).stdout
    call(ACTIONLINT, "-", input=workflow)
