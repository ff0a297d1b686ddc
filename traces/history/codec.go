package history

// This file encodes and decodes the lines of a history.

import (
	"math"
	"slices"

	"github.com/quorate/quorate/checker/linear"
	"github.com/quorate/quorate/traces/event/ndjson"
)

// Names used in history files.
var (
	outcomes      = [...]string{linear.Known: "ok", linear.Unknown: "unknown", linear.Failed: "fail"}
	keyValueKinds = [...]string{linear.Get: "get", linear.Put: "put", linear.Delete: "delete", linear.CompareAndSet: "compare-and-set"}
	registryKinds = [...]string{linear.Register: "register", linear.Latest: "latest", linear.ByID: "by-id", linear.DeleteVersions: "delete"}
)

func appendHeader(dst []byte, h *Header) []byte {
	dst = append(dst, `{"v":1,"type":"history","run":`...)
	dst = ndjson.AppendText(dst, h.Run)
	dst = ndjson.AppendText(append(dst, `,"clock":`...), h.Clock)
	if h.Start != 0 {
		dst = ndjson.AppendInt(dst, `,"start":`, h.Start)
	}
	return append(dst, '}')
}

func appendOp(dst []byte, op *Op) []byte {
	if op.Kind == linear.Append {
		dst = append(dst, `{"type":"append"`...)
	} else {
		dst = append(dst, `{"type":"read"`...)
	}
	dst = ndjson.AppendInt(dst, `,"client":`, int64(op.Client))
	dst = ndjson.AppendInt(dst, `,"call":`, op.Call)
	dst = ndjson.AppendInt(dst, `,"return":`, op.Return)
	dst = ndjson.AppendText(append(dst, `,"outcome":`...), outcomes[op.Outcome])
	if op.Kind == linear.Append || op.Outcome == linear.Known {
		dst = ndjson.AppendText(append(dst, `,"value":`...), op.Value)
	}
	if op.Outcome == linear.Known {
		dst = ndjson.AppendInt(dst, `,"offset":`, op.Offset)
	}
	return append(dst, '}')
}

func appendMark(dst []byte, m *Mark) []byte {
	dst = ndjson.AppendText(append(dst, `{"type":"mark","what":`...), m.What)
	dst = ndjson.AppendInt(dst, `,"from":`, m.From)
	dst = ndjson.AppendInt(dst, `,"to":`, m.To)
	if m.Note != "" {
		dst = ndjson.AppendText(append(dst, `,"note":`...), m.Note)
	}
	return append(dst, '}')
}

// line is one line of a history of a log or of objects. Its type selects the fields that apply.
type line struct {
	kind    string
	of      string // the object type of the history
	header  Header
	initial string
	mark    Mark
	op      Op // a log operation; other objects use only its client, times, outcome and value

	key, old, subject, schema, node, cluster string
	id, version                              int32
	set, permanent                           bool
	seen                                     uint32
}

// fields lists all fields that a line may have. shapes defines the fields of each line type.
var fields = ndjson.Object[line]{
	ndjson.May("type", func(s *ndjson.Scanner, l *line) {
		l.kind = string(s.Text())
		if l.of == ofLog && !slices.Contains([]string{"history", "append", "read", "mark"}, l.kind) && !s.Failed() {
			s.Fail("want history, append, read or mark, found %q", l.kind)
		}
	}),
	ndjson.May("v", func(s *ndjson.Scanner, _ *line) { s.Version(Version) }),
	ndjson.May("object", func(s *ndjson.Scanner, l *line) {
		l.of = string(s.Text())
		if !slices.Contains([]string{KeyValue, Registry, ClusterID}, l.of) && !s.Failed() {
			s.Fail("want %s, %s or %s, found %q", KeyValue, Registry, ClusterID, l.of)
		}
	}),
	ndjson.May("run", func(s *ndjson.Scanner, l *line) { l.header.Run = string(s.Text()) }),
	ndjson.May("clock", func(s *ndjson.Scanner, l *line) { l.header.Clock = string(s.Text()) }),
	ndjson.May("start", func(s *ndjson.Scanner, l *line) { l.header.Start = s.Int(0, math.MaxInt64/4) }),
	ndjson.May("initial", func(s *ndjson.Scanner, l *line) { l.initial = string(s.Text()) }),
	ndjson.May("client", func(s *ndjson.Scanner, l *line) { l.op.Client = s.Int32(0) }),
	ndjson.May("call", func(s *ndjson.Scanner, l *line) { l.op.Call = s.Natural() }),
	ndjson.May("return", func(s *ndjson.Scanner, l *line) { l.op.Return = s.Natural() }),
	ndjson.May("outcome", func(s *ndjson.Scanner, l *line) {
		text := string(s.Text())
		if o := slices.Index(outcomes[:], text); o >= 0 {
			l.op.Outcome = linear.Outcome(o)
		} else if !s.Failed() {
			s.Fail("want ok, unknown or fail, found %q", text)
		}
	}),
	ndjson.May("node", func(s *ndjson.Scanner, l *line) { l.node = string(s.Text()) }),
	ndjson.May("cluster", func(s *ndjson.Scanner, l *line) { l.cluster = string(s.Text()) }),
	ndjson.May("key", func(s *ndjson.Scanner, l *line) { l.key = string(s.Text()) }),
	ndjson.May("value", func(s *ndjson.Scanner, l *line) { l.op.Value = string(s.Text()) }),
	ndjson.May("offset", func(s *ndjson.Scanner, l *line) { l.op.Offset = s.Int(0, math.MaxInt64/4) }),
	ndjson.May("old", func(s *ndjson.Scanner, l *line) { l.old = string(s.Text()) }),
	ndjson.May("set", func(s *ndjson.Scanner, l *line) { l.set = s.Bool() }),
	ndjson.May("subject", func(s *ndjson.Scanner, l *line) { l.subject = string(s.Text()) }),
	ndjson.May("schema", func(s *ndjson.Scanner, l *line) { l.schema = string(s.Text()) }),
	ndjson.May("id", func(s *ndjson.Scanner, l *line) { l.id = s.Int32(1) }),
	ndjson.May("version", func(s *ndjson.Scanner, l *line) { l.version = s.Int32(1) }),
	ndjson.May("permanent", func(s *ndjson.Scanner, l *line) { l.permanent = s.Bool() }),
	ndjson.May("what", func(s *ndjson.Scanner, l *line) { l.mark.What = string(s.Text()) }),
	ndjson.May("from", func(s *ndjson.Scanner, l *line) { l.mark.From = s.Natural() }),
	ndjson.May("to", func(s *ndjson.Scanner, l *line) { l.mark.To = s.Natural() }),
	ndjson.May("note", func(s *ndjson.Scanner, l *line) { l.mark.Note = string(s.Text()) }),
}

func bitsOf(names ...string) (bits uint32) {
	for _, n := range names {
		bits |= 1 << slices.IndexFunc(fields, func(f ndjson.Field[line]) bool { return f.Name == n })
	}
	return bits
}

// shape lists the fields of a line type: required, required if the outcome is known, optional if it is known, and
// always optional.
type shape struct{ always, known, possibly, asked uint32 }

// ofLog is the object type of a history whose header does not name one.
const ofLog = "log"

var (
	operation = bitsOf("type", "client", "call", "return", "outcome")

	// shapes holds the shape of each operation, by object type.
	shapes = map[string]map[string]shape{
		ofLog: {
			"append": {always: operation | bitsOf("value"), known: bitsOf("offset")},
			"read":   {always: operation, known: bitsOf("offset", "value")},
		},
		KeyValue: {
			"get":             {always: operation | bitsOf("key"), possibly: bitsOf("value")},
			"put":             {always: operation | bitsOf("key", "value")},
			"delete":          {always: operation | bitsOf("key")},
			"compare-and-set": {always: operation | bitsOf("key", "value", "old"), known: bitsOf("set")},
		},
		Registry: {
			"register": {always: operation | bitsOf("subject", "schema"), known: bitsOf("id")},
			"latest":   {always: operation | bitsOf("subject"), possibly: latest},
			"by-id":    {always: operation | bitsOf("id"), possibly: bitsOf("schema")},
			"delete":   {always: operation | bitsOf("subject"), asked: bitsOf("version", "permanent")},
		},
		ClusterID: {
			"take": {always: operation | bitsOf("node", "cluster")},
			"know": {always: operation | bitsOf("node"), known: bitsOf("cluster")},
		},
	}
	latest       = bitsOf("schema", "id", "version") // these fields must all be present or all be absent
	logHeader    = shape{always: bitsOf("type", "v", "run", "clock"), asked: bitsOf("start")}
	objectHeader = shape{always: bitsOf("type", "v", "object", "run", "clock"), asked: bitsOf("initial")}
	markShape    = shape{always: bitsOf("type", "what", "from", "to"), asked: bitsOf("note")}
)

func (l *line) has(name string) bool { return l.seen&bitsOf(name) != 0 }

// decode parses one line of a history whose object type is of. If of is empty, the line is the header. The error is
// an *ndjson.Error.
func (l *line) decode(s *ndjson.Scanner, text []byte, of string) error {
	*l = line{of: of}
	s.Reset(text)
	l.seen = fields.Read(s, l)
	if !s.Failed() {
		l.complete(s, of)
	}
	s.End()
	return s.Err()
}

// complete validates the parsed fields against the shape of the line's type.
func (l *line) complete(s *ndjson.Scanner, of string) {
	s.Need(l.seen, 1, "type")
	if s.Failed() {
		return
	}
	want, isOp := shapes[of][l.kind]
	switch {
	case isOp:
	case l.kind == "history" && of == ofLog:
		want = logHeader
	case l.kind == "history":
		want = objectHeader
	case of == "":
		s.Fail("want the header of a history, found a line of type %s", l.kind)
		return
	case l.kind == "mark":
		want = markShape
	default:
		s.Fail("a history of the object %s cannot have a line of type %q", of, l.kind)
		return
	}
	must, may := want.always, want.asked
	if l.op.Outcome == linear.Known {
		must |= want.known
		may |= want.possibly
	}
	if want.possibly == latest && l.has("schema") {
		must |= latest
	} else if want.possibly == latest {
		may = 0
	}
	for i, f := range fields {
		if must>>i&1 != 0 {
			s.Need(l.seen, 1<<i, f.Name)
		} else if (l.seen&^may)>>i&1 != 0 {
			s.Fail("a line of type %s with this outcome cannot have the field %q", l.kind, f.Name)
		}
	}
	switch {
	case isOp && l.op.Return < l.op.Call:
		s.Fail("returned at %d, before it was called at %d", l.op.Return, l.op.Call)
	case l.kind == "append" && l.op.Value == "":
		s.Fail("the value of an append must not be empty")
	case l.kind == "mark" && l.mark.To < l.mark.From:
		s.Fail("the mark ends at %d, before it begins at %d", l.mark.To, l.mark.From)
	case l.kind == "history" && l.of != KeyValue && l.has("initial"):
		s.Fail("only a history of the object %s has an initial value", KeyValue)
	case of == Registry && l.has("schema") && l.schema == "":
		s.Fail("the schema must not be empty")
	case l.kind == "take" && l.cluster == "":
		s.Fail("the cluster id must not be empty")
	case l.kind == "read":
		l.op.Kind = linear.Read
	}
}

// object returns the line as an operation on an object.
func (l *line) object() linear.ObjectOp {
	op := linear.ObjectOp{Client: l.op.Client, Outcome: l.op.Outcome, Call: l.op.Call, Return: l.op.Return}
	switch l.of {
	case KeyValue:
		in := &linear.KeyValueOp{Value: l.op.Value, Old: l.old, There: l.kind == "get" && l.has("value") || l.set}
		in.Kind = linear.KeyValueKind(slices.Index(keyValueKinds[:], l.kind))
		op.Key, op.Input, op.Reads = l.key, in, in.Kind == linear.Get
	case Registry:
		in := &linear.RegistryOp{Subject: l.subject, Schema: l.schema, ID: l.id, Version: l.version, Permanent: l.permanent}
		in.Kind = linear.RegistryKind(slices.Index(registryKinds[:], l.kind))
		op.Input, op.Reads = in, in.Kind == linear.Latest || in.Kind == linear.ByID
	case ClusterID:
		in := &linear.ClusterIDOp{Set: l.kind == "take", ID: l.cluster}
		op.Key, op.Input, op.Reads = l.node, in, !in.Set
	}
	return op
}
