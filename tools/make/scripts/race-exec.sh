#!/bin/sh
# Usage: race-exec.sh PROGRAM ARGUMENT...
#
# Runs the tests of the package in the current directory, for go test -race -exec.
#
# Go's race detector can crash if two threads run timers of one synctest bubble at once (golang.org/issue/78156). Simulated
# nodes have many such timers, so their packages get one thread. The detector needs no parallelism to find a race.
if grep -qE 'internal/simulation/(simhost|simcluster)|replicated/simtest"' ./*.go; then
	export GOMAXPROCS=1
fi
exec "$@"
