#!/bin/sh
# modules_test.sh BALLAST: runs modules_test.mjs; exit code 77, skipped, where there is no Node.js.
# Test: gate needs=balancing
command -v node >/dev/null || {
  echo "skipped: no Node.js; scripts/setup --browser installs it"
  exit 77
}
exec node "$(dirname "$0")/modules_test.mjs" "$1"
