package state

import (
	"bytes"
	"context"
	"crypto/sha256"
	"database/sql"
	"errors"
	"fmt"
)

// importSchema imports a schema with the id, and optionally the version, that it has in another registry.
func (d *DB) importSchema(ctx context.Context, op *Op) (Result, error) {
	if op.ID < 0 || op.Version < 0 {
		return Result{}, errNotPermitted("Ids and versions must be greater than 0")
	}
	if err := d.checkReferences(ctx, op.References); err != nil {
		return Result{}, err
	}
	// The other registry may have two ids for one schema. The second gets a distinct hash.
	sum := op.sum
	salted := sha256.Sum256(fmt.Append(sum, " id ", op.ID))
	var there []byte
	err := d.stmts.hashOf.QueryRowContext(ctx, op.ID).Scan(&there)
	isNew := errors.Is(err, sql.ErrNoRows)
	if err != nil && !isNew {
		return Result{}, err
	}
	if !isNew && !bytes.Equal(there, sum) && !bytes.Equal(there, salted[:]) {
		return Result{}, errNotPermitted("Overwrite new schema with id %d is not permitted.", op.ID)
	}
	version, done, err := d.importVersion(ctx, op)
	if err != nil || done {
		return Result{ID: op.ID, Version: version}, err
	}
	if isNew {
		var other int
		if err := d.stmts.findSchema.QueryRowContext(ctx, sum).Scan(&other); err == nil {
			sum = salted[:]
		} else if !errors.Is(err, sql.ErrNoRows) {
			return Result{}, err
		}
		if err := d.add(ctx, op.ID, op, sum); err != nil {
			return Result{}, err
		}
	}
	_, err = d.stmts.addVersion.ExecContext(ctx, op.Subject, version, op.ID)
	return Result{ID: op.ID, Version: version}, err
}

// importVersion returns the version for an imported schema. done is set if the schema already has that version.
func (d *DB) importVersion(ctx context.Context, op *Op) (version int, done bool, err error) {
	if op.Version == 0 {
		var deleted bool
		err := d.stmts.ofSchema.QueryRowContext(ctx, op.Subject, op.ID).Scan(&version, &deleted)
		if err == nil && !deleted {
			return version, true, nil
		}
		if err != nil && !errors.Is(err, sql.ErrNoRows) {
			return 0, false, err
		}
		return version, false, d.stmts.nextVersion.QueryRowContext(ctx, op.Subject).Scan(&version)
	}
	schema, deleted, err := d.findVersion(ctx, op.Subject, op.Version)
	switch {
	case err != nil:
		return 0, false, err
	case schema == op.ID && !deleted:
		return op.Version, true, nil
	case schema != 0:
		return 0, false, errNotPermitted("Subject %s already has a different or deleted schema as version %d", op.Subject, op.Version)
	}
	_, err = d.stmts.thisVersion.ExecContext(ctx, op.Subject, op.Version)
	return op.Version, false, err
}
