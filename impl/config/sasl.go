package config

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/sasl"
)

const (
	plainModule = "org.apache.kafka.common.security.plain.PlainLoginModule"
	scramModule = "org.apache.kafka.common.security.scram.ScramLoginModule"

	jaasFileKey  = "quorate.jaas.file"
	mechanismKey = "sasl.mechanism.controller.protocol"
	// defaultMechanism is Kafka's default wherever a mechanism is not set.
	defaultMechanism = "GSSAPI"
)

// unsupported describes a mechanism that is not implemented.
func unsupported(mechanism string) string {
	switch mechanism {
	case defaultMechanism:
		return "GSSAPI (Kerberos, Kafka's default) is not supported"
	case "OAUTHBEARER":
		return "OAUTHBEARER (OAuth) is not supported"
	}
	return fmt.Sprintf("%q is not a supported mechanism", mechanism)
}

// modules returns the login modules in the value of key. If the key is not set, it uses the first of the given
// sections that exists in the JAAS file. It returns nil after an error.
func (r *reader) modules(key string, sections ...string) []loginModule {
	if text := r.text(key, ""); text != "" {
		m, err := parseJAAS(text)
		if err != nil {
			r.refuse(key, "%v", err)
			return nil
		}
		return []loginModule{m}
	}
	name := r.jaasFile()
	if name == "" {
		r.missing(key, "is required, unless -Djava.security.auth.login.config in KAFKA_OPTS, or "+jaasFileKey+", names a JAAS file")
		return nil
	}
	b, err := fs.ReadText(name)
	var all map[string][]loginModule
	if err == nil {
		all, err = parseJAASFile(string(b))
	}
	if err != nil {
		r.missing(jaasFileKey, fmt.Sprintf("JAAS file %s: %v", name, err))
		return nil
	}
	for _, section := range sections {
		for _, m := range all[section] {
			for _, value := range m.options {
				if strings.Contains(value, "${") {
					r.missing(jaasFileKey, fmt.Sprintf("JAAS file %s: section %s refers to a system property of the JVM with ${…}: write the value instead", name, section))
					return nil
				}
			}
		}
		if all[section] != nil {
			return all[section]
		}
	}
	r.missing(key, fmt.Sprintf("is required, since the JAAS file %s has no section %s", name, strings.Join(sections, " or ")))
	return nil
}

// serverModules returns the login modules of a listener for a mechanism, and their key.
func (r *reader) serverModules(listener, mechanism string) (_ []loginModule, key string) {
	key = prefixOf(listener) + strings.ToLower(mechanism) + ".sasl.jaas.config"
	return r.modules(key, strings.ToLower(listener)+".KafkaServer", "KafkaServer"), key
}

// saslServer reads the SASL settings of a listener.
func (r *reader) saslServer(listener string) *sasl.Server {
	prefix := prefixOf(listener)
	key := r.prefixed(prefix, "sasl.enabled.mechanisms")
	s := &sasl.Server{Mechanisms: r.list(key), Lifetime: r.millis(r.prefixed(prefix, "connections.max.reauth.ms"), 0, 0, maxMillis)}
	if len(s.Mechanisms) == 0 {
		s.Mechanisms = []string{defaultMechanism}
	}
	for _, mechanism := range s.Mechanisms {
		own := prefix + strings.ToLower(mechanism) + "."
		if limit := r.millis(own+"connections.max.reauth.ms", 0, 0, maxMillis); limit > 0 && (s.Lifetime == 0 || limit < s.Lifetime) {
			s.Lifetime = limit
		}
		switch {
		case !sasl.Supported(mechanism):
			r.refuse(key, "%s on listener %s: set %ssasl.enabled.mechanisms to PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512", unsupported(mechanism), listener, prefix)
		case mechanism == sasl.Plain:
			s.Passwords = r.passwords(listener)
		default:
			r.used[own+"sasl.jaas.config"] = true // SCRAM's users are in the metadata log
		}
	}
	return s
}

// passwords returns the user_NAME options of a listener's PLAIN modules.
func (r *reader) passwords(listener string) map[string]string {
	modules, key := r.serverModules(listener, sasl.Plain)
	passwords := map[string]string{}
	for _, m := range slices.Backward(modules) { // the first module takes precedence
		for option, password := range m.options {
			if user, ok := strings.CutPrefix(option, "user_"); ok && m.class == plainModule {
				passwords[user] = password
			}
		}
	}
	if modules != nil && len(passwords) == 0 {
		r.refuse(key, `nobody could log in with PLAIN: want %s with options user_NAME="password"`, plainModule)
	}
	return passwords
}

// login returns the credentials of the first module that has any, as Kafka's client does.
func (r *reader) login(mechanism string, modules []loginModule, key string) sasl.Login {
	for _, m := range modules {
		if user, password := m.options["username"], m.options["password"]; user != "" && password != "" && (m.class == plainModule || m.class == scramModule) {
			if strings.EqualFold(m.options["tokenauth"], "true") {
				r.refuse(key, "logging in with a delegation token is not supported: use a user's name and password")
			}
			return sasl.Login{Mechanism: mechanism, Username: user, Password: password}
		}
	}
	if modules != nil {
		r.refuse(key, `has no credentials to connect with: want PlainLoginModule or ScramLoginModule with username="…" password="…"`)
	}
	return sasl.Login{}
}

// quorumLogin reads the credentials with which a node connects to the controllers.
func (r *reader) quorumLogin(c *Config) sasl.Login {
	listener := c.ControllerListeners[0]
	mechanism := r.text(mechanismKey, defaultMechanism)
	server := c.Security[listener].SASL
	switch alone := len(c.Voters) == 1 && c.IsVoter(); {
	case !sasl.Supported(mechanism):
		r.refuse(mechanismKey, "%s: want PLAIN, or a listener with protocol SSL", unsupported(mechanism))
	case c.Controller && mechanism != sasl.Plain && !alone:
		r.refuse(mechanismKey, "controllers cannot use SCRAM with each other: its credentials are in the metadata log, which is not committed "+
			"until they have elected a leader. Use PLAIN on the controllers; brokers and tools can keep SCRAM")
	case server != nil && !slices.Contains(server.Mechanisms, mechanism):
		r.refuse(mechanismKey, "listener %s does not offer it: add it to %ssasl.enabled.mechanisms", listener, prefixOf(listener))
	default:
		modules, key := r.serverModules(listener, mechanism)
		login := r.login(mechanism, modules, key)
		if server != nil && login.Mechanism == sasl.Plain && len(server.Passwords) > 0 && server.Passwords[login.Username] != login.Password {
			r.warn("%s: this node's own listener rejects its login: add user_%s with the same password", r.where(key), login.Username)
		}
		return login
	}
	return sasl.Login{}
}
