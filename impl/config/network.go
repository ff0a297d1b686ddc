package config

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/impl/properties"
)

// network reads the listeners and voters, and applies the rules of Kafka's KafkaConfig for the node's roles.
func (r *reader) network(c *Config) {
	protocols := r.protocols()
	for _, name := range r.list("controller.listener.names") {
		c.ControllerListeners = append(c.ControllerListeners, strings.ToUpper(name))
	}
	if len(c.ControllerListeners) == 0 {
		r.missing("controller.listener.names", "is required, and must name an entry of listeners")
	}
	defer r.voters(c)
	if len(c.ControllerListeners) == 0 || r.failed("process.roles") { // the roles decide which listeners are valid
		for _, key := range []string{"listeners", "advertised.listeners"} {
			for _, item := range r.list(key) {
				if _, _, _, err := r.splitListener(item, key == "listeners"); err != nil {
					r.refuse(key, "%v", err)
				}
			}
		}
		return
	}
	first := c.ControllerListeners[0]
	if _, set := r.values["listeners"]; !set && r.ofKafka && (!c.Controller || first == string(Plaintext)) {
		r.values["listeners"] = properties.Entry{Key: "listeners", Value: "PLAINTEXT://:9092"} // Kafka's default
	}
	c.Listeners = r.listeners("listeners", protocols, c)
	switch {
	case !c.Controller:
		r.quorumProtocol(c, protocols)
	case len(c.Listeners) == 0:
		if !r.failed("listeners") {
			r.missing("listeners", fmt.Sprintf("is required: want %s://host:port", first))
		}
		return
	case named(c.Listeners, first).Name == "":
		if !r.failed("listeners") {
			r.refuse("controller.listener.names", "%s, the quorum's listener, is not in listeners", first)
		}
		return
	}
	r.advertised(c, protocols)
	if r.ofKafka && c.Broker {
		r.kafkaBroker(c)
	}
	for _, l := range c.Listeners {
		if host, _, _ := splitAddr(l.Addr, true); l.Protocol == Plaintext && !Loopback(host) {
			r.warn("%s: %s is reachable from other machines, but PLAINTEXT has no authentication", r.where("listeners"), l.Name)
		}
	}
}

// quorumProtocol reads the protocol of the quorum's listener, for a node that does not have that listener.
func (r *reader) quorumProtocol(c *Config, protocols map[string]Protocol) {
	first := c.ControllerListeners[0]
	protocol, known := r.protocol(protocols, first)
	if !known {
		r.refuse("controller.listener.names", "%s is not in listener.security.protocol.map", first)
	}
	c.quorumListener = Listener{Name: first, Protocol: protocol}
}

// protocols reads listener.security.protocol.map. A listener that is named after a protocol needs no entry.
func (r *reader) protocols() map[string]Protocol {
	const key = "listener.security.protocol.map"
	all := map[string]Protocol{}
	for _, p := range protocolIDs {
		all[string(p)] = p
	}
	items := r.list(key)
	if r.ofKafka && items != nil { // Kafka has those entries only as the default
		clear(all)
	}
	for _, item := range items {
		name, protocol, ok := strings.Cut(item, ":")
		p := Protocol(strings.ToUpper(strings.TrimSpace(protocol)))
		switch {
		case !ok || name == "":
			r.refuse(key, "%q is not NAME:PROTOCOL", item)
		case !p.valid():
			r.refuse(key, "%q is not a security protocol: %s", strings.TrimSpace(protocol), wantProtocol)
		}
		all[strings.ToUpper(strings.TrimSpace(name))] = p
	}
	return all
}

// protocol returns the protocol of a listener, which is PLAINTEXT if there is no map. known is false if the
// map lacks the listener.
func (r *reader) protocol(protocols map[string]Protocol, name string) (_ Protocol, known bool) {
	protocol, known := protocols[name]
	if mapped := r.values["listener.security.protocol.map"].Value != ""; !known && !mapped {
		protocol, known = Plaintext, !strings.HasPrefix(name, "SASL_")
	}
	return protocol, known
}

func (r *reader) listeners(key string, protocols map[string]Protocol, c *Config) (all []Listener) {
	for _, item := range r.list(key) {
		name, host, port, err := r.splitListener(item, key == "listeners")
		protocol, known := r.protocol(protocols, name)
		ofController := slices.Contains(c.ControllerListeners, name)
		_, mapped := protocols[name]
		switch {
		case err != nil:
			r.refuse(key, "%v", err)
			continue
		case r.ofKafka && key != "listeners" && (ofController || !c.Broker): // Kafka's releases differ on these
			continue
		case !ofController && !c.Broker:
			r.refuse(key, "%s is not in controller.listener.names: a controller can have only controller listeners", name)
			continue
		case ofController && !c.Controller:
			r.refuse(key, "%s is in controller.listener.names: a broker cannot have a controller listener", name)
			continue
		case !known, r.ofKafka && !mapped && !ofController:
			r.refuse(key, "%s is not in listener.security.protocol.map", name)
			continue
		}
		for _, l := range all {
			h, p, _ := splitAddr(l.Addr, true)
			if l.Name == name {
				r.refuse(key, "%s is given twice", name)
			} else if key == "listeners" && p == port && port != 0 && (h == host || h == "" || host == "") {
				r.refuse(key, "%s and %s have the same port %d", l.Name, name, port)
			}
		}
		all = append(all, Listener{name, protocol, net.JoinHostPort(host, strconv.Itoa(int(port)))})
	}
	return all
}

// splitListener splits NAME://host:port into its parts.
func splitListener(item string, listen bool) (name, host string, port uint16, err error) {
	name, addr, ok := strings.Cut(item, "://")
	if host, port, err = splitAddr(addr, true); !ok || name == "" || err != nil || port == 0 && !listen {
		return "", "", 0, fmt.Errorf("%q is not NAME://host:port", item)
	}
	return strings.ToUpper(name), host, port, nil
}

func (r *reader) advertised(c *Config, protocols map[string]Protocol) {
	const key = "advertised.listeners"
	c.Advertised = r.listeners(key, protocols, c)
	for _, l := range c.Advertised {
		host, _, _ := splitAddr(l.Addr, true)
		switch {
		case host != "" && !Reachable(host): // an empty host means the machine's name
			r.refuseInKraftd(key, "%s: other nodes cannot connect to %q", l.Name, l.Addr)
		case named(c.Listeners, l.Name).Name == "":
			r.refuse(key, "%s is not in listeners", l.Name)
		}
	}
	for _, l := range c.Listeners {
		if named(c.Advertised, l.Name).Name == "" {
			c.Advertised = append(c.Advertised, c.advertisedByDefault(l))
		}
	}
}

// advertisedByDefault returns what is advertised for a listener that advertised.listeners omits. Kafka advertises the machine's
// name for a controller's listener on all addresses (KafkaConfig.effectiveAdvertisedControllerListeners). The quorum's own listener
// is the exception here, because that guess would replace the address at which the voters already reach the node.
func (c *Config) advertisedByDefault(l Listener) Listener {
	host, port, _ := net.SplitHostPort(l.Addr) // it was parsed before
	isFurtherListener := slices.Index(c.ControllerListeners, l.Name) > 0
	if isFurtherListener && !Reachable(host) {
		l.Addr = ":" + port // an empty host means the machine's name
	}
	return l
}

// advertiseAt replaces the address of the quorum's listener, if that names no host, by the node's entry in
// controller.quorum.voters. Kafka does so since KAFKA-20380.
func (c *Config) advertiseAt(addr string) {
	for i, l := range c.Advertised {
		host, _, _ := net.SplitHostPort(l.Addr) // it was parsed before
		if isQuorums := slices.Index(c.ControllerListeners, l.Name) == 0; isQuorums && !Reachable(host) {
			c.Advertised[i].Addr = addr
		}
	}
}

func (r *reader) voters(c *Config) {
	const key, bootstrap = "controller.quorum.voters", "controller.quorum.bootstrap.servers"
	for _, item := range r.list(bootstrap) {
		host, _, err := splitAddr(item, false)
		if err != nil && !(r.ofKafka && kafkaAddress.MatchString(item)) {
			r.refuse(bootstrap, "%v", err)
		} else if !Reachable(host) {
			r.warn("%s: other machines cannot connect to %q", r.where(bootstrap), item)
		}
		c.Bootstrap = append(c.Bootstrap, item)
	}
	c.AutoJoin = r.boolean("controller.quorum.auto.join.enable")
	if c.AutoJoin && !c.Controller && !r.failed("process.roles") {
		r.refuse("controller.quorum.auto.join.enable", "only a controller can become a voter")
	}
	self := false
	for _, item := range r.list(key) {
		v, err := r.parseVoter(item)
		if err != nil {
			r.refuse(key, "%v", err)
			continue
		}
		for _, other := range c.Voters {
			if other.ID == v.ID {
				r.refuseInKraftd(key, "voter %d is given twice", v.ID)
			}
		}
		if v.ID == c.NodeID {
			self = true
			c.advertiseAt(v.Addr)
		}
		c.Voters = append(c.Voters, v)
	}
	if err := CheckAddresses(c.Voters); err != nil {
		r.refuseInKraftd(key, "%v", err)
	}
	switch {
	case r.failed(key) || r.failed(bootstrap):
	case len(c.Voters) == 0 && len(c.Bootstrap) == 0:
		r.missing(key, "is required: want id@host:port, separated by commas; or "+bootstrap+", for a dynamic voter set")
	case len(c.Voters) == 0 || r.failed("node.id") || r.failed("process.roles"):
	case c.Controller && !self:
		r.refuse(key, "node.id %d is not listed, but a controller must be a voter", c.NodeID)
	case !c.Controller && self:
		r.refuse(key, "node.id %d is listed, but a broker must not be a voter", c.NodeID)
	}
}

func parseVoter(item string) (Voter, error) {
	id, addr, ok := strings.Cut(item, "@")
	n, err := strconv.ParseInt(id, 10, 32)
	if !ok || err != nil || n < 0 {
		return Voter{}, fmt.Errorf("%q is not id@host:port", item)
	}
	if _, _, err := splitAddr(addr, false); err != nil {
		return Voter{}, fmt.Errorf("%q is not id@host:port", item)
	}
	return Voter{int32(n), addr}, nil
}

// splitAddr splits host:port. If listen is set, it also accepts an empty host (all interfaces) and port 0 (any
// port).
func splitAddr(addr string, listen bool) (host string, port uint16, err error) {
	host, p, err := net.SplitHostPort(addr)
	n, err2 := strconv.ParseUint(p, 10, 16)
	if errors.Join(err, err2) != nil || !listen && (host == "" || n == 0) {
		return "", 0, fmt.Errorf("%q is not host:port", addr)
	}
	return host, uint16(n), nil
}

// Loopback reports whether a host is known to be reachable only from this machine.
func Loopback(host string) bool {
	return host == "localhost" || net.ParseIP(host).IsLoopback()
}

func named(all []Listener, name string) Listener {
	for _, l := range all {
		if l.Name == name {
			return l
		}
	}
	return Listener{}
}
