package command

// This file parses the constants that -set changes.

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/checker/module"
)

// parseSettings parses the NAME=VALUE arguments of -set.
func parseSettings(list []string) ([]module.Setting, error) {
	var out []module.Setting
	for _, text := range list {
		name, value, ok := strings.Cut(text, "=")
		if !ok || name == "" {
			return nil, fmt.Errorf("-set %s: want NAME=VALUE, such as epochs=3", text)
		}
		s := module.Setting{Name: constantName(name), Value: strings.TrimSpace(value), Where: "-set " + text}
		if i := slices.IndexFunc(out, func(o module.Setting) bool { return o.Name == s.Name }); i >= 0 {
			return nil, fmt.Errorf("%s: %s is already set by %s", s.Where, s.Name, out[i].Where)
		}
		out = append(out, s)
	}
	return out, nil
}

// constantName normalizes a constant's name, which may be written with dashes or underscores.
func constantName(name string) string {
	return strings.ReplaceAll(strings.TrimSpace(name), "_", "-")
}
