#!/bin/sh
# HAProxy and nginx behave inside Ballast as they did on a real kernel.
# Test: long needs=programs
exec python3 -B "$(dirname -- "$0")/products_test.py" "$1" --inside
