"""actionlint must accept our workflows and those that `ballast sweep --emit github` prints."""
import shutil

import pytest

from simulator import ROOT, ballast, call

pytestmark = pytest.mark.gate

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


@pytest.mark.skipif(not shutil.which("git"), reason="there is no Git")
@pytest.mark.parametrize("remote, repository", [
    ("git@github.com:ann/ballast.git", "ann/ballast"),
    ("https://user:secret@github.com/ann/sim.js/", "ann/sim.js"),
    ("ssh://git@github.com:22/ann/ballast", "ann/ballast"),
    ("https://example.org/github.com/ann/ballast", None),
    ("/srv/ballast", None)])
def test_the_action_is_named_after_the_remote_and_its_commit(folder, remote, repository):
    def git(*words):
        return call("git", "-c", "user.name=a", "-c", "user.email=a@b", *words).stdout.strip()

    def action_of(clone):
        (folder / "ask.cmake").write_text(f'include("{ROOT}/sim/cmake/origin.cmake")\n'
                                          f'ballast_action_of(a "{clone}")\nmessage("${{a}}")')
        return call("cmake", "-P", "ask.cmake").stderr.strip()

    git("init")
    git("remote", "add", "origin", remote)
    git("commit", "--allow-empty", "-m", "without the action")
    assert action_of(folder) == ""
    shutil.copytree(ROOT / ".github", ".github")
    git("add", ".github")
    git("commit", "-m", "pushed")
    git("update-ref", "refs/remotes/origin/main", "HEAD")
    expected = f"{repository}/.github/actions/sweep@{git('rev-parse', '@')}" if repository else ""
    assert action_of(folder) == expected
    git("commit", "--allow-empty", "-m", "not pushed")
    assert action_of(folder) == expected
    (folder / "vendored").mkdir()
    assert action_of(folder / "vendored") == ""
