package server

import (
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"strings"

	"github.com/quorate/quorate/impl/registry/internal/state"
)

// schemaBody is a schema in requests and responses.
type schemaBody struct {
	Subject    string            `json:"subject,omitempty"`
	Version    int               `json:"version,omitempty"`
	ID         int               `json:"id,omitempty"`
	GUID       string            `json:"guid,omitempty"`
	SchemaType string            `json:"schemaType,omitempty"`
	Schema     string            `json:"schema"`
	References []state.Reference `json:"references,omitempty"`
	Metadata   json.RawMessage   `json:"metadata,omitempty"`
	RuleSet    json.RawMessage   `json:"ruleSet,omitempty"`
	Deleted    bool              `json:"deleted,omitempty"`
	MaxID      int               `json:"maxId,omitempty"`
}

// wire converts a schema for a response, in the requested form.
func (s *Server) wire(r *http.Request, v state.Schema) (schemaBody, error) {
	if r.URL.Query().Get("findTags") != "" {
		return schemaBody{}, &state.Refusal{Code: http.StatusUnprocessableEntity, Message: "findTags is not supported: the tags are in the schema and its metadata"}
	}
	b := schemaBody{
		Subject: v.Subject, Version: v.Version, ID: v.ID, SchemaType: v.Type, Schema: v.Text, References: v.References, Metadata: v.Metadata, RuleSet: v.RuleSet, Deleted: v.Deleted,
	}
	if b.SchemaType == avroType {
		b.SchemaType = "" // as registries have it
	}
	var err error
	if b.GUID, err = v.GUID(); err == nil {
		b.Schema, err = s.form(r, v)
	}
	return b, err
}

// form returns a schema's text in the requested form.
func (s *Server) form(r *http.Request, v state.Schema) (string, error) {
	form := r.URL.Query().Get("format")
	if form == "" && v.Type != protobufType {
		return v.Text, nil
	}
	p, err := s.parse(r.Context(), v)
	if form == "" {
		if err != nil {
			return v.Text, nil // return it as stored
		}
		return p.Text(), nil // older versions stored descriptors verbatim
	}
	if err != nil {
		return "", err
	}
	text, err := p.As(form)
	if err != nil {
		return "", invalid("%v", err)
	}
	return text, nil
}

func (s *Server) subjects(r *http.Request) (any, error) {
	prefix, err := prefixOf(r)
	if err != nil {
		return nil, err
	}
	if only, err := deletedOnly(r); err != nil {
		return nil, err
	} else if only {
		all, err := s.db().DeletedSubjects(r.Context(), prefix)
		return page(r, all, err)
	}
	all, err := s.db().Subjects(r.Context(), prefix, flagOf(r, "deleted"))
	return page(r, all, err)
}

func (s *Server) versions(r *http.Request) (any, error) {
	subject, err := subjectOf(r)
	if err != nil {
		return nil, err
	}
	if only, err := deletedOnly(r); err != nil {
		return nil, err
	} else if only {
		all, err := s.db().DeletedVersions(r.Context(), subject)
		return page(r, all, err)
	}
	all, err := s.db().Versions(r.Context(), subject, flagOf(r, "deleted"))
	return page(r, all, err)
}

func (s *Server) find(r *http.Request) (state.Schema, error) {
	subject, err := subjectOf(r)
	if err != nil {
		return state.Schema{}, err
	}
	v, err := versionOf(r)
	if err != nil {
		return state.Schema{}, err
	}
	return s.db().Version(r.Context(), subject, v, flagOf(r, "deleted"))
}

func (s *Server) version(r *http.Request) (any, error) {
	v, err := s.find(r)
	if err != nil {
		return nil, err
	}
	return s.wire(r, v)
}

func (s *Server) versionText(r *http.Request) (any, error) {
	v, err := s.find(r)
	if err != nil {
		return nil, err
	}
	t, err := s.form(r, v)
	return text(t), err
}

func (s *Server) referencedBy(r *http.Request) (any, error) {
	v, err := s.find(r)
	if err != nil {
		return nil, err
	}
	referrers := s.db().LiveReferrers
	if flagOf(r, "deleted") {
		referrers = s.db().Referrers
	}
	ids, err := referrers(r.Context(), v.Subject, v.Version)
	return page(r, ids, err)
}

// withMetadata returns the latest version that has all requested properties.
func (s *Server) withMetadata(r *http.Request) (any, error) {
	subject, err := subjectOf(r)
	if err != nil {
		return nil, err
	}
	keys, values := r.URL.Query()["key"], r.URL.Query()["value"]
	if len(keys) != len(values) {
		return nil, &state.Refusal{Code: http.StatusBadRequest, Message: "There must be a value for each key"}
	}
	all, err := s.db().Schemas(r.Context(), subject, "", flagOf(r, "deleted"))
	if err != nil {
		return nil, err
	}
	for _, v := range slices.Backward(all) {
		var m struct {
			Properties map[string]string `json:"properties"`
		}
		if len(v.Metadata) > 0 && json.Unmarshal(v.Metadata, &m) != nil {
			continue
		}
		has := true
		for i, key := range keys {
			value, ok := m.Properties[key]
			has = has && ok && value == values[i]
		}
		if has {
			return s.wire(r, v)
		}
	}
	if _, err := s.db().Versions(r.Context(), subject, true); err != nil {
		return nil, err
	}
	return nil, &state.Refusal{Code: 40403, Message: "Schema not found"}
}

func (s *Server) schemas(r *http.Request) (any, error) {
	prefix, err := prefixOf(r)
	if err != nil {
		return nil, err
	}
	all, err := s.db().Schemas(r.Context(), "", prefix, flagOf(r, "deleted"))
	if err != nil {
		return nil, err
	}
	bodies := []schemaBody{}
	for i, v := range all {
		if flagOf(r, "latestOnly") && i+1 < len(all) && all[i+1].Subject == v.Subject {
			continue
		}
		if ruleType := r.URL.Query().Get("ruleType"); ruleType != "" && !hasRule(v, ruleType) {
			continue
		}
		b, err := s.wire(r, v)
		if err != nil {
			return nil, err
		}
		bodies = append(bodies, b)
	}
	return page(r, bodies, nil)
}

func (s *Server) byID(r *http.Request) (state.Schema, error) {
	id, err := idOf(r)
	if err != nil {
		return state.Schema{}, err
	}
	// In another context, the same id means another schema.
	if _, err := plain(r.URL.Query().Get("subject")); err != nil {
		return state.Schema{}, err
	}
	return s.db().SchemaByID(r.Context(), id)
}

func (s *Server) schemaByID(r *http.Request) (any, error) {
	v, err := s.byID(r)
	if err != nil {
		return nil, err
	}
	b, err := s.wire(r, v)
	if err == nil && flagOf(r, "fetchMaxId") {
		b.MaxID, err = s.db().MaxID(r.Context())
	}
	b.ID = 0
	return b, err
}

func (s *Server) schemaTextByID(r *http.Request) (any, error) {
	v, err := s.byID(r)
	if err != nil {
		return nil, err
	}
	t, err := s.form(r, v)
	return text(t), err
}

func (s *Server) schemaByGUID(r *http.Request) (any, error) {
	v, err := s.db().SchemaByGUID(r.Context(), r.PathValue("guid"))
	if err != nil {
		return nil, err
	}
	return s.wire(r, v)
}

func (s *Server) idsOfGUID(r *http.Request) (any, error) {
	v, err := s.db().SchemaByGUID(r.Context(), r.PathValue("guid"))
	return []map[string]any{{"context": ".", "id": v.ID}}, err
}

// uses returns the versions that use a schema, within one subject if the request names one.
func (s *Server) uses(r *http.Request) ([]state.Schema, error) {
	id, err := idOf(r)
	if err != nil {
		return nil, err
	}
	subject, err := plain(r.URL.Query().Get("subject"))
	if err != nil {
		return nil, err
	}
	all, err := s.db().Uses(r.Context(), id, flagOf(r, "deleted"))
	if subject != "" {
		all = slices.DeleteFunc(all, func(u state.Schema) bool { return u.Subject != subject })
	}
	return all, err
}

func (s *Server) subjectsOfID(r *http.Request) (any, error) {
	uses, err := s.uses(r)
	names := []string{}
	for _, u := range uses {
		if n := len(names); n == 0 || names[n-1] != u.Subject {
			names = append(names, u.Subject)
		}
	}
	return page(r, names, err)
}

func (s *Server) versionsOfID(r *http.Request) (any, error) {
	uses, err := s.uses(r)
	type use struct {
		Subject string `json:"subject"`
		Version int    `json:"version"`
	}
	all := []use{}
	for _, u := range uses {
		all = append(all, use{u.Subject, u.Version})
	}
	return page(r, all, err)
}

func (s *Server) config(r *http.Request) (any, error) {
	subject, err := scopeOf(r)
	if err != nil {
		return nil, err
	}
	orDefault := flagOf(r, "defaultToGlobal")
	c := map[string]any{}
	for name, of := range settings {
		var value string
		registerAdminRoutes, err := s.db().Settings(r.Context(), subject)
		value = registerAdminRoutes[name]
		if value == "" && orDefault && err == nil {
			value, err = s.db().Setting(r.Context(), subject, name)
		}
		if err != nil {
			return nil, err
		}
		if value != "" {
			c[name] = of.value(value)
		}
	}
	level, err := s.db().Level(r.Context(), subject, orDefault)
	if refused := (*state.Refusal)(nil); errors.As(err, &refused) && len(c) > 0 {
		return c, nil
	}
	c["compatibilityLevel"] = level
	return c, err
}

func (s *Server) mode(r *http.Request) (any, error) {
	subject, err := scopeOf(r)
	if err != nil {
		return nil, err
	}
	mode, err := s.db().Mode(r.Context(), subject, flagOf(r, "defaultToGlobal"))
	return map[string]string{"mode": mode}, err
}

func (s *Server) contexts(r *http.Request) (any, error) {
	if !strings.HasPrefix(".", r.URL.Query().Get("contextPrefix")) {
		return []string{}, nil
	}
	return page(r, []string{"."}, nil)
}

func (s *Server) identity(r *http.Request) (any, error) {
	at, err := s.db().Position(r.Context())
	return map[string]any{"id": at.Journal, "scope": map[string]any{"path": []string{}, "clusters": map[string]string{"schema-registry-cluster": at.Journal}}}, err
}
