#!/bin/sh
# Usage: run-step.sh NAME
#
# Runs a step of check-steps.txt, and prints its name when it has ended. It writes these files to out/check/steps:
#
#	NAME.pid     the id of its process, while that runs
#	NAME.log     its output
#	NAME.time    its CPU times, as the shell's `times` prints them
#	NAME.shown   what show-steps.sh prints: one line, and the output after a failure or if DETAILS is set
#	NAME.status  its exit code. This file comes last.
#
# With COUNTERS, the simulator also fills the directory NAME.counters, and a test writes NAME.profile.
field() { awk -F ' *[|] *' -v name="$1" -v n="$2" '$2 == name { print $n }' tools/make/check-steps.txt; }
title=$(field "$1" 3) command=$(field "$1" 4) files=out/check/steps/$1
if [ -n "$COUNTERS" ] && [ "$1" != smoke ]; then # make reach leaves out the benchmarks
	mkdir "$files.counters"
	export GOCOVERDIR="$PWD/$files.counters"
	command=$(printf '%s\n' "$command" | sed "s|go test |&$COUNTERS -coverprofile=$files.profile |")
fi
run='echo $$ >"$0.pid" && eval "exec env $1"'

trap 'exit 130' INT
if [ -z "$title" ]; then
	sh -c "$run" "$files" "$command" >&7 2>&8
else # the models give an edit its verdict, and have the longest task, so they come first on busy cores, if the system has nice
	$(command -v nice) sh -c "$run" "$files" "$command" >"$files.log" 2>&1
fi
status=$?
rm "$files.pid"
times >"$files.time"

if [ -n "$title" ]; then
	if [ $status = 0 ]; then printf '%-48sok\n' "$title"; else printf '%-48sFAILED\n' "$title"; fi
	if [ $status != 0 ] || [ -n "$DETAILS" ]; then cat "$files.log"; fi
fi >"$files.shown"
echo $status >"$files.new" && mv "$files.new" "$files.status"
echo "$1"
exit $status
