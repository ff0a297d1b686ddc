package config

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/sasl"
)

const (
	jaasKey      = "listener.name.controller.plain.sasl.jaas.config"
	saslListener = "listener.security.protocol.map=CONTROLLER:SASL_PLAINTEXT\nsasl.enabled.mechanisms=PLAIN\n" + mechanismKey + "=PLAIN\n" +
		jaasKey + "=" + plainModule + ` required username="node" password="secret" user_node="secret" user_admin=other;`
)

func TestSASL(t *testing.T) {
	c, err := Parse("f", []byte(with(saslListener+"\nsuper.users=User:node\nconnections.max.reauth.ms=5000")))
	require.NoError(t, err)
	require.Empty(t, c.Warnings)
	require.Equal(t, sasl.Login{Mechanism: "PLAIN", Username: "node", Password: "secret"}, c.Login)
	require.Equal(t, &sasl.Server{Mechanisms: []string{"PLAIN"}, Passwords: map[string]string{"node": "secret", "admin": "other"}, Lifetime: 5 * time.Second},
		c.Security["CONTROLLER"].SASL)

	const handler = "listener.name.controller.plain.sasl.server.callback.handler.class"
	for line, want := range map[string]string{
		"sasl.enabled.mechanisms=":                                       "GSSAPI (Kerberos, Kafka's default) is not supported on listener CONTROLLER",
		"sasl.enabled.mechanisms=PLAIN,OAUTHBEARER":                      "OAUTHBEARER (OAuth) is not supported",
		"sasl.enabled.mechanisms=SCRAM-SHA-256":                          "listener CONTROLLER does not offer it",
		mechanismKey + "=":                                               "GSSAPI",
		mechanismKey + "=SCRAM-SHA-512":                                  "controllers cannot use SCRAM with each other",
		jaasKey + "=":                                                    jaasKey + ": is required",
		jaasKey + "=" + plainModule + " required user_a=b;":              "no credentials to connect with",
		jaasKey + "=com.example.Ldap required username=a password=b;":    "nobody could log in with PLAIN",
		jaasKey + "=" + plainModule + " required username=a password=b":  "does not end with a semicolon",
		jaasKey + "=" + plainModule + " required username=a password=1;": "option 2 of the login module",
		handler + "=com.example.Ldap":                                    handler + "=com.example.Ldap: this restriction would not be enforced",
	} {
		_, err := Parse("f", []byte(with(saslListener+"\n"+line)))
		require.ErrorContains(t, err, want, line)
	}
}

// On SASL_SSL, Kafka asks for certificates only if the key has the listener's prefix.
func TestCertificatesWithSASL(t *testing.T) {
	text := saslListener + "\nlistener.security.protocol.map=CONTROLLER:SASL_SSL\nssl.keystore.location=k\nssl.truststore.location=t\n"
	for key, want := range map[string]string{"ssl.client.auth": "none", "listener.name.controller.ssl.client.auth": "required"} {
		c, err := Parse("f", []byte(with(text+key+"=required")))
		require.NoError(t, err)
		require.Equal(t, want, c.Security["CONTROLLER"].SSL.ClientAuth)
		require.Equal(t, want == "none", len(c.Warnings) == 1)
	}
}

func TestJAASFile(t *testing.T) {
	dir := t.TempDir()
	write := func(name, text string) string {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
		return filepath.Join(dir, name)
	}
	file := write("node.properties", with(saslListener+"\n"+jaasKey+"="))
	load := func(jaas string) (*Config, error) {
		return LoadWith(file, []string{"KAFKA_OPTS=-Xss1m -Djava.security.auth.login.config=" + write("jaas.conf", jaas) + " -Dx=y"}, nil)
	}
	section := func(name, user string) string {
		return name + " { // comment\r\n" + plainModule + " required /* another */\r\nusername=" + user + ` password="a\"b" user_` + user + `="a\"b";` + "\r\n};\r\n"
	}
	c, err := load("\ufeff" + section("KafkaClient", "client") + section("KafkaServer", "general"))
	require.NoError(t, err)
	require.Equal(t, sasl.Login{Mechanism: "PLAIN", Username: "general", Password: `a"b`}, c.Login)
	c, err = load(section("KafkaServer", "general") + section("controller.KafkaServer", "own"))
	require.NoError(t, err)
	require.Equal(t, map[string]string{"own": `a"b`}, c.Security["CONTROLLER"].SASL.Passwords)
	for jaas, want := range map[string]string{
		section("KafkaClient", "client"):                       "has no section controller.KafkaServer or KafkaServer",
		"KafkaServer {\n" + plainModule + " required\na=b\n};": "line 4: the login module does not end with a semicolon",
		"KafkaServer {": "want the class name",
		"KafkaServer {" + plainModule + ` required a="${b}";};`: "system property",
	} {
		_, err := load(jaas)
		require.ErrorContains(t, err, want)
	}

	client, err := LoadClient(write("client.properties", "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-512\nsasl.jaas.config="+scramModule+" required username=u password=p;"))
	require.NoError(t, err)
	require.Equal(t, sasl.Login{Mechanism: "SCRAM-SHA-512", Username: "u", Password: "p"}, client.Login)
	client, err = LoadClient(write("node.properties", with(saslListener)))
	require.NoError(t, err)
	require.Equal(t, &Client{Protocol: SASLPlaintext, SSL: SSL{ClientAuth: "none", ClientAuthIsDefault: true}, Login: sasl.Login{Mechanism: "PLAIN", Username: "node", Password: "secret"}}, client)
}
