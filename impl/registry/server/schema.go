package server

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/quorate/quorate/impl/registry/schema"
	"github.com/quorate/quorate/impl/registry/schema/avro"
	"github.com/quorate/quorate/impl/registry/schema/jsonschema"
	"github.com/quorate/quorate/impl/registry/schema/protobuf"
	"github.com/quorate/quorate/impl/registry/state"
)

const (
	avroType     = "AVRO"
	jsonType     = "JSON"
	protobufType = "PROTOBUF"
)

// languages by the type of a schema.
var languages = map[string]schema.Language{avroType: avro.Language{}, jsonType: jsonschema.Language{}, protobufType: protobuf.Language{}}

var schemaTypes = slices.Sorted(maps.Keys(languages))

func invalid(format string, args ...any) error {
	return &state.Refusal{Code: 42201, Message: "Invalid schema: " + fmt.Sprintf(format, args...)}
}

// sent is a schema that a client sent, with what it said beside it.
func sent(r *http.Request) (v state.Schema, err error) {
	var b schemaBody
	if err := json.NewDecoder(r.Body).Decode(&b); err != nil {
		if tooLarge := (*http.MaxBytesError)(nil); errors.As(err, &tooLarge) {
			return v, err
		}
		if is := (*json.UnmarshalTypeError)(nil); errors.As(err, &is) {
			return v, invalid("%s of the request cannot be of JSON's type %s", cmp.Or(is.Field, "the body"), is.Value)
		}
		return v, invalid("the request is no JSON: %v", err)
	}
	b.Schema = strings.TrimPrefix(b.Schema, "\ufeff") // of a file that was saved on Windows
	v = state.Schema{Type: strings.ToUpper(b.SchemaType), Text: b.Schema, References: b.References, ID: max(b.ID, 0), Version: max(b.Version, 0)}
	if v.Type == "" {
		v.Type = avroType
	}
	if languages[v.Type] == nil {
		return v, invalid("type %s is not one of %s", b.SchemaType, strings.Join(schemaTypes, ", "))
	}
	if strings.TrimSpace(b.Schema) == "" {
		return v, invalid("it is empty")
	}
	if v.Metadata, err = object("metadata", b.Metadata); err == nil {
		v.RuleSet, err = object("ruleSet", b.RuleSet)
	}
	return v, err
}

// object is a JSON object with sorted keys, nil for null.
func object(name string, raw json.RawMessage) (json.RawMessage, error) {
	d := json.NewDecoder(bytes.NewReader(raw))
	d.UseNumber()
	var v map[string]any
	if len(raw) == 0 {
		return nil, nil
	}
	if err := d.Decode(&v); err != nil {
		return nil, invalid("%s: %v", name, err)
	}
	if v == nil {
		return nil, nil
	}
	return json.RawMessage(schema.JSON(v)), nil
}

// maxParsed is how many bytes of schemas are kept parsed, with what they refer to. There they take
// ten times as many, or more.
const maxParsed = 8 << 20

// parse parses a schema with what it refers to.
func (s *Server) parse(ctx context.Context, v state.Schema) (schema.Schema, error) {
	guid, err := v.GUID()
	if err = cmp.Or(err, ctx.Err()); err != nil {
		return nil, err
	}
	s.mu.Lock()
	p := s.parsed[guid]
	s.mu.Unlock()
	if p != nil {
		return p, nil
	}
	var all []schema.Reference
	seen := map[state.Reference]bool{}
	var load func(refs []state.Reference, depth int) error
	load = func(refs []state.Reference, depth int) error {
		if depth > 16 {
			return invalid("references are nested more than 16 deep")
		}
		for _, r := range refs {
			if seen[r] {
				continue
			}
			seen[r] = true
			subject, err := plain(r.Subject)
			if err != nil {
				return err
			}
			to, err := s.db().Version(ctx, subject, r.Version, true)
			if refused := (*state.Refusal)(nil); errors.As(err, &refused) || r.Version == 0 {
				return invalid("no schema reference found for subject %q and version %d", r.Subject, r.Version)
			}
			if err != nil {
				return err
			}
			if err := load(to.References, depth+1); err != nil {
				return err
			}
			all = append(all, schema.Reference{Name: r.Name, Text: to.Text})
		}
		return nil
	}
	if err := load(v.References, 0); err != nil {
		return nil, err
	}
	select { // it takes many times the memory of its text
	case s.parsing <- struct{}{}:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	p, err = func() (schema.Schema, error) {
		defer func() { <-s.parsing }()
		return languages[v.Type].Parse(v.Text, all)
	}()
	if err != nil {
		return nil, invalid("%v", err)
	}
	size := len(v.Text)
	for _, r := range all {
		size += len(r.Text)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.bytes += size; s.bytes > maxParsed {
		clear(s.parsed)
		s.bytes = size
	}
	s.parsed[guid] = p
	return p, nil
}

// same finds the newest of some versions that says the same as a schema. Where one does not
// say what its metadata or rules are, any will do.
func (s *Server) same(ctx context.Context, v state.Schema, p schema.Schema, versions []state.Schema) (state.Schema, bool) {
	for _, old := range slices.Backward(versions) {
		if old.Type != v.Type || !slices.Equal(old.References, v.References) ||
			v.Metadata != nil && !bytes.Equal(old.Metadata, v.Metadata) || v.RuleSet != nil && !bytes.Equal(old.RuleSet, v.RuleSet) {
			continue
		}
		if old.Text == p.Text() || old.Text == v.Text {
			return old, true
		}
		if o, err := s.parse(ctx, old); err == nil && o.Normal() == p.Normal() {
			return old, true
		}
	}
	return state.Schema{}, false
}

func (s *Server) lookup(r *http.Request) (any, error) {
	subject, err := subjectOf(r)
	if err != nil {
		return nil, err
	}
	v, err := sent(r)
	if err != nil {
		return nil, err
	}
	p, err := s.parse(r.Context(), v)
	if err != nil {
		return nil, err
	}
	versions, err := s.db().Schemas(r.Context(), subject, "", flagOf(r, "deleted"))
	if err != nil {
		return nil, err
	}
	if len(versions) == 0 {
		_, err := s.db().Versions(r.Context(), subject, flagOf(r, "deleted"))
		return nil, err
	}
	found, ok := s.same(r.Context(), v, p, versions)
	if !ok {
		return nil, &state.Refusal{Code: 40403, Message: "Schema not found"}
	}
	return s.wire(r, found)
}

// incompatible says what of the versions a schema is not compatible with, at a level.
func (s *Server) incompatible(ctx context.Context, subject, level string, v state.Schema, p schema.Schema, versions []state.Schema) (bad []string, err error) {
	if level == "NONE" || len(versions) == 0 {
		return nil, nil
	}
	policy, err := s.db().Setting(ctx, subject, policySetting)
	if err != nil {
		return nil, err
	}
	if !strings.HasSuffix(level, "_TRANSITIVE") {
		versions = versions[len(versions)-1:]
	}
	for _, old := range slices.Backward(versions) {
		if err := ctx.Err(); err != nil {
			return nil, err // the client has gone, or it takes too long
		}
		if old.Type != v.Type {
			bad = append(bad, fmt.Sprintf("version %d is of type %s", old.Version, old.Type))
			continue
		}
		before, err := s.parse(ctx, old)
		if refused := (*state.Refusal)(nil); err != nil && !errors.As(err, &refused) {
			return nil, err
		}
		if err != nil {
			bad = append(bad, fmt.Sprintf("version %d cannot be compared: %v", old.Version, err))
			continue
		}
		if !strings.HasPrefix(level, "FORWARD") {
			for _, why := range p.CannotRead(before, policy == lenient) {
				bad = append(bad, fmt.Sprintf("it cannot read what version %d wrote: %s", old.Version, why))
			}
		}
		if !strings.HasPrefix(level, "BACKWARD") && ctx.Err() == nil {
			for _, why := range before.CannotRead(p, policy == lenient) {
				bad = append(bad, fmt.Sprintf("version %d cannot read what it writes: %s", old.Version, why))
			}
		}
	}
	return bad, ctx.Err()
}

func (s *Server) compatible(r *http.Request) (any, error) {
	ctx := r.Context()
	subject, err := subjectOf(r)
	if err != nil {
		return nil, err
	}
	v, err := sent(r)
	if err != nil {
		return nil, err
	}
	p, err := s.parse(ctx, v)
	if err != nil {
		return nil, err
	}
	level, err := s.db().Level(ctx, subject, true)
	if err != nil {
		return nil, err
	}
	versions, err := s.db().Schemas(ctx, subject, "", false)
	if err != nil {
		return nil, err
	}
	if n, err := versionOf(r); err != nil {
		return nil, err
	} else if n > 0 {
		one, err := s.find(r)
		if err != nil {
			return nil, err
		}
		versions = []state.Schema{one}
	} else if r.PathValue("version") != "" {
		versions = versions[max(len(versions)-1, 0):]
	}
	bad, err := s.incompatible(ctx, subject, level, v, p, versions)
	result := map[string]any{"is_compatible": len(bad) == 0}
	if flagOf(r, "verbose") {
		result["messages"] = append([]string{}, bad...)
	}
	return result, err
}
