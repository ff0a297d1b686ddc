#!/usr/bin/env bash
# Installs Quorate as users do, from the archive and packages of `make dist` and by `go install`
# in this clone and from its git URL, and smoke-tests each installation in an empty folder.
# The commands are read from docs/install.md.
set -euo pipefail
root=$(cd "$(dirname "$0")/.." && pwd)
version=$(cat "$root/internal/shared/version/VERSION")
work=$(mktemp -d)
trap 'kill $(jobs -p) 2>/dev/null || :; rm -rf "$work"' EXIT

job() { # job HOW BIN: smoke-tests the programs in BIN
  local bin=$2 dir port program
  dir=$(mktemp -d -p "$work") && cd "$dir"
  for program in quorate kraftd; do "$bin/$program" --version | grep -F " $version"; done
  "$bin/quorate" check -mutate KAFKA-12619 >bug && return 1
  grep -q 'C votes for' bug || grep -q KAFKA-12619 bug
  "$bin/quorate" examples >/dev/null
  "$bin/quorate" trace check traces/recorded/real-20 >/dev/null
  port=$((20000 + RANDOM % 10000))
  while (: <"/dev/tcp/127.0.0.1/$port") 2>/dev/null; do port=$((port + 1)); done # other tests may be running
  printf '%s\n' node.id=1 process.roles=controller controller.listener.names=C "listeners=C://127.0.0.1:$port" \
    "controller.quorum.voters=1@127.0.0.1:$port" log.dirs=data >node.properties
  "$bin/kraftd" format -config node.properties -cluster-id "$("$bin/kraftd" random-uuid)" >/dev/null
  "$bin/kraftd" start -config node.properties 2>log &
  "$bin/kraftd" quorum describe -status -bootstrap-controller "127.0.0.1:$port" | grep -q 'LeaderId: *1'
  kill %% && wait %%
  echo "installed by $1: it works"
}

documented() { # documented HEADING: runs the commands in that section of docs/install.md
  local commands
  commands=$(awk -v heading="## $1" '
    /^## / { inside = $0 == heading }
    /^```/ { code = !code; next }
    inside && code' "$root/docs/install.md")
  sh -exc "${commands:?docs/install.md has no commands under $1}"
}

mkdir "$work/download"
cd "$work/download"
cp "$root"/out/dist/quorate_*_linux_"$(go env GOARCH)".tar.gz .
documented 'From archives and packages'
mv quorate_*/ "$work/archive"
ls "$work"/archive/{tracegen,registry,kraftd.service,protect-mount-point,manual/quorate.1} >/dev/null
job 'the archive' "$work/archive"
if command -v dpkg >/dev/null; then
  for deb in "$root"/out/dist/*.deb; do
    [ "$(dpkg-deb -f "$deb" Version)" = "$version" ]
    released=$(grep '^| version |' "$root/docs/upgrade.md" | grep -oE '[0-9]+\.[0-9]+') # the table of releases
    for release in $released; do # apt must take it for no older than any release
      dpkg --compare-versions "$version" ge "$release.0"
    done
    dpkg -x "$deb" "$work/deb"
  done
  job 'the packages for Debian' "$work/deb/usr/bin"
fi

# The image contains only kraftd. Without a container engine, the job's folder serves as its root.
if unshare -r true 2>/dev/null; then
  mkdir "$work/image" && cp "$work/archive/quorate" "$work/image"
  printf '#!/bin/sh\n[ -e kraftd ] || cp "%s" .\nexec unshare -r -R . /kraftd "$@"\n' "$work/archive/kraftd" >"$work/image/kraftd"
  chmod +x "$work/image/kraftd"
  job 'the contents of the image' "$work/image"
else echo 'the image: SKIPPED: the root cannot be changed here'; fi

export GIT_CONFIG_COUNT=1 GIT_CONFIG_KEY_0="url.file://$root/.insteadOf" GIT_CONFIG_VALUE_0=https://github.com/quorate/quorate
export GOPRIVATE=github.com/quorate GOBIN=$work/go
cd "$work"
GOBIN=$work/by-url go install github.com/quorate/quorate/cmd/...@latest
job 'go install from a git URL' "$work/by-url"
cd "$root"
documented 'With Go'
documented 'The schema registry'
"$work/go/registry" --version | grep -F " $version"
job 'go install' "$work/go"
