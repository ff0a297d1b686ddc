package config

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRestrictions(t *testing.T) {
	const tls = "listener.security.protocol.map=CONTROLLER:SSL\nssl.keystore.type=PEM\nssl.keystore.location=/node.pem\n"
	const sasl = "listener.security.protocol.map=CONTROLLER:SASL_PLAINTEXT\nsasl.enabled.mechanisms=PLAIN\nsasl.mechanism.controller.protocol=PLAIN\n" +
		"listener.name.controller.plain.sasl.jaas.config=" + plainModule + ` required username="u" password="p" user_u="p";` + "\n"
	for lines, refused := range map[string]bool{
		"create.topic.policy.class.name=com.example.Policy":                                                   true,
		"alter.config.policy.class.name=com.example.Policy":                                                   true,
		"alter.config.policy.class.name=":                                                                     false,
		"listener.name.controller.principal.builder.class=com.example.Builder":                                true,
		"listener.name.other.principal.builder.class=com.example.Builder":                                     false,
		"principal.builder.class=org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder": false,
		"ssl.provider=BCJSSE":                                                                      false,
		tls + "ssl.provider=BCJSSE":                                                                true,
		tls + "ssl.engine.factory.class=example.Engine":                                            true,
		tls + "security.providers=example.Creator":                                                 true,
		tls + "ssl.trustmanager.algorithm=SPIFFE":                                                  true,
		tls + "ssl.trustmanager.algorithm=PKIX":                                                    false,
		"sasl.login.class=example.Login":                                                           false,
		sasl + "sasl.login.class=example.Login":                                                    true,
		sasl + "sasl.login.callback.handler.class=example.Handler":                                 true,
		sasl + "sasl.client.callback.handler.class=example.Handler":                                true,
		sasl + "listener.name.controller.plain.sasl.server.callback.handler.class=example.Handler": true,
		"zookeeper.metadata.migration.enable=true":                                                 true,
		"zookeeper.metadata.migration.enable=false":                                                false,
		"max.connections.per.ip=0":                                                                 true,
		"max.connections.per.ip=100":                                                               false,
	} {
		key, _, _ := strings.Cut(lines[strings.LastIndex(lines, "\n")+1:], "=")
		_, err := Parse("f", []byte(minimal+lines))
		if !refused {
			require.NoError(t, err)
			continue
		}
		require.ErrorContains(t, err, key)
		require.ErrorContains(t, err, waiverKey)
		c, err := Parse("f", []byte(minimal+lines+"\n"+waiverKey+"=other,"+key))
		require.NoError(t, err)
		require.Len(t, c.Warnings, 1)
		require.Contains(t, c.Warnings[0], key+" is not enforced")
	}
}

func TestBans(t *testing.T) {
	for lines, want := range map[string]Bans{
		"max.connections.per.ip.overrides=a:10, 10.0.0.1:20":                      {},
		"max.connections.per.ip.overrides=a:10, ::1:00":                           {Hosts: map[string]bool{"a": false, "::1": true}},
		"max.connections.per.ip=0\nmax.connections.per.ip.overrides=[::1]:5":      {Hosts: map[string]bool{"::1": false}, Others: true},
		"listener.name.controller.max.connections=0":                              {Listeners: []string{"CONTROLLER"}},
		"max.connections.per.ip.overrides=a:0\n" + waiverKey + "=" + overridesKey: {},
	} {
		c, err := Parse("f", []byte(minimal+lines))
		require.NoError(t, err)
		require.Equal(t, want, c.Bans, lines)
	}
	_, err := Parse("f", []byte(minimal+"max.connections.per.ip.overrides=a"))
	require.ErrorContains(t, err, "want host:count")
}

func TestJVMOptions(t *testing.T) {
	plain := []string{
		"KAFKA_NODE_ID=1", "KAFKA_PROCESS_ROLES=controller", "KAFKA_CONTROLLER_LISTENER_NAMES=C", "KAFKA_LOG_DIRS=/data",
		"KAFKA_LISTENERS=C://127.0.0.1:1", "KAFKA_CONTROLLER_QUORUM_VOTERS=1@127.0.0.1:1",
	}
	load := func(more ...string) (*Config, error) { return LoadWith("", slices.Concat(plain, more), nil) }
	const tls, keys = "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=C:SSL", "KAFKA_SSL_KEYSTORE_LOCATION=/node.pem"
	for option, name := range map[string]string{
		"-Dcom.sun.net.ssl.checkRevocation=true":     "com.sun.net.ssl.checkRevocation",
		`"-Djdk.tls.namedGroups=secp384r1, x25519"`:  "jdk.tls.namedGroups",
		"-Djdk.tls.server.cipherSuites=x":            "jdk.tls.server.cipherSuites",
		"-Djava.security.properties==/java.security": "java.security.properties",
		"-Djava.security.manager":                    "java.security.manager",
		"-Djavax.net.ssl.trustStore=/trust.jks":      "javax.net.ssl.trustStore",
		"-Djdk.certpath.disabledAlgorithms=EC":       "jdk.certpath.disabledAlgorithms",
		"-XX:VMOptionsFile=/options":                 "-XX:VMOptionsFile",
		"@/options":                                  "@",
	} {
		for _, variable := range jvmVariables {
			set := variable + "=-Xmx1G " + option + " -server"
			_, err := load(tls, keys, set)
			require.ErrorContains(t, err, variable+": "+name+": this restriction would not be enforced")
			c, err := load(tls, keys, set, "KAFKA_QUORATE_UNENFORCED_KEYS="+name)
			require.NoError(t, err)
			require.Contains(t, strings.Join(c.Warnings, "\n"), name+" is not enforced")
			_, err = load(set)
			require.Equal(t, name == "java.security.manager", err != nil, "without TLS: %s", option)
		}
	}
	c, err := load(tls, keys, "JAVA_TOOL_OPTIONS=-Dcom.sun.net.ssl.checkRevocation=true", "KAFKA_SERVICE_HOST=10.0.0.1", "KAFKA_NUM_IO_THREADS=1", "KAFKA_VENDOR_MODE=strict",
		"KAFKA_OPTS=-Dcom.sun.net.ssl.checkRevocation=false -Djdk.tls.ephemeralDHKeySize=2048 -Dcom.sun.management.jmxremote.ssl=false "+
			"-javaagent:/jmx_prometheus_javaagent.jar=7071:/rules.yaml -javaagent:/filter.jar=secret -Dvendor.auth.mode=secret")
	require.NoError(t, err)
	require.Equal(t, []string{"-javaagent in KAFKA_OPTS", "vendor.auth.mode in KAFKA_OPTS", "vendor.mode"}, c.Unknown)
}

// The JVM's files can restrict logins, which need no TLS.
func TestJVMFilesWithSASL(t *testing.T) {
	load := func(more ...string) error {
		_, err := LoadWith("", append([]string{
			"KAFKA_NODE_ID=1", "KAFKA_PROCESS_ROLES=controller", "KAFKA_CONTROLLER_LISTENER_NAMES=C", "KAFKA_LOG_DIRS=/data",
			"KAFKA_LISTENERS=C://127.0.0.1:1", "KAFKA_CONTROLLER_QUORUM_VOTERS=1@127.0.0.1:1",
			"KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=C:SASL_PLAINTEXT", "KAFKA_SASL_ENABLED_MECHANISMS=PLAIN", "KAFKA_SASL_MECHANISM_CONTROLLER_PROTOCOL=PLAIN",
			"KAFKA_LISTENER_NAME_C_PLAIN_SASL_JAAS_CONFIG=" + plainModule + ` required username="u" password="p" user_u="p";`,
		}, more...), nil)
		return err
	}
	require.NoError(t, load())
	require.ErrorContains(t, load("KAFKA_OPTS=-Djava.security.properties=/java.security"), "java.security.properties: this restriction would not be enforced")
}

func TestStrayBackslash(t *testing.T) {
	for _, key := range []string{"node.id", "process.roles", "listeners", "log.dirs", "super.users", "quorate.metrics.listener", "ssl.keystore.location", "max.connections.per.ip"} {
		for _, next := range []string{"ssl.key.password=hunter2", "  ssl.keystore.password : hunter2", "#ssl.key.password hunter2", `sasl.jaas.config=M required password="hunter2";`} {
			_, err := Parse("f", []byte(minimal+key+"=1\\\n"+next+"\n"))
			require.ErrorContains(t, err, "remove the backslash", key)
			require.NotContains(t, err.Error(), "hunter2")
		}
	}
}
