package config

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/sasl"
)

// bitnamiRoot moves the fixed paths into a directory. It returns functions that write a file there, and that load a
// controller's variables.
func bitnamiRoot(t *testing.T) (write func(name, content string) string, load func(...string) (*Config, error)) {
	root := t.TempDir()
	for _, path := range []*string{&bitnamiVolume, &bitnamiConfig, &initScripts, &imageLogDir,
		&mountedFile, &secretsDir, &apacheFinal, &confluentFinal} {
		old := *path
		t.Cleanup(func() { *path = old })
		*path = root + old
	}
	return func(name, content string) string {
			require.NoError(t, os.MkdirAll(filepath.Dir(root+name), 0o700))
			require.NoError(t, os.WriteFile(root+name, []byte(content), 0o600))
			return root + name
		}, func(more ...string) (*Config, error) {
			environ := []string{
				"KAFKA_LOG_DIR=" + imageLogDir, "KAFKA_CFG_NODE_ID=1", "KAFKA_CFG_PROCESS_ROLES=controller", "KAFKA_CFG_CONTROLLER_LISTENER_NAMES=CONTROLLER",
				"KAFKA_CFG_LISTENERS=CONTROLLER://127.0.0.1:1", "KAFKA_CFG_CONTROLLER_QUORUM_VOTERS=1@127.0.0.1:1",
			}
			for _, variable := range more {
				name, _, _ := strings.Cut(variable, "=")
				environ = append(slices.DeleteFunc(environ, func(v string) bool { return strings.HasPrefix(v, name+"=") }), variable)
			}
			return LoadWith("", environ, nil)
		}
}

func TestBitnamiTLS(t *testing.T) {
	write, load := bitnamiRoot(t)
	const tls = "KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP=CONTROLLER:SSL"
	ssl := func(more ...string) SSL {
		t.Helper()
		c, err := load(append(more, tls)...)
		require.NoError(t, err)
		require.Empty(t, c.Warnings)
		return c.Security["CONTROLLER"].SSL
	}
	keystore := write("/opt/bitnami/kafka/config/certs/kafka.keystore.jks", "")
	_, err := load(tls)
	require.ErrorContains(t, err, "KAFKA_TLS_CLIENT_AUTH: listener CONTROLLER has ssl.client.auth=required")
	require.Equal(t, SSL{Keystore: keystore, ClientAuth: "none"}, ssl("KAFKA_TLS_CLIENT_AUTH=none"))

	truststore := write("/bitnami/kafka/config/certs/kafka.truststore.jks", "")
	require.Equal(t, SSL{Keystore: keystore, Truststore: truststore, ClientAuth: "required", KeystorePassword: "p", KeyPassword: "p", TruststorePassword: "p"},
		ssl("KAFKA_CERTIFICATE_PASSWORD=other", "KAFKA_CERTIFICATE_PASSWORD_FILE="+write("/password", "p\n")))
	require.Equal(t, "required", ssl("KAFKA_TLS_CLIENT_AUTH=none", "KAFKA_TLS_CONTROLLER_CLIENT_AUTH=required").ClientAuth)
	require.Equal(t, "requested", ssl("KAFKA_CFG_SSL_CLIENT_AUTH=requested").ClientAuth)

	write("/bitnami/kafka/config/certs/kafka.keystore.pem", "chain")
	write("/bitnami/kafka/config/certs/kafka.keystore.key", "key")
	require.Equal(t, SSL{Key: "key", Chain: "chain", Truststore: "/ca.pem", ClientAuth: "required"}, ssl("KAFKA_TLS_TYPE=PEM", "KAFKA_TLS_TRUSTSTORE_FILE=/ca.pem"))

	for want, environ := range map[string][]string{
		"KAFKA_TLS_CLIENT_AUTH: want none":                      {"KAFKA_TLS_CLIENT_AUTH=need"},
		"KAFKA_TLS_CLIENT_AUTH: is required, but":               {"KAFKA_TLS_CLIENT_AUTH=required", "KAFKA_CFG_SSL_CLIENT_AUTH=none"},
		"KAFKA_TLS_CLIENT_AUTH_FILE: open":                      {"KAFKA_TLS_CLIENT_AUTH_FILE=" + keystore + ".missing"},
		"KAFKA_NODE_ID_COMMAND: kraftd runs no shell commands":  {"KAFKA_CFG_NODE_ID=", "KAFKA_NODE_ID_COMMAND=echo 1"},
		"KAFKA_OPTS: com.sun.net.ssl.checkRevocation: this res": {"KAFKA_OPTS_FILE=" + write("/options", "-Dcom.sun.net.ssl.checkRevocation=true\n")},
	} {
		_, err := load(append(environ, tls)...)
		require.ErrorContains(t, err, want)
	}
	write("/docker-entrypoint-initdb.d/secure.sh", "")
	_, err = load()
	require.ErrorContains(t, err, "kraftd does not run these scripts")
}

func TestBitnamiSASL(t *testing.T) {
	write, load := bitnamiRoot(t)
	environ := []string{
		"KAFKA_CFG_CONTROLLER_LISTENER_NAMES=SASL_PLAINTEXT", "KAFKA_CFG_LISTENERS=SASL_PLAINTEXT://127.0.0.1:1", "KAFKA_CFG_SASL_MECHANISM_CONTROLLER_PROTOCOL=PLAIN",
		"KAFKA_CFG_SASL_ENABLED_MECHANISMS=PLAIN,SCRAM-SHA-256", "KAFKA_CFG_LISTENER_NAME_SASL_PLAINTEXT_CONNECTIONS_MAX_REAUTH_MS=1",
		`KAFKA_CONTROLLER_PASSWORD=a"\b`, "KAFKA_CLIENT_USERS=app", "KAFKA_CLIENT_PASSWORDS=x",
	}
	c, err := load(environ...)
	require.NoError(t, err)
	require.Empty(t, c.Warnings)
	require.Equal(t, &sasl.Server{Mechanisms: []string{"PLAIN"}, Passwords: map[string]string{"controller_user": `a"\b`}, Lifetime: 1e6}, c.Security["SASL_PLAINTEXT"].SASL)
	require.Equal(t, sasl.Login{Mechanism: "PLAIN", Username: "controller_user", Password: `a"\b`}, c.Login)

	write("/bitnami/kafka/config/kafka_jaas.conf", `KafkaServer { `+plainModule+` required username="u" password="p" user_u="p"; };`)
	c, err = load(environ...)
	require.NoError(t, err)
	require.Equal(t, map[string]string{"u": "p"}, c.Security["SASL_PLAINTEXT"].SASL.Passwords)
}

func TestBitnamiStorage(t *testing.T) {
	write, load := bitnamiRoot(t)
	dir := func(more ...string) string {
		t.Helper()
		c, err := load(more...)
		require.NoError(t, err)
		return c.MetadataLogDir
	}
	require.Equal(t, bitnamiVolume+"/data", dir())
	require.Equal(t, "/own", dir("KAFKA_CFG_LOG_DIRS=/own"))
	require.Equal(t, "/own", dir("KAFKA_LOG_DIR=/own"))
	require.NoError(t, os.MkdirAll(imageLogDir, 0o700))
	require.Equal(t, imageLogDir, dir(), "the only volume")
	write("/bitnami/kafka/data/meta.properties", "")
	require.Equal(t, bitnamiVolume+"/data", dir())

	// A mounted file replaces the variables.
	write("/bitnami/kafka/config/server.properties", minimal+"super.users=User:ANONYMOUS\nlog.dirs=/mounted\n")
	c, err := load("KAFKA_CFG_SUPER_USERS=", "KAFKA_QUORATE_METRICS_LISTENER=127.0.0.1:2", "KAFKA_SKIP_KRAFT_STORAGE_INIT=true")
	require.NoError(t, err)
	require.Equal(t, []any{[]string{"User:ANONYMOUS"}, "/mounted", "127.0.0.1:2", FormatNever}, []any{c.SuperUsers, c.MetadataLogDir, c.Quorate.MetricsListener, c.Quorate.Format})

	write("/var/lib/kafka/data/meta.properties", "")
	require.Equal(t, imageLogDir, dir(), "an earlier release has its data there")
	require.NoError(t, os.Remove(bitnamiVolume+"/config/server.properties"))
	require.Equal(t, imageLogDir, dir())
}
