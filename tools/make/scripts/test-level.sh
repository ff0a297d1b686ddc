#!/bin/sh
# Usage: test-level.sh PLAN LEVEL 'PACKAGE...' [NAME=VALUE...] go test FLAG...
#
# Runs the tests that a level adds or extends, in the current module. PLAN is the program that finds them.
plan=$1
level=$2
packages=$3
shift 3
tests=$("$plan" "$level" -find -tags with_tla $packages) || exit 1
if [ -n "$tests" ]; then
	env TESTLEVEL="$level" "$@" $tests
fi
