"""`ballast plot` draws what each version has stored."""
import json

import pytest

from simulator import ROOT, ballast

pytestmark = pytest.mark.gate

VERSIONS = ROOT / "tests/stored/versions"
RESULTS = sorted(path.parent for path in VERSIONS.glob("*/*/*/summary.json")
                 if any(path.parent.glob("*.csv")))


def draw(*words):
    done = ballast("plot", *words, "--out", "pictures", "--json", code=(0, 69))
    if done.returncode == 69:
        pytest.skip("scripts/setup --plot installs matplotlib")
    return json.loads(done.stdout)["pictures"]


def name_of(path):
    return str(path.relative_to(VERSIONS))


@pytest.mark.parametrize("result", RESULTS, ids=name_of)
def test_a_result_has_a_picture(result):
    done = ballast("plot", result, "--out", "picture.svg", code=(0, 66, 69))
    summary = json.loads((result / "summary.json").read_text())
    assert done.returncode != 66 or summary["operations"]["invoked"] == 0, done.stderr


@pytest.mark.area
@pytest.mark.parametrize("result", RESULTS, ids=name_of)
def test_every_kind_of_picture_is_drawn_or_has_no_data(result):
    assert draw(result, "all")


def test_the_curves_of_several_versions_share_a_picture():
    curves = sorted(VERSIONS.glob("*/models/curve"))
    for some in curves[::2], curves[1::2]:  # A picture has at most eight lines.
        assert draw(*some)
