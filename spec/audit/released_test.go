package audit

import (
	"archive/zip"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/module"
)

// The archive has checkpoints that release f2d244ae wrote after a few levels. They include overlapping reads, a snapshot
// in progress, symmetry, and each specification that wraps a replica. A resumed search must count as a new one does.
func TestReleasedCheckpoints(t *testing.T) {
	archive, err := zip.OpenReader("testdata/checkpoints-f2d244ae.zip")
	require.NoError(t, err)
	defer archive.Close()
	root := t.TempDir()
	require.NoError(t, os.CopyFS(root, archive))
	saved, err := os.ReadDir(root)
	require.NoError(t, err)
	require.Len(t, saved, 11)
	var all []module.Model
	for _, m := range Specifications {
		all = append(all, m.Models...)
	}
	for _, entry := range saved {
		t.Run(entry.Name(), func(t *testing.T) {
			model := &all[slices.IndexFunc(all, func(m module.Model) bool { return m.Name == entry.Name() })]
			run := func(opt checker.Options) *checker.Result {
				subject, err := model.New(module.Variant{})
				require.NoError(t, err)
				opt.Workers, opt.Symmetry, opt.SkipValidation = 1, model.Name == "commit", true
				result, err := subject.Run(opt)
				require.NoError(t, err)
				return result
			}
			dir := filepath.Join(root, entry.Name())
			depth := run(checker.Options{Resume: dir, MaxDepth: 1}).Depth
			run(checker.Options{Resume: dir, Checkpoint: dir, MaxDepth: depth + 1})
			got, want := run(checker.Options{Resume: dir, MaxDepth: depth + 2}), run(checker.Options{MaxDepth: depth + 2})
			assert.Equal(t, want.Distinct, got.Distinct)
			assert.Equal(t, want.Generated, got.Generated)
		})
	}
}
