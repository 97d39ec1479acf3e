# shellcheck shell=bash
# Shared by the tests of job engines: runs a reference sweep in one process and compares with it.
# Source this file with the program as $1. All output stays in $work.
set -euo pipefail
root=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")/../.." && pwd)
BALLAST=$(readlink -f -- "$1")
export BALLAST
unset BALLAST_SHARD GITHUB_STEP_SUMMARY GITHUB_ACTIONS
work=$(mktemp -d)

skip() {
  printf 'skipped: %s (scripts/setup --scale installs it)\n' "$*"
  exit 77
}
need() {
  local each
  for each in "$@"; do command -v "$each" >/dev/null || skip "$each is not here"; done
}

# Two files, a grid, failures, and a corpus.
sweep=(tests/sweep/racy_vote.json scenarios/quick/raft_leader_crash.json
  --seeds 1..60 --vary network.loss=0%:4%:2%)
# shellcheck disable=SC2034  # The tests that source this file use it.
shards=7

make_whole() {
  cd "$work"
  ln -s "$root/scenarios" "$root/tests" .
  "$BALLAST" sweep "${sweep[@]}" --out whole >whole.txt || { cat whole.txt; exit 1; }
  grep -q '^VIOLATED ' whole.txt  # The exit code 0 says that this was expected.
}

# same_as_whole DIR TEXT: the result and what was printed, byte for byte, manifests apart.
same_as_whole() {
  diff -r --exclude=manifest.json whole "$1"
  sed "s|$1|whole|g" "$2" | diff whole.txt -
}
