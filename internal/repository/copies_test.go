package repository

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// TestGenericCopies keeps builds fast. Go compiles generic code again in each package that instantiates it, even
// through an imported type or an inlined function, and a copy of a search or of the B-tree takes seconds.
func TestGenericCopies(t *testing.T) {
	t.Chdir(root)
	searches := genericReceivers(regexp.QuoteMeta(module) + `/checker/(?:internal/explore|ask|liveness|simulate)`)
	btree := genericReceivers(`github\.com/tidwall/btree`)

	compiledIn := map[string]string{} // a package for each generic type of the searches
	var withBTree []string
	for name, archive := range compiledPackages(t) {
		code, err := os.ReadFile(archive)
		require.NoError(t, err)
		for _, match := range searches.FindAllSubmatch(code, -1) {
			compiledIn[string(match[1])] = name
		}
		if btree.Match(code) {
			withBTree = append(withBTree, name)
		}
	}
	t.Run("searches", func(t *testing.T) {
		for _, wrapper := range []string{"Sink", "systemChecks"} {
			assert.Contains(t, compiledIn, wrapper, "the compiler's names for generic code may have changed")
			delete(compiledIn, wrapper)
		}
		assert.Empty(t, compiledIn, "only small wrappers may be generic: let these types use an explore.Erased")
	})
	t.Run("B-tree", func(t *testing.T) {
		assert.Len(t, withBTree, 1, "keep the B-tree out of exported types and inlinable functions")
	})
}

// genericReceivers matches the symbols of a package's generic methods, such as "p.(*List[go.shape.int]).Len", and
// captures the name of the type. Listing symbols with "go tool nm" would first have to build that tool.
func genericReceivers(packagePattern string) *regexp.Regexp {
	return regexp.MustCompile(packagePattern + `\.\(\*(\w+)\[go\.shape\.`)
}

// compiledPackages maps this module's packages that the commands use to their archives in the build cache.
func compiledPackages(t *testing.T) map[string]string {
	list := exec.CommandContext(t.Context(), "go", "list", "-export", "-deps", "-f", "{{.ImportPath}} {{.Export}}", "./cmd/...")
	list.Stderr = t.Output()
	out, err := list.Output()
	require.NoError(t, err)
	archives := map[string]string{}
	for line := range strings.Lines(string(out)) {
		name, archive, _ := strings.Cut(strings.TrimSpace(line), " ")
		if strings.HasPrefix(name, module+"/") && archive != "" {
			archives[name] = archive
		}
	}
	return archives
}
