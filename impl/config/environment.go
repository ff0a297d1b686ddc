package config

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/properties"
)

// Environment is the File of a configuration that was read from environment variables.
const Environment = "the environment"

// noLine is the line of a setting that is not in a file.
const noLine = math.MaxInt32

// ErrNoEnvironment is returned by [LoadWith] if neither a file nor the environment configures a node.
var ErrNoEnvironment = errors.New("KAFKA_NODE_ID is not set")

// jvmVariables configure the JVM and logging in Kafka's image, and are no settings.
var jvmVariables = []string{
	"VERSION", "HEAP_OPTS", "LOG4J_OPTS", "OPTS", "JMX_OPTS", "JVM_PERFORMANCE_OPTS", "GC_LOG_OPTS",
	"LOG4J_ROOT_LOGLEVEL", "LOG4J_LOGGERS", "TOOLS_LOG4J_LOGLEVEL", "JMX_HOSTNAME",
}

var variableToKey = strings.NewReplacer("___", "-", "__", "_", "_", ".")

// LoadWith reads a file, or without a name the KAFKA_ variables of environ, by the rules of the image
// apache/kafka. Each override, key=value, then replaces a setting.
func LoadWith(name string, environ, overrides []string) (*Config, error) {
	var entries []properties.Entry
	if name != "" {
		b, err := fs.ReadText(name)
		if err != nil {
			return nil, fmt.Errorf("configuration: %w", err)
		}
		if entries, err = entriesOf(name, b); err != nil {
			return nil, err
		}
	} else {
		name, entries = Environment, environmentEntries(environ)
	}
	for _, override := range overrides {
		key, value, ok := strings.Cut(override, "=")
		if key = strings.TrimSpace(key); !ok || key == "" {
			return nil, errors.New("an -override is not key=value")
		}
		entries = slices.DeleteFunc(entries, func(e properties.Entry) bool { return e.Key == key })
		entries = append(entries, properties.Entry{Key: key, Value: value, Line: noLine})
	}
	if name == Environment && !slices.ContainsFunc(entries, func(e properties.Entry) bool { return e.Key == "node.id" || e.Key == "broker.id" }) {
		return nil, ErrNoEnvironment
	}
	c, err := parseEntries(name, entries, nil)
	for i := 0; err == nil && i < len(c.Warnings); i++ {
		c.Warnings[i] = strings.Replace(c.Warnings[i], fmt.Sprint(":", noLine), "", 1)
	}
	return c, err
}

func environmentEntries(environ []string) (entries []properties.Entry) {
	for _, variable := range slices.Sorted(slices.Values(environ)) {
		name, value, _ := strings.Cut(variable, "=")
		if name, ok := strings.CutPrefix(name, "KAFKA_"); ok && !slices.Contains(jvmVariables, name) {
			entries = append(entries, properties.Entry{Key: variableToKey.Replace(strings.ToLower(name)), Value: value, Line: noLine})
		}
	}
	return entries
}
