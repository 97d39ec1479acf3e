#!/bin/sh
# Each shipped scenario has its recorded fingerprint, also in another environment.
exec scripts/fingerprints "$1"
