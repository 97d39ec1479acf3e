#!/bin/sh
# Each rule of scripts/tidy.py finds its planted violations.
# Test: heavy
exec python3 -B scripts/tidy.py --self-test
