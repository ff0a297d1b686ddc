#!/bin/sh
# Usage: in-modules.sh 'DIRECTORY...' COMMAND...
#
# Runs a command in each Go module, also after a failure.
modules=$1
shift
status=0
for module in $modules; do
	(cd "$module" && "$@") || status=1
done
exit $status
