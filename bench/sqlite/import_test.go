package main

import (
	"context"
	"errors"
	"flag"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/impl/replicated"
)

var importMiB = flag.Int("import", 5, "the size in `MiB` of the data in TestImportAndMigration")

// wholeFile is a store whose snapshot is its file, and so includes the schema.
type wholeFile struct {
	*store
	file string
}

func (w *wholeFile) Snapshot() (func(io.Writer) error, error) {
	copied, err := os.CreateTemp(filepath.Dir(w.file), "snapshot")
	if err != nil {
		return nil, err
	}
	discard := func() error { return errors.Join(copied.Close(), os.Remove(copied.Name())) }
	if _, err := w.db.Exec("vacuum into ?", copied.Name()); err != nil {
		return nil, errors.Join(err, discard())
	}
	return func(to io.Writer) error {
		_, err := io.Copy(to, copied)
		return errors.Join(err, discard())
	}, nil
}

func (w *wholeFile) Restore(r io.Reader) error {
	received, err := os.Create(w.file + ".new")
	if err != nil {
		return err
	}
	_, err = io.Copy(received, r)
	if err := errors.Join(err, received.Close(), w.db.Close(), os.Rename(received.Name(), w.file)); err != nil {
		return err
	}
	w.store, err = openStore(w.file, "NORMAL")
	return err
}

// member is a node whose file outlives it.
type member struct {
	t       *testing.T
	cfg     replicated.Config
	machine *wholeFile
	node    *replicated.Node
}

func newMember(t *testing.T, id int, join ...string) *member {
	s := &member{t: t, machine: &wholeFile{file: filepath.Join(t.TempDir(), "db")}, cfg: replicated.Config{
		ID: id, Dir: t.TempDir(), Addr: loopback.Addr(t), Bootstrap: join == nil, Join: join, Logger: slog.New(slog.DiscardHandler),
	}}
	t.Cleanup(s.close)
	return s
}

func (s *member) must(err error) {
	if s.t.Helper(); err != nil {
		s.t.Fatalf("node %d: %v", s.cfg.ID, err)
	}
}

// open runs a statement on the file, and opens the node.
func (s *member) open(ctx context.Context, statement string, args ...any) (err error) {
	s.close()
	s.machine.store, err = openStore(s.machine.file, "NORMAL")
	s.must(err)
	_, err = s.machine.db.Exec(statement, args...)
	s.must(err)
	s.cfg.Machine = s.machine
	s.node, err = replicated.Open(ctx, s.cfg)
	return err
}

func (s *member) close() {
	if s.node != nil {
		s.must(s.node.Close())
	}
	if s.machine.store != nil {
		s.must(s.machine.db.Close())
	}
	s.node, s.machine.store = nil, nil
}

// requireMigrated requires the digest of the founder's items, and the table of the migration.
func (s *member) requireMigrated(ctx context.Context, want []byte) {
	got, err := s.node.Query(ctx, []byte(digestQuery))
	s.must(err)
	if string(got) != string(want) {
		s.t.Fatalf("node %d has %s, want %s", s.cfg.ID, got, want)
	}
	s.must(s.machine.db.QueryRow("select count(*) from orders").Scan(new(int)))
}

func TestImportAndMigration(t *testing.T) {
	const (
		load = `with recursive keys(k) as (select 1 union all select k + 1 from keys where k < ?)
			insert into items select k, 1, randomblob(65536) from keys`
		migrate = "create table if not exists orders(id)"
	)
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	defer cancel()
	founder := newMember(t, 1)
	founder.must(founder.open(ctx, load, *importMiB*16))
	imported := founder.machine.Query([]byte(digestQuery))
	founder.must(founder.open(ctx, migrate))
	founder.requireMigrated(ctx, imported)

	loaded := newMember(t, 2, founder.cfg.Addr)
	err := loaded.open(ctx, load, 1)
	if keeps := string(loaded.machine.Query([]byte("1"))) == "1"; !keeps || err == nil || !strings.Contains(err.Error(), "is not empty") {
		t.Fatalf("a machine with data joins with %v, and keeps them: %v", err, keeps)
	}

	second := newMember(t, 2, founder.cfg.Addr)
	second.must(second.open(ctx, migrate))
	second.requireMigrated(ctx, imported)
	_, err = second.node.Apply(ctx, []byte("new value"))
	second.must(err)

	restored := newMember(t, 3)
	restored.cfg.Bootstrap, restored.cfg.Restore = false, t.TempDir()
	second.must(second.node.Backup(ctx, restored.cfg.Restore))
	restored.must(restored.open(ctx, migrate))
	written, err := founder.node.Query(ctx, []byte(digestQuery))
	founder.must(err)
	restored.requireMigrated(ctx, written)
}
