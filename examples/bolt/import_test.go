package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.etcd.io/bbolt"

	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/impl/replicated"
)

var importMiB = flag.Int("import", 5, "the size in `MiB` of the data in TestImportAndMigration")

var importedValue = string(found) + strings.Repeat("v", 64<<10)

// member is a node whose file outlives it.
type member struct {
	t     *testing.T
	cfg   replicated.Config
	file  string
	store *store
	node  *replicated.Node
}

func newMember(t *testing.T, id int, join ...string) *member {
	m := &member{t: t, file: filepath.Join(t.TempDir(), "db"), cfg: replicated.Config{
		ID: id, Dir: t.TempDir(), Addr: loopback.Addr(t), Bootstrap: join == nil, Join: join, Logger: slog.New(slog.DiscardHandler),
	}}
	t.Cleanup(m.close)
	return m
}

// migration is a bucket that a later version adds when it opens the file, but not in Restore.
var migration = []byte("orders")

// open loads some keys into the file, perhaps migrates it, and opens the node.
func (m *member) open(ctx context.Context, keys int, migrates bool) (err error) {
	m.close()
	m.store, err = openStore(m.file, nil)
	require.NoError(m.t, err)
	require.NoError(m.t, m.store.db.Update(func(tx *bbolt.Tx) (err error) {
		for i := 0; i < keys && err == nil; i++ {
			err = tx.Bucket(valuesBucket).Put(fmt.Append(nil, i), []byte(importedValue))
		}
		if migrates && err == nil {
			_, err = tx.CreateBucketIfNotExists(migration)
		}
		return err
	}))
	m.cfg.Machine = m.store
	m.node, err = replicated.Open(ctx, m.cfg)
	return err
}

func (m *member) close() {
	if m.node != nil {
		require.NoError(m.t, m.node.Close())
	}
	if m.store != nil {
		require.NoError(m.t, m.store.Close())
	}
	m.node, m.store = nil, nil
}

func (m *member) requireMigrated(ctx context.Context, keys int) {
	value, err := m.node.Query(ctx, []byte("0"))
	require.NoError(m.t, err)
	require.True(m.t, string(value) == importedValue)
	require.NoError(m.t, m.store.db.View(func(tx *bbolt.Tx) error {
		require.Equal(m.t, keys, tx.Bucket(valuesBucket).Stats().KeyN)
		require.NotNil(m.t, tx.Bucket(migration), "node %d has lost the migration", m.cfg.ID)
		return nil
	}))
}

func TestImportAndMigration(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	defer cancel()
	keys, founder := *importMiB*16, newMember(t, 1)
	require.NoError(t, founder.open(ctx, keys, false))
	require.NoError(t, founder.open(ctx, 0, true))
	founder.requireMigrated(ctx, keys)

	loaded := newMember(t, 2, founder.cfg.Addr)
	require.ErrorContains(t, loaded.open(ctx, 1, true), "is not empty")
	require.True(t, string(loaded.store.Query([]byte("0"))) == importedValue)

	second := newMember(t, 2, founder.cfg.Addr)
	require.NoError(t, second.open(ctx, 0, true))
	second.requireMigrated(ctx, keys)
	encoded, err := json.Marshal(command{Key: []byte("new")})
	require.NoError(t, err)
	_, err = second.node.Apply(ctx, encoded)
	require.NoError(t, err)

	restored := newMember(t, 3)
	restored.cfg.Bootstrap, restored.cfg.Restore = false, t.TempDir()
	require.NoError(t, second.node.Backup(ctx, restored.cfg.Restore))
	require.NoError(t, restored.open(ctx, 0, true))
	restored.requireMigrated(ctx, keys+1)
}
