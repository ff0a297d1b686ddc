package logic

import (
	"crypto/sha256"
	"embed"
	"fmt"
	"os"
	"path/filepath"
)

// OwnSource has the files of this package. Whoever keeps a result that depends on them makes them part of its key.
//
//go:embed *.go
var OwnSource embed.FS

// DefaultCache returns a directory in the user's cache for the answers of solvers, or "" if the user has none.
func DefaultCache() string {
	dir, err := os.UserCacheDir()
	if err != nil {
		return ""
	}
	return filepath.Join(dir, "quorate", "prove")
}

// cacheFile returns the file for a query. Another solver, version or seed has other files.
func (s Solver) cacheFile(query string) string {
	key := fmt.Appendf(nil, "%s %s %d\n%s", s.Name, s.Version, s.Seed, query)
	return filepath.Join(s.Cache, fmt.Sprintf("%x", sha256.Sum256(key)))
}

// Recall returns the answer that [Solver.Remember] has stored for a query.
func (s Solver) Recall(query string) (answer string, ok bool) {
	if s.Cache == "" {
		return "", false
	}
	text, err := os.ReadFile(s.cacheFile(query))
	return string(text), err == nil && len(text) > 0
}

// Remember stores the answer to a query. The cache only saves time, so it ignores errors.
func (s Solver) Remember(query, answer string) {
	if s.Cache == "" || os.MkdirAll(s.Cache, 0o700) != nil {
		return
	}
	f, err := os.CreateTemp(s.Cache, "partial-")
	if err != nil {
		return
	}
	defer os.Remove(f.Name())
	_, err = f.WriteString(answer)
	if f.Close() == nil && err == nil {
		_ = os.Rename(f.Name(), s.cacheFile(query))
	}
}
