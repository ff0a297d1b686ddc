package config

import (
	"errors"
	"os"
	"slices"
	"strings"

	"github.com/quorate/quorate/impl/properties"
	"github.com/quorate/quorate/impl/sasl"
	"github.com/quorate/quorate/impl/ssl"
)

// Client is the configuration of a command that connects to nodes (--command-config of Kafka's tools).
type Client struct {
	Protocol Protocol // security.protocol
	SSL      SSL
	// Login is zero unless the protocol uses SASL.
	Login sasl.Login
}

// TLS loads the client's keys and certificates. It returns nil if the protocol does not use TLS.
func (c *Client) TLS() (*ssl.TLS, error) {
	if !c.Protocol.UsesTLS() {
		return nil, nil
	}
	return c.SSL.Load()
}

// Client returns the settings with which the node connects to the controllers.
func (c *Config) Client() *Client {
	return &Client{Protocol: c.ControllerListener().Protocol, SSL: c.SSL, Login: c.Login}
}

// LoadClient reads the configuration of a command, and ignores unknown keys. Given a node's file, it
// returns [Config.Client].
func LoadClient(name string) (*Client, error) {
	entries, err := readEntries(nil, name)
	if err != nil {
		return nil, err
	}
	has := func(key string) bool {
		return slices.ContainsFunc(entries, func(e properties.Entry) bool { return e.Key == key })
	}
	if has("controller.listener.names") && !has("security.protocol") {
		return nodeClient(name, entries, os.Environ())
	}
	r := newReader(name, fromLibrdkafka(entries), os.Environ())
	c := &Client{Protocol: Protocol(strings.ToUpper(r.text("security.protocol", string(Plaintext)))), SSL: r.ssl("")}
	r.truststoreOfJVM(&c.SSL)
	if !c.Protocol.valid() {
		r.refuse("security.protocol", wantProtocol)
	}
	if c.SSL.PrincipalRules != "" {
		r.refuse("ssl.principal.mapping.rules", "applies only to the listener of a controller: remove it from this file")
	}
	if has("ssl.key.location") && c.Protocol.UsesTLS() {
		r.refuse("ssl.key.location", "is a setting of librdkafka: put the key and its certificate into one PEM file, and set ssl.keystore.location")
	}
	if c.Protocol.UsesSASL() {
		if mechanism := r.text("sasl.mechanism", defaultMechanism); sasl.Supported(mechanism) && has("sasl.username") {
			c.Login = sasl.Login{Mechanism: mechanism, Username: r.text("sasl.username", ""), Password: r.text("sasl.password", "")}
		} else if sasl.Supported(mechanism) {
			c.Login = r.login(mechanism, r.modules("sasl.jaas.config", "KafkaClient"), "sasl.jaas.config")
		} else {
			r.refuse("sasl.mechanism", "%s: want PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512", unsupported(mechanism))
		}
	}
	if err := errors.Join(r.errs...); err != nil {
		return nil, err
	}
	return c, nil
}

// fromLibrdkafka renames the settings that librdkafka's clients, such as kcat, know under other names.
func fromLibrdkafka(entries []properties.Entry) []properties.Entry {
	names := map[string]string{"sasl.mechanisms": "sasl.mechanism", "ssl.ca.location": "ssl.truststore.location"}
	entries = slices.Clone(entries)
	for i, e := range entries {
		if name, renamed := names[e.Key]; renamed {
			entries[i].Key = name
		}
	}
	return entries
}

// truststoreOfJVM uses the truststore that KAFKA_OPTS names, as Kafka's tools do if their file has none.
func (r *reader) truststoreOfJVM(s *SSL) {
	if s.Truststore+s.Authorities != "" {
		return
	}
	for _, o := range jvmOptions(r.environ) {
		switch o.name {
		case "javax.net.ssl.trustStore":
			s.Truststore = o.value
		case "javax.net.ssl.trustStorePassword":
			s.TruststorePassword = o.value
		}
	}
}

// nodeClient reads only the client side of a node's settings, so that it also works for a node that
// kraftd could not run.
func nodeClient(name string, entries []properties.Entry, environ []string) (*Client, error) {
	r := newReader(name, entries, environ)
	c := &Config{Broker: true}
	for _, listener := range r.list("controller.listener.names") {
		c.ControllerListeners = append(c.ControllerListeners, strings.ToUpper(listener))
	}
	if len(c.ControllerListeners) == 0 {
		return &Client{Protocol: Plaintext}, nil
	}
	r.quorumProtocol(c, r.protocols())
	r.quorumSecurity(c)
	if err := errors.Join(r.errs...); err != nil {
		return nil, err
	}
	return c.Client(), nil
}

// EnvironmentClient returns the client settings of the node that the KAFKA_ variables configure. Without such
// variables, the protocol is PLAINTEXT.
func EnvironmentClient(environ []string) (*Client, error) {
	image, err := readEnvironment(environ, nil)
	if err != nil {
		return nil, err
	}
	return nodeClient(Environment, image.entries, image.environ)
}
