"""Builds a copy of Ballast without root, with the packages of conda-forge that scripts/setup names,
and compares the fingerprints. Needs micromamba, mamba or conda; scripts/nightly runs it.

BALLAST_CONDA_FOLDER names a folder that keeps the packages and the build for the next run.
"""
import os
import re
import shutil

import pytest

from stranger import ROOT, Stranger, advice_of_setup

pytestmark = pytest.mark.nightly

BUILD = r"""
cd source
cmake --preset release -DBALLAST_WERROR=ON
if grep -E '^(CMAKE_CXX_COMPILER|Boost_DIR|CLI11_DIR|nlohmann_json_DIR):' \
    build/release/CMakeCache.txt | grep -vF "=$CONDA_PREFIX/"; then
  echo 'the build uses the above, which is not from conda-forge'
  exit 1
fi
version=$(scripts/ballast --version)
compared=$(scripts/fingerprints) || { echo "$compared"; exit 1; }
echo "$version, by $(id -un): $compared"
"""


def test_the_fingerprints_are_the_same(folder):
    home = ROOT / os.environ.get("BALLAST_CONDA_FOLDER", folder)
    conda = next(filter(None, map(shutil.which, ("micromamba", "mamba", "conda"))))
    for name in ("sim", "algorithms", "scenarios", "scripts", "tests"):
        shutil.copytree(ROOT / name, home / "source" / name, dirs_exist_ok=True)
    for name in ("CMakeLists.txt", "CMakePresets.json"):
        shutil.copy2(ROOT / name, home / "source")
    packages = re.search(r"conda create .* -c conda-forge (.*)", advice_of_setup().stderr)[1]
    (home / "build.sh").write_text(BUILD, "utf-8")
    user = Stranger(home, MAMBA_ROOT_PREFIX=str(home / "mamba"))
    if not (home / "env").exists():
        user.run(conda, "create", "-y", "-q", "-p", home / "env", "--override-channels",
                 "-c", "conda-forge", *packages.split()).check_returncode()
    user.run(conda, "run", "-p", home / "env", "bash", "-e", "build.sh").check_returncode()
