package server

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/quorate/quorate/impl/registry/internal/state"
)

const (
	normalizeSetting = "normalize"
	policySetting    = "compatibilityPolicy"
	lenient          = "LENIENT"
)

// setting is a configuration key other than the compatibility level. It is stored as text.
type setting struct {
	allowed []string
	value   func(string) any
}

var settings = map[string]setting{
	normalizeSetting: {[]string{"true", "false"}, func(s string) any { return s == "true" }},
	policySetting:    {[]string{"STRICT", lenient}, func(s string) any { return s }},
}

// setConfig changes the given settings and keeps the others. null removes a setting.
func (s *Server) setConfig(r *http.Request) (any, error) {
	subject, err := scopeOf(r)
	if err != nil {
		return nil, err
	}
	var b map[string]any
	if err := json.NewDecoder(r.Body).Decode(&b); err != nil {
		return nil, &state.Refusal{Code: 42203, Message: "Invalid compatibility level: " + err.Error()}
	}
	op := state.Op{Type: state.OpSetConfig, Subject: subject, Settings: map[string]string{}}
	for _, name := range slices.Sorted(maps.Keys(b)) {
		value := ""
		if b[name] != nil {
			value = strings.ToUpper(fmt.Sprint(b[name]))
		}
		of, known := settings[name]
		switch {
		case name == "compatibility" || name == "compatibilityLevel":
			if value != "" && !slices.Contains(state.Levels, value) {
				return nil, &state.Refusal{Code: 42203, Message: fmt.Sprintf("Invalid compatibility level %v. Valid values are %s", b[name], strings.Join(state.Levels, ", "))}
			}
			op.Level = value
			if value != "" {
				b[name] = value
			}
		case known:
			if name == normalizeSetting {
				value = strings.ToLower(value)
			}
			if value != "" && !slices.Contains(of.allowed, value) {
				return nil, &state.Refusal{Code: http.StatusUnprocessableEntity, Message: fmt.Sprintf("%s is %v, but must be one of %s", name, b[name], strings.Join(of.allowed, ", "))}
			}
			op.Settings[name] = value
		case b[name] != nil:
			return nil, &state.Refusal{Code: http.StatusUnprocessableEntity, Message: fmt.Sprintf("%s is not supported by this registry; the supported settings are compatibility, %s", name, strings.Join(slices.Sorted(maps.Keys(settings)), " and "))}
		}
	}
	if op.Level == "" && len(op.Settings) == 0 {
		return nil, &state.Refusal{Code: 42203, Message: "Invalid compatibility level: none is given. Valid values are " + strings.Join(state.Levels, ", ")}
	}
	if _, err := s.do(r.Context(), op); err != nil {
		return nil, err
	}
	return b, nil
}

func (s *Server) deleteConfig(r *http.Request) (any, error) {
	subject, err := scopeOf(r)
	if err != nil {
		return nil, err
	}
	result, err := s.do(r.Context(), state.Op{Type: state.OpDeleteConfig, Subject: subject})
	return map[string]string{"compatibility": result.Level, "compatibilityLevel": result.Level}, err
}

func (s *Server) setMode(r *http.Request) (any, error) {
	subject, err := scopeOf(r)
	if err != nil {
		return nil, err
	}
	var b struct {
		Mode string `json:"mode"`
	}
	err = json.NewDecoder(r.Body).Decode(&b)
	b.Mode = strings.ToUpper(b.Mode)
	if err != nil || !slices.Contains(state.Modes, b.Mode) {
		return nil, &state.Refusal{Code: 42204, Message: fmt.Sprintf("Invalid mode %s. Valid values are %s", b.Mode, strings.Join(state.Modes, ", "))}
	}
	result, err := s.do(r.Context(), state.Op{Type: state.OpSetMode, Subject: subject, Mode: b.Mode, Force: flagOf(r, "force")})
	return map[string]string{"mode": result.Level}, err
}

func (s *Server) deleteMode(r *http.Request) (any, error) {
	subject, err := scopeOf(r)
	if err != nil {
		return nil, err
	}
	if subject == "" && flagOf(r, "recursive") {
		return nil, &state.Refusal{Code: 42205, Message: "recursive is not supported: delete the mode of each subject"}
	}
	result, err := s.do(r.Context(), state.Op{Type: state.OpDeleteMode, Subject: subject})
	return map[string]string{"mode": cmp.Or(result.Level, state.ReadWrite)}, err
}
