package recording_test

import (
	"errors"
	"os"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/traces"
)

// A node continues under its file's name after each way in which logrotate takes the file, and counts a gap if there is one.
func TestAnotherProgramTakesTheFile(t *testing.T) {
	copyAnd := func(take func(file string) error) func(string) error {
		return func(file string) error {
			content, err := os.ReadFile(file)
			return errors.Join(err, os.WriteFile(file+".1", content, 0o600), take(file))
		}
	}
	for name, way := range map[string]struct {
		take func(file string) error
		gaps uint64
	}{
		"rename": {func(file string) error { return os.Rename(file, file+".1") }, 0},
		"create": {func(file string) error {
			return errors.Join(os.Link(file, file+".1"), os.WriteFile(file+".new", nil, 0o600), os.Rename(file+".new", file))
		}, 0},
		"compress":     {copyAnd(os.Remove), 1},
		"copytruncate": {copyAnd(func(file string) error { return os.Truncate(file, 0) }), 1},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, 1, ".events", 0)
			isFilled := func() bool {
				content, _ := os.ReadFile(c.file(0)) // it may not exist yet
				return len(content) > 2000 && content[0] == '{'
			}
			c.write(1, isFilled)
			require.NoError(t, way.take(c.file(0)))
			c.write(1, isFilled)
			c.close(0)
			assert.Equal(t, way.gaps, c.members[0].recorder.Status().Gaps)
			assert.Positive(t, judged(t, c.file(0)).Traces.Stats.Events)
			want := traces.Accepted
			if way.gaps > 0 {
				want = traces.Undecided
			}
			assert.Equal(t, want, judged(t, c.dir).Verdict())
		})
	}
}
