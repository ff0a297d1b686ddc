package recovery

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/crashtest"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

// crashCase runs an operation on node 1. After a crash, the node must refuse to start, or find its old or its new
// log. It must find the new log if the operation returned. The case's state records whether the operation returned.
func crashCase(name, script string, prepare, operation func(*fs.Double) error) crashtest.Case[bool] {
	var old, result string
	describe := func(t testing.TB, d *fs.Double) (string, error) {
		found, err := start(t, configOf(d, 1))
		return fmt.Sprint(found.disk, found.topics), err
	}
	return crashtest.Case[bool]{
		Name: name,
		Before: func(t testing.TB, d *fs.Double) (bool, error) {
			write(t, d, "n1", 1, script)
			write(t, d, "n2", 2, "E1 v21 c5 +a S +b")
			require.NoError(t, prepare(d))
			old, _ = describe(t, d)
			after := d.Clone()
			require.NoError(t, operation(after))
			result, _ = describe(t, after)
			require.NotEqual(t, old, result)
			return false, nil
		},
		Do: func(_ testing.TB, d *fs.Double, _ bool) (bool, error) {
			err := operation(d)
			return err == nil, err
		},
		Recover: func(t testing.TB, d *fs.Double, done bool) (bool, error) {
			found, err := describe(t, d)
			if err != nil && !done && strings.Contains(err.Error(), "kraftd recover was interrupted") {
				return false, nil // Live repeats it. TestEveryInterruption also interrupts the repetitions.
			}
			if err == nil && found != result && (done || found != old) {
				err = fmt.Errorf("found %s, want %s", found, result)
			}
			return done, err
		},
		Live: func(t testing.TB, d *fs.Double, _ bool) error {
			if found, _ := describe(t, d); found == result {
				return nil
			}
			require.NoError(t, operation(d), "the operation can be repeated")
			found, err := describe(t, d)
			require.Equal(t, result, found)
			return err
		},
		Key: func(done bool) string { return fmt.Sprint(done) },
	}
}

func TestEveryCrash(t *testing.T) {
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	testlevel.Require(t, testlevel.Merge)
	nothing := func(*fs.Double) error { return nil }
	apply := func(o Options) func(*fs.Double) error {
		return func(d *fs.Double) error {
			_, err := Apply(configOf(d, 1), o)
			return err
		}
	}
	rebuild := apply(Options{From: []string{"n2"}, Voters: voters(1)})
	t.Log(crashtest.Sweep(t, []crashtest.Case[bool]{
		crashCase("rebuild", "E1 v21", nothing, rebuild),
		crashCase("drop by a snapshot", "", nothing, apply(Options{From: []string{"n2"}, Voters: voters(1), DropControllers: []int32{5}})),
		crashCase("undo", "E1 v21", rebuild, func(d *fs.Double) error {
			_, err := Undo(configOf(d, 1), false, false)
			return err
		}),
	}))
}

// TestBackupIsDurable discards all unflushed data after Backup returns.
func TestBackupIsDurable(t *testing.T) {
	d := cluster(t, "e1 v21 +a S +b")
	made, err := Backup(configOf(d, 1), "out")
	require.NoError(t, err)
	d = d.Crash(fs.KeepNone)
	found, err := verify(d, "out")
	require.NoError(t, err)
	require.Equal(t, made, found)
	r, err := readReplica(d, "out", log.Config{})
	require.NoError(t, err)
	require.True(t, r.backup)
}

// A repair must not turn a backup into a directory on which a node starts.
func TestBackupIsNotRepaired(t *testing.T) {
	d := cluster(t, "e1 v21 +a S +b")
	cfg := configOf(d, 1)
	_, err := Backup(cfg, "out")
	require.NoError(t, err)
	require.NoError(t, fs.WriteFile(d, "out/__cluster_metadata-0/quorum-state", []byte("damaged")))
	cfg.Dir = "out"
	_, err = Apply(cfg, Options{})
	require.ErrorContains(t, err, "out is a backup")
}
