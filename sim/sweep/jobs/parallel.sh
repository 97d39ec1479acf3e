#!/usr/bin/env bash
# A sweep in @count@ shards on GNU parallel, made by ballast sweep --emit.
# Start: bash THIS [OPTIONS OF PARALLEL]. A second call runs only unfinished shards.
set -euo pipefail
export BALLAST=${BALLAST:-@program@} PARALLEL_SHELL=$BASH
mkdir -p @parts@
shard() {
  @consent@"$BALLAST" sweep @arguments@ --jobs 1 --shard "$1/@count@" --resume \
    --out @parts@/"$1-of-@count@" >@parts@/"$1-of-@count@.log" 2>&1
}
export -f shard
# parallel exits with the number of failed jobs; the merge gives the verdict.
seq @count@ | parallel --joblog @parts@/joblog --resume-failed "$@" shard || true
exec "$BALLAST" merge @parts@ --out @out@
