#!/bin/sh
# The tree keeps the rules of scripts/tidy.py.
# Test: always heavy
exec python3 -B scripts/tidy.py
