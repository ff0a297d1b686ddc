#!/bin/sh
# Usage: brief.sh TITLE COMMAND
#
# Runs a step of make check, and prints one line. It prints the step's output if that fails, or if DETAILS is set.
# It keeps the step's lines about goals for the last screen.
printf '%-48s' "$1"
if ! output=$(sh -c "$2" 2>&1); then
	printf 'FAILED\n%s\n' "$output"
	exit 1
fi
echo ok
if [ -n "$DETAILS" ]; then
	printf '%s\n' "$output"
fi
printf '%s\n' "$output" | sed -n -e '/^goals reached:/p' -e '/^goal missed:/p' -e '/^goal impossible:/p' >>out/goals.txt
