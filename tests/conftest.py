"""The fixtures and markers that all Python tests share. README.md explains how to write a test."""
import contextlib
import os
import pathlib
import shutil
import sys
import tempfile
import unittest
import warnings

import pytest

# A __pycache__ beside the sources would make scripts/ballast look for something to rebuild.
sys.dont_write_bytecode = True
import simulator  # noqa: E402

# CTest shows a test that ends with this exit code as skipped.
ALL_SKIPPED = 77
# These variables of a developer's shell or of a CI service would change what Ballast does.
AMBIENT_VARIABLES = ("NO_COLOR", "CLICOLOR_FORCE", "FORCE_COLOR", "GITHUB_ACTIONS",
                     "GITHUB_STEP_SUMMARY", "BALLAST_SHARD", "BALLAST_ALLOW_PROGRAMS",
                     "BALLAST_SETUP")
# The lanes besides "fast", which has no marker. README.md says what runs each.
LANES = ("gate", "area", "long", "nightly")


@contextlib.contextmanager
def sub_test(_case, *names, **values):
    """Replaces TestCase.subTest: a failure names its subtest, and a skip ends only its subtest.

    Before version 9, pytest does neither. Its plugin pytest-subtests is no remedy, because in
    Debian 12 each skipped subtest hides a later failure.
    """
    label = ", ".join(map(str, (*names, *values.items())))
    try:
        yield
    except unittest.SkipTest as reason:
        warnings.warn(f"skipped the subtest {label}: {reason}")
    except Exception:
        print(f"failed in the subtest {label}")
        raise


def pytest_addoption(parser):
    parser.addoption("--lane", action="append", choices=("fast", *LANES),
                     help="run only the tests of this lane; may be repeated")


def pytest_collection_modifyitems(config, items):
    """A test belongs to the lane of its nearest marker: its own, its class's, or its file's."""
    def lane_of(item):
        return next((marker.name for marker in item.iter_markers() if marker.name in LANES), "fast")
    if lanes := config.getoption("lane"):
        items[:] = [item for item in items if lane_of(item) in lanes]


def pytest_configure():
    unittest.TestCase.subTest = sub_test
    os.environ["PATH"] += os.pathsep + str(simulator.ROOT / "build/tools")
    for name in AMBIENT_VARIABLES:
        os.environ.pop(name, None)


def pytest_runtest_setup(item):
    for marker in item.iter_markers("needs"):
        if absent := sorted(set(marker.args) & set(simulator.ABSENT)):
            pytest.skip(f"this build lacks {', '.join(absent)}")
    for marker in item.iter_markers("needs_tool"):
        program, option = marker.args
        if not shutil.which(program):
            pytest.skip(f"scripts/setup {option} installs {program}")


def pytest_sessionfinish(session, exitstatus):
    """A session in which every test was skipped has checked nothing, so it does not pass."""
    outcomes = session.config.pluginmanager.get_plugin("terminalreporter").stats
    has_no_failure = exitstatus in (pytest.ExitCode.OK, pytest.ExitCode.NO_TESTS_COLLECTED)
    if has_no_failure and outcomes.get("skipped") and not outcomes.get("passed"):
        session.exitstatus = ALL_SKIPPED


@contextlib.contextmanager
def working_folder():
    """Enters a new folder, and removes it afterwards.

    pytest's tmp_path does not serve: it lies below a private folder, which the tests that run as
    another user cannot enter, and it keeps the traces of the last three sessions.
    """
    with tempfile.TemporaryDirectory() as name, pytest.MonkeyPatch.context() as patch:
        patch.chdir(name)
        yield pathlib.Path(name).resolve()


@pytest.fixture(scope="session", autouse=True)
def private_configuration(tmp_path_factory):
    """Keeps the consent that `ballast new` records out of the user's own configuration."""
    os.environ["XDG_CONFIG_HOME"] = str(tmp_path_factory.mktemp("config"))


@pytest.fixture(scope="class", autouse=True)
def class_folder(request):
    """The working directory of setUpClass, which finds it in `cls.folder`."""
    with working_folder() as path:
        if request.cls:
            request.cls.folder = path
        yield path


@pytest.fixture(autouse=True)
def folder(request, class_folder):
    """The working directory of a test, which is empty at first. A method has `self.folder`."""
    if request.node.get_closest_marker("shared_folder"):
        yield class_folder
        return
    with working_folder() as path:
        if request.instance:
            request.instance.folder = path
        yield path


@pytest.fixture(autouse=True)
def binary(request, monkeypatch):
    """The path of the simulator under test, which the functions of simulator.py start."""
    if marker := request.node.get_closest_marker("simulator"):
        target, = marker.args
        path = shutil.which(target, path=f"{simulator.BUILD}{os.pathsep}{simulator.BUILD}/tests")
        assert path, f"build it first: ninja -C {simulator.BUILD} {target}"
        monkeypatch.setattr(simulator, "BALLAST", path)
    return simulator.BALLAST


@pytest.fixture
def allow_programs(monkeypatch):
    """Gives the user's consent to the programs that scenarios start."""
    monkeypatch.setenv("BALLAST_ALLOW_PROGRAMS", "1")
