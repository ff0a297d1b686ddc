package state

import (
	"context"
	"database/sql"
	"errors"

	"modernc.org/sqlite"
	sqlite3 "modernc.org/sqlite/lib"
)

// Extent is the last record and the next schema id of a database.
type Extent struct {
	Position
	// NextID is above all schema ids that were ever given.
	NextID int
}

// ExtentOf reads an existing file that is not open. Unlike [Look], it merges the write-ahead log of a killed process.
func ExtentOf(ctx context.Context, path string) (e Extent, err error) {
	db, err := sql.Open("sqlite", dsn(path, "mode=rw", "_pragma=synchronous(off)"))
	if err != nil {
		return e, err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	if e.Position, err = position(ctx, db); err != nil {
		return e, err
	}
	err = db.QueryRowContext(ctx, `SELECT value FROM counters WHERE name = 'schema'`).Scan(&e.NextID)
	return e, err
}

// IsDamage reports whether an error of [ExtentOf] is about the content of the file. Any other may pass, and says nothing
// about the ids in it.
func IsDamage(err error) bool {
	failure, ok := errors.AsType[*sqlite.Error](err)
	if !ok {
		return err != nil // a row is missing or has another type
	}
	const primary = 0xff // the other bits refine a code
	switch failure.Code() & primary {
	case sqlite3.SQLITE_CORRUPT, sqlite3.SQLITE_NOTADB, sqlite3.SQLITE_ERROR:
		return true
	}
	return false
}
