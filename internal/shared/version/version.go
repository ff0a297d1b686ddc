// Package version reports the version of a program.
package version

import (
	"cmp"
	_ "embed"
	"runtime/debug"
	"strings"
)

const module = "github.com/quorate/quorate"

//go:embed VERSION
var file string

// Number returns Quorate's version, such as 1.2.3. The packages and the image take theirs from the same file.
func Number() string { return strings.TrimSpace(file) }

// OfProgram returns the running program's version, its commit if that is known, and the Go version of the build.
func OfProgram() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return "unknown"
	}
	return ofBuild(info)
}

func ofBuild(info *debug.BuildInfo) string {
	text := Number()
	if info.Main.Path != module { // a user's program around checker/command has a version of its own
		text = cmp.Or(info.Main.Version, "(devel)")
	}
	settings := map[string]string{}
	for _, s := range info.Settings {
		settings[s.Key] = s.Value
	}
	if commit := settings["vcs.revision"]; commit != "" {
		text += " commit " + commit[:min(12, len(commit))]
		if settings["vcs.modified"] == "true" {
			text += " with changes"
		}
	}
	return text + ", " + info.GoVersion
}
