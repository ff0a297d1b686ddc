package main

import (
	"fmt"
	"os/exec"
	"path"
	"slices"
	"strings"
)

// The measures include each package below impl that kraftd or an embedded node imports, so a new one needs no entry here.

// unrelated has those on which none of the five subjects depends, with the reason.
var unrelated = map[string]string{
	"impl/brokers": "decisions about brokers and topics", "impl/configdef": "the settings of brokers and topics",
	"impl/sasl": "logins", "impl/ssl": "encryption", "impl/metrics": "monitoring", "impl/internal/figures": "monitoring",
	"impl/internal/recording": "a part of the judge", "impl/internal/setup": "a part of the judge", "impl/internal/digest": "a part of the judge",
	"impl/lock": "the real operating system, which a simulation replaces",
}

// partial has the only files that count in some packages. The others decide about brokers and topics, or are a file system.
var partial = map[string][]string{
	"impl/internal/controller": {"activation.go", "bootstrap.go", "features.go", "kraftversion.go", "replay.go", "state.go"},
	"impl/fs":                  {"absent.go", "fs.go"},
}

// counts reports whether a file of those programs belongs to the measures.
func counts(file string) bool {
	dir := path.Dir(file)
	if only, isPartial := partial[dir]; isPartial {
		return slices.Contains(only, path.Base(file))
	}
	return strings.HasPrefix(file, "impl/") && unrelated[dir] == ""
}

// measuredFiles returns all files that count, relative to the module's root.
func measuredFiles() (files []string, err error) {
	const eachFile = `{{range .GoFiles}}{{$.ImportPath}}/{{.}} {{end}}`
	listed, err := exec.Command("go", "list", "-deps", "-f", eachFile, module+"impl/kraftd", module+"impl/replicated").Output()
	if err != nil {
		return nil, fmt.Errorf("go list: %w", err)
	}
	for name := range strings.FieldsSeq(string(listed)) {
		if file := strings.TrimPrefix(name, module); counts(file) {
			files = append(files, file)
		}
	}
	return files, nil
}
