package explore

import (
	"os"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// A search spills to a real disk, unless the user chooses another directory.
func TestPlaces(t *testing.T) {
	const memory = "/dev/shm"
	var s syscall.Statfs_t
	if err := syscall.Statfs(memory, &s); err != nil || !inMemory(memory) {
		t.Skipf("%s is not an in-memory file system", memory)
	}
	require.False(t, inMemory("/proc"))
	require.False(t, inMemory(memory+"/none"))
	for _, c := range []struct {
		dir, tmpdir, temp string
		want              []string
	}{
		{"", "", memory, []string{diskTemp, memory}},
		{"", "", "/proc", []string{"/proc"}},
		{"", memory, memory, []string{memory}},
		{memory, "", "/proc", []string{memory}},
	} {
		require.Equal(t, c.want, places(c.dir, c.tmpdir, c.temp), "%+v", c)
	}
	t.Setenv("TMPDIR", memory)
	d, err := (&Options{}).newWorkDir()
	require.NoError(t, err)
	defer d.remove()
	require.Equal(t, memory, d.path[:len(memory)])
	_, err = os.Stat(d.path)
	require.NoError(t, err)
}
