package kraftd

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/internal/shared/kraftdconfig"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// A running node restores the files of its other directories, and reports a directory that is gone.
func TestDataDirectoriesAreKept(t *testing.T) {
	settings := kraftdconfig.Controller(1, "a.test:9093", "/data", "/emptied", "/zeroed", "/gone").With("quorate.format=always").String()
	simulate(t, func(t *testing.T) {
		c := simhost.NewWorld(1, simhost.Hardware{Window: 1 << 20}).NewComputer("a.test")
		_, stop := startOn(t, c, settings)
		defer stop()
		time.Sleep(5 * time.Second)
		before, err := metaprops.Read(c.Disk(), "/emptied")
		require.NoError(t, err)
		require.NoError(t, c.Disk().Remove("/emptied/"+metaprops.FileName))
		require.NoError(t, fs.WriteFile(c.Disk(), "/zeroed/"+metaprops.FileName, make([]byte, 50)))
		require.NoError(t, fs.RemoveAll(c.Disk(), "/gone"))
		time.Sleep(30 * time.Second)

		after, err := metaprops.Read(c.Disk(), "/emptied")
		require.NoError(t, err)
		require.Equal(t, before, after)
		log := stop()
		require.Equal(t, 2, strings.Count(log, "restored a damaged file"), log)
		require.Equal(t, 1, strings.Count(log, "the next start may fail"), log)
	})
}
