// Package recorded embeds the recorded runs for quorate examples. traces/README.md describes their files.
package recorded

import "embed"

// Files holds one directory for each run.
//
//go:embed */*
var Files embed.FS
