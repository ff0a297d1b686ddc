package configdef

import (
	"maps"
	"slices"
	"strconv"
	"strings"
)

// Source is where a value comes from (ConfigSource in DescribeConfigs).
type Source int8

// The sources.
const (
	FromTopic   Source = 1
	FromNode    Source = 2
	FromCluster Source = 3
	FromFile    Source = 4
	FromDefault Source = 5
	FromMetrics Source = 7
	FromGroup   Source = 8
)

var ownSource = map[int8]Source{Topic: FromTopic, Metrics: FromMetrics, Group: FromGroup}

// SourceOf returns the source of the values that are set on a resource.
func SourceOf(resource int8, name string) Source {
	switch {
	case resource != Broker:
		return ownSource[resource]
	case name == "":
		return FromCluster
	}
	return FromNode
}

// Setting is the value of a key at one source. Value is nil if the key has no default.
type Setting struct {
	Name   string
	Value  *string
	Source Source
}

// Keys returns the sorted keys that describe a topic, group or subscription whose stored configuration is own.
// These are all keys of the brokers' releases, except internal keys that are not set.
func (r Rules) Keys(resource int8, own Values) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(definitions()[resource])), func(name string) bool {
		_, set := own.get(name)
		d := r.lookup(resource, name)
		return d == nil || d.internal && !set
	})
}

// Resolve returns the setting that is in effect for one of [Rules.Keys], as it was written
// (KafkaConfigSchema.resolveEffectiveTopicConfig).
func (r Rules) Resolve(resource int8, name string, own Values) Setting {
	if value, ok := own.get(name); ok {
		return Setting{name, &value, ownSource[resource]}
	}
	d := r.lookup(resource, name)
	for _, s := range r.inherited(d) {
		for _, from := range d.inherits {
			if n, ok := ParseInt(trim(*s.Value), 32); ok && from.name == s.Name && from.factor != 0 {
				s.Value = new(strconv.FormatInt(n*from.factor, 10))
			}
		}
		if s.Source != FromDefault {
			return Setting{name, s.Value, s.Source}
		}
	}
	return Setting{name, d.initial, FromDefault}
}

// inherited returns the broker settings that a key inherits from, highest precedence first.
func (r Rules) inherited(d *definition) (all []Setting) {
	for i, values := range []Values{r.Node, r.Cluster, r.Static} {
		for _, from := range d.inherits {
			if value, ok := values.get(from.name); ok {
				all = append(all, Setting{from.name, &value, FromNode + Source(i)})
			}
		}
	}
	for _, from := range d.inherits {
		if b := r.lookup(Broker, from.name); b != nil && b.initial != nil {
			all = append(all, Setting{from.name, b.initial, FromDefault})
		}
	}
	return all
}

// Describe describes one of [Rules.Keys] as DescribeConfigs does. It returns the parsed value and the settings that
// apply to the key, highest precedence first (ConfigHelper.createTopicConfigEntry).
func (r Rules) Describe(resource int8, name string, own Values) (effective Setting, synonyms []Setting) {
	d := r.lookup(resource, name)
	effective = r.Resolve(resource, name, own)
	if effective.Value != nil && !d.internal {
		if v, want := d.parse(*effective.Value); want == "" && name == "retention.ms" && v.number < 0 {
			effective.Value = new("-1") // a broker's key may be any negative number
		} else if want == "" {
			effective.Value = &v.text
		}
	}
	if effective.Source == ownSource[resource] {
		synonyms = append(synonyms, effective)
	} else if name == assignorName { // the first assignor is the default
		first, _, _ := strings.Cut(r.static(assignors), ",")
		effective.Value = &first
	}
	inherited := r.inherited(d)
	if i := slices.IndexFunc(inherited, func(s Setting) bool { return s.Name == d.inherits[0].name }); i >= 0 {
		synonyms = append(synonyms, inherited[i:]...)
	}
	if resource == Group && d.inherits == nil && d.initial != nil {
		synonyms = append(synonyms, Setting{name, d.initial, FromDefault})
	}
	effective.Source = FromDefault
	if synonyms != nil {
		effective.Source = synonyms[0].Source
	}
	return effective, synonyms
}

// DescribeNode is like [Rules.Describe], for a broker key of the controller itself.
func (r Rules) DescribeNode(name string) (effective Setting, synonyms []Setting) {
	synonyms = r.inherited(&definition{inherits: []synonym{{name: name}}})
	if synonyms == nil {
		return Setting{name, nil, FromDefault}, nil
	}
	return synonyms[0], synonyms
}

// value returns the parsed value that is in effect for a key. An invalid value counts as the default.
func (r Rules) value(resource int8, name string, own Values) string {
	d := r.lookup(resource, name)
	if d == nil {
		return ""
	}
	return d.firstValid(r.Resolve(resource, name, own).Value)
}

// static returns the parsed value of a broker key in the controller's file, or its default.
func (r Rules) static(name string) string {
	d := r.lookup(Broker, name)
	if d == nil {
		return ""
	}
	if value, ok := r.Static.get(name); ok {
		return d.firstValid(&value)
	}
	return d.firstValid(nil)
}

// firstValid returns value in Kafka's printed form, or the default if value is nil or does not parse.
func (d *definition) firstValid(value *string) string {
	for _, value := range []*string{value, d.initial} {
		if value != nil {
			if v, want := d.parse(*value); want == "" {
				return v.text
			}
		}
	}
	return ""
}
