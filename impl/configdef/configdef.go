// Package configdef defines and validates the configurations of Kafka's topics, brokers, groups and client
// metrics, for each release from 3.9 on.
//
// Start with [Rules]. Names, types, defaults and validators are in kafka.txt, which ./generate prints
// from Kafka's jars. Code that displays a value must call [Sensitive] first.
package configdef

import (
	_ "embed"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// These are the resource types that have configurations (ConfigResource.Type).
const (
	Topic   int8 = 2
	Broker  int8 = 4
	Metrics int8 = 16
	Group   int8 = 32
)

// Type is the data type of a configuration key (ConfigType in the DescribeConfigs response).
type Type int8

// The types.
const (
	Unknown Type = iota
	Boolean
	String
	Int
	Short
	Long
	Double
	List
	Class
	Password
)

// Hidden replaces a secret value.
const Hidden = "(hidden)"

//go:embed kafka.txt
var table string

// definitions holds each key's definitions by resource and name. A key has several if it changed between
// releases. The table is parsed on first use.
var definitions = sync.OnceValue(func() map[int8]map[string][]*definition { return parse(table) })

// Releases is a set of Kafka's releases, with one bit for each.
type Releases uint8

// releases lists the releases in kafka.txt, oldest first, with the highest metadata.version of each.
var releases = []struct {
	name  string
	level int16
}{{"3.9", 21}, {"4.0", 25}, {"4.1", 27}, {"4.2", 29}, {"4.3", 30}, {"4.4", 33}}

// ReleaseOf returns the release of a broker that supports metadata.version up to level, or the nearest
// release that is known here.
func ReleaseOf(level int16) Releases {
	i := 0
	for i < len(releases)-1 && level > releases[i].level {
		i++
	}
	return 1 << i
}

// definition is one line of kafka.txt.
type definition struct {
	releases  Releases
	name      string
	kind      Type
	initial   *string // the default; nil if there is none
	validator string  // the kind of validator
	allowed   string  // the validator's description
	inherits  []synonym
	internal  bool
}

// synonym is a broker key that provides the default of a topic or group key.
type synonym struct {
	name   string
	factor int64 // converts hours or minutes to milliseconds; 0 if the units are equal
}

func parse(table string) map[int8]map[string][]*definition {
	resources := map[string]int8{"topic": Topic, "broker": Broker, "metrics": Metrics, "group": Group}
	types := map[string]Type{
		"BOOLEAN": Boolean, "STRING": String, "INT": Int, "SHORT": Short, "LONG": Long, "DOUBLE": Double, "LIST": List, "CLASS": Class, "PASSWORD": Password,
	}
	all := map[int8]map[string][]*definition{Topic: {}, Broker: {}, Metrics: {}, Group: {}}
	for line := range strings.Lines(table) {
		if line[0] == '#' {
			continue
		}
		var f [8]string
		copy(f[:], strings.Split(strings.TrimRight(line, "\r\n"), "\t"))
		d := &definition{name: f[2], kind: types[f[3]], internal: f[7] != ""}
		for i, r := range releases {
			if strings.Contains(f[0], r.name) {
				d.releases |= 1 << i
			}
		}
		if value, ok := strings.CutPrefix(f[4], "="); ok {
			d.initial = &value
		}
		d.validator, d.allowed, _ = strings.Cut(f[5], " ")
		for _, s := range Elements(f[6]) {
			name, factor, _ := strings.Cut(s, "*")
			n, _ := strconv.ParseInt(factor, 10, 64)
			d.inherits = append(d.inherits, synonym{name, n})
		}
		keys := all[resources[f[1]]]
		keys[d.name] = append(keys[d.name], d)
	}
	return all
}

// lookup returns the definition of a key in the newest of the given releases that defines it, or nil.
func lookup(in Releases, resource int8, name string) (newest *definition) {
	for _, d := range definitions()[resource][name] {
		if d.releases&in != 0 && (newest == nil || d.releases&in > newest.releases&in) {
			newest = d
		}
	}
	return newest
}

const anyRelease = ^Releases(0)

// ofListener matches the keys of one listener, and ofMechanism those of one SASL mechanism
// (DynamicBrokerConfig.brokerConfigSynonyms).
var (
	ofListener  = regexp.MustCompile(`^listener\.name\.[^.]*\.(.*)$`)
	ofMechanism = regexp.MustCompile(`^.*\.(sasl\.jaas\.config|sasl\.login\.callback\.handler\.class|sasl\.login\.class|` +
		`sasl\.server\.callback\.handler\.class|connections\.max\.reauth\.ms)$`)
)

// baseName returns a key without the prefixes of a listener and a SASL mechanism.
func baseName(resource int8, name string) string {
	if resource == Broker {
		if m := ofListener.FindStringSubmatch(name); m != nil {
			name = m[1]
			if m := ofMechanism.FindStringSubmatch(name); m != nil {
				name = m[1]
			}
		}
	}
	return name
}

// TypeOf returns the type of a key, or Unknown if no release of Kafka defines it.
func TypeOf(resource int8, name string) Type {
	if d := lookup(anyRelease, resource, baseName(resource, name)); d != nil {
		return d.kind
	}
	return Unknown
}

// AllowedOf returns Kafka's description of a key's valid values, such as "[1,...,9] or -1". It is empty
// if any value of the key's type is valid.
func AllowedOf(resource int8, name string) string {
	if d := lookup(anyRelease, resource, name); d != nil {
		return d.allowed
	}
	return ""
}

// Sensitive reports whether a value must be hidden, because its key is a password or is unknown
// (KafkaConfig.maybeSensitive).
func Sensitive(resource int8, name string) bool {
	t := TypeOf(resource, name)
	return t == Password || t == Unknown
}

const maxName = 249 // the maximum length of a topic name

var topicName = regexp.MustCompile(`^[a-zA-Z0-9._-]+$`)

// TopicName reports whether name is a valid topic name (Topic.validate).
func TopicName(name string) bool {
	return name != "." && name != ".." && len(name) <= maxName && topicName.MatchString(name)
}

// Elements returns the elements of a list, trimmed and without the empty ones.
func Elements(value string) []string {
	return slices.DeleteFunc(splitList(value), func(e string) bool { return e == "" })
}

// Wanted describes the valid values of a key in a node's file, if no release of Kafka starts with the given one.
// Otherwise it returns "".
func Wanted(name, value string) (want string) {
	if (Rules{}).lookup(Broker, name) == nil { // the newest release ignores the key
		return ""
	}
	for _, d := range definitions()[Broker][name] {
		want = d.check(value)
		if want == "" {
			break
		}
	}
	return want
}
