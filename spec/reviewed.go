package spec

import (
	"crypto/sha256"
	"fmt"
	"go/scanner"
	"go/token"
	"io/fs"
	"slices"
	"strings"
)

// reviewed is the digest of the code that the proof does not read: how logs, snapshots and sets are stored, and how
// guards are observed. It relies on what that code does, and tests can only sample that. So whoever changes it first
// checks that the contracts in internal/proof/meaning/contracts.go still hold, for all values.
const reviewed = "dde3a394a9e60482"

// reviewedOfProcesses is the digest of the further code that the proof of spec/composed takes on trust: the storage of
// records, and the loops over them. Whoever changes it first checks internal/proof/meaning/processcontracts.go.
const reviewedOfProcesses = "6aeee0c94c3748d7"

// The files of each digest.
var (
	reviewedFiles            = []string{"kraft/values/*.go", "kraft/runner/trial.go"}
	reviewedFilesOfProcesses = []string{
		"internal/values/*.go", "bootstrap/values/*.go", "clusterid/values/*.go", "composed/values/*.go",
		"bootstrap/loops.go", "clusterid/loops.go", "composed/loops.go",
	}
)

// ReviewedFiles returns the patterns of all files in the folder spec that a digest covers.
func ReviewedFiles() []string { return slices.Concat(reviewedFiles, reviewedFilesOfProcesses) }

// CheckReviewed returns an error if the first code has changed, other than in comments and layout. source has the folder spec.
func CheckReviewed(source fs.FS) error {
	return checkDigest(source, "reviewed", reviewed, reviewedFiles...)
}

// CheckReviewedOfProcesses does the same for the further code.
func CheckReviewedOfProcesses(source fs.FS) error {
	return checkDigest(source, "reviewedOfProcesses", reviewedOfProcesses, reviewedFilesOfProcesses...)
}

func checkDigest(source fs.FS, constant, want string, patterns ...string) error {
	var names []string
	for _, pattern := range patterns {
		matches, err := fs.Glob(source, pattern)
		if err != nil {
			return err
		}
		names = append(names, matches...)
	}
	hash := sha256.New()
	for _, name := range names {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		text, err := fs.ReadFile(source, name)
		if err != nil {
			return err
		}
		var s scanner.Scanner
		s.Init(token.NewFileSet().AddFile(name, -1, len(text)), text, nil, 0)
		for _, t, literal := s.Scan(); t != token.EOF; _, t, literal = s.Scan() {
			fmt.Fprintf(hash, "%s %q\n", t, literal)
		}
	}
	if digest := fmt.Sprintf("%.8x", hash.Sum(nil)); digest != want {
		return fmt.Errorf("one of %s in spec has changed: if the conditions in spec/reviewed.go still hold, set %s to %s",
			strings.Join(patterns, ", "), constant, digest)
	}
	return nil
}
