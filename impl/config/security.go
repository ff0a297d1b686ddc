package config

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/quorate/quorate/impl/sasl"
)

// Security holds the settings of a controller listener that is not PLAINTEXT.
type Security struct {
	// SSL applies if the protocol uses TLS.
	SSL SSL
	// SASL is nil unless the protocol uses SASL.
	SASL *sasl.Server
}

// standardAuthorizer is Kafka's authorizer. Here it applies to the requests that brokers forward; direct
// connections are authorized by super.users alone.
const standardAuthorizer = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"

func prefixOf(listener string) string { return "listener.name." + strings.ToLower(listener) + "." }

// prefixed returns prefix+key if that is set, and otherwise key.
func (r *reader) prefixed(prefix, key string) string {
	if _, ok := r.values[prefix+key]; ok {
		r.used[key] = true
		return prefix + key
	}
	return key
}

// security reads the settings for authentication and authorization.
func (r *reader) security(c *Config) {
	for _, l := range c.Listeners {
		if l.Protocol != Plaintext && slices.Contains(c.ControllerListeners, l.Name) {
			if c.Security == nil {
				c.Security = map[string]Security{}
			}
			c.Security[l.Name] = r.listenerSecurity(l)
		}
	}
	r.quorumSecurity(c)
	r.used[jaasFileKey] = true
	c.MaxConnections = int(r.integer("max.connections", 8192, 1, math.MaxInt32))
	r.authorization(c)
}

// quorumSecurity reads the settings for connections to the controllers.
func (r *reader) quorumSecurity(c *Config) {
	if len(c.ControllerListeners) == 0 {
		c.SSL = r.ssl("")
		return
	}
	c.SSL = r.ssl(prefixOf(c.ControllerListeners[0]))
	if c.ControllerListener().Protocol.UsesSASL() {
		c.Login = r.quorumLogin(c)
	}
}

func (r *reader) listenerSecurity(l Listener) (s Security) {
	if l.Protocol.UsesSASL() {
		s.SASL = r.saslServer(l.Name)
	}
	if l.Protocol.UsesTLS() {
		s.SSL = r.listenerSSL(l)
	}
	return s
}

func (r *reader) listenerSSL(l Listener) SSL {
	prefix := prefixOf(l.Name)
	s := r.ssl(prefix)
	if key := "ssl.client.auth"; l.Protocol.UsesSASL() && r.prefixed(prefix, key) == key && s.ClientAuth != "none" {
		s.ClientAuth = "none"
		r.warn("%s does not apply to SASL_SSL listeners, as in Kafka: set %s to ask for certificates", r.where(key), prefix+key)
	}
	if s.Keystore == "" && s.Key == "" {
		r.missing("ssl.keystore.location", fmt.Sprintf("is required, since listener %s is %s", l.Name, l.Protocol))
	}
	if s.ClientAuth != "none" && s.Truststore == "" && s.Authorities == "" {
		r.missing("ssl.truststore.location", fmt.Sprintf("is required, since ssl.client.auth is %s", s.ClientAuth))
	}
	return s
}

func (r *reader) authorization(c *Config) {
	for user := range strings.SplitSeq(r.text("super.users", ""), ";") {
		user = strings.TrimSpace(user)
		kind, name, ok := strings.Cut(user, ":")
		// A broker's principal builder may forward other types, such as Group.
		misspelled := kind != "User" && strings.EqualFold(kind, "User")
		switch {
		case user == "":
		case !ok || misspelled || name == "":
			r.refuse("super.users", "%q is not User:name (separated by semicolons)", user)
		default:
			c.SuperUsers = append(c.SuperUsers, user)
		}
	}
	class := r.text("authorizer.class.name", "")
	c.Authorizer = class != ""
	if c.Authorizer && class != standardAuthorizer {
		r.refuse("authorizer.class.name", "only %s is supported", standardAuthorizer)
	} else if c.Authorizer && len(c.SuperUsers) == 0 {
		r.missing("super.users", "is required with an authorizer: list the principals of all controllers and brokers, since no others may use the listener")
	}
	c.AllowWithoutACL = strings.EqualFold(r.text("allow.everyone.if.no.acl.found", ""), "true") // Kafka reads any other value as false
	quorum := c.ControllerListener().Protocol
	identifies := quorum.UsesSASL() || quorum.UsesTLS() && (c.SSL.ClientAuth != "none" || !c.Controller)
	if len(c.SuperUsers) > 0 && quorum != "" && !identifies && !slices.Contains(c.SuperUsers, "User:ANONYMOUS") {
		r.refuse("super.users", "the nodes would refuse each other: without SASL or ssl.client.auth=required, every client of the listener is User:ANONYMOUS")
	}
}
