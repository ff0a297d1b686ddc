package kraftd

import (
	"io"
	"log/slog"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/config"
	"github.com/quorate/quorate/impl/metaprops"
)

// A directory can fail between the decision to write its meta.properties and that write.
func TestOfflineDirectoryIsNotWritten(t *testing.T) {
	var dirs []metaprops.Dir
	for range 2 {
		properties := metaprops.Properties{Version: 1, NodeID: 1, ClusterID: "cluster", Directory: metaprops.NewDirectoryID()}
		dirs = append(dirs, metaprops.Dir{Path: t.TempDir(), Properties: properties})
	}
	o := &options{file: &config.Config{MetadataLogDir: dirs[0].Path, LogDirs: []string{dirs[1].Path}}, dirs: dirs}
	log := slog.New(slog.DiscardHandler)
	o.offline(log)(dirs[1], io.ErrShortWrite)
	require.NoError(t, o.persist(o.host().FS, dirs, log))
	require.FileExists(t, filepath.Join(dirs[0].Path, metaprops.FileName))
	require.NoFileExists(t, filepath.Join(dirs[1].Path, metaprops.FileName))
}
