package config

import (
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/impl/configdef"
	"github.com/quorate/quorate/impl/properties"
)

// reader reads the values of a configuration, and collects errors and warnings.
type reader struct {
	file     string
	environ  []string
	values   map[string]properties.Entry
	used     map[string]bool
	unfilled map[string]string // why the key's placeholder could not be expanded
	errs     []error
	reported map[Error]bool
	warnings []string
	// ofKafka selects Kafka's rules where they differ from kraftd's. See [Validate].
	ofKafka bool
}

func newReader(file string, entries []properties.Entry, environ []string) *reader {
	r := &reader{file: file, environ: environ, values: map[string]properties.Entry{}, used: map[string]bool{}, unfilled: map[string]string{}, reported: map[Error]bool{}}
	for _, e := range entries {
		e.Value = strings.TrimSpace(e.Value)
		if at := joinedSecret.FindStringIndex(e.Value); at != nil && !secret(e.Key) && !strings.Contains(e.Value[:at[0]], "${") {
			e.Value = e.Value[:at[0]] + "…"
			r.unfilled[e.Key] = "continues on a line that sets a secret: remove the backslash at the end of the line"
		}
		before, repeated := r.values[e.Key]
		r.values[e.Key] = e
		if repeated {
			r.warn("%s is also set on line %d, which is ignored", r.where(e.Key), before.Line)
		}
	}
	r.fill()
	return r
}

// joinedSecret matches the end of a secret's key within a value. A stray backslash joins two lines in this way.
var joinedSecret = regexp.MustCompile(`\.(password|secret|secret\.key|jaas\.config|keystore\.key)(\s*[=:]|\s+\S)`)

// where returns the file, line and name of a key, for a warning.
func (r *reader) where(key string) string {
	if line := r.values[key].Line; line != 0 && line != noLine {
		return fmt.Sprintf("%s:%d: %s", r.file, line, shown(key))
	}
	return r.file + ": " + shown(key)
}

// add records an error, unless the same error was already recorded for another listener.
func (r *reader) add(e Error) {
	if !r.reported[e] {
		r.reported[e], r.errs = true, append(r.errs, &e)
	}
}

// required is a special default value that marks a key as mandatory.
const required = math.MinInt64

// maxMillis is the longest time that a time.Duration holds, in milliseconds: 292 years.
const maxMillis = math.MaxInt64 / int64(time.Millisecond)

// refuse records an error about the value of a key.
func (r *reader) refuse(key, format string, args ...any) {
	e := r.values[key]
	if secret(key) {
		e.Value = configdef.Hidden
	}
	r.add(Error{r.file, e.Line, key, e.Value, fmt.Sprintf(format, args...)})
}

// secret reports whether messages must hide a key's value.
func secret(key string) bool {
	return configdef.TypeOf(configdef.Broker, key) == configdef.Password || strings.HasSuffix(key, "sasl.jaas.config")
}

// aKey matches plausible keys: with a dot, or one word. It does not match a line of a private key or a
// password whose previous line lacks its backslash.
var aKey = regexp.MustCompile(`^([a-z]+|[\w-]+(\.[\w-]+)+)$`)

// shown returns a key for a message, or hides it if it may be part of a secret.
func shown(key string) string {
	if aKey.MatchString(key) {
		return key
	}
	return "this line " + configdef.Hidden
}

// missing records an error about a key that is not set.
func (r *reader) missing(key, reason string) {
	r.add(Error{File: r.file, Key: key, Reason: reason})
}

func (r *reader) warn(format string, args ...any) {
	r.warnings = append(r.warnings, fmt.Sprintf(format, args...))
}

// failed reports whether a key has an error.
func (r *reader) failed(key string) bool {
	for _, err := range r.errs {
		if err.(*Error).Key == key {
			return true
		}
	}
	return false
}

func (r *reader) text(key, otherwise string) string {
	r.used[key] = true
	if why := r.unfilled[key]; why != "" {
		delete(r.unfilled, key) // reported once
		r.refuse(key, "%s", why)
	}
	if v := r.values[key].Value; v != "" {
		return v
	}
	return otherwise
}

// maxListed is the maximum number of entries in a list.
const maxListed = 1000

// list reads a comma-separated value.
func (r *reader) list(key string) []string {
	items := splitList(r.text(key, ""))
	if len(items) > maxListed {
		r.refuse(key, "has %d entries, at most %d are allowed", len(items), maxListed)
		return nil
	}
	return items
}

func splitList(s string) (items []string) {
	for item := range strings.SplitSeq(s, ",") {
		item = strings.TrimSpace(item)
		if item != "" {
			items = append(items, item)
		}
	}
	return items
}

func (r *reader) integer(key string, otherwise, least, most int64) int64 {
	v := r.text(key, "")
	if v == "" {
		if otherwise == required {
			r.missing(key, "is required")
		}
		return otherwise
	}
	n, err := strconv.ParseInt(v, 10, 64)
	if err != nil || n < least || n > most {
		r.refuse(key, "want a number from %d to %d", least, most)
		return least
	}
	return n
}

// millis reads a duration in milliseconds. Where -1 is allowed, it is returned unchanged and means no limit.
func (r *reader) millis(key string, otherwise, least, most int64) time.Duration {
	n := r.integer(key, otherwise, least, most)
	if n < 0 {
		return -1
	}
	return time.Duration(n) * time.Millisecond
}

// boolean reads true or false in any letter case, as Kafka does. The default is false.
func (r *reader) boolean(key string) bool { return r.booleanOr(key, "false") }

// booleanOr is like boolean, but takes a default value.
func (r *reader) booleanOr(key, missing string) bool {
	switch v := r.text(key, missing); strings.ToLower(v) {
	case "true":
		return true
	case "false":
	default:
		r.refuse(key, "want true or false")
	}
	return false
}
