package state

import (
	"context"
	"crypto/sha256"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Record is a record of the journal.
type Record struct {
	Offset int64
	Epoch  int32
	Value  []byte
}

// ErrOrder means that a record is not after the last applied one.
var ErrOrder = errors.New("the record's offset is not after the last applied offset")

// statements holds the writer's prepared statements.
type statements struct {
	all []*sql.Stmt

	position, findSchema, counter, addSchema, addRef, dropSchema, dropRefs *sql.Stmt
	subject, nextVersion, addVersion, version, ofSchema                    *sql.Stmt
	latest, versions, softDelete, dropVersion, used, referenced            *sql.Stmt
	config, setConfig, dropConfig                                          *sql.Stmt
	setting, set, unset, unsetAll, thisVersion, liveUnder, hashOf          *sql.Stmt // prepared only from settingsVersion on
}

func (s *statements) prepare(ctx context.Context, c *sql.Conn, version int) error {
	type statement struct {
		to   **sql.Stmt
		text string
	}
	all := []statement{
		{&s.position, `UPDATE position SET off = ?, epoch = ?`},
		{&s.findSchema, `SELECT id FROM schemas WHERE hash = ?`},
		{&s.counter, `UPDATE counters SET value = ? WHERE name = 'schema'`},
		{&s.addSchema, `INSERT INTO schemas VALUES (?, ?, ?, ?, ?)`},
		{&s.addRef, `INSERT OR IGNORE INTO refs VALUES (?, ?, ?)`},
		{&s.dropSchema, `DELETE FROM schemas WHERE id = ?`},
		{&s.dropRefs, `DELETE FROM refs WHERE schema = ?`},
		{&s.subject, `SELECT next FROM subjects WHERE name = ?`},
		{&s.nextVersion, `INSERT INTO subjects VALUES (?, 2) ON CONFLICT (name) DO UPDATE SET next = next + 1 RETURNING next - 1`},
		{&s.addVersion, `INSERT INTO versions VALUES (?, ?, ?, 0)`},
		{&s.version, `SELECT schema, deleted FROM versions WHERE subject = ? AND version = ?`},
		{&s.ofSchema, `SELECT version, deleted FROM versions WHERE subject = ? AND schema = ? ORDER BY version DESC LIMIT 1`},
		{&s.latest, `SELECT version FROM versions WHERE subject = ? AND deleted = 0 ORDER BY version DESC LIMIT 1`},
		{&s.versions, `SELECT version, schema, deleted FROM versions WHERE subject = ? ORDER BY version`},
		{&s.softDelete, `UPDATE versions SET deleted = 1 WHERE subject = ? AND version = ?`},
		{&s.dropVersion, `DELETE FROM versions WHERE subject = ? AND version = ?`},
		{&s.used, `SELECT count(*) FROM versions WHERE schema = ?`},
		{&s.referenced, `SELECT count(*) FROM refs WHERE subject = ? AND version = ?`},
		{&s.config, `SELECT level FROM config WHERE subject = ?`},
		{&s.setConfig, `INSERT OR REPLACE INTO config VALUES (?, ?)`},
		{&s.dropConfig, `DELETE FROM config WHERE subject = ?`},
	}
	if version >= settingsVersion {
		all = append(all, []statement{
			{&s.setting, `SELECT value FROM settings WHERE subject = ? AND name = ?`},
			{&s.set, `INSERT OR REPLACE INTO settings VALUES (?, ?, ?)`},
			{&s.unset, `DELETE FROM settings WHERE subject = ? AND name = ?`},
			{&s.unsetAll, `DELETE FROM settings WHERE subject = ? AND (name = 'mode') = ?`},
			{&s.thisVersion, `INSERT INTO subjects VALUES (?1, ?2 + 1) ON CONFLICT (name) DO UPDATE SET next = max(next, ?2 + 1)`},
			{&s.hashOf, `SELECT hash FROM schemas WHERE id = ?`},
			{&s.liveUnder, `SELECT count(*) FROM versions WHERE deleted = 0 AND (subject = ?1 OR ?1 = '')`},
		}...)
	}
	for _, p := range all {
		stmt, err := c.PrepareContext(ctx, p.text)
		if err != nil {
			return err
		}
		*p.to = stmt
		s.all = append(s.all, stmt)
	}
	return nil
}

// close closes the statements. An open one would keep the file open.
func (s *statements) close() (err error) {
	for _, stmt := range s.all {
		err = errors.Join(err, stmt.Close())
	}
	return err
}

// Apply applies records in journal order, and returns a result for each. The changes and the new position are
// written atomically. A refused record also advances the position, since every instance refuses it. Errors are
// ErrUnknownOp, ErrOrder and I/O errors. The records that have results were applied even then.
func (d *DB) Apply(ctx context.Context, records []Record) (results []Result, err error) {
	return d.ApplyDecoded(ctx, records, make([]*Op, len(records)))
}

// ApplyDecoded is like Apply, with ops holding the results of [DecodeOp], or nil for records that are not decoded
// yet.
func (d *DB) ApplyDecoded(ctx context.Context, records []Record, ops []*Op) (results []Result, err error) {
	if len(records) == 0 {
		return nil, nil
	}
	// Making a statement cancellable costs as much as running it. Statements are short, so ctx is checked only
	// between records.
	running := ctx
	ctx = context.WithoutCancel(ctx)
	if _, err := d.conn.ExecContext(ctx, `BEGIN IMMEDIATE`); err != nil {
		return nil, err
	}
	rollback := func(err error) ([]Result, error) {
		_, e := d.conn.ExecContext(context.WithoutCancel(ctx), `ROLLBACK`)
		if e != nil && strings.Contains(e.Error(), "no transaction is active") {
			e = nil // SQLite has already rolled back, as it does when the disk is full
		}
		return nil, errors.Join(fmt.Errorf("write %s: %w", d.path, err), e, d.loadCached(context.WithoutCancel(ctx)))
	}
	var last int64
	if err := d.conn.QueryRowContext(ctx, `SELECT off FROM position`).Scan(&last); err != nil {
		return rollback(err)
	}
	var unknown error
	applied, vocabulary := 0, d.vocabulary
	for i, r := range records {
		if err := running.Err(); err != nil {
			return rollback(err)
		}
		if r.Offset <= last {
			return rollback(fmt.Errorf("offset %d after %d: %w", r.Offset, last, ErrOrder))
		}
		op := ops[i]
		if op == nil {
			op, err = DecodeOp(r.Value)
		}
		if err == nil && op.Vocabulary > 1 && d.version < settingsVersion {
			err = fmt.Errorf("%w: schema version %d cannot store its data", ErrUnknownOp, d.version)
		}
		if err != nil {
			unknown = fmt.Errorf("record at offset %d: %w", r.Offset, err)
			break
		}
		result, err := d.apply(ctx, op)
		if refusal := (*Refusal)(nil); errors.As(err, &refusal) {
			result = Result{Refused: refusal}
		} else if err != nil {
			return rollback(fmt.Errorf("record at offset %d: %w", r.Offset, err))
		}
		results = append(results, result)
		last = r.Offset
		applied++
		vocabulary = max(vocabulary, op.Vocabulary)
	}
	if applied > 0 {
		r := records[applied-1]
		if _, err := d.stmts.position.ExecContext(ctx, r.Offset, r.Epoch); err != nil {
			return rollback(err)
		}
	}
	if _, err := d.stmts.counter.ExecContext(ctx, d.nextID); err != nil {
		return rollback(err)
	}
	if vocabulary > d.vocabulary {
		if _, err := d.conn.ExecContext(ctx, `INSERT OR REPLACE INTO meta VALUES ('vocabulary', ?)`, strconv.Itoa(vocabulary)); err != nil {
			return rollback(err)
		}
	}
	if _, err := d.conn.ExecContext(ctx, `COMMIT`); err != nil {
		return rollback(err)
	}
	d.vocabulary = vocabulary
	return results, unknown
}

// apply executes an operation. If it returns a [*Refusal], nothing has changed.
func (d *DB) apply(ctx context.Context, op *Op) (Result, error) {
	if op.Type == OpSkipIDs { // in any mode
		d.nextID = max(d.nextID, op.NextID)
		return Result{}, nil
	}
	if d.modes || op.ID != 0 {
		if err := d.mayChange(ctx, op, d.stmts.setting.QueryRowContext); err != nil {
			return Result{}, err
		}
	}
	switch op.Type {
	case OpSetMode, OpDeleteMode:
		return d.changeMode(ctx, op)
	case OpRegister:
		return d.register(ctx, op)
	case OpDeleteVersion:
		return d.deleteVersion(ctx, op)
	case OpDeleteSubject:
		return d.deleteSubject(ctx, op)
	case OpSetConfig:
		if !slices.Contains(Levels, op.Level) && (op.Level != "" || len(op.Settings) == 0) {
			return Result{}, refuse(42203, "Invalid compatibility level %s", op.Level)
		}
		if err := d.setAll(ctx, op); err != nil || op.Level == "" {
			return Result{}, err
		}
		_, err := d.stmts.setConfig.ExecContext(ctx, op.Subject, op.Level)
		return Result{Level: op.Level}, err
	case OpDeleteConfig:
		had, err := d.unsetAll(ctx, op.Subject, false)
		if err != nil {
			return Result{}, err
		}
		var level string
		switch err := d.stmts.config.QueryRowContext(ctx, op.Subject).Scan(&level); {
		case errors.Is(err, sql.ErrNoRows) && op.Subject != "" && !had:
			return Result{}, errNoConfig(op.Subject)
		case errors.Is(err, sql.ErrNoRows):
			return Result{Level: DefaultLevel}, nil
		case err != nil:
			return Result{}, err
		}
		_, err = d.stmts.dropConfig.ExecContext(ctx, op.Subject)
		return Result{Level: level}, err
	}
	return Result{}, fmt.Errorf("%w: %q", ErrUnknownOp, op.Type)
}

// hashOf returns the hash that identifies a schema.
func hashOf(schemaType, text, refs string) []byte {
	h := sha256.New()
	fmt.Fprintf(h, "%d %d ", len(schemaType), len(text))
	h.Write([]byte(schemaType))
	h.Write([]byte(text))
	h.Write([]byte(refs))
	return h.Sum(nil)
}

// extras holds a schema's references, metadata and rules.
type extras struct {
	References []Reference     `json:"references,omitempty"`
	Metadata   json.RawMessage `json:"metadata,omitempty"`
	RuleSet    json.RawMessage `json:"ruleSet,omitempty"`
}

// encodeExtras returns the stored form of a schema's references, metadata and rules. It is a plain list if there
// are only references.
func encodeExtras(refs []Reference, metadata, ruleSet string) (string, error) {
	if metadata != "" || ruleSet != "" {
		b, err := json.Marshal(extras{refs, json.RawMessage(metadata), json.RawMessage(ruleSet)})
		return string(b), err
	}
	if len(refs) == 0 {
		return "", nil
	}
	b, err := json.Marshal(refs)
	return string(b), err
}

func (d *DB) register(ctx context.Context, op *Op) (Result, error) {
	s := &d.stmts
	if op.extrasErr != nil {
		return Result{}, refuse(42201, "Invalid schema: metadata or ruleSet: %v", op.extrasErr)
	}
	if op.ID != 0 {
		return d.importSchema(ctx, op)
	}
	id := 0
	if err := s.findSchema.QueryRowContext(ctx, op.sum).Scan(&id); err != nil && !errors.Is(err, sql.ErrNoRows) {
		return Result{}, err
	}
	if id != 0 {
		var version int
		var deleted bool
		err := s.ofSchema.QueryRowContext(ctx, op.Subject, id).Scan(&version, &deleted)
		if err == nil && !deleted {
			return Result{ID: id, Version: version}, nil
		}
		if err != nil && !errors.Is(err, sql.ErrNoRows) {
			return Result{}, err
		}
	}
	if err := d.checkReferences(ctx, op.References); err != nil {
		return Result{}, err
	}
	if op.Level != "" {
		if err := d.checkUnchanged(ctx, op); err != nil {
			return Result{}, err
		}
	}
	if id == 0 {
		// Use a counter, not the largest existing id, which would be reused after a deletion.
		id = d.nextID
		if err := d.add(ctx, id, op, op.sum); err != nil {
			return Result{}, err
		}
	}
	var version int
	if err := s.nextVersion.QueryRowContext(ctx, op.Subject).Scan(&version); err != nil {
		return Result{}, err
	}
	_, err := s.addVersion.ExecContext(ctx, op.Subject, version, id)
	return Result{ID: id, Version: version}, err
}

// checkReferences rejects references to missing versions.
func (d *DB) checkReferences(ctx context.Context, refs []Reference) error {
	for _, r := range refs {
		_, deleted, err := d.findVersion(ctx, r.Subject, r.Version)
		if err != nil {
			return err
		}
		if deleted {
			return errBadReference(r)
		}
	}
	return nil
}

// add stores a schema under an id, and advances the id counter past it.
func (d *DB) add(ctx context.Context, id int, op *Op, sum []byte) error {
	if _, err := d.stmts.addSchema.ExecContext(ctx, id, sum, op.SchemaType, op.Schema, op.extras); err != nil {
		return err
	}
	d.nextID = max(d.nextID, id+1)
	for _, r := range op.References {
		if _, err := d.stmts.addRef.ExecContext(ctx, id, r.Subject, r.Version); err != nil {
			return err
		}
	}
	return nil
}

// checkUnchanged rejects a registration whose compatibility check is out of date.
func (d *DB) checkUnchanged(ctx context.Context, op *Op) error {
	latest, err := d.latestVersion(ctx, op.Subject)
	if err != nil {
		return err
	}
	level, err := d.levelOf(ctx, op.Subject)
	if err != nil {
		return err
	}
	if latest != op.Checked || level != op.Level {
		return refuse(CodeChanged, "Subject '%s' was changed while the schema was checked", op.Subject)
	}
	return nil
}

// latestVersion returns a subject's latest version that is not deleted, or 0.
func (d *DB) latestVersion(ctx context.Context, subject string) (version int, err error) {
	err = d.stmts.latest.QueryRowContext(ctx, subject).Scan(&version)
	if errors.Is(err, sql.ErrNoRows) {
		return 0, nil
	}
	return version, err
}

// levelOf returns the compatibility level in effect for a subject.
func (d *DB) levelOf(ctx context.Context, subject string) (level string, err error) {
	for _, name := range []string{subject, ""} {
		err = d.stmts.config.QueryRowContext(ctx, name).Scan(&level)
		if !errors.Is(err, sql.ErrNoRows) {
			return level, err
		}
	}
	return DefaultLevel, nil
}

// findVersion returns the schema of a version. deleted is also set if there is no such version.
func (d *DB) findVersion(ctx context.Context, subject string, version int) (schema int, deleted bool, err error) {
	err = d.stmts.version.QueryRowContext(ctx, subject, version).Scan(&schema, &deleted)
	if errors.Is(err, sql.ErrNoRows) {
		return 0, true, nil
	}
	return schema, deleted, err
}
