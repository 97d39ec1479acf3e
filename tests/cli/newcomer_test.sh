#!/bin/sh
# The node of `ballast new node --language cpp` holds in a sweep.
# Test: simulator=ballast_with_newcomer
out=$(mktemp -d)
trap 'rm -rf -- "$out"' EXIT
"$1" sweep sim/cli/starters/node/cpp/mynode.json --seeds 1..1000 --jobs 1 --corpus none \
  --out "$out/sweep"
