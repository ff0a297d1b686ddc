package configdef

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// MaxText is the size in bytes of the longest string that Kafka can read in a record.
const MaxText = math.MaxInt16

// Rules validates configurations for one cluster. The zero value has the rules and defaults of the
// newest release.
type Rules struct {
	// Releases are the Kafka releases that the brokers run. A key must be defined in one of them, and a value must
	// be valid in each release that defines the key.
	Releases Releases
	// Node and Cluster are the dynamic broker configurations of the controller and of all brokers, and
	// Static is the controller's file. They provide defaults and limits, in this order.
	Node, Cluster, Static Values
}

// Values returns the value of a key in one configuration, and whether it is set. Nil is an empty
// configuration.
type Values func(name string) (string, bool)

// ValuesOf returns the values of a map.
func ValuesOf(m map[string]string) Values {
	return func(name string) (string, bool) { value, ok := m[name]; return value, ok }
}

func (v Values) get(name string) (string, bool) {
	if v == nil {
		return "", false
	}
	return v(name)
}

func (v Values) text(name string) string { value, _ := v.get(name); return value }

// Error describes an invalid configuration.
type Error struct {
	Message string
	// Request is set if Kafka returns INVALID_REQUEST instead of INVALID_CONFIG for this error.
	Request bool
}

func invalid(format string, args ...any) *Error { return &Error{Message: fmt.Sprintf(format, args...)} }

func (r Rules) releases() Releases { return cmp.Or(r.Releases, ReleaseOf(math.MaxInt16)) }

func (r Rules) lookup(resource int8, name string) *definition {
	return lookup(r.releases(), resource, name)
}

// Validate checks a change of one resource's configuration from before to after
// (ControllerConfigurationValidator.validate). Only the values of the keys in set are checked one by one,
// so that an invalid value that is already stored does not block other changes.
func (r Rules) Validate(resource int8, before, after Values, set []string) *Error {
	for _, name := range set {
		if err := r.checkName(resource, name); err != nil {
			return err
		}
	}
	for _, name := range set {
		if err := r.checkValue(resource, name, after.text(name)); err != nil {
			return err
		}
	}
	switch resource {
	case Topic:
		return r.checkTopic(before, after)
	case Group:
		return r.checkGroup(after, set)
	case Metrics:
		return checkSubscription(after, set)
	case Broker:
		if slices.ContainsFunc(set, func(name string) bool { return strings.HasSuffix(name, ".compaction.lag.ms") }) {
			r.Node = after
			return r.checkTopic(nil, nil)
		}
	}
	return nil
}

// checkName rejects unknown keys, except those of brokers, whose plug-ins define their own.
func (r Rules) checkName(resource int8, name string) *Error {
	if resource == Broker || r.lookup(resource, name) != nil {
		return nil
	}
	err := invalid("Unknown %s config name: %s", map[int8]string{Topic: "topic", Group: "group", Metrics: "client metrics"}[resource], name)
	if d := lookup(anyRelease, resource, name); d != nil {
		err.Message += fmt.Sprintf(" (it exists in Kafka %s, and these rules are those of %s)", d.releases, r.releases())
	}
	err.Request = resource == Metrics
	return err
}

// String lists the releases.
func (s Releases) String() string {
	var names []string
	for i, r := range releases {
		if s&(1<<i) != 0 {
			names = append(names, r.name)
		}
	}
	return strings.Join(names, ", ")
}

func (r Rules) checkValue(resource int8, name, value string) *Error {
	if len(value) > MaxText {
		return invalid("The configuration value of %s cannot be added because it exceeds the maximum value size of %d bytes.", name, MaxText)
	}
	if resource == Broker && strings.Contains(value, "${") {
		return nil // a broker's configuration provider replaces the placeholder
	}
	if n, ok := ParseInt(trim(value), 64); resource == Broker && (name == "log.retention.ms" || name == "log.cleaner.threads") && ok && n == 0 {
		return invalid("%s must not be 0", name) // Kafka then applies none of the dynamic settings
	}
	for _, d := range definitions()[resource][baseName(resource, name)] {
		if d.releases&r.releases() == 0 {
			continue
		}
		want := d.check(value)
		if list := splitList(value); resource == Broker && strings.HasSuffix(d.validator, "List") && d.validator != "LaxList" && len(list) != len(distinct(slices.Clone(list))) {
			want = "a list without duplicates" // a broker removes them only from the lists of other resources
		}
		if want != "" {
			return invalid("Invalid value %s for configuration %s: want %s", strconv.QuoteToASCII(value), name, want)
		}
	}
	return nil
}

// Stored returns the text to store for a valid value. It trims surrounding spaces where Kafka accepts them but
// later fails on them: on brokers for replication rates and for the integer settings of groups and (in 3.9) client
// metrics, and on controllers for min.insync.replicas. It also normalizes lists of throttled replicas. Other values
// are returned unchanged.
func Stored(resource int8, name, value string) string {
	if resource == Topic && strings.HasSuffix(name, ".throttled.replicas") && Wrong(resource, name, value) == "" {
		return normalizeThrottled(value)
	}
	if (resource == Group || resource == Metrics) && TypeOf(resource, name) == Int || name == "min.insync.replicas" ||
		resource == Broker && (strings.HasSuffix(name, ".throttled.rate") || name == "replica.alter.log.dirs.io.max.bytes.per.second") {
		return trim(value)
	}
	return value
}

// normalizeThrottled removes what Kafka's validator accepts but a broker cannot parse: spaces, empty elements, and
// numbers too large for any partition or broker (TopicConfigHandler.parseThrottledPartitions).
func normalizeThrottled(value string) string {
	var kept []string
	for element := range strings.SplitSeq(value, ",") {
		element = trim(element)
		if element == "*" {
			return element
		}
		partition, broker, _ := strings.Cut(element, ":")
		_, validPartition := ParseInt(partition, 32)
		_, validBroker := ParseInt(broker, 32)
		if validPartition && validBroker {
			kept = append(kept, element)
		}
	}
	return strings.Join(kept, ",")
}

// ListDefault returns the default of a key, and whether the key is a list.
func (r Rules) ListDefault(resource int8, name string) (value string, isList bool) {
	d := r.lookup(resource, name)
	if d != nil && d.initial != nil {
		value = *d.initial
	}
	return value, d != nil && d.kind == List
}

// checkTopic checks the rules that span several keys of a topic (LogConfig.validateTopicLogConfigValues).
func (r Rules) checkTopic(before, after Values) *Error {
	value := func(name string) string { return r.value(Topic, name, after) }
	number := func(name string) int64 { n, _ := strconv.ParseInt(value(name), 10, 64); return n }
	if least, most := number("min.compaction.lag.ms"), number("max.compaction.lag.ms"); least > most {
		return invalid("conflict topic config setting min.compaction.lag.ms (%d) > max.compaction.lag.ms (%d)", least, most)
	}
	const enable = "remote.storage.enable"
	switch policy := value("cleanup.policy"); {
	case value(enable) != "true":
		if r.value(Topic, enable, before) == "true" && value("remote.log.delete.on.disable") != "true" {
			return invalid("Disabling %s deletes the topic's remote data: also set remote.log.delete.on.disable=true, or set remote.log.copy.disable=true to keep the data", enable)
		}
		return nil
	case r.static(tieredStorage) != "true":
		return invalid("Tiered Storage functionality is disabled in the broker: %s needs %s=true on brokers and controllers", enable, tieredStorage)
	case policy != "delete" && (policy != "" || r.releases()&(ReleaseOf(emptyPolicy)-1) != 0):
		return invalid("%s needs cleanup.policy=delete, not %q", enable, policy)
	}
	const unlimited, asTotal = -1, -2
	for _, unit := range []string{"bytes", "ms"} {
		total, local, lag := number("retention."+unit), number("local.retention."+unit), number("remote.copy.lag."+unit)
		if local == asTotal {
			local = total
		}
		switch {
		case total > unlimited && (local == unlimited || local > total):
			return invalid("local.retention.%s (%d) must not exceed retention.%[1]s (%[3]d)", unit, local, total)
		case local >= 0 && lag > local:
			return invalid("remote.copy.lag.%s (%d) must not exceed the local retention (%d)", unit, lag, local)
		case local != total && value("remote.log.copy.disable") == "true":
			return invalid("With remote.log.copy.disable, local.retention.%s (%d) must equal retention.%[1]s (%[3]d)", unit, local, total)
		}
	}
	return nil
}

const (
	tieredStorage = "remote.log.storage.system.enable"
	// emptyPolicy is a metadata.version of 4.2, the first release with tiered topics that have no cleanup policy.
	emptyPolicy = 28
)

const assignorName, assignors = "streams.assignor.name", "group.streams.assignors"

// groupLimits returns the broker keys that bound a group key, if they exist: group.share.min.session.timeout.ms
// and group.share.max.session.timeout.ms for share.session.timeout.ms.
func groupLimits(name string) (least, most string) {
	protocol, rest, _ := strings.Cut(name, ".")
	rest = strings.TrimPrefix(rest, "num.")
	return "group." + protocol + ".min." + rest, "group." + protocol + ".max." + rest
}

// checkGroup checks a group's values against the cluster's limits and each other (GroupConfig.validateValues).
func (r Rules) checkGroup(after Values, set []string) *Error {
	for _, name := range set {
		value := r.value(Group, name, after)
		n, _ := strconv.ParseInt(value, 10, 64)
		least, most := groupLimits(name)
		if limit, ok := ParseInt(r.static(least), 64); ok && n < limit {
			return invalid("%s must be at least %d (%s)", name, limit, least)
		}
		if limit, ok := ParseInt(r.static(most), 64); ok && n > limit {
			return invalid("%s must be at most %d (%s)", name, limit, most)
		}
		switch list := splitList(after.text(name)); name {
		case "streams.rack.aware.assignment.tags":
			if len(list) != len(Elements(value)) {
				return invalid("%s must not contain duplicate tag keys", name)
			}
		case assignorName:
			// An entry with a dot is a Java class name. Only a broker can know that assignor's name.
			if known := r.static(assignors); !slices.Contains(Elements(known), value) && !strings.Contains(known, ".") {
				return invalid("%s %q is not in group.streams.assignors (%s)", name, value, known)
			}
		case "errors.deadletterqueue.topic.name":
			if strings.HasPrefix(value, "__") {
				return invalid("%s must not start with __", name)
			}
		}
	}
	for _, protocol := range []string{"consumer", "share", "streams"} {
		session, heartbeat := protocol+".session.timeout.ms", protocol+".heartbeat.interval.ms"
		number := func(name string) int64 {
			n, _ := ParseInt(cmp.Or(trim(after.text(name)), r.static("group."+name)), 64)
			return n
		}
		if after.text(session)+after.text(heartbeat) != "" && number(session) <= number(heartbeat) {
			return invalid("%s (%d) must be greater than %s (%d)", session, number(session), heartbeat, number(heartbeat))
		}
	}
	return nil
}

var matchParameters = []string{"client_instance_id", "client_id", "client_software_name", "client_software_version", "client_source_address", "client_source_port"}

// checkSubscription checks a client metrics subscription (ClientMetricsConfigs.validate).
func checkSubscription(after Values, set []string) *Error {
	const shortest, longest = 100, 3_600_000
	if n, _ := ParseInt(trim(after.text("interval.ms")), 32); slices.Contains(set, "interval.ms") && (n < shortest || n > longest) {
		return &Error{fmt.Sprintf("Invalid value %d for interval.ms: want %d to %d", n, shortest, longest), true}
	}
	if !slices.Contains(set, "match") {
		return nil
	}
	for _, e := range splitList(after.text("match")) {
		if pair := Split(e, "="); len(pair) != 2 || !slices.Contains(matchParameters, trim(pair[0])) || !validPattern(trim(pair[1])) {
			return invalid("Illegal client matching pattern %q: want one of %s, then = and a regular expression", e, strings.Join(matchParameters, ", "))
		}
	}
	return nil
}

// Inherited reports whether a key of a controller's file provides a default or a limit to [Rules].
func Inherited(key string) bool { return inherited()[key] }

var inherited = sync.OnceValue(func() map[string]bool {
	keys := map[string]bool{tieredStorage: true}
	for _, resource := range []int8{Topic, Group} {
		for name, all := range definitions()[resource] {
			for _, d := range all {
				for _, s := range d.inherits {
					keys[s.name] = true
				}
			}
			if resource == Group {
				least, most := groupLimits(name)
				keys[least], keys[most] = true, true
			}
		}
	}
	maps.DeleteFunc(keys, func(key string, _ bool) bool { return TypeOf(Broker, key) == Unknown })
	return keys
})

// Parses reports whether a value has the type of its key.
func Parses(resource int8, name, value string) bool {
	_, want := (&definition{kind: TypeOf(resource, name)}).parse(value)
	return want == ""
}

// Wrong returns why a single value is invalid in the newest release, or "" if it is valid.
func Wrong(resource int8, name, value string) string {
	if err := cmp.Or(Rules{}.checkName(resource, name), Rules{}.checkValue(resource, name, value)); err != nil {
		return err.Message
	}
	return ""
}
