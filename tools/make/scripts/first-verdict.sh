#!/bin/sh
# Usage: first-verdict.sh COMMAND...
#
# Checks a model, and shortens a passing report to one sentence. The rest is for someone who edits the specification.
if ! report=$("$@" 2>&1); then
	printf '%s\n' "$report"
	exit 1
fi
printf '%s\n' "$report" | sed -n 's/^ *\([0-9,]*\) distinct states.*/No guarantee is broken in any of its \1 states./p'
