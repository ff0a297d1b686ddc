package server

import (
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"github.com/quorate/quorate/impl/registry/internal/state"
)

func flagOf(r *http.Request, name string) bool {
	ok, _ := strconv.ParseBool(strings.ToLower(r.URL.Query().Get(name)))
	return ok
}

// deletedOnly parses the deletedOnly parameter, including the spelling that the Python client uses. Ignoring a name
// or value would list live subjects instead.
func deletedOnly(r *http.Request) (only bool, err error) {
	for _, name := range []string{"deletedOnly", "deleted_only"} {
		text := r.URL.Query().Get(name)
		is, err := strconv.ParseBool(strings.ToLower(text))
		if err != nil && text != "" {
			return false, &state.Refusal{Code: http.StatusBadRequest, Message: fmt.Sprintf("%s is %q, but must be true or false", name, text)}
		}
		only = only || is
	}
	return only, nil
}

// defaultContext is an optional prefix of a subject or a subject prefix.
const defaultContext = ":.:"

// scopeOf returns the subject in a configuration or mode path, or "" for the global one.
func scopeOf(r *http.Request) (string, error) { return plain(r.PathValue("subject")) }

// subjectOf returns the subject in the path.
func subjectOf(r *http.Request) (string, error) {
	subject, err := scopeOf(r)
	if err == nil && subject == "" {
		err = &state.Refusal{Code: 42208, Message: fmt.Sprintf("%s is a context, not a subject", r.PathValue("subject"))}
	}
	return subject, err
}

// plain returns a subject's name without its context.
func plain(subject string) (string, error) {
	name := strings.TrimPrefix(subject, defaultContext)
	if strings.HasPrefix(name, ":.") {
		return "", &state.Refusal{Code: 42208, Message: fmt.Sprintf("Subject %s is in a non-default context: only the default context is supported", subject)}
	}
	return name, nil
}

// prefixOf returns the requested subject prefix.
func prefixOf(r *http.Request) (string, error) {
	return plain(strings.TrimPrefix(r.URL.Query().Get("subjectPrefix"), ":*:"))
}

// versionOf returns the version in the path, or 0 for the latest.
func versionOf(r *http.Request) (int, error) {
	v := r.PathValue("version")
	if v == "latest" || v == "-1" || v == "" {
		return 0, nil
	}
	n, err := strconv.ParseInt(v, 10, 32)
	if err != nil || n < 1 {
		return 0, badVersion(v)
	}
	return int(n), nil
}

func badVersion(v string) error {
	return &state.Refusal{Code: 42202, Message: fmt.Sprintf("The specified version '%s' is not a valid version id. Allowed values are between [1, 2^31-1] and the string \"latest\"", v)}
}

func idOf(r *http.Request) (int, error) {
	n, err := strconv.Atoi(r.PathValue("id"))
	if err != nil || n < 1 {
		return 0, &state.Refusal{Code: 40403, Message: fmt.Sprintf("Schema %s not found", r.PathValue("id"))}
	}
	return n, nil
}

// page returns the part of a list that offset and limit select.
func page[T any](r *http.Request, all []T, err error) (any, error) {
	if err != nil {
		return nil, err
	}
	bounds := map[string]int{"offset": 0, "limit": -1}
	for name := range bounds {
		text := r.URL.Query().Get(name)
		if text == "" {
			continue
		}
		n, err := strconv.Atoi(text)
		if err != nil {
			return nil, &state.Refusal{Code: http.StatusBadRequest, Message: fmt.Sprintf("%s is %q, but must be a number", name, text)}
		}
		bounds[name] = n
	}
	all = all[min(max(bounds["offset"], 0), len(all)):]
	if n := bounds["limit"]; n >= 0 {
		all = all[:min(n, len(all))]
	}
	return append([]T{}, all...), nil
}
