package main

import (
	"fmt"
	"os"
	"path"
	"slices"
	"strings"
)

const module = "github.com/quorate/quorate/"

// packages are the replica and its programs, below impl.
var packages = []string{
	"core", "driver", "log", "snapshot", "quorumstate", "metaprops", "node", "node/internal/...",
	"replicated", "replicated/internal/...", "internal/supervisor", "kraftd", "controller",
}

// bootstrapFiles are the only files of impl/internal/controller that count. The others decide about brokers and topics.
var bootstrapFiles = []string{"activation.go", "bootstrap.go"}

// block is a sequence of statements without a branch.
type block struct {
	file                             string // relative to the module
	line, column, endLine, endColumn int
	statements                       int
}

// counts reports whether the block belongs to the measure.
func (b block) counts() bool {
	if path.Dir(b.file) == "impl/internal/controller" {
		return slices.Contains(bootstrapFiles, path.Base(b.file))
	}
	return strings.HasPrefix(b.file, "impl/")
}

// row returns the block's row in the table. The internal packages of a package share one.
func (b block) row() string {
	dir := strings.TrimPrefix(path.Dir(b.file), "impl/")
	if parent, _, isInternal := strings.Cut(dir, "/internal/"); isInternal {
		return parent + "/internal"
	}
	return dir
}

// profile says for each block whether it was reached.
type profile map[block]bool

// readProfile reads a file in the format of go test -coverprofile, and keeps the blocks that count.
func readProfile(name string) (profile, error) {
	text, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	p := profile{}
	for line := range strings.Lines(string(text)) {
		file, rest, _ := strings.Cut(line, ":")
		if file == "mode" {
			continue
		}
		b := block{file: strings.TrimPrefix(file, module)}
		var times int
		_, err := fmt.Sscanf(rest, "%d.%d,%d.%d %d %d", &b.line, &b.column, &b.endLine, &b.endColumn, &b.statements, &times)
		if err != nil {
			return nil, fmt.Errorf("%s: line %q: %w", name, line, err)
		}
		if b.counts() && b.statements > 0 {
			p[b] = p[b] || times > 0
		}
	}
	return p, nil
}
