package config

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/properties"
	"github.com/quorate/quorate/internal/node/host"
)

// Environment is the File of a configuration that was read from environment variables.
const Environment = "the environment"

// noLine is the line of a setting that is not in a file.
const noLine = math.MaxInt32

// ErrNoEnvironment is returned by [LoadWith] if neither a file nor the environment configures a node.
var ErrNoEnvironment = errors.New("KAFKA_NODE_ID is not set")

// The apache/kafka image expects mounted files at these paths.
var (
	mountedFile = "/mnt/shared/config/server.properties"
	secretsDir  = "/etc/kafka/secrets"
)

// notSettings are the KAFKA_ variables that configure the JVM, logging or formatting.
var notSettings = []string{
	"VERSION", "HEAP_OPTS", "LOG4J_OPTS", "OPTS", "JMX_OPTS", "JVM_PERFORMANCE_OPTS", "GC_LOG_OPTS", "LOG4J_ROOT_LOGLEVEL",
	"LOG4J_LOGGERS", "TOOLS_LOG4J_LOGLEVEL", "JMX_HOSTNAME", "JMX_PORT", "CLUSTER_ID", "KRAFT_CLUSTER_ID",
}

// secretVariables name a file in secretsDir. The setting is the file's path, or for a password its content.
var secretVariables = map[string]string{
	"SSL_KEYSTORE_FILENAME": "ssl.keystore.location", "SSL_TRUSTSTORE_FILENAME": "ssl.truststore.location",
	"SSL_KEYSTORE_CREDENTIALS": "ssl.keystore.password", "SSL_TRUSTSTORE_CREDENTIALS": "ssl.truststore.password", "SSL_KEY_CREDENTIALS": "ssl.key.password",
}

var (
	variableToKey = strings.NewReplacer("___", "-", "__", "_", "_", ".")
	keyToVariable = strings.NewReplacer("-", "___", "_", "__", ".", "_")
)

func getenv(environ []string, name string) (value string) {
	for _, variable := range environ {
		if v, ok := strings.CutPrefix(variable, name+"="); ok {
			value = v
		}
	}
	return value
}

// ClusterID returns the cluster id that is set in environ, or "".
func ClusterID(environ []string) string {
	environ, _ = expandFiles(environ) // LoadWith reports the error
	return strings.TrimSpace(cmp.Or(getenv(environ, "CLUSTER_ID"), getenv(environ, "KAFKA_CLUSTER_ID"), getenv(environ, "KAFKA_KRAFT_CLUSTER_ID")))
}

// LoadWith reads the named file. If name is empty, it reads the KAFKA_ variables in environ, following the rules of
// the apache/kafka image. Each override, in the form key=value, then replaces a setting.
func LoadWith(name string, environ, overrides []string) (*Config, error) {
	return LoadOn(nil, name, environ, overrides)
}

// LoadOn is [LoadWith] for a node on a simulated host, or on the real one if h is nil.
func LoadOn(h *host.Host, name string, environ, overrides []string) (*Config, error) {
	c, errs := inspect(h, name, environ, overrides)
	if len(errs) > 0 {
		return nil, errors.Join(errs...)
	}
	c.Host = h
	return c, nil
}

// Inspect is like [LoadWith], but returns the settings that it could read along with the errors. The
// Config is nil only if nothing could be read.
func Inspect(name string, environ, overrides []string) (*Config, []error) {
	return inspect(nil, name, environ, overrides)
}

func inspect(h *host.Host, name string, environ, overrides []string) (*Config, []error) {
	var entries []properties.Entry
	var err error
	image := new(bitnami)
	if name != "" {
		entries, err = readEntries(h, name)
	} else if image, err = readEnvironment(environ, overrides); err == nil {
		name, entries, environ = Environment, image.entries, image.environ
	}
	if err != nil {
		return nil, []error{err}
	}
	for _, override := range overrides {
		key, value, ok := strings.Cut(override, "=")
		key = strings.TrimSpace(key)
		if !ok || key == "" {
			return nil, []error{errors.New("an -override value is not in the form key=value")}
		}
		entries = replace(entries, key, value)
	}
	if name == Environment && !slices.ContainsFunc(entries, func(e properties.Entry) bool {
		return e.Key == "node.id" || e.Key == "broker.id" || e.Key == "process.roles"
	}) {
		return nil, []error{ErrNoEnvironment}
	}
	c, errs := parseEntries(name, entries, environ)
	if c == nil || name != Environment {
		return c, errs
	}
	c.Warnings = append(c.Warnings, image.warnings...)
	image.checkSources(overrides)
	for _, variable := range []string{"KAFKA_INITIAL_CONTROLLERS", "STORAGE_FORMAT_ARGS"} {
		if value := getenv(environ, variable); value != "" {
			c.Warnings = append(c.Warnings, variable+" has no effect: quorate.format decides how an empty directory is formatted")
			if strings.Contains(value, "@") {
				c.InitialVoters = variable
			}
		}
	}
	return c, append(image.errs, errs...)
}

// readEnvironment returns the settings of the variables, with those that Bitnami's image derives from them.
func readEnvironment(environ, overrides []string) (*bitnami, error) {
	environ, err := expandFiles(environ)
	if err != nil {
		return nil, err
	}
	settings, err := environmentSettings(environ)
	if err != nil {
		return nil, err
	}
	b := merge(environ, settings, overrides)
	b.refuseCommands()
	if b.meant() {
		b.derive()
	}
	return b, nil
}

// setting is an entry, with the name of the variable or file that it comes from.
type setting struct {
	properties.Entry
	source string
}

func fileSettings(file string) (settings []setting, err error) {
	entries, err := readEntries(nil, file)
	for _, e := range entries {
		settings = append(settings, setting{e, file})
	}
	return settings, err
}

// merge applies settings in order, and then the overrides.
func merge(environ []string, settings []setting, overrides []string) *bitnami {
	b := &bitnami{environ: environ, settings: settings}
	for _, s := range settings {
		if s.Line == noLine {
			b.entries = replace(b.entries, s.Key, s.Value)
		} else { // the reader warns of keys that a file repeats
			b.entries = append(b.entries, s.Entry)
		}
	}
	for _, override := range overrides { // the derived settings depend on them
		if key, value, ok := strings.Cut(override, "="); ok {
			b.entries = replace(b.entries, strings.TrimSpace(key), value)
		}
	}
	return b
}

func replace(entries []properties.Entry, key, value string) []properties.Entry {
	entries = slices.DeleteFunc(entries, func(e properties.Entry) bool { return e.Key == key })
	return append(entries, properties.Entry{Key: key, Value: value, Line: noLine})
}

// environmentSettings returns the settings of the mounted file, if there is one, and of the variables.
func environmentSettings(environ []string) ([]setting, error) {
	settings, err := fileSettings(mountedFile)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}
	var secrets []setting
	for _, variable := range slices.Sorted(slices.Values(environ)) {
		full, value, _ := strings.Cut(variable, "=")
		name, ok := strings.CutPrefix(full, "KAFKA_")
		ok = ok || confluentSetting(full)
		if !ok || slices.Contains(notSettings, name) || bitnamiVariable(full) {
			continue
		}
		if key := secretVariables[name]; key != "" {
			if value, err = secretOf(key, value); err != nil {
				return nil, fmt.Errorf("%s: %w", full, err)
			}
			secrets = append(secrets, setting{properties.Entry{Key: key, Value: value, Line: noLine}, full})
			continue
		}
		// The image writes each value into a properties file, where a backslash starts an escape.
		if !strings.ContainsAny(strings.TrimSpace(value), "\r\n") {
			parsed, err := properties.Parse([]byte("key=" + value))
			if err != nil {
				return nil, fmt.Errorf(`%s has a \u that is not followed by four hexadecimal digits: write \\ for a backslash`, full)
			}
			value = parsed[0].Value
		}
		name, ofBitnami := strings.CutPrefix(name, "CFG_")
		key := variableToKey.Replace(strings.ToLower(name))
		if ofBitnami {
			key = bitnamiListeners.Replace(key)
		}
		settings = append(settings, setting{properties.Entry{Key: key, Value: value, Line: noLine}, full})
	}
	return append(settings, secrets...), nil
}

// confluentInstallation matches the variables that only describe Confluent's packages.
var confluentInstallation = regexp.MustCompile(`^CONFLUENT_((\w+_)?(VERSION|LABEL|REPO)|HOME|CURRENT)$`)

// confluentSetting reports whether Confluent Server's image may turn a variable into a confluent.… key.
func confluentSetting(variable string) bool {
	ofKubernetes := harmlessVariable.MatchString(variableToKey.Replace(strings.ToLower(variable)))
	return strings.HasPrefix(variable, "CONFLUENT_") && !confluentInstallation.MatchString(variable) && !ofKubernetes
}

func secretOf(key, file string) (string, error) {
	file = filepath.Join(secretsDir, file)
	if !secret(key) {
		return file, nil
	}
	b, err := fs.ReadText(file)
	return string(b), err
}
