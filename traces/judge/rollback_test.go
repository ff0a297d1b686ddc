package judge_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/traces"
)

// The recordings in testdata/rollback are of three kraftd with one key and a size limit.
//
//	before    a first start, after which the disks were copied, and a second start with more writes
//	healthy   a third start, in a new recording
//	gap       a start on the copies, which continues the recording. Only its last files are left
//	restored  a start on the copies, in a new recording
//	clone     another such start
func TestDisksThatWentBack(t *testing.T) {
	for _, c := range []struct {
		first, second   string
		together, apart traces.Verdict
	}{
		{"before", "gap", traces.Rejected, traces.Undecided},
		{"before", "restored", traces.Rejected, traces.Undecided},
		{"before", "healthy", traces.Accepted, traces.Accepted},
		{"restored", "clone", traces.Rejected, traces.Undecided},
	} {
		for separator, want := range map[string]traces.Verdict{"-": c.together, "/": c.apart} {
			files := layout{}
			for _, part := range []string{c.first, c.second} {
				paths, err := filepath.Glob(filepath.Join("testdata", "rollback", part, "*"))
				require.NoError(t, err)
				for _, path := range paths {
					files[part+separator+filepath.Base(path)], err = os.ReadFile(path)
					require.NoError(t, err)
				}
			}
			got, err := checkAll(files.write(t))
			require.NoError(t, err)
			assert.Equal(t, []traces.Verdict{want}, verdicts(got), "%s%s%s", c.first, separator, c.second)
		}
	}
}
