#!/usr/bin/env bash
# Generates the programs' man pages and shell completions from their help, in out/manual.
set -euo pipefail
cd "$(dirname "$0")/.."
rm -rf out/manual
mkdir -p out/manual
go build -o out/manual/bin/ ./cmd/quorate ./cmd/kraftd ./cmd/tracegen
page() { # page PROGRAM WHAT-IT-DOES
  help2man --no-info --no-discard-stderr --section 1 --name "$2" "out/manual/bin/$1" >"out/manual/$1.1"
}
page quorate 'explore executable specifications'
page kraftd 'run a KRaft controller'
page tracegen 'record runs of a quorum'
for program in quorate kraftd; do
  for shell in bash zsh fish; do "out/manual/bin/$program" completion "$shell" >"out/manual/$program.$shell"; done
done
rm -r out/manual/bin
