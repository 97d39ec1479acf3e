#!/usr/bin/env bash
# Runs a test, and records the CPU time of all its processes. CTest starts each test through this.
#
#   record_cpu.sh FOLDER NAME COMMAND...
#
# The record is a file in FOLDER with one line: the seconds in user mode, those in system mode, and
# the name. scripts/test prints the most expensive tests from these files.
mkdir -p -- "$1"
record=$1/${2//\//_}
TIMEFORMAT="%U %S $2"
exec 3>&1 4>&2
said=$({ time "${@:3}" >&3 2>&4 3>&- 4>&-; } 2>&1)
code=$?
# If a signal has ended the test, the shell may say so before the times.
printf '%s\n' "${said##*$'\n'}" >"$record"
[[ $code -le 128 ]] || echo "$2 has ended by signal $((code - 128))" >&2
exit "$code"
