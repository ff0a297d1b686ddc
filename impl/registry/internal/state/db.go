package state

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"net/url"
	"os"
	"strconv"
	"sync"
	"time"

	_ "modernc.org/sqlite" // the driver "sqlite"
)

// walBytes is the size at which the write-ahead log is merged into the file.
const walBytes = 4 << 20

// DB is a database with one writer and many readers. The file is a cache of the journal, so it is never flushed,
// and is rebuilt after a crash.
type DB struct {
	path    string
	write   *sql.DB
	conn    *sql.Conn // the writer's connection
	read    *sql.DB
	stmts   statements
	version int
	// The highest vocabulary of any applied operation, and the next schema id. The writer owns them, and stores
	// them with each transaction.
	vocabulary, nextID int
	// modes is set if any mode is set, which is rare.
	modes bool

	// free returns the free bytes on a directory's disk.
	free func(dir string) (int64, error)

	stop context.CancelFunc
	wg   sync.WaitGroup
}

// Position is how far a database has applied its journal.
type Position struct {
	// Journal is the journal's identity, or "" if it is not set yet.
	Journal string
	// Offset is the offset of the last applied record, or -1.
	Offset int64
	// Epoch is the epoch of the last applied record.
	Epoch int32
	// Schema is the version of the table layout. Vocabulary is the highest version of any applied operation.
	Schema, Vocabulary int
}

// Open opens or creates the database in a file, and migrates it to the given schema version (0 means
// [SchemaVersion]). It returns ErrNewer if the file has a newer version.
func Open(ctx context.Context, path string, schema int) (*DB, error) {
	if schema == 0 {
		schema = SchemaVersion
	}
	d := &DB{path: path, version: schema, free: free}
	var err error
	// The write-ahead log is merged by shrink instead of the writer, so that no write pays for the backlog of a
	// copy. The order matters: the driver sets the journal mode after all _pragma parameters, and setting it before
	// synchronous(off) would flush the whole file.
	if d.write, err = sql.Open("sqlite", dsn(path, "_journal_mode=wal", "_pragma=synchronous(off)", "_pragma=wal_autocheckpoint(0)", "_pragma=cache_size(-16000)")); err != nil {
		return nil, err
	}
	d.write.SetMaxOpenConns(1)
	if d.conn, err = d.write.Conn(ctx); err == nil {
		err = migrate(ctx, d.conn, schema)
	}
	if err == nil {
		err = d.stmts.prepare(ctx, d.conn, schema)
	}
	if err == nil {
		err = d.loadCached(ctx)
	}
	if err == nil {
		// A reader merges the write-ahead log, so readers must not flush either.
		d.read, err = sql.Open("sqlite", dsn(path, "_pragma=query_only(1)", "_pragma=synchronous(off)", "_pragma=cache_size(-8000)"))
	}
	if err != nil {
		d.Close()
		return nil, fmt.Errorf("open %s: %w", path, err)
	}
	d.read.SetMaxOpenConns(8)
	d.read.SetMaxIdleConns(8)
	run, stop := context.WithCancel(context.Background())
	d.stop = stop
	d.wg.Go(func() { d.shrink(run) })
	return d, nil
}

// loadCached loads the values that the writer keeps in memory.
func (d *DB) loadCached(ctx context.Context) error {
	p, err := position(ctx, d.conn)
	if err != nil {
		return err
	}
	d.vocabulary = p.Vocabulary
	if d.version >= settingsVersion {
		if err := d.conn.QueryRowContext(ctx, `SELECT count(*) > 0 FROM settings WHERE name = 'mode'`).Scan(&d.modes); err != nil {
			return err
		}
	}
	return d.conn.QueryRowContext(ctx, `SELECT value FROM counters WHERE name = 'schema'`).Scan(&d.nextID)
}

// dsn returns the driver's name for a file.
func dsn(path string, params ...string) string {
	u := url.URL{Scheme: "file", Opaque: (&url.URL{Path: path}).EscapedPath()}
	u.RawQuery = "_pragma=busy_timeout(10000)"
	for _, p := range params {
		u.RawQuery += "&" + p
	}
	return u.String()
}

// shrink merges a large write-ahead log into the file, as far as readers allow. The writer never waits for it, and
// restarts the log afterwards.
func (d *DB) shrink(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(100 * time.Millisecond):
		}
		if info, err := os.Stat(d.path + "-wal"); err != nil || info.Size() < walBytes {
			continue
		}
		// Whatever cannot be merged now is merged next time.
		_, _ = d.read.ExecContext(ctx, `PRAGMA wal_checkpoint(PASSIVE)`)
	}
}

// Close closes the database.
func (d *DB) Close() error {
	if d.stop != nil {
		d.stop()
		d.wg.Wait()
	}
	var errs []error
	if d.read != nil {
		errs = append(errs, d.read.Close())
	}
	if d.conn != nil {
		errs = append(errs, d.stmts.close(), d.conn.Close())
	}
	return errors.Join(append(errs, d.write.Close())...)
}

// Position returns the database's position, as a reader sees it.
func (d *DB) Position(ctx context.Context) (Position, error) { return position(ctx, d.read) }

func position(ctx context.Context, q querier) (p Position, err error) {
	if p.Schema, err = versionOf(ctx, q); err != nil {
		return p, err
	}
	if err = q.QueryRowContext(ctx, `SELECT off, epoch FROM position`).Scan(&p.Offset, &p.Epoch); err != nil {
		return p, err
	}
	if p.Journal, err = meta(ctx, q, "journal"); err != nil {
		return p, err
	}
	v, err := meta(ctx, q, "vocabulary")
	if err == nil && v != "" {
		p.Vocabulary, err = strconv.Atoi(v)
	}
	return p, err
}

func meta(ctx context.Context, q querier, name string) (value string, err error) {
	err = q.QueryRowContext(ctx, `SELECT value FROM meta WHERE name = ?`, name).Scan(&value)
	if errors.Is(err, sql.ErrNoRows) {
		err = nil
	}
	return value, err
}

// Begin sets the database's journal. It returns an error if the database belongs to another one.
func (d *DB) Begin(ctx context.Context, journal string) error {
	p, err := position(ctx, d.conn)
	if err != nil {
		return err
	}
	if p.Journal != "" && p.Journal != journal {
		return fmt.Errorf("%s was built from journal %s, not from %s", d.path, p.Journal, journal)
	}
	_, err = d.conn.ExecContext(ctx, `INSERT OR REPLACE INTO meta VALUES ('journal', ?)`, journal)
	return err
}
