package server

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/quorate/quorate/impl/registry/internal/schema"
	"github.com/quorate/quorate/impl/registry/internal/state"
)

// rules holds the parts of a rule set that clients must be able to parse. An unparsable rule set would lock them
// out of all later versions of the subject, which inherit it.
type rules struct {
	MigrationRules, DomainRules, EncodingRules []rule
}

type rule struct {
	Name, Doc, Kind, Mode, Type, Expr, OnSuccess, OnFailure string

	Tags     []string
	Params   map[string]any
	Disabled bool
}

// ruleSet validates a rule set, and returns its stored form, or nil for null.
func ruleSet(raw json.RawMessage) (json.RawMessage, error) {
	v, err := object("ruleSet", raw)
	if v == nil {
		return nil, err
	}
	if err := json.Unmarshal(raw, new(rules)); err != nil {
		return nil, &state.Refusal{Code: 42210, Message: "Invalid rule set: " + err.Error()}
	}
	return json.RawMessage(schema.JSON(v)), nil
}

// hasRule reports whether a schema has a rule of a type.
func hasRule(v state.Schema, ruleType string) bool {
	var all rules
	return json.Unmarshal(v.RuleSet, &all) == nil &&
		slices.ContainsFunc(slices.Concat(all.MigrationRules, all.DomainRules, all.EncodingRules), func(r rule) bool { return r.Type == ruleType })
}

// metadata returns the stored form of a schema's metadata, or nil for null. Property values become strings, even
// numbers and booleans.
func metadata(raw json.RawMessage) (json.RawMessage, error) {
	v, err := object("metadata", raw)
	if v == nil {
		return nil, err
	}
	properties, _ := v["properties"].(map[string]any)
	for name, value := range properties {
		switch value.(type) {
		case json.Number, bool:
			properties[name] = fmt.Sprint(value)
		}
	}
	storedText := json.RawMessage(schema.JSON(v))
	var readable struct {
		Tags       map[string][]string
		Properties map[string]string
		Sensitive  []string
	}
	if err := json.Unmarshal(storedText, &readable); err != nil {
		return nil, invalid("metadata: %v", err)
	}
	return storedText, nil
}

// object parses a JSON object, and returns nil for null.
func object(name string, raw json.RawMessage) (v map[string]any, err error) {
	if len(raw) == 0 {
		return nil, nil
	}
	d := json.NewDecoder(bytes.NewReader(raw))
	d.UseNumber()
	if err := d.Decode(&v); err != nil {
		return nil, invalid("%s: %v", name, err)
	}
	return v, nil
}
