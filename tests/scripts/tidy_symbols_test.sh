#!/bin/sh
# The simulator calls no library function that differs between machines. Instrumented and
# unoptimised objects call functions that no source names, so only a release build is checked.
# Test: needs=release
exec python3 -B scripts/tidy.py --symbols "$(dirname -- "$1")"
