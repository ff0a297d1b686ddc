package server

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/impl/registry/internal/schema"
	"github.com/quorate/quorate/impl/registry/internal/schema/avro"
	"github.com/quorate/quorate/impl/registry/internal/schema/jsonschema"
	"github.com/quorate/quorate/impl/registry/internal/schema/protobuf"
	"github.com/quorate/quorate/impl/registry/internal/state"
	"github.com/quorate/quorate/internal/shared/charset"
)

const (
	avroType     = "AVRO"
	jsonType     = "JSON"
	protobufType = "PROTOBUF"
)

// languages maps each schema type to its language.
var languages = map[string]schema.Language{avroType: avro.Language{}, jsonType: jsonschema.Language{}, protobufType: protobuf.Language{}}

var schemaTypes = slices.Sorted(maps.Keys(languages))

func invalid(format string, args ...any) error {
	return &state.Refusal{Code: 42201, Message: "Invalid schema: " + fmt.Sprintf(format, args...)}
}

// sent returns the schema in a request, with its references, metadata and rules.
func (s *Server) sent(r *http.Request) (v state.Schema, err error) {
	var b struct {
		schemaBody
		TagsToAdd    []json.RawMessage `json:"schemaTagsToAdd"`
		TagsToRemove []json.RawMessage `json:"schemaTagsToRemove"`
		Propagate    bool              `json:"propagateSchemaTags"`
	}
	if err := json.NewDecoder(r.Body).Decode(&b); err != nil {
		if tooLarge := (*http.MaxBytesError)(nil); errors.As(err, &tooLarge) {
			return v, err
		}
		if is := (*json.UnmarshalTypeError)(nil); errors.As(err, &is) {
			return v, invalid("%s of the request must not be a JSON %s", cmp.Or(strings.TrimPrefix(is.Field, "schemaBody."), "the body"), is.Value)
		}
		return v, invalid("the request is not valid JSON: %v", err)
	}
	b.Schema = charset.Decode(b.Schema) // clients send the byte order mark of a file saved on Windows
	v = state.Schema{Type: strings.ToUpper(b.SchemaType), Text: b.Schema, References: b.References, ID: max(b.ID, 0), Version: max(b.Version, 0)}
	if v.Type == "" {
		v.Type = avroType
	}
	if languages[v.Type] == nil {
		return v, invalid("type %s is not one of %s", b.SchemaType, strings.Join(schemaTypes, ", "))
	}
	if strings.TrimSpace(b.Schema) == "" {
		return v, invalid("the schema is empty")
	}
	switch {
	case len(b.TagsToAdd)+len(b.TagsToRemove) > 0 || b.Propagate:
		return v, invalid("schemaTagsToAdd, schemaTagsToRemove and propagateSchemaTags are not supported: write the tags into the schema")
	case v.ID > math.MaxInt32:
		return v, invalid("id %d is greater than 2^31-1", v.ID)
	case v.Version > math.MaxInt32:
		return v, badVersion(strconv.Itoa(v.Version))
	}
	if v.Metadata, err = metadata(b.Metadata); err != nil {
		return v, err
	}
	if v.RuleSet, err = ruleSet(b.RuleSet); err != nil {
		return v, err
	}
	return v, s.pin(r.Context(), v.References)
}

// pin normalizes the references' subjects, and replaces the latest version (-1) by its number.
func (s *Server) pin(ctx context.Context, refs []state.Reference) (err error) {
	for i := range refs {
		r := &refs[i]
		if r.Subject, err = plain(r.Subject); err != nil {
			return err
		}
		if r.Version != -1 {
			continue
		}
		latest, err := s.db().Version(ctx, r.Subject, 0, false)
		if refused := (*state.Refusal)(nil); errors.As(err, &refused) {
			continue // parse reports the missing version
		}
		if err != nil {
			return err
		}
		r.Version = latest.Version
	}
	return nil
}

// maxParsed is the size of the cache of parsed schemas, in bytes of text including references. Parsed, they take
// ten times as much or more.
const maxParsed = 8 << 20

// parse parses a schema with its references. The result may have a [schema.Flaw]. Such a schema can be imported and
// used, but not registered as a new version.
func (s *Server) parse(ctx context.Context, v state.Schema) (schema.Schema, error) {
	key, err := v.GUID()
	if err = cmp.Or(err, ctx.Err()); err != nil {
		return nil, err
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
			guid, err := to.GUID() // an import may reuse the version of a deleted schema for another one
			if err != nil {
				return err
			}
			key += guid
			all = append(all, schema.Reference{Name: r.Name, Text: to.Text})
		}
		return nil
	}
	if err := load(v.References, 0); err != nil {
		return nil, err
	}
	s.mu.Lock()
	p := s.parsed[key]
	s.mu.Unlock()
	if p != nil {
		return p, nil
	}
	select { // parsing takes many times the memory of the text
	case s.parsing <- struct{}{}:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	p, err = func() (schema.Schema, error) {
		defer func() { <-s.parsing }()
		if l, ok := languages[v.Type].(schema.Tolerant); ok {
			return l.ParseFlawed(v.Text, all)
		}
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
	s.bytes += size
	if s.bytes > maxParsed {
		clear(s.parsed)
		s.bytes = size
	}
	s.parsed[key] = p
	return p, nil
}

// same returns the newest of the given versions that is equivalent to a schema. If the schema has no metadata or
// rules, those are not compared.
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
	v, err := s.sent(r)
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

// incompatible returns why a schema is incompatible with a subject's versions, at a level.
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
			return nil, err // the client has disconnected, or the request timed out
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
				bad = append(bad, fmt.Sprintf("the new schema cannot read data written with version %d: %s", old.Version, why))
			}
		}
		if !strings.HasPrefix(level, "BACKWARD") && ctx.Err() == nil {
			for _, why := range before.CannotRead(p, policy == lenient) {
				bad = append(bad, fmt.Sprintf("version %d cannot read data written with the new schema: %s", old.Version, why))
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
	v, err := s.sent(r)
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
	if err := schema.Flaw(p); err != nil {
		if _, known := s.same(ctx, v, p, versions); !known {
			return nil, invalid("%v", err)
		}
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
