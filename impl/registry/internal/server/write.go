package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/quorate/quorate/impl/registry/internal/schema"
	"github.com/quorate/quorate/impl/registry/internal/state"
)

func (s *Server) do(ctx context.Context, op state.Op) (state.Result, error) {
	r, _, err := s.cfg.Registry.Write(ctx, op)
	if err == nil && r.Refused != nil {
		err = r.Refused
	}
	return r, err
}

func (s *Server) register(r *http.Request) (any, error) {
	subject, err := subjectOf(r)
	if err != nil {
		return nil, err
	}
	if !utf8.ValidString(subject) { // encoding the record would change the name
		return nil, &state.Refusal{Code: 42208, Message: fmt.Sprintf("Subject %q is not UTF-8", subject)}
	}
	v, err := s.sent(r)
	if err != nil {
		return nil, err
	}
	op := registration(subject, v)
	op.ID, op.Version = v.ID, v.Version
	if err := s.db().MayChange(r.Context(), &op); err != nil {
		return nil, err
	}
	if op.ID == 0 && op.Version != 0 {
		return nil, &state.Refusal{Code: 42205, Message: fmt.Sprintf("Subject %s: a schema may specify a version only if it also specifies an id", subject)}
	}
	p, err := s.parse(r.Context(), v)
	if err != nil {
		return nil, err
	}
	if op.ID != 0 {
		op.Schema = p.Text()
		return s.registered(r.Context(), op, v)
	}
	for {
		done, err := s.next(r, subject, v, p)
		if refused := (*state.Refusal)(nil); errors.As(err, &refused) && refused.Code == state.CodeChanged {
			continue
		}
		return done, err
	}
}

func registration(subject string, v state.Schema) state.Op {
	return state.Op{
		Type: state.OpRegister, Subject: subject, SchemaType: v.Type, Schema: v.Text, References: v.References, Metadata: string(v.Metadata), RuleSet: string(v.RuleSet),
	}
}

// next registers a schema as a subject's next version, unless the subject has an equivalent one.
func (s *Server) next(r *http.Request, subject string, v state.Schema, p schema.Schema) (any, error) {
	ctx := r.Context()
	versions, err := s.db().Schemas(ctx, subject, "", false)
	if err != nil {
		return nil, err
	}
	latest := state.Schema{}
	if n := len(versions); n > 0 {
		// A client that sends no rules does not remove the existing ones.
		latest = versions[n-1]
		if v.Metadata == nil {
			v.Metadata = latest.Metadata
		}
		if v.RuleSet == nil {
			v.RuleSet = latest.RuleSet
		}
	}
	if old, ok := s.same(ctx, v, p, versions); ok {
		return registered(old, v.Text)
	}
	if err := schema.Flaw(p); err != nil {
		return nil, invalid("%v", err)
	}
	level, err := s.db().Level(ctx, subject, true)
	if err != nil {
		return nil, err
	}
	bad, err := s.incompatible(ctx, subject, level, v, p, versions)
	if err != nil {
		return nil, err
	}
	if len(bad) > 0 {
		return nil, &state.Refusal{Code: http.StatusConflict, Message: fmt.Sprintf("Schema being registered is incompatible with an earlier schema for subject \"%s\": %s", subject, strings.Join(bad, "; "))}
	}
	op := registration(subject, v)
	if op.Schema, err = s.storedText(r, subject, v, p); err != nil {
		return nil, err
	}
	op.Checked, op.Level = latest.Version, level
	return s.registered(ctx, op, v)
}

// storedText returns the text under which a schema is stored.
func (s *Server) storedText(r *http.Request, subject string, v state.Schema, p schema.Schema) (string, error) {
	normalize, err := s.db().Setting(r.Context(), subject, normalizeSetting)
	if err != nil {
		return "", err
	}
	if flagOf(r, normalizeSetting) || normalize == "true" {
		return p.Normal(), nil
	}
	// Older versions stored texts verbatim. If this text has an id, it remains that schema.
	given := v
	v.Text = p.Text()
	for _, known := range []state.Schema{v, given} {
		if ok, err := s.db().Knows(r.Context(), known); ok || err != nil {
			return known.Text, err
		}
	}
	return p.Text(), nil
}

func (s *Server) registered(ctx context.Context, op state.Op, v state.Schema) (any, error) {
	result, err := s.do(ctx, op)
	if err != nil {
		return nil, err
	}
	given := v.Text
	v.Text, v.ID, v.Version = op.Schema, result.ID, result.Version
	return registered(v, given)
}

// registered returns the response to a registration. A client caches the schema that it sent under the returned id,
// unless the response includes a schema. The response therefore includes the rules and metadata, which may be
// inherited, and the text as the client sent it.
func registered(v state.Schema, given string) (any, error) {
	guid, err := v.GUID()
	if v.Metadata == nil && v.RuleSet == nil {
		return map[string]any{"id": v.ID, "version": v.Version, "guid": guid}, err
	}
	return schemaBody{ID: v.ID, Version: v.Version, GUID: guid, SchemaType: v.Type, Schema: given, References: v.References, Metadata: v.Metadata, RuleSet: v.RuleSet}, err
}

// delete deletes a subject or a version. It uses the newer record format, which older binaries cannot read, only if
// references from deleted schemas would otherwise block the deletion.
func (s *Server) delete(ctx context.Context, op state.Op) (state.Result, error) {
	result, err := s.do(ctx, op)
	if op.Permanent || result.Refused == nil || result.Refused.Code != state.CodeReferenced {
		return result, err
	}
	versions, e := s.db().Versions(ctx, op.Subject, false)
	if e != nil {
		return result, e
	}
	if op.Type == state.OpDeleteVersion {
		versions = []int{cmp.Or(op.Version, slices.Max(versions))}
	}
	for _, v := range versions {
		if live, e := s.db().LiveReferrers(ctx, op.Subject, v); e != nil || len(live) > 0 {
			return result, cmp.Or(e, err)
		}
	}
	op.PastDeleted = true
	return s.do(ctx, op)
}

func (s *Server) deleteSubject(r *http.Request) (any, error) {
	subject, err := subjectOf(r)
	if err != nil {
		return nil, err
	}
	result, err := s.delete(r.Context(), state.Op{Type: state.OpDeleteSubject, Subject: subject, Permanent: flagOf(r, "permanent")})
	return result.Versions, err
}

func (s *Server) deleteVersion(r *http.Request) (any, error) {
	subject, err := subjectOf(r)
	if err != nil {
		return nil, err
	}
	v, err := versionOf(r)
	if err != nil {
		return nil, err
	}
	result, err := s.delete(r.Context(), state.Op{Type: state.OpDeleteVersion, Subject: subject, Version: v, Permanent: flagOf(r, "permanent")})
	return result.Version, err
}
