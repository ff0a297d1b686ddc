// Package overlay edits copies of source files, and writes them as an overlay for go build -overlay.
package overlay

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// Files maps the paths of source files to their contents. A path has forward slashes and is relative to the root
// that the methods are given. The file need not exist there.
type Files map[string]string

// Load reads a file unless it is already loaded.
func (f Files) Load(root, file string) error {
	if _, ok := f[file]; ok {
		return nil
	}
	b, err := os.ReadFile(filepath.Join(root, filepath.FromSlash(file)))
	if err == nil {
		f[file] = string(b)
	}
	return err
}

// Replace loads a file and replaces old, which must occur in it exactly once.
func (f Files) Replace(root, file, old, new string) error {
	if err := f.Load(root, file); err != nil {
		return err
	}
	if n := strings.Count(f[file], old); n != 1 {
		return fmt.Errorf("%s: the text occurs %d times, want once:\n%s", file, n, old)
	}
	if new == old {
		return fmt.Errorf("%s: the edit changes nothing:\n%s", file, old)
	}
	f[file] = strings.Replace(f[file], old, new, 1)
	return nil
}

// Write writes the files and the overlay file into dir, and returns the absolute path of the overlay file.
func (f Files) Write(root, dir string) (string, error) {
	root, err := filepath.Abs(root)
	if err != nil {
		return "", err
	}
	if dir, err = filepath.Abs(dir); err != nil {
		return "", err
	}
	replace := map[string]string{}
	for file, text := range f {
		copied := filepath.Join(dir, strings.ReplaceAll(file, "/", "_"))
		if err := os.WriteFile(copied, []byte(text), 0o644); err != nil {
			return "", err
		}
		replace[filepath.Join(root, filepath.FromSlash(file))] = copied
	}
	b, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}
	name := filepath.Join(dir, "overlay.json")
	return name, os.WriteFile(name, b, 0o644)
}
