package state

import (
	"bytes"
	"context"
	"database/sql"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
)

// Schema is a stored schema, as readers see it.
type Schema struct {
	Subject    string
	Version    int
	ID         int
	Type       string
	Text       string
	References []Reference
	// Metadata and RuleSet are JSON, nil if there is none.
	Metadata, RuleSet json.RawMessage
	Deleted           bool
}

// GUID returns an id that is equal for equal schemas, in any instance of this registry.
func (s *Schema) GUID() (string, error) {
	text, err := encodeExtras(s.References, string(s.Metadata), string(s.RuleSet))
	h := hashOf(s.Type, s.Text, text)
	return fmt.Sprintf("%x-%x-%x-%x-%x", h[:4], h[4:6], h[6:8], h[8:10], h[10:16]), err
}

// SchemaByGUID is the inverse of [Schema.GUID]. It returns a [*Refusal] if there is no such schema.
func (d *DB) SchemaByGUID(ctx context.Context, guid string) (Schema, error) {
	var id int
	first, err := hex.DecodeString(strings.ReplaceAll(guid, "-", ""))
	if err == nil && len(first) == 16 {
		err = d.read.QueryRowContext(ctx, `SELECT id FROM schemas WHERE hash >= ? AND hash <= ?`, first, append(bytes.Clone(first), bytes.Repeat([]byte{255}, 16)...)).Scan(&id)
		if err != nil && !errors.Is(err, sql.ErrNoRows) {
			return Schema{}, err
		}
	}
	if id == 0 {
		return Schema{}, refuse(40403, "Schema %s not found", guid)
	}
	return d.SchemaByID(ctx, id)
}

// Subjects returns the sorted subjects that have a prefix and a live version. With deleted, it includes those whose
// versions are all deleted.
func (d *DB) Subjects(ctx context.Context, prefix string, deleted bool) ([]string, error) {
	names, err := list[string](ctx, d.read, `SELECT DISTINCT subject FROM versions WHERE deleted <= ? ORDER BY subject`, deleted)
	if prefix == "" || err != nil {
		return names, err
	}
	kept := []string{}
	for _, n := range names {
		if strings.HasPrefix(n, prefix) {
			kept = append(kept, n)
		}
	}
	return kept, nil
}

// Versions returns a subject's versions, or a [*Refusal] if it has none.
func (d *DB) Versions(ctx context.Context, subject string, deleted bool) ([]int, error) {
	versions, err := list[int](ctx, d.read, `SELECT version FROM versions WHERE subject = ? AND deleted <= ? ORDER BY version`, subject, deleted)
	if err == nil && len(versions) == 0 {
		return nil, errSubjectNotFound(subject)
	}
	return versions, err
}

// DeletedSubjects returns the subjects with a prefix whose versions are all deleted.
func (d *DB) DeletedSubjects(ctx context.Context, prefix string) ([]string, error) {
	return list[string](ctx, d.read, `SELECT subject FROM versions WHERE substr(subject, 1, length(?)) = ? GROUP BY subject HAVING min(deleted) = 1 ORDER BY subject`, prefix, prefix)
}

// DeletedVersions returns a subject's deleted versions, or a [*Refusal] if it has none.
func (d *DB) DeletedVersions(ctx context.Context, subject string) ([]int, error) {
	if _, err := d.Versions(ctx, subject, true); err != nil {
		return nil, err
	}
	return list[int](ctx, d.read, `SELECT version FROM versions WHERE subject = ? AND deleted = 1 ORDER BY version`, subject)
}

// Version returns a version of a subject, or a [*Refusal] if there is none. Version 0 is the latest.
func (d *DB) Version(ctx context.Context, subject string, version int, deleted bool) (Schema, error) {
	s := Schema{Subject: subject}
	var refs string
	err := d.read.QueryRowContext(ctx, `SELECT v.version, v.deleted, s.id, s.type, s.text, s.refs FROM versions v JOIN schemas s ON s.id = v.schema
		WHERE v.subject = ? AND (v.version = ? OR ? = 0) AND v.deleted <= ? ORDER BY v.version DESC LIMIT 1`, subject, version, version, deleted).
		Scan(&s.Version, &s.Deleted, &s.ID, &s.Type, &s.Text, &refs)
	if errors.Is(err, sql.ErrNoRows) {
		if _, err := d.Versions(ctx, subject, deleted); err != nil {
			return s, err
		}
		return s, errVersionNotFound(version)
	}
	if err != nil {
		return s, err
	}
	return s, s.decodeExtras(refs)
}

// Schemas returns all versions of a subject in order or, if subject is "", of all subjects with a prefix.
func (d *DB) Schemas(ctx context.Context, subject, prefix string, deleted bool) (all []Schema, err error) {
	rows, err := d.read.QueryContext(ctx, `SELECT v.subject, v.version, v.deleted, s.id, s.type, s.text, s.refs FROM versions v JOIN schemas s ON s.id = v.schema
		WHERE (v.subject = ?1 OR ?1 = '' AND substr(v.subject, 1, length(?2)) = ?2) AND v.deleted <= ?3 ORDER BY v.subject, v.version`, subject, prefix, deleted)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	for rows.Next() {
		var s Schema
		var refs string
		if err := rows.Scan(&s.Subject, &s.Version, &s.Deleted, &s.ID, &s.Type, &s.Text, &refs); err != nil {
			return nil, err
		}
		if err := s.decodeExtras(refs); err != nil {
			return nil, err
		}
		all = append(all, s)
	}
	return all, rows.Err()
}

// Knows reports whether a schema with exactly this text, references, metadata and rules has an id.
func (d *DB) Knows(ctx context.Context, s Schema) (bool, error) {
	text, err := encodeExtras(s.References, string(s.Metadata), string(s.RuleSet))
	if err != nil {
		return false, err
	}
	var n int
	err = d.read.QueryRowContext(ctx, `SELECT count(*) FROM schemas WHERE hash = ?`, hashOf(s.Type, s.Text, text)).Scan(&n)
	return n > 0, err
}

// MaxID returns the greatest id assigned so far.
func (d *DB) MaxID(ctx context.Context) (id int, err error) {
	err = d.read.QueryRowContext(ctx, `SELECT value - 1 FROM counters WHERE name = 'schema'`).Scan(&id)
	return id, err
}

// look queries a setting.
func (d *DB) look(ctx context.Context, args ...any) *sql.Row {
	return d.read.QueryRowContext(ctx, `SELECT value FROM settings WHERE subject = ? AND name = ?`, args...)
}

// Setting returns the setting in effect for a subject, or "".
func (d *DB) Setting(ctx context.Context, subject, name string) (string, error) {
	return settingOf(ctx, subject, name, d.look)
}

// Settings returns a subject's own settings, without its mode.
func (d *DB) Settings(ctx context.Context, subject string) (map[string]string, error) {
	rows, err := d.read.QueryContext(ctx, `SELECT name, value FROM settings WHERE subject = ? AND name <> 'mode'`, subject)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	all := map[string]string{}
	for rows.Next() {
		var name, value string
		if err := rows.Scan(&name, &value); err != nil {
			return nil, err
		}
		all[name] = value
	}
	return all, rows.Err()
}

// Mode returns a subject's mode, or the global one for "". Without orDefault, a subject with no mode gets a
// [*Refusal].
func (d *DB) Mode(ctx context.Context, subject string, orDefault bool) (string, error) {
	if subject != "" && !orDefault {
		var mode string
		err := d.look(ctx, subject, modeSetting).Scan(&mode)
		if errors.Is(err, sql.ErrNoRows) {
			err = errNoMode(subject)
		}
		return mode, err
	}
	return modeOf(ctx, subject, d.look)
}

// SchemaByID returns the schema with an id, or a [*Refusal] if there is none.
func (d *DB) SchemaByID(ctx context.Context, id int) (Schema, error) {
	s := Schema{ID: id}
	var refs string
	err := d.read.QueryRowContext(ctx, `SELECT type, text, refs FROM schemas WHERE id = ?`, id).Scan(&s.Type, &s.Text, &refs)
	if errors.Is(err, sql.ErrNoRows) {
		return s, errSchemaNotFound(id)
	}
	if err != nil {
		return s, err
	}
	return s, s.decodeExtras(refs)
}

// Uses returns the subjects and versions that use a schema, or a [*Refusal] if the id is unknown.
func (d *DB) Uses(ctx context.Context, id int, deleted bool) ([]Schema, error) {
	if _, err := d.SchemaByID(ctx, id); err != nil {
		return nil, err
	}
	rows, err := d.read.QueryContext(ctx, `SELECT subject, version FROM versions WHERE schema = ? AND deleted <= ? ORDER BY subject, version`, id, deleted)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	all := []Schema{}
	for rows.Next() {
		s := Schema{ID: id}
		if err := rows.Scan(&s.Subject, &s.Version); err != nil {
			return nil, err
		}
		all = append(all, s)
	}
	return all, rows.Err()
}

// Referrers returns the ids of the schemas that refer to a version.
func (d *DB) Referrers(ctx context.Context, subject string, version int) ([]int, error) {
	return list[int](ctx, d.read, `SELECT schema FROM refs WHERE subject = ? AND version = ? ORDER BY schema`, subject, version)
}

const liveReferrers = `SELECT schema FROM refs r WHERE subject = ? AND version = ?
	AND EXISTS (SELECT 1 FROM versions v WHERE v.schema = r.schema AND v.deleted = 0) ORDER BY schema`

// LiveReferrers returns those of [DB.Referrers] that have a live version.
func (d *DB) LiveReferrers(ctx context.Context, subject string, version int) ([]int, error) {
	return list[int](ctx, d.read, liveReferrers, subject, version)
}

// Level returns a subject's compatibility level, or the global one for "". Without orDefault, a subject with no
// level gets a [*Refusal].
func (d *DB) Level(ctx context.Context, subject string, orDefault bool) (level string, err error) {
	names := []string{subject}
	if orDefault && subject != "" {
		names = append(names, "")
	}
	for _, name := range names {
		err = d.read.QueryRowContext(ctx, `SELECT level FROM config WHERE subject = ?`, name).Scan(&level)
		if !errors.Is(err, sql.ErrNoRows) {
			return level, err
		}
	}
	if subject != "" && !orDefault {
		return "", errNoConfig(subject)
	}
	return DefaultLevel, nil
}

// decodeExtras is the inverse of encodeExtras.
func (s *Schema) decodeExtras(text string) error {
	if !strings.HasPrefix(text, "{") {
		if text == "" {
			return nil
		}
		return json.Unmarshal([]byte(text), &s.References)
	}
	var beside extras
	err := json.Unmarshal([]byte(text), &beside)
	s.References, s.Metadata, s.RuleSet = beside.References, beside.Metadata, beside.RuleSet
	return err
}

func list[T any](ctx context.Context, q querier, query string, args ...any) ([]T, error) {
	rows, err := q.QueryContext(ctx, query, args...)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	all := []T{}
	for rows.Next() {
		var v T
		if err := rows.Scan(&v); err != nil {
			return nil, err
		}
		all = append(all, v)
	}
	return all, rows.Err()
}
