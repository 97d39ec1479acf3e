#!/usr/bin/env bash
# A program states shard_placed with the largest epoch. The simulator must reach a verdict.
ballast=$(realpath "$1"); cd "$(mktemp -d)" || exit 2; trap 'rm -rf "$PWD"' EXIT
cat > node.sh <<'N'
read -r hello; echo '{"protocol":1,"name":"x"}'
fact='{"shard_placed":{"shard":1,"last":1,"epoch":4294967295,"learner":0,"weight":1}}'
while read -r event; do echo '{"effects":[{"do":"observe","fact":'"$fact"'}]}'; done
N
echo '{"name":"x","duration":"10ms","nodes":{"s":{"count":1}}}' > s.json
ulimit -c 0; "$ballast" run s.json --program "sh node.sh" --trace none -q
[ $? -le 2 ]
