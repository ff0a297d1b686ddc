package event

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/quorate/quorate/traces/event/calls"
	"github.com/quorate/quorate/traces/event/ndjson"
)

// note is the JSON form of an entry other than an event.
type note struct {
	Version int  `json:"v"`
	Cut     *int `json:"cut,omitempty"`
	Entry
}

// AppendEntry appends an entry as a line of JSON, with its newline.
func AppendEntry(dst []byte, e *Entry) []byte {
	if e.Event == nil {
		return appendNote(dst, e)
	}
	dst = AppendJSON(dst, e.Event)
	dst = appendIf(e.Millis != 0, dst[:len(dst)-1], `,"ms":`, e.Millis)
	if q := e.Request; q != nil {
		dst = ndjson.AppendText(append(dst, `,"request":{"cluster":`...), q.Cluster)
		dst = appendNode(append(dst, `,"from":`...), &q.From)
		dst = append(appendNode(append(dst, `,"to":`...), &q.To), '}')
	}
	return append(dst, "}\n"...)
}

func appendNote(dst []byte, e *Entry) []byte {
	n := note{Version: RecordingVersion, Entry: *e}
	if e.Segment != nil {
		n.Cut = new(int(flag(e.Segment.Cut, 1)))
	}
	line, err := json.Marshal(&n)
	if err != nil {
		panic(err) // an entry has only strings and numbers
	}
	return append(append(dst, line...), '\n')
}

func decodeNote(line []byte, e *Entry) error {
	var n note
	if err := ndjson.Unmarshal(line, &n); err != nil {
		return err
	}
	switch {
	case n.Version != RecordingVersion:
		return fmt.Errorf("unsupported version %d: this program reads version %d", n.Version, RecordingVersion)
	case n.Entry == Entry{}:
		return errors.New("the entry is empty")
	case n.Setup != nil:
		if err := n.Setup.Check(); err != nil {
			return err
		}
	case n.Segment != nil:
		n.Segment.Cut = n.Cut != nil && *n.Cut != 0
	}
	n.room = e.room
	*e = n.Entry
	return nil
}

// decodeEntry parses a line of JSON.
func decodeEntry(s *scanner, line []byte, e *Entry) error {
	if decodeCall(s, line, e) {
		return nil
	}
	if bytes.HasPrefix(line, []byte(notePrefix)) {
		return decodeNote(line, e)
	}
	if s.Cache == nil {
		s.Cache = new(recent)
	}
	e.reset()
	s.Cache.(*recent).entry = e
	s.Reset(line)
	entryFields.Read(s, e.Event)
	s.End()
	err := s.Err()
	s.Reset(nil)
	if err != nil && decodeNote(line, e) == nil { // another program has formatted the line
		return nil
	}
	return err
}

// decodeCall is a faster decodeNote for a call as a node writes it.
func decodeCall(s *scanner, line []byte, e *Entry) bool {
	object, isCall := bytes.CutPrefix(line, []byte(notePrefix+`"call":`))
	object, closed := bytes.CutSuffix(object, []byte("}"))
	if !isCall || !closed {
		return false
	}
	s.Reset(object)
	defer s.Reset(nil)
	*e = Entry{Call: readNew(s, callFields), room: e.room}
	s.End()
	return !s.Failed()
}

var callFields = ndjson.Object[calls.Event]{
	ndjson.Must("v", func(s *scanner, c *calls.Event) { c.Version = int(s.Int32(0)) }),
	ndjson.Must("action", func(s *scanner, c *calls.Event) { c.Action = calls.Action(s.Name()) }),
	ndjson.May("base", func(s *scanner, c *calls.Event) { c.Base = s.Natural() }),
	ndjson.May("end", func(s *scanner, c *calls.Event) { c.End = s.Natural() }),
	ndjson.May("epoch", func(s *scanner, c *calls.Event) { c.Epoch = s.Int32(0) }),
	ndjson.May("records", func(s *scanner, c *calls.Event) { ndjson.Each(s, &c.Records, readDigest) }),
	ndjson.May("batch", func(s *scanner, c *calls.Event) { readDigest(s, &c.Batch) }),
	ndjson.May("state", func(s *scanner, c *calls.Event) { readDigest(s, &c.State) }),
}

func readDigest(s *scanner, digest *uint64) { *digest = uint64(s.Natural()) }

var entryFields = append(slices.Clone(eventFields),
	ndjson.May("ms", func(s *scanner, _ *Event) { s.Cache.(*recent).entry.Millis = s.Natural() }),
	ndjson.May("request", func(s *scanner, _ *Event) {
		r := s.Cache.(*recent)
		r.request.Read(s, &r.entry.Request, func(s *scanner, q **Request) bool {
			*q = readNew(s, requestFields)
			return true
		})
	}),
)

var requestFields = ndjson.Object[Request]{
	ndjson.Must("cluster", func(s *scanner, q *Request) { q.Cluster = s.Name() }),
	ndjson.Must("from", func(s *scanner, q *Request) { statedKeyFields.Read(s, &q.From) }),
	ndjson.Must("to", func(s *scanner, q *Request) { statedKeyFields.Read(s, &q.To) }),
}

var statedKeyFields = ndjson.Object[Node]{
	ndjson.Must("id", func(s *scanner, n *Node) { n.ID = s.Int32(-1) }),
	ndjson.May("dir", func(s *scanner, n *Node) { n.Dir = s.Name() }),
}
