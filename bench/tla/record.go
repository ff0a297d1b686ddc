package main

// This file stores TLC's results, so that a test can compare them without TLC.

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// recordFile, in the directory of the modules, holds TLC's results for machines without TLC.
const recordFile = "tlc.json"

// record holds the results of one run of TLC.
type record struct {
	// Modules is the hash of the modules that TLC read: see [record.hash].
	Modules string `json:"modules"`
	// Models has the counts of each explored model.
	Models map[string]counts `json:"models"`
	// Mutations has the length of each mutation's shortest counterexample, in steps.
	Mutations map[string]int `json:"mutations"`
}

// counts are TLC's numbers. Generated includes the initial states.
type counts struct {
	Distinct  uint64 `json:"distinct"`
	Generated uint64 `json:"generated"`
	Depth     int    `json:"depth"`
}

func readRecord(dir string) (*record, error) {
	text, err := os.ReadFile(filepath.Join(dir, recordFile))
	if err != nil {
		return nil, err
	}
	r := &record{}
	return r, json.Unmarshal(text, r)
}

func (r *record) write(dir string) (err error) {
	if r.Modules, err = r.hash(dir); err != nil {
		return err
	}
	text, err := json.MarshalIndent(r, "", "  ")
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, recordFile), append(text, '\n'), 0o644)
}

var (
	// lineComment matches a comment of either kind that ends with its line.
	lineComment = regexp.MustCompile(`(?m)\\\*.*|^\(\*[^*\n]*\*\)$`)
	// modelDefinition matches a model in Models.tla: its definition, or its line in the CASE.
	modelDefinition = regexp.MustCompile(`(?m)^(Model_\w+) ==\n[^\]]*\]|^.* Model = ".*" -> (Model_\w+)$`)
)

// hash returns the SHA-256 of the .tla files in dir. It leaves out what cannot change the recorded
// results: line comments, blank lines, line endings, and the definitions of other models.
func (r *record) hash(dir string) (string, error) {
	used := map[string]bool{}
	for name := range r.Models {
		used[operator(name)] = true
	}
	for id := range r.Mutations {
		model, _ := caughtBy(id)
		used[operator(model)] = true
	}
	files, err := filepath.Glob(filepath.Join(dir, "*.tla"))
	if err != nil {
		return "", err
	}
	h := sha256.New()
	for _, file := range files {
		b, err := os.ReadFile(file)
		if err != nil {
			return "", err
		}
		text := lineComment.ReplaceAllString(strings.ReplaceAll(string(b), "\r\n", "\n"), "")
		text = modelDefinition.ReplaceAllStringFunc(text, func(definition string) string {
			if m := modelDefinition.FindStringSubmatch(definition); !used[m[1]+m[2]] {
				return ""
			}
			return definition
		})
		for line := range strings.Lines(text) {
			line = strings.TrimRight(line, " \n")
			if line != "" {
				fmt.Fprintln(h, line)
			}
		}
	}
	return fmt.Sprintf("sha256:%x", h.Sum(nil)), nil
}
