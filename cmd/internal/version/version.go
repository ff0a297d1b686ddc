// Package version reports the build version of a program.
package version

import (
	"fmt"
	"io"
	"runtime/debug"
)

// Write writes the program's name, its module version (which includes the commit), and the Go version of the build.
func Write(w io.Writer, name string) {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		fmt.Fprintln(w, name, "of an unknown version")
		return
	}
	fmt.Fprintf(w, "%s %s, %s\n", name, info.Main.Version, info.GoVersion)
}
