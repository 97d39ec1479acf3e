#!/bin/sh
# n1 sends a message along the line n1 - n3 - n4 - n2. A fault delays it by 100 ms for each hop that
# it selects, or once if it selects only the pair.
set -e
ballast=$(realpath "$1"); cd "$(mktemp -d)"; trap 'rm -rf "$PWD"' EXIT
cat > node.sh <<'N'
read -r hello; echo '{"protocol":1,"name":"x","timers":["t"]}'
while read -r event; do case $event in
  *'"self":1,'*) echo '{"effects":[{"do":"timer","timer":"t","after":"1ms"}]}' ;;
  *'"event":"timer"'*) echo '{"effects":[{"do":"send","to":2,"type":"A"}]}' ;;
  *) echo '{}' ;;
esac; done
N
arrives() {
  cat > s.json <<S
{ "name": "line", "duration": "1s", "nodes": { "s": { "count": 4 } }, "faults": [$2],
  "network": { "latency": "1ms",
    "topology": { "edges": [{ "a": 1, "b": 3 }, { "a": 3, "b": 4 }, { "a": 4, "b": 2 }] } } }
S
  "$ballast" run s.json --program "sh node.sh" --out out >/dev/null || true
  grep -q "\"event\":\"message\",\"now\":${1}000000," out/program.log
}
delay='"at": "0s", "latency": { "add": "100ms"'
arrives 304 "{ $delay } }"
arrives 104 "{ $delay, \"nodes\": 1 } }"
arrives 204 "{ $delay, \"nodes\": 3 } }"
arrives 104 "{ $delay, \"from\": 1, \"to\": 2 } }"
arrives 104 "{ $delay, \"from\": 1, \"to\": [2, 3] } }"
arrives 4 "{ $delay, \"from\": 4, \"to\": 3 } }"
arrives 500 '{ "at": "0s", "for": "500ms", "clog": { "from": 3, "to": 4 } }'
arrives 200 '{ "at": "0s", "swizzle": { "spans": [{ "node": 4, "begin": "0s", "end": "200ms" }] } }'
