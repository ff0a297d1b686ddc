#!/bin/sh
# Usage: test.sh 'DIRECTORY...' [NAME=VALUE...] go test FLAG...
#
# Tests the main module, and meanwhile the modules in the given directories, whose output is printed last.
others=$1
shift
mkdir -p out

# Compile the shared packages first, or else several modules would compile them at once.
go list -e -export ./... github.com/stretchr/testify/require >/dev/null

# with_tla compiles the tracing hooks of etcd's raft.
sh "$(dirname "$0")/in-modules.sh" "$others" env "$@" -tags with_tla ./... >out/test-others 2>&1 &
status=0
env "$@" ./... || status=1
wait $! || status=1
cat out/test-others
exit $status
