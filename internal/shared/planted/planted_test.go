package planted

import (
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
)

// lists returns the paths of all lists of faults, relative to the root.
func lists(t *testing.T) (found []string) {
	isList := regexp.MustCompile(`(^|/)testdata/[^/]*-(faults|fixes)\.json$`).MatchString
	require.NoError(t, fs.WalkDir(os.DirFS(root(t)), ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && (name == "out" || name == "bin" || name == ".git"):
			return fs.SkipDir
		case isList(name):
			found = append(found, name)
		}
		return nil
	}))
	return found
}

func TestEachFaultApplies(t *testing.T) {
	all := lists(t)
	require.Contains(t, all, "interop/testdata/planted-faults.json")
	for _, list := range all {
		t.Run(list, func(t *testing.T) {
			for _, fault := range Read(t, filepath.Join(root(t), list)) {
				for name, text := range fault.Sources(t) {
					_, err := parser.ParseFile(token.NewFileSet(), name, text, parser.SkipObjectResolution)
					require.NoError(t, err, fault.Name)
				}
			}
		})
	}
}
