package state

import (
	"context"
	"crypto/sha256"
	"database/sql"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"os"

	"github.com/quorate/quorate/impl/registry/internal/pace"
)

// Image describes a copy of a database.
type Image struct {
	Position
	// Rows counts the rows of all tables, and Bytes is the file's size.
	Rows, Bytes int64
	// Digest is the digest of the rows, or "" if it was not requested.
	Digest string
}

// tables lists the tables in the order in which they are digested, each with the order of its rows.
var tables = []struct{ name, order string }{
	{"meta", "name"}, {"position", "one"}, {"counters", "name"}, {"schemas", "id"}, {"subjects", "name"},
	{"versions", "subject, version"}, {"config", "subject"}, {"refs", "subject, version, schema"}, {"settings", "subject, name"},
}

// tablesOf returns the tables of a schema version.
func tablesOf(version int) []struct{ name, order string } {
	if version < settingsVersion {
		return tables[:len(tables)-1]
	}
	return tables
}

// Look reads only the position and size of a copy.
func Look(ctx context.Context, path string) (img Image, err error) {
	info, err := os.Stat(path)
	if err != nil {
		return img, err
	}
	img.Bytes = info.Size()
	db, done, err := openCopy(path, nil)
	if err != nil {
		return img, err
	}
	defer func() { err = errors.Join(err, done()) }()
	if img.Position, err = position(ctx, db); err != nil {
		err = fmt.Errorf("%s: read the journal position: %w", path, err)
	}
	return img, err
}

// Inspect opens a copy, runs SQLite's integrity check, and reads its position. It does not change the file. The
// check covers the file's structure, and does not detect a changed byte within a value.
func Inspect(ctx context.Context, path string, digest bool, p *pace.Pacer) (img Image, err error) {
	info, err := os.Stat(path)
	if err != nil {
		return img, err
	}
	img.Bytes = info.Size()
	db, done, err := openCopy(path, p)
	if err != nil {
		return img, err
	}
	defer func() { err = errors.Join(err, done()) }()
	var verdict string
	if err := db.QueryRowContext(ctx, `PRAGMA quick_check(1)`).Scan(&verdict); err != nil {
		return img, fmt.Errorf("%s: %w", path, err)
	}
	if verdict != "ok" {
		return img, fmt.Errorf("%s: %s", path, verdict)
	}
	if img.Position, err = position(ctx, db); err != nil {
		return img, fmt.Errorf("%s: read the journal position: %w", path, err)
	}
	for _, t := range tablesOf(img.Schema) {
		var n int64
		if err := db.QueryRowContext(ctx, `SELECT count(*) FROM `+t.name).Scan(&n); err != nil {
			return img, fmt.Errorf("%s: %w", path, err)
		}
		img.Rows += n
	}
	if digest {
		img.Digest, err = digestOf(ctx, db)
	}
	return img, err
}

// Digest returns a digest of all rows. It is equal for two databases exactly if their contents are, whatever their
// file layout or schema version.
func (d *DB) Digest(ctx context.Context) (string, error) {
	_, digest, err := d.DigestAt(ctx)
	return digest, err
}

// DigestAt returns the digest, and the position at which it was taken.
func (d *DB) DigestAt(ctx context.Context) (at Position, digest string, err error) {
	// Read everything from one snapshot.
	tx, err := d.read.BeginTx(ctx, &sql.TxOptions{ReadOnly: true})
	if err != nil {
		return at, "", err
	}
	defer tx.Rollback()
	if at, err = position(ctx, tx); err != nil {
		return at, "", err
	}
	digest, err = digestOf(ctx, tx)
	return at, digest, err
}

func digestOf(ctx context.Context, q querier) (string, error) {
	version, err := versionOf(ctx, q)
	if err != nil {
		return "", err
	}
	h := sha256.New()
	for _, t := range tablesOf(version) {
		if err := digestTable(ctx, q, h, t.name, t.order); err != nil {
			return "", fmt.Errorf("digest %s: %w", t.name, err)
		}
	}
	return hex.EncodeToString(h.Sum(nil)), nil
}

func digestTable(ctx context.Context, q querier, h hash.Hash, table, order string) error {
	rows, err := q.QueryContext(ctx, `SELECT * FROM `+table+` ORDER BY `+order)
	if err != nil {
		return err
	}
	defer rows.Close()
	columns, err := rows.Columns()
	if err != nil {
		return err
	}
	head := fmt.Sprintf("%s %d\n", table, len(columns))
	if table != "settings" { // an empty settings table is skipped, as if it did not exist
		fmt.Fprint(h, head)
		head = ""
	}
	values, into := make([]sql.RawBytes, len(columns)), make([]any, len(columns))
	for i := range values {
		into[i] = &values[i]
	}
	for rows.Next() {
		if err := rows.Scan(into...); err != nil {
			return err
		}
		fmt.Fprint(h, head)
		head = ""
		for _, v := range values {
			fmt.Fprintf(h, "%d ", len(v))
			h.Write(v)
		}
	}
	return rows.Err()
}

// Migrate atomically migrates a file to a schema version (0 means [SchemaVersion]). Like [DB], it does not flush.
// It returns ErrNewer if the file has a newer version.
func Migrate(ctx context.Context, path string, schema int) error {
	if schema == 0 {
		schema = SchemaVersion
	}
	db, err := sql.Open("sqlite", dsn(path, "_pragma=synchronous(off)"))
	if err != nil {
		return err
	}
	defer db.Close()
	c, err := db.Conn(ctx)
	if err != nil {
		return err
	}
	defer c.Close()
	return migrate(ctx, c, schema)
}
