// Package proofs holds the source files of the safety proof, so that quorate prove can read them from anywhere.
// README.md is the guide.
package proofs

import "embed"

// Files has the files *.fol of this directory. Their names and contents may change in any version.
//
//go:embed *.fol
var Files embed.FS
