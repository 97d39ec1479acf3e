#!/bin/sh
# A node that dies in the words of Ruby. The report must quote the exception.
set -e
ballast=$(realpath "$1"); cd "$(mktemp -d)"; trap 'rm -rf "$PWD"' EXIT
cat > node.sh <<'E'
read line
printf 'node.rb:3:in step: undefined method votes (NoMethodError)\n' >&2
printf '\tfrom node.rb:9:in <main>\n' >&2; exit 1
E
cat > s.json <<'E'
{ "name": "last words", "duration": "1s", "workload": { "clients": 1 },
  "nodes": { "server": { "count": 1, "program": "sh node.sh", "protocol": "maelstrom",
                         "config": { "workload": "echo" } } } }
E
"$ballast" run s.json 2>&1 | tr -s ' \n' ' ' | grep -q 'NoMethodError'
