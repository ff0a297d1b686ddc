package state

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/impl/registry/internal/pace"
	"github.com/stretchr/testify/require"
)

// journal holds the records that a test appended.
type journal struct {
	t       *testing.T
	records []Record
}

func (j *journal) add(op Op) Record {
	j.t.Helper()
	b, err := op.Encode()
	require.NoError(j.t, err)
	r := Record{Offset: int64(3 * len(j.records)), Epoch: 1, Value: b} // offsets have gaps
	j.records = append(j.records, r)
	return r
}

func open(t *testing.T, dir string) *DB {
	t.Helper()
	d, err := Open(context.Background(), filepath.Join(dir, "db"), 0)
	require.NoError(t, err)
	t.Cleanup(func() { d.Close() })
	return d
}

func (j *journal) do(d *DB, op Op) Result {
	j.t.Helper()
	results, err := d.Apply(context.Background(), []Record{j.add(op)})
	require.NoError(j.t, err)
	return results[0]
}

func register(subject, text string) Op {
	return Op{Type: OpRegister, Subject: subject, SchemaType: "AVRO", Schema: text}
}

func TestOperations(t *testing.T) {
	ctx := context.Background()
	d, j := open(t, t.TempDir()), &journal{t: t}
	require.NoError(t, d.Begin(ctx, "j1"))
	require.Error(t, d.Begin(ctx, "j2"))
	require.Equal(t, Result{ID: 1, Version: 1}, j.do(d, register("a", `"int"`)))
	require.Equal(t, Result{ID: 1, Version: 1}, j.do(d, register("a", `"int"`)), "the same again is the same")
	require.Equal(t, Result{ID: 1, Version: 1}, j.do(d, register("b", `"int"`)), "a schema has one id everywhere")
	require.Equal(t, Result{ID: 2, Version: 2}, j.do(d, register("a", `"long"`)))
	ref := register("c", `"d"`)
	ref.References = []Reference{{Name: "x", Subject: "a", Version: 2}}
	require.Equal(t, Result{ID: 3, Version: 1}, j.do(d, ref))
	ref.Schema, ref.References = `"e"`, []Reference{{Name: "x", Subject: "a", Version: 9}}
	require.Equal(t, 42201, j.do(d, ref).Refused.Code)

	require.Equal(t, 42206, j.do(d, Op{Type: OpDeleteVersion, Subject: "a", Version: 2}).Refused.Code)
	require.Equal(t, 40402, j.do(d, Op{Type: OpDeleteVersion, Subject: "a", Version: 7}).Refused.Code)
	require.Equal(t, 40407, j.do(d, Op{Type: OpDeleteVersion, Subject: "c", Version: 1, Permanent: true}).Refused.Code)
	require.Equal(t, Result{Version: 1}, j.do(d, Op{Type: OpDeleteVersion, Subject: "c", Version: 1}))
	require.Equal(t, 40406, j.do(d, Op{Type: OpDeleteVersion, Subject: "c", Version: 1}).Refused.Code)
	require.Equal(t, Result{Version: 1}, j.do(d, Op{Type: OpDeleteVersion, Subject: "c", Version: 1, Permanent: true}))
	require.Equal(t, Result{ID: 4, Version: 2}, j.do(d, register("c", `"f"`)), "neither id nor version is given twice")
	require.Equal(t, Result{Versions: []int{1, 2}}, j.do(d, Op{Type: OpDeleteSubject, Subject: "a"}))
	require.Equal(t, 40404, j.do(d, Op{Type: OpDeleteSubject, Subject: "a"}).Refused.Code)
	require.Equal(t, 40405, j.do(d, Op{Type: OpDeleteSubject, Subject: "b", Permanent: true}).Refused.Code)
	require.Equal(t, Result{Versions: []int{1, 2}}, j.do(d, Op{Type: OpDeleteSubject, Subject: "a", Permanent: true}))
	require.Equal(t, 40401, j.do(d, Op{Type: OpDeleteSubject, Subject: "a"}).Refused.Code)

	require.Equal(t, 42203, j.do(d, Op{Type: OpSetConfig, Subject: "b", Level: "X"}).Refused.Code)
	require.Equal(t, Result{Level: "FULL"}, j.do(d, Op{Type: OpSetConfig, Subject: "b", Level: "FULL"}))
	checked := register("b", `"g"`)
	checked.Level, checked.Checked = "BACKWARD", 1
	require.Equal(t, CodeChanged, j.do(d, checked).Refused.Code, "it was checked at another level")
	checked.Level = "FULL"
	require.Nil(t, j.do(d, checked).Refused)
	checked.Schema = `"h"`
	require.Equal(t, CodeChanged, j.do(d, checked).Refused.Code, "it was checked against an older version")
	require.Equal(t, Result{Level: "FULL"}, j.do(d, Op{Type: OpDeleteConfig, Subject: "b"}))
	require.Equal(t, 40408, j.do(d, Op{Type: OpDeleteConfig, Subject: "b"}).Refused.Code)

	subjects, err := d.Subjects(ctx, "", false)
	require.NoError(t, err)
	require.Equal(t, []string{"b", "c"}, subjects)
	s, err := d.Version(ctx, "c", 0, false)
	require.NoError(t, err)
	require.Equal(t, Schema{Subject: "c", Version: 2, ID: 4, Type: "AVRO", Text: `"f"`}, s)
	p, err := d.Position(ctx)
	require.NoError(t, err)
	require.Equal(t, Position{Journal: "j1", Offset: j.records[len(j.records)-1].Offset, Epoch: 1, Schema: SchemaVersion, Vocabulary: 1}, p)

	// The rows do not depend on how the records are grouped into transactions, or on when a copy is taken.
	want, err := d.Digest(ctx)
	require.NoError(t, err)
	for cut := 1; cut < len(j.records); cut += 3 {
		dir := t.TempDir()
		e := open(t, dir)
		require.NoError(t, e.Begin(ctx, "j1"))
		_, err := e.Apply(ctx, j.records[:cut])
		require.NoError(t, err)
		copied := filepath.Join(dir, "copy")
		require.NoError(t, e.CopyTo(ctx, copied, nil))
		img, err := Inspect(ctx, copied, true, nil)
		require.NoError(t, err)
		require.Equal(t, j.records[cut-1].Offset, img.Offset)
		c, err := Open(ctx, copied, 0)
		require.NoError(t, err)
		_, err = c.Apply(ctx, j.records[cut:])
		require.NoError(t, err)
		got, err := c.Digest(ctx)
		require.NoError(t, err)
		require.Equal(t, want, got, "cut at %d", cut)
		require.NoError(t, c.Close())
	}
}

// between is a context that calls a function from Err, which a copy calls after each step.
type between struct {
	context.Context
	call func()
}

func (b between) Err() error {
	b.call()
	return b.Context.Err()
}

// A copy is a consistent snapshot, even with writes between any two of its steps, and also when it is throttled.
func TestCopyDuringWrites(t *testing.T) {
	ctx := context.Background()
	dir := t.TempDir()
	d, j := open(t, dir), &journal{t: t}
	for i := range 300 {
		j.do(d, register(fmt.Sprint("s", i%20), strings.Repeat("x", 2000)+fmt.Sprint(i)))
	}
	want, err := d.Digest(ctx)
	require.NoError(t, err)
	steps, last := 0, j.records[len(j.records)-1].Offset
	copied := filepath.Join(dir, "copy")
	require.NoError(t, d.CopyTo(between{ctx, func() {
		if steps++; steps < 50 { // bounded, so that a copy that restarts after each write also ends
			j.do(d, register("other", fmt.Sprint("y", steps)))
		}
	}}, copied, nil))
	require.Greater(t, steps, 3)
	for _, p := range []*pace.Pacer{nil, pace.New(0.9)} {
		img, err := Inspect(ctx, copied, true, p)
		require.NoError(t, err)
		require.Equal(t, last, img.Offset)
		require.Equal(t, want, img.Digest)
	}
	require.ErrorIs(t, d.CopyTo(ctx, copied, nil), os.ErrExist)
	// A damaged file is also reported when reads are throttled.
	b, err := os.ReadFile(copied)
	require.NoError(t, err)
	clear(b[8192:12288])
	require.NoError(t, os.WriteFile(copied, b, 0o644))
	_, err = Inspect(ctx, copied, false, pace.New(0.9))
	require.Error(t, err)
	_, err = Inspect(ctx, filepath.Join(dir, "none"), false, pace.New(0.9))
	require.ErrorIs(t, err, os.ErrNotExist)
	canceled, cancel := context.WithCancel(ctx)
	cancel()
	require.ErrorIs(t, d.CopyTo(canceled, filepath.Join(dir, "other"), nil), context.Canceled)
}

// A copy that would leave no room for the database itself does not start.
func TestNoRoom(t *testing.T) {
	ctx := context.Background()
	dir := t.TempDir()
	d, j := open(t, dir), &journal{t: t}
	j.do(d, register("a", "x"))
	there, err := free(dir)
	require.NoError(t, err)
	require.Positive(t, there)
	d.free = func(string) (int64, error) { return spare, nil }
	copied := filepath.Join(dir, "copy")
	require.ErrorIs(t, d.CopyTo(ctx, copied, nil), ErrNoRoom)
	require.NoFileExists(t, copied)
	d.free = func(string) (int64, error) { return 2 * spare, nil }
	require.NoError(t, d.CopyTo(ctx, copied, nil))
}

// An unknown record blocks all later records, and no earlier ones.
func TestUnknownOperation(t *testing.T) {
	ctx := context.Background()
	d, j := open(t, t.TempDir()), &journal{t: t}
	for _, value := range []string{`{"v":5,"type":"register"}`, `{"v":1,"type":"set-mode"}`, `{"v":1,"type":"what"}`, `x`, `{}`} {
		results, err := d.Apply(ctx, []Record{j.add(register("a", value)), {Offset: j.records[len(j.records)-1].Offset + 1, Value: []byte(value)}})
		require.ErrorIs(t, err, ErrUnknownOp)
		require.Len(t, results, 1)
		p, err := d.Position(ctx)
		require.NoError(t, err)
		require.Equal(t, j.records[len(j.records)-1].Offset, p.Offset)
	}
	_, err := d.Apply(ctx, j.records[:1])
	require.ErrorIs(t, err, ErrOrder)
}

// An older layout is migrated and keeps its rows. A newer layout is rejected.
func TestMigrate(t *testing.T) {
	ctx := context.Background()
	path := filepath.Join(t.TempDir(), "db")
	d, err := Open(ctx, path, 1)
	require.NoError(t, err)
	(&journal{t: t}).do(d, register("a", "x"))
	before, err := d.Digest(ctx)
	require.NoError(t, err)
	require.NoError(t, d.Close())
	require.NoError(t, Migrate(ctx, path, 0)) // the new tables are empty
	img, err := Inspect(ctx, path, true, nil)
	require.NoError(t, err)
	require.Equal(t, SchemaVersion, img.Schema)
	require.Equal(t, before, img.Digest)
	_, err = Open(ctx, path, 1)
	require.ErrorIs(t, err, ErrNewer)
}

// An import keeps the ids, and overwrites nothing.
func TestImport(t *testing.T) {
	ctx := context.Background()
	d, j := open(t, t.TempDir()), &journal{t: t}
	with := func(subject, text string, id, version int) Op {
		op := register(subject, text)
		op.ID, op.Version = id, version
		return op
	}
	j.do(d, register("old", "x"))
	require.Equal(t, 42205, j.do(d, with("a", "a", 7, 0)).Refused.Code, "it is not in import mode")
	require.Equal(t, 42205, j.do(d, Op{Type: OpSetMode, Mode: Import}).Refused.Code, "there are schemas")
	require.Equal(t, 42204, j.do(d, Op{Type: OpSetMode, Mode: "X"}).Refused.Code)
	require.Equal(t, Result{Level: Import}, j.do(d, Op{Type: OpSetMode, Subject: "a", Mode: Import}))
	require.Equal(t, Result{ID: 7, Version: 3}, j.do(d, with("a", "a", 7, 3)))
	require.Equal(t, Result{ID: 7, Version: 3}, j.do(d, with("a", "a", 7, 3)), "again")
	require.Equal(t, Result{ID: 7, Version: 3}, j.do(d, with("a", "a", 7, 0)))
	require.Equal(t, Result{ID: 9, Version: 1}, j.do(d, with("a", "a", 9, 1)), "the same schema had two ids there")
	require.Equal(t, Result{ID: 5, Version: 4}, j.do(d, with("a", "b", 5, 0)))
	before, err := d.Schemas(ctx, "", "", true)
	require.NoError(t, err)
	for _, bad := range []Op{with("a", "b", 7, 0), with("a", "c", 11, 3), with("a", "c", 1, 9), register("a", "c")} {
		require.Equal(t, 42205, j.do(d, bad).Refused.Code)
	}
	after, err := d.Schemas(ctx, "", "", true)
	require.NoError(t, err)
	require.Len(t, after, 4)
	require.Equal(t, before, after)
	id, err := d.MaxID(ctx)
	require.NoError(t, err)
	require.Equal(t, 9, id)
	require.Equal(t, Result{Level: Import}, j.do(d, Op{Type: OpDeleteMode, Subject: "a"}))
	require.Equal(t, 40409, j.do(d, Op{Type: OpDeleteMode, Subject: "a"}).Refused.Code)
	require.Equal(t, Result{ID: 10, Version: 5}, j.do(d, register("a", "c")), "after all that came")

	// A read-only mode blocks changes, and a subject's own mode overrides the global one.
	j.do(d, Op{Type: OpSetMode, Mode: ReadOnly})
	require.Equal(t, 42205, j.do(d, register("a", "d")).Refused.Code)
	require.Equal(t, 42205, j.do(d, Op{Type: OpDeleteSubject, Subject: "a"}).Refused.Code)
	j.do(d, Op{Type: OpSetMode, Subject: "a", Mode: ReadWrite})
	require.Nil(t, j.do(d, register("a", "d")).Refused)
	j.do(d, Op{Type: OpSetMode, Mode: ReadOnlyOverride})
	require.Equal(t, 42205, j.do(d, register("a", "e")).Refused.Code)
}

// Different references, metadata or rules make a different schema, and are stored.
func TestExtras(t *testing.T) {
	ctx := context.Background()
	d, j := open(t, t.TempDir()), &journal{t: t}
	plain, ruled := register("a", "x"), register("a", "x")
	ruled.RuleSet, ruled.Metadata = `{"domainRules":[{"name":"e"}]}`, `{"properties":{"k":"v"}}`
	require.Equal(t, 1, j.do(d, plain).ID)
	require.Equal(t, Result{ID: 2, Version: 2}, j.do(d, ruled))
	require.Equal(t, 1, j.do(d, plain).ID)
	s, err := d.SchemaByID(ctx, 2)
	require.NoError(t, err)
	require.Equal(t, ruled.RuleSet, string(s.RuleSet))
	require.Equal(t, ruled.Metadata, string(s.Metadata))
	guid, err := s.GUID()
	require.NoError(t, err)
	same, err := d.SchemaByGUID(ctx, guid)
	require.NoError(t, err)
	require.Equal(t, s, same)
	_, err = d.SchemaByGUID(ctx, "x")
	require.Error(t, err)

	settings := Op{Type: OpSetConfig, Subject: "a", Settings: map[string]string{"normalize": "true"}}
	require.Nil(t, j.do(d, settings).Refused)
	value, err := d.Setting(ctx, "a", "normalize")
	require.NoError(t, err)
	require.Equal(t, "true", value)
	require.Nil(t, j.do(d, Op{Type: OpDeleteConfig, Subject: "a"}).Refused)
	require.Equal(t, 40408, j.do(d, Op{Type: OpDeleteConfig, Subject: "a"}).Refused.Code)
}

func BenchmarkApply(b *testing.B) {
	ctx := context.Background()
	d, err := Open(ctx, filepath.Join(b.TempDir(), "db"), 0)
	require.NoError(b, err)
	defer d.Close()
	for _, group := range []int{1, 100} {
		b.Run(fmt.Sprint(group), func(b *testing.B) {
			p, _ := d.Position(ctx)
			for i := 0; i < b.N; i += group {
				var rs []Record
				for k := range group {
					op := register(fmt.Sprint("s", p.Offset+int64(i+k)), strings.Repeat("x", 1000)+fmt.Sprint(p.Offset, i, k))
					v, _ := op.Encode()
					rs = append(rs, Record{Offset: p.Offset + 1 + int64(i+k), Value: v})
				}
				_, err := d.Apply(ctx, rs)
				require.NoError(b, err)
			}
		})
	}
}

// A deletion that was rejected because of references from deleted schemas is still rejected when its record is
// replayed.
func TestDeletedReferrers(t *testing.T) {
	d, j := open(t, t.TempDir()), &journal{t: t}
	require.NoError(t, d.Begin(t.Context(), "j"))
	ref := register("b", `"x"`)
	ref.References = []Reference{{Name: "x", Subject: "a", Version: 1}}
	past := Op{Type: OpDeleteVersion, Subject: "a", Version: 1, PastDeleted: true}
	j.do(d, register("a", `"int"`))
	j.do(d, ref)
	require.Equal(t, CodeReferenced, j.do(d, past).Refused.Code)
	require.Nil(t, j.do(d, Op{Type: OpDeleteSubject, Subject: "b"}).Refused)
	require.Equal(t, CodeReferenced, j.do(d, Op{Type: OpDeleteVersion, Subject: "a", Version: 1}).Refused.Code)
	require.Nil(t, j.do(d, past).Refused)
	past.Permanent = true
	require.Equal(t, CodeReferenced, j.do(d, past).Refused.Code)
	at, err := d.Position(t.Context())
	require.NoError(t, err)
	require.Equal(t, 3, at.Vocabulary, "older binaries would refuse what was done")
}
