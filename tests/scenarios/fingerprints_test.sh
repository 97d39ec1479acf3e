#!/bin/sh
# Each shipped scenario has its recorded fingerprint, also in another environment.
# Test: always
exec scripts/fingerprints "$1"
