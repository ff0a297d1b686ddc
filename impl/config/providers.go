package config

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/properties"
)

// placeholder matches ${provider:key} and ${provider:path:key}.
var placeholder = regexp.MustCompile(`\$\{([^}:]*):(?:([^}]*?):)?([^}]*)\}`)

// These constants limit the number of placeholders and their total size after expansion.
const (
	maxFilled      = 1000
	maxFilledBytes = fs.MaxText
)

// provider returns the value of a key. The path may be empty.
type provider func(path, key string) (string, error)

// providers reads config.providers. A value that is not available is an error, whereas Kafka would
// use the placeholder as the value.
func (r *reader) providers() map[string]provider {
	all := map[string]provider{}
	for _, name := range r.list("config.providers") {
		prefix := "config.providers." + name + "."
		class := r.text(prefix+"class", "")
		allowed := r.list(prefix + "param.allowed.paths")
		switch class[strings.LastIndexByte(class, '.')+1:] {
		case "EnvVarConfigProvider":
			pattern, err := regexp.Compile(`^(?:` + r.text(prefix+"param.allowlist.pattern", ".*") + `)$`)
			if err != nil {
				r.refuse(prefix+"param.allowlist.pattern", "is not a regular expression: %v", err)
				continue
			}
			all[name] = func(_, key string) (string, error) {
				if v, ok := os.LookupEnv(key); ok && pattern.MatchString(key) {
					return v, nil
				}
				return "", fmt.Errorf("environment variable %s is not set, or is not allowed", key)
			}
		case "FileConfigProvider":
			all[name] = func(path, key string) (string, error) { return fromProperties(allowed, path, key) }
		case "DirectoryConfigProvider":
			all[name] = func(path, key string) (string, error) {
				b, err := provided(allowed, filepath.Join(path, filepath.Base(key)))
				return strings.TrimRight(string(b), "\r\n"), err // editors end files with a newline
			}
		case "":
			r.refuse("config.providers", "%sclass is missing", prefix)
		default:
			all[name] = func(_, _ string) (string, error) { // fail only if kraftd reads a key that uses this provider
				return "", fmt.Errorf("%s is a Java plug-in: want Kafka's EnvVarConfigProvider, FileConfigProvider or DirectoryConfigProvider", class)
			}
		}
	}
	return all
}

// fill expands placeholders. A failure becomes an error only when the key is read, since many keys
// have no effect here.
func (r *reader) fill() {
	all := r.providers()
	times, size := 0, 0
	for key, e := range r.values {
		if !strings.Contains(e.Value, "${") || strings.HasPrefix(key, "config.providers") {
			continue
		}
		filled := placeholder.ReplaceAllStringFunc(e.Value, func(whole string) string {
			part := placeholder.FindStringSubmatch(whole)
			times++
			if times > maxFilled || size > maxFilledBytes {
				r.unfilled[key] = fmt.Sprintf("the file has more than %d placeholders, or their values exceed %d bytes", maxFilled, maxFilledBytes)
				return whole
			}
			from, ok := all[part[1]]
			if !ok {
				r.unfilled[key] = fmt.Sprintf("%s is a placeholder, but config.providers does not list %q", whole, part[1])
				return whole
			}
			v, err := from(part[2], part[3])
			if err != nil {
				r.unfilled[key] = fmt.Sprintf("%s: %v", whole, err)
			}
			size += len(v)
			return v
		})
		if r.unfilled[key] == "" {
			e.Value = strings.TrimSpace(filled)
			r.values[key] = e
		}
	}
}

func fromProperties(allowed []string, path, key string) (string, error) {
	b, err := provided(allowed, path)
	if err != nil {
		return "", err
	}
	entries, err := properties.Parse(b)
	if err != nil {
		return "", fmt.Errorf("%s cannot be read as properties", path) // omit the parse error, which may quote a secret
	}
	for _, entrie := range slices.Backward(entries) {
		if entrie.Key == key {
			return entrie.Value, nil
		}
	}
	return "", fmt.Errorf("%s has no %s", path, key)
}

// provided reads a file that must be under one of the allowed paths. An empty list allows any path.
func provided(allowed []string, path string) ([]byte, error) {
	inside := len(allowed) == 0
	for _, dir := range allowed {
		rel, err := filepath.Rel(dir, path)
		inside = inside || err == nil && filepath.IsLocal(rel)
	}
	if !inside {
		return nil, fmt.Errorf("%s is outside allowed.paths", path)
	}
	return fs.ReadText(path)
}
