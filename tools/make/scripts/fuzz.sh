#!/bin/sh
# Usage: fuzz.sh DURATION
#
# Runs each fuzz target of the current module, also after a failure.
packages=$(go list -f '.{{slice .ImportPath (len .Module.Path)}}' ./...) || exit 1
status=0
for package in $packages; do
	for target in $(grep -shoE '^func Fuzz[[:alnum:]]+' "$package"/*_test.go | sed 's/^func //'); do
		echo "fuzz: ${package#./} $target"
		go test -run '^$' -fuzz "^$target\$" -fuzztime "$1" "$package" || status=1
	done
done
exit $status
