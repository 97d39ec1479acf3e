#!/usr/bin/env bash
# Runs the script from `ballast sweep --emit parallel` with the real GNU parallel, and again after
# one shard was lost and one killed. The merged result must equal that of one process, byte for
# byte.
# Test: long
source "$(dirname -- "${BASH_SOURCE[0]}")/engines.sh"
trap 'rm -rf -- "$work"' EXIT
need parallel
make_whole

"$BALLAST" sweep "${sweep[@]}" --emit parallel --shards "$shards" --out merged >job.sh
run() {
  bash job.sh "$@" >out.txt 2>log.txt || { cat out.txt log.txt; exit 1; }
  same_as_whole merged out.txt
}
run -j 2

# Remove the parts of two jobs: one that parallel logged as done, and one logged as failed.
rm -r merged merged.parts/3-of-$shards merged.parts/5-of-$shards
code=0
bash job.sh -j 2 >out.txt 2>log.txt || code=$?
[[ $code -eq 2 ]] && grep -q ' 7 .* 3, 5$' log.txt
sed -i -E 's/^([35]\t.*\t)0(\t[0-9]+\t[^\t]*)$/\11\2/' merged.parts/joblog
run -j 2
printf 'GNU parallel: %s shards merge to the bytes of one process\n' "$shards"
