#!/bin/sh
# Usage: show-steps.sh NAME...
#
# Prints the results of steps in the given order, each as soon as run-step.sh has written it. A line on the standard input signals that
# some step has ended. After the first failure in that order, it interrupts the later steps, and prints no more.
# It collects the lines about goals in out/goals.txt, for the last screen.
steps=out/check/steps heard=
trap 'cat >/dev/null; exit 130' INT
for name; do
	until [ -e "$steps/$name.status" ]; do
		read -r line || { printf '%sThe step %s has not ended.\n' "$heard" "$name"; exit 1; }
		heard="$heard$line
"
	done
	cat "$steps/$name.shown"
	if [ "$(cat "$steps/$name.status")" != 0 ]; then
		kill -INT $(cat "$steps"/*.pid 2>/dev/null) 2>/dev/null
		cat >/dev/null
		exit 1
	fi
	grep -hsE '^goals? (reached|missed|impossible):' "$steps/$name.log" >>out/goals.txt
done
cat >/dev/null
