#!/bin/sh
# Usage: fuzz.sh ROOT DURATION PACKAGE...
#
# Runs each fuzz target of some packages in the current module, also after a failure. It prints directories relative to ROOT.
root=$1
duration=$2
shift 2
packages=$(go list -f '.{{slice .ImportPath (len .Module.Path)}}' "$@") || exit 1
status=0
for package in $packages; do
	directory=$(pwd -P)${package#.}
	for target in $(grep -shoE '^func Fuzz[[:alnum:]]+' "$package"/*_test.go | sed 's/^func //'); do
		echo "fuzz: ${directory#"$root"/} $target"
		go test -run '^$' -fuzz "^$target\$" -fuzztime "$duration" "$package" || status=1
	done
done
exit $status
