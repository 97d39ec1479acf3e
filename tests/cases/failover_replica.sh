#!/bin/sh
# The liveness check must sometimes leave the dead node down, or a failover that never happens
# passes.
b=$(cd "$(dirname "$1")" && pwd)/$(basename "$1")
t=$(mktemp -d) && trap 'rm -rf "$t"' EXIT && cd "$t" || exit 2
cat > s.json <<'END'
{
  "name": "The primary dies for good",
  "duration": "3s",
  "nodes": {"replica": {"count": 3, "algorithm": "replica", "config": {"scheme": "synchronous"}},
            "monitor": {"count": 3, "algorithm": "replica_monitor"}},
  "workload": {"clients": 2, "arrivals": {"poisson": "20/s"}, "keys": 8, "timeout": "1s",
               "retry_after": "100ms", "operations": {"read": 1, "write": 1}, "start": "200ms"},
  "faults": [{"at": "1s", "crash": 1}],
  "check": ["liveness"]
}
END
for seed in 1 2 3 4 5 6 7 8 9 10; do
  "$b" run s.json --seed $seed --trace facts --out o > out.txt || exit 1
  grep -q '"node":"n1","incarnation":2' o/trace.jsonl || exit 0
done
exit 1
