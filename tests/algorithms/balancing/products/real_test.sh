#!/bin/sh
# The balancer agrees with HAProxy and nginx, which run beside it.
# Test: long serial
exec python3 -B "$(dirname -- "$0")/products_test.py" "$1" --real
