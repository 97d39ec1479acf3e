#!/bin/sh
# The random configurations of scripts/false_alarms cover every option.
# Test: area heavy
out=$(mktemp -d)
trap 'rm -rf -- "$out"' EXIT
python3 -B scripts/false_alarms --cover --jobs 1 --ballast "$1" --out "$out/cover"
