package spec

import (
	"crypto/sha256"
	"fmt"
	"go/scanner"
	"go/token"
	"io/fs"
	"strings"
)

// reviewed is the digest of the code that neither the proof nor the search by rounds reads: how logs, snapshots and sets
// are stored, and how guards are observed. Both rely on what it does, and tests can only sample that. So whoever changes
// that code first checks that the contracts in internal/proof/meaning/contracts.go still hold, for all values, and that
// the view in spec/internal/rounds/view.go still hides epochs and writers.
const reviewed = "5aaf7eb0a990122e"

// CheckReviewed returns an error if that code has changed, other than in comments and layout. source has the folder spec.
func CheckReviewed(source fs.FS) error {
	names, err := fs.Glob(source, "kraft/values/*.go")
	if err != nil {
		return err
	}
	hash := sha256.New()
	for _, name := range append(names, "kraft/runner/trial.go") {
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
	if digest := fmt.Sprintf("%.8x", hash.Sum(nil)); digest != reviewed {
		return fmt.Errorf("spec/kraft/values or runner/trial.go has changed: if the conditions in spec/reviewed.go "+
			"still hold, set reviewed to %s", digest)
	}
	return nil
}
