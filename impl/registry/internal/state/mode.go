package state

import (
	"context"
	"database/sql"
	"errors"
	"slices"
)

// Modes of a subject, or of all subjects without their own.
const (
	ReadWrite = "READWRITE"
	ReadOnly  = "READONLY"
	// ReadOnlyOverride, as the global mode, overrides each subject's own.
	ReadOnlyOverride = "READONLY_OVERRIDE"
	// Import accepts only schemas that come with their ids.
	Import = "IMPORT"
)

// Modes lists all modes.
var Modes = []string{ReadWrite, ReadOnly, ReadOnlyOverride, Import}

// modeSetting is the setting that stores the mode. All other settings are configuration.
const modeSetting = "mode"

// settingOf returns a subject's setting, or else the global one, or "".
func settingOf(ctx context.Context, subject, name string, look func(ctx context.Context, args ...any) *sql.Row) (value string, err error) {
	for _, s := range []string{subject, ""} {
		err = look(ctx, s, name).Scan(&value)
		if !errors.Is(err, sql.ErrNoRows) {
			return value, err
		}
	}
	return "", nil
}

// modeOf returns the mode in effect for a subject.
func modeOf(ctx context.Context, subject string, look func(ctx context.Context, args ...any) *sql.Row) (string, error) {
	all, err := settingOf(ctx, "", modeSetting, look)
	if err != nil || all == ReadOnlyOverride {
		return all, err
	}
	mode, err := settingOf(ctx, subject, modeSetting, look)
	if mode == "" {
		mode = ReadWrite
	}
	return mode, err
}

// MayChange returns the refusal that applying op would get because of the mode, or nil.
func (d *DB) MayChange(ctx context.Context, op *Op) error { return d.mayChange(ctx, op, d.look) }

func (d *DB) mayChange(ctx context.Context, op *Op, look func(ctx context.Context, args ...any) *sql.Row) error {
	if op.Type == OpSetMode || op.Type == OpDeleteMode {
		return nil
	}
	mode, err := modeOf(ctx, op.Subject, look)
	switch {
	case err != nil:
		return err
	case mode == ReadOnly || mode == ReadOnlyOverride:
		return errNotPermitted("Subject %s is in read-only mode", op.Subject)
	case op.Type == OpRegister && op.ID != 0 && mode != Import:
		return errNotPermitted("Subject %s is not in import mode: a schema may specify an id only in import mode", op.Subject)
	case op.Type == OpRegister && op.ID == 0 && mode == Import:
		return errNotPermitted("Subject %s is in import mode: the schema must specify its id", op.Subject)
	}
	return nil
}

func (d *DB) changeMode(ctx context.Context, op *Op) (Result, error) {
	var before string
	err := d.stmts.setting.QueryRowContext(ctx, op.Subject, modeSetting).Scan(&before)
	if err != nil && !errors.Is(err, sql.ErrNoRows) {
		return Result{}, err
	}
	if op.Type == OpDeleteMode {
		if before == "" && op.Subject != "" {
			return Result{}, errNoMode(op.Subject)
		}
		_, err := d.unsetAll(ctx, op.Subject, true)
		return Result{Level: before}, err
	}
	if !slices.Contains(Modes, op.Mode) {
		return Result{}, refuse(42204, "Invalid mode %s", op.Mode)
	}
	if op.Mode == Import && before != Import && !op.Force {
		var live int
		if err := d.stmts.liveUnder.QueryRowContext(ctx, op.Subject).Scan(&live); err != nil {
			return Result{}, err
		}
		if live > 0 {
			return Result{}, errNotPermitted("Cannot import since found existing subjects: %d versions exist. Set force=true to import anyway", live)
		}
	}
	_, err = d.stmts.set.ExecContext(ctx, op.Subject, modeSetting, op.Mode)
	d.modes = true
	return Result{Level: op.Mode}, err
}

// setAll changes configuration settings.
func (d *DB) setAll(ctx context.Context, op *Op) error {
	if _, ok := op.Settings[modeSetting]; ok {
		return refuse(42204, "The mode cannot be set as part of a configuration")
	}
	for name, value := range op.Settings {
		var err error
		if value == "" {
			_, err = d.stmts.unset.ExecContext(ctx, op.Subject, name)
		} else {
			_, err = d.stmts.set.ExecContext(ctx, op.Subject, name, value)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// unsetAll removes a subject's mode, or all of its other settings.
func (d *DB) unsetAll(ctx context.Context, subject string, mode bool) (had bool, err error) {
	if d.version < settingsVersion {
		return false, nil
	}
	r, err := d.stmts.unsetAll.ExecContext(ctx, subject, mode)
	if err != nil {
		return false, err
	}
	n, err := r.RowsAffected()
	return n > 0, err
}
