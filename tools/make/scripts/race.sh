#!/bin/sh
# Usage: race.sh 'DIRECTORY...' 'PACKAGE...' [NAME=VALUE...] COMMAND...
#
# Runs a command on the concurrent packages of each Go module. A package that cannot be loaded is a failure.

# A package is concurrent if it starts goroutines, or if the checker's workers or the node's loop call it.
is_concurrent() {
	case $1 in
	./checker/internal/* | ./checker/examples/elect | ./impl/node/*) return 0 ;;
	esac
	grep -qE --exclude='*_test.go' '^[[:space:]]*go [a-z]|\.Go\(|AfterFunc\(' "$1"/*.go
}

run_in_module() {
	all=$(go list -f '.{{slice .ImportPath (len .Module.Path)}}' $patterns) || return 1
	packages=
	for package in $all; do
		if is_concurrent "$package"; then
			packages="$packages $package"
		fi
	done
	if [ -n "$packages" ]; then
		env "$@" $packages
	fi
}

if [ "$(go env CGO_ENABLED)" != 1 ]; then
	echo 'race: SKIPPED: the race detector needs cgo and a C compiler'
	exit 0
fi
modules=$1
patterns=$2
shift 2
status=0
for module in $modules; do
	(cd "$module" && run_in_module "$@") || status=1
done
exit $status
