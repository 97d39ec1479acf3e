#!/bin/sh
# No AppendEntries names a commit index that its sender has not stated as `committed`.
cat >s.json <<'END'
{"nodes": {"db": {"count": 3, "algorithm": "raft", "config": {"heartbeats": "independent"}}},
 "duration": "2s", "disk": {"flush": {"uniform": ["2ms", "30ms"]}},
 "workload": {"clients": 4, "arrivals": {"poisson": "200/s"}, "operations": {"write": 1}}}
END
"$1" run s.json --trace full --quiet --out out >/dev/null || exit 1
python3 - <<'END'
import json
stated, sent = {}, 0
for record in map(json.loads, open("out/trace.jsonl").readlines()[1:]):
    if (record["what"], record.get("name")) == ("stated", "committed"):
        stated[record["node"]] = record["fields"]["index"]
    elif (record["what"], record.get("name")) == ("sent", "AppendEntries"):
        sent += 1
        assert record["fields"]["commit_index"] <= stated.get(record["node"], 0), record
assert sent > 50
END
