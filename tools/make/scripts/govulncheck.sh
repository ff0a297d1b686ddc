#!/bin/sh
# Usage: govulncheck.sh DIRECTORY...
#
# Scans Go modules for known vulnerabilities. Findings in only the standard library depend on the Go toolchain, so they
# are printed, but are no failure.
database=

scan() { # scan DIRECTORY ARGUMENT...
	directory=$1
	shift
	bin/tools/govulncheck -C "$directory" ${database:+-db "$database"} "$@" 2>&1
}

# A module proxy has the same reports as the vulnerability database.
use_module_proxy() {
	reports=$(GOWORK=off GOFLAGS=-mod=mod go mod download -json golang.org/x/vulndb@latest 2>/dev/null |
		sed -n 's/.*"Dir": "\(.*\)".*/\1/p')
	if [ -z "$reports" ]; then
		echo 'govulncheck: SKIPPED: no vulnerability database'
		exit 0
	fi
	rm -rf out/vulndb
	GOWORK=off go -C tools run ./vulndb "$reports" "$PWD/out/vulndb" || exit 1
	database=file://$PWD/out/vulndb
}

# A scan of a small package shows whether the database is reachable.
case $(scan . ./docs/models) in
*'fetching vulnerabilities'*) use_module_proxy ;;
esac

for module in "$@"; do
	output=$(scan "$module" -scan package ./...)
	status=$?
	# A scan of the calls takes minutes, so it runs only if another module's vulnerable package is imported.
	case $output in
	*' Module: '*)
		output=$(scan "$module" ./...)
		status=$?
		;;
	esac

	case "$status $output" in
	0*) echo "$module: $output" ;;
	*' Module: '*)
		echo "$module: $output"
		exit 1
		;;
	3*' Standard library'*)
		echo "$output" | grep -E '^Vulnerability|Found in|Fixed in'
		echo "govulncheck: $(go version) has these vulnerabilities; upgrade Go to fix them"
		;;
	*)
		echo "$module: $output"
		exit $status
		;;
	esac
done
