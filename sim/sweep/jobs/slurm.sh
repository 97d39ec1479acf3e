#!/usr/bin/env bash
# A sweep in @count@ shards on Slurm, made by ballast sweep --emit.
# Start: bash THIS. BALLAST_MEM and BALLAST_SBATCH change the sbatch options.
set -euo pipefail
export BALLAST=${BALLAST:-@program@}
mkdir -p @parts@
# N is fixed here because SLURM_ARRAY_TASK_COUNT covers one submission only. Without --mem
# a task may be given a whole node.
ask=(--parsable --requeue --ntasks=1 --cpus-per-task=1 --mem="${BALLAST_MEM:-1G}")
# shellcheck disable=SC2206
ask+=(${BALLAST_SBATCH-})
array=$(sbatch "${ask[@]}" --job-name=ballast --array=1-@count@ \
  --output=@logs@/%a-of-@count@.log <<'SHARD'
#!/usr/bin/env bash
@consent@exec "$BALLAST" sweep @arguments@ --jobs 1 --shard auto/@count@ --resume \
  --out @parts@/"$SLURM_ARRAY_TASK_ID"-of-@count@
SHARD
)
# Not afterok: a shard that failed would keep the merge waiting for ever.
merge=$(sbatch "${ask[@]}" --job-name=ballast-merge \
  --dependency=afterany:"${array%%;*}" --output=@logs@/merge.log <<'MERGE'
#!/usr/bin/env bash
exec "$BALLAST" merge @parts@ --out @out@
MERGE
)
printf 'shards: job %s; merge: job %s; then: cat %s\n' \
  "${array%%;*}" "${merge%%;*}" @parts@/merge.log
