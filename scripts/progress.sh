# shellcheck shell=bash
# Shows that a long command is still at work. scripts/ballast and scripts/test source this file.

# show_progress LOG: shows the last line of the log on standard error, for as long as the script
# runs. A terminal gets one line that is rewritten, and anything else a new line twice a minute.
show_progress() {
  local seconds=0 line
  while sleep 1 >/dev/null 2>&1 && kill -0 $$ 2>/dev/null; do
    seconds=$((seconds + 1))
    if [[ -t 2 ]]; then
      line=$(tail -n 1 -- "$1")
      printf '\r\033[K%s' "${line:0:${COLUMNS:-80}}"
    elif ((seconds % 30 == 0)); then
      printf '%4d s  %.92s\n' "$seconds" "$(tail -n 1 -- "$1")"
    fi
  done
}

# with_progress LOG COMMAND...: runs the command with its output in the log, and returns its exit
# code. The command stays in the foreground, so that Ctrl-C reaches it.
with_progress() {
  local code=0 watcher
  show_progress "$1" >&2 &
  watcher=$!
  disown "$watcher"  # Otherwise the shell would report that it was killed.
  "${@:2}" >"$1" 2>&1 || code=$?
  kill -KILL "$watcher" 2>/dev/null || true
  [[ ! -t 2 ]] || printf '\r\033[K' >&2
  return "$code"
}
