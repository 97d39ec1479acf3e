#!/bin/sh
# Random compositions of the services accuse nobody.
# Test: area
out=$(mktemp -d)
trap 'rm -rf -- "$out"' EXIT
python3 -B scripts/false_alarms --compositions --configurations 40 --jobs 1 --ballast "$1" \
  --out "$out/compositions" &&
  python3 -B scripts/false_alarms --harsh --first 211 --configurations 20 --jobs 1 --ballast "$1" \
    --out "$out/harsh"
