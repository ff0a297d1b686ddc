package state

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/quorate/quorate/impl/registry/internal/pace"
	"modernc.org/sqlite"
	"modernc.org/sqlite/vfs"
)

// stepPages is the number of pages copied in one step, which takes a few tenths of a millisecond.
const stepPages = 32

// ErrNoRoom means that a copy would fill the disk, and so block writes to the database on it.
var ErrNoRoom = errors.New("not enough disk space for a copy of the database")

// spare is the space that a copy must leave free.
const spare = 8 << 20

// checkSpace checks that the disk has room for a copy, for its compressed form at half the size, and for the spare
// space.
func (d *DB) checkSpace() error {
	var size int64
	for _, suffix := range []string{"", "-wal"} {
		if info, err := os.Stat(d.path + suffix); err == nil {
			size += info.Size()
		}
	}
	free, err := d.free(filepath.Dir(d.path))
	if err != nil {
		return fmt.Errorf("free space of %s: %w", filepath.Dir(d.path), err)
	}
	if need := size + size/2 + spare; free < need {
		return fmt.Errorf("%w: %s has %d MB free, but %d MB are needed", ErrNoRoom, filepath.Dir(d.path), free>>20, need>>20)
	}
	return nil
}

// CopyTo writes a consistent copy of the database to a new file, throttled by p, while others read and write. It
// does not flush the copy. It returns ErrNoRoom if the disk is too full.
func (d *DB) CopyTo(ctx context.Context, path string, p *pace.Pacer) error {
	if _, err := os.Lstat(path); !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("copy to %s: %w", path, errors.Join(os.ErrExist, err))
	}
	if err := d.checkSpace(); err != nil {
		return err
	}
	// Use a separate connection, so that the long read does not occupy one of the readers'.
	db, err := sql.Open("sqlite", dsn(d.path, "_pragma=query_only(1)"))
	if err != nil {
		return err
	}
	defer db.Close()
	c, err := db.Conn(ctx)
	if err != nil {
		return err
	}
	defer c.Close()
	// Within a read transaction, all steps see the same snapshot. Without one, each write would restart the copy.
	if _, err := c.ExecContext(ctx, `BEGIN`); err != nil {
		return err
	}
	defer c.ExecContext(context.WithoutCancel(ctx), `ROLLBACK`)
	var off int64
	if err := c.QueryRowContext(ctx, `SELECT off FROM position`).Scan(&off); err != nil {
		return err
	}
	if err := copyPages(ctx, c, path, p); err != nil {
		return err
	}
	// The copy has no write-ahead log, so it can be opened on a read-only disk.
	out, err := sql.Open("sqlite", dsn(path, "_pragma=synchronous(off)"))
	if err != nil {
		return err
	}
	_, err = out.ExecContext(ctx, `PRAGMA journal_mode = delete`)
	return errors.Join(err, out.Close())
}

func copyPages(ctx context.Context, c *sql.Conn, path string, p *pace.Pacer) error {
	return c.Raw(func(driver any) error {
		source, ok := driver.(interface {
			NewBackup(to string) (*sqlite.Backup, error)
		})
		if !ok {
			return fmt.Errorf("%T does not support copying pages", driver)
		}
		b, err := source.NewBackup(dsn(path, "_pragma=journal_mode(off)", "_pragma=synchronous(off)"))
		if err != nil {
			return err
		}
		for more := true; more && err == nil; {
			if more, err = b.Step(stepPages); err == nil {
				err = p.Step(ctx)
			}
		}
		return errors.Join(err, b.Finish())
	})
}

// openCopy opens a copy for reading, and throttles page reads if p is not nil.
func openCopy(path string, p *pace.Pacer) (db *sql.DB, done func() error, err error) {
	if p == nil {
		db, err = sql.Open("sqlite", dsn(path, "mode=ro", "immutable=1"))
		if err != nil {
			return nil, nil, err
		}
		return db, db.Close, nil
	}
	name, files, err := vfs.New(pacedDir{filepath.Dir(path), p})
	if err != nil {
		return nil, nil, err
	}
	db, err = sql.Open("sqlite", dsn(filepath.Base(path), "mode=ro", "immutable=1", "vfs="+name))
	if err != nil {
		return nil, nil, errors.Join(err, files.Close())
	}
	return db, func() error { return errors.Join(db.Close(), files.Close()) }, nil
}

// pacedDir is a directory whose files are read with throttling.
type pacedDir struct {
	dir string
	p   *pace.Pacer
}

func (d pacedDir) Open(name string) (fs.File, error) {
	f, err := os.Open(filepath.Join(d.dir, strings.TrimPrefix(name, "/")))
	if err != nil {
		return nil, err
	}
	return pacedFile{f, d.p}, nil
}

type pacedFile struct {
	*os.File
	p *pace.Pacer
}

func (f pacedFile) Read(b []byte) (int, error) {
	_ = f.p.Step(context.Background()) // the caller notices if its context has ended
	return f.File.Read(b)
}
