package config

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/impl/configdef"
	"github.com/quorate/quorate/impl/properties"
)

// layoutKeys decide which listeners and voters are valid.
var layoutKeys = []string{
	"node.id", "process.roles", "listeners", "advertised.listeners", "controller.listener.names", "listener.security.protocol.map",
	"controller.quorum.voters", "controller.quorum.bootstrap.servers", interBrokerName, interBrokerProtocol,
}

const interBrokerName, interBrokerProtocol = "inter.broker.listener.name", "security.inter.broker.protocol"

// Validate returns the settings for which a node would refuse to start: Kafka if ofKafka is set, and otherwise kraftd.
// It is for the file of another host, whose secrets may have been removed. It therefore opens no file, and judges
// neither secrets, placeholders nor stores.
func Validate(name string, entries []properties.Entry, ofKafka bool) (all []*Error) {
	entries = slices.DeleteFunc(slices.Clone(entries), func(e properties.Entry) bool {
		return strings.HasPrefix(e.Key, "config.providers") || configdef.Sensitive(configdef.Broker, e.Key)
	})
	r, c := newReader(name, entries, nil), &Config{File: name}
	r.ofKafka = ofKafka
	unresolved := func(key string) bool { return strings.Contains(r.values[key].Value, "${") }
	r.node(c)
	if !slices.ContainsFunc(layoutKeys, unresolved) {
		r.network(c)
	}
	if ofKafka {
		r.kafkaValues(entries)
	} else {
		r.quorum(c)
		r.log(c)
		r.brokers(c)
	}
	for _, err := range r.errs {
		if e := err.(*Error); !unresolved(e.Key) {
			all = append(all, e)
		}
	}
	return all
}

// refuseInKraftd is like refuse, for a rule that Kafka does not have.
func (r *reader) refuseInKraftd(key, format string, args ...any) {
	if !r.ofKafka {
		r.refuse(key, format, args...)
	}
}

// kafkaValues checks each value against Kafka's definition of its key.
func (r *reader) kafkaValues(entries []properties.Entry) {
	for _, e := range entries {
		if want := configdef.Wanted(e.Key, r.values[e.Key].Value); want != "" && !r.failed(e.Key) {
			r.refuse(e.Key, "want %s", want)
		}
	}
}

// kafkaAddress matches what Kafka takes for an address (SocketServerConfigs.URI_PARSE_REGEXP and Utils.getHost).
var kafkaAddress = regexp.MustCompile(`^(?:(.*)://)?\[?([\w%.:-]*)\]?:(-?\d+)$`)

// splitListener is like the function of that name, but accepts what the node's program does.
func (r *reader) splitListener(item string, listen bool) (name, host string, port uint16, err error) {
	if m := kafkaAddress.FindStringSubmatch(item); r.ofKafka && m != nil && m[1] != "" {
		n, _ := strconv.ParseUint(m[3], 10, 16)
		return strings.ToUpper(m[1]), m[2], uint16(n), nil
	}
	return splitListener(item, listen)
}

// parseVoter is like the function of that name, but accepts what the node's program does.
func (r *reader) parseVoter(item string) (Voter, error) {
	id, addr, _ := strings.Cut(item, "@")
	if n, err := strconv.ParseInt(id, 10, 32); r.ofKafka && err == nil && kafkaAddress.MatchString(addr) {
		return Voter{int32(n), addr}, nil
	}
	return parseVoter(item)
}

// kafkaBroker checks the listeners on which a Kafka broker serves (KafkaConfig.validateValues).
func (r *reader) kafkaBroker(c *Config) {
	if r.failed("listeners") || r.failed("advertised.listeners") {
		return
	}
	key := "advertised.listeners"
	if r.text(key, "") == "" {
		key = "listeners"
	}
	var served []string
	for _, item := range r.list(key) {
		if name, host, _, _ := r.splitListener(item, true); !slices.Contains(c.ControllerListeners, name) {
			served = append(served, name)
			if host == "0.0.0.0" {
				r.refuse(key, "%s: clients cannot connect to 0.0.0.0: set advertised.listeners", name)
			}
		}
	}
	name, protocol := r.text(interBrokerName, ""), r.text(interBrokerProtocol, "")
	switch used := strings.ToUpper(cmp.Or(name, protocol, string(Plaintext))); {
	case name != "" && protocol != "":
		r.refuse(interBrokerName, "cannot be set together with %s", interBrokerProtocol)
	case served == nil:
		r.refuse(key, "a broker needs a listener that is not in controller.listener.names")
	case slices.Contains(served, used):
	case name != "":
		r.refuse(interBrokerName, "is not among the broker's listeners in %s", key)
	default:
		r.refuse(key, "lacks %s, which brokers use for each other unless %s is set", used, interBrokerName)
	}
}
