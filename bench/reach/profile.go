package main

// This file reads Go's coverage profiles.

import (
	"fmt"
	"os"
	"path"
	"strings"
)

const module = "github.com/quorate/quorate/"

// block is a sequence of statements without a branch.
type block struct {
	file                             string // relative to the module
	line, column, endLine, endColumn int
	statements                       int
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
		if counts(b.file) && b.statements > 0 {
			p[b] = p[b] || times > 0
		}
	}
	return p, nil
}
