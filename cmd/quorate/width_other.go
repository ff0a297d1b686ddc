//go:build !unix

package main

import "io"

// terminalWidth returns 0, for a width that is unknown.
func terminalWidth(io.Writer) int { return 0 }
