#!/bin/sh
# Usage: repeat.sh REPEATS JOBS 'DIRECTORY...' PACKAGE...
#
# Repeats the tests that start processes or use the real clock, in the packages of each Go module. Each run of a package is a
# process of its own, and JOBS of them run at once. The output of a failed run stays in out/repeat.
repeats=$1
jobs=$2
modules=$3
shift 3
root=$PWD
out=$root/out/repeat

# prepare compiles the tests of each package into a directory of its own, which also gets their pattern and a link to the source.
prepare() {
	plan=$("$root/bin/tools/plan" timed -find -tags with_tla "$@") || return 1
	[ -n "$plan" ] || return 0
	echo "$plan" | while read -r package pattern; do
		work=$out/$(echo "${package#github.com/quorate/quorate/}" | tr / -)
		mkdir "$work" && echo "$pattern" >"$work/pattern" || exit 1
		ln -s "$(go list -find -f '{{.Dir}}' "$package")" "$work/source" || exit 1
		go test -c -vet=off -tags with_tla -o "$work/test" "$package" || exit 1
	done
}

# run_once takes the directory of a package, and the number of the run.
run_once='
	work=$PWD/$1
	cd -P "$work/source" || exit 1
	if "$work/test" -test.v -test.paniconexit0 -test.timeout 20m -test.run "$(cat "$work/pattern")" >"$work/$2.log" 2>&1; then
		mv "$work/$2.log" "$work/passed.log"
		echo "ok $1"
	else
		echo "FAIL out/repeat/$1/$2.log"
		grep -E "^ *--- FAIL|^panic: " "$work/$2.log"
		exit 1
	fi'

rm -rf "$out" && mkdir -p "$out" || exit 1
for module in $modules; do
	(cd "$module" && prepare "$@") || exit 1
done
cd "$out" || exit 1
packages=$(ls)
[ -n "$packages" ] || { echo 'repeat: no test starts a process or uses the real clock'; exit 1; }

for run in $(seq "$repeats"); do
	for package in $packages; do
		echo "$package $run"
	done
done | xargs -n 2 -P "$jobs" sh -c "$run_once" sh >results
status=$?
grep -v '^ok ' results
echo "repeat: $(grep -c '^ok ' results) runs of packages passed, $(grep -c '^FAIL ' results) failed"
exit $status
