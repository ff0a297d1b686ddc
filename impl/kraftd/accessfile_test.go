package kraftd

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/config"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/internal/shared/kraftdconfig"
)

// Whatever happens to the files, a node either applies a saved ban or refuses to start. Only the loss of both lifts it.
func TestAccessFiles(t *testing.T) {
	ban := config.Dynamic{Cluster: map[string]string{"max.connections.per.ip.overrides": "127.0.0.9:0"}}
	faults := map[string]func(string) error{
		"intact":  func(string) error { return nil },
		"missing": os.Remove,
		"zeroed":  func(name string) error { return os.WriteFile(name, make([]byte, 50), 0o600) },
		"empty":   func(name string) error { return os.WriteFile(name, nil, 0o600) },
	}
	for first, harmFirst := range faults {
		for second, harmSecond := range faults {
			for _, repair := range []bool{true, false} {
				settings := kraftdconfig.Controller(1, "127.0.0.1:9093", t.TempDir()).With(fmt.Sprint("quorate.repair.enable=", repair))
				c, err := config.LoadOn(nil, "", nil, settings)
				require.NoError(t, err)
				_, err = saveAccess(fs.OS{}, c.MetadataLogDir, ban)
				require.NoError(t, err)
				require.NoError(t, harmFirst(filepath.Join(c.MetadataLogDir, accessFile)))
				require.NoError(t, harmSecond(filepath.Join(c.MetadataLogDir, accessCopy)))

				a := &accessControl{file: c}
				restored, err := a.load(slog.New(slog.DiscardHandler))
				switch what := []any{"file %s, copy %s, repair %v", first, second, repair}; {
				case first == "missing" && second == "missing":
					require.NoError(t, err, what...)
				case first == "intact" || second == "intact" && repair:
					require.NoError(t, err, what...)
					require.Equal(t, ban.Cluster, a.current.Cluster, what...)
					require.Equal(t, first != "intact", restored, what...)
				default:
					require.ErrorContains(t, err, "may be deleted together with", what...)
				}
			}
		}
	}
}

func TestWrongPathIsNoDamagedAccessFile(t *testing.T) {
	file := filepath.Join(t.TempDir(), "file")
	require.NoError(t, os.WriteFile(file, nil, 0o644))
	_, _, err := savedAccess(&config.Config{MetadataLogDir: file})
	require.ErrorContains(t, err, "not a directory")
	require.NotContains(t, err.Error(), "may be deleted")
}
