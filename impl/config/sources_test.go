package config

import (
	"cmp"
	"maps"
	"math/rand/v2"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

type keys = map[string]string

const (
	protocolMap = "listener.security.protocol.map"
	truststore  = "ssl.truststore.location"
)

// container is the input of an image. Its methods state the rules of the images' start scripts, and return the
// settings that Kafka gets.
type container struct {
	plain, prefixed          keys // KAFKA_… and KAFKA_CFG_…
	shared, volume, opt      keys // files
	tlsClientAuth, storeName string
}

func union(all ...keys) keys {
	result := keys{}
	for _, k := range all {
		maps.Copy(result, k)
	}
	return result
}

// apache is also Confluent's image, which has no file. Both use the store's name only if a listener named …SSL is
// advertised. Otherwise it counts here only where no store is set, since no node would then trust another.
func (c container) apache() keys {
	result := union(c.shared, c.plain)
	if c.storeName != "" && result[truststore] == "" {
		result[truststore] = secretsDir + "/" + c.storeName
	}
	return result
}

func (c container) bitnami() keys {
	if len(c.opt) > 0 {
		return c.opt
	}
	if len(c.volume) > 0 {
		return c.volume
	}
	result := union(keys{"ssl.client.auth": cmp.Or(c.tlsClientAuth, "required")}, c.prefixed)
	for _, alias := range []string{"node.id", "process.roles", "listeners", protocolMap} {
		if value, ok := c.plain[alias]; ok {
			result[alias] = value
		}
	}
	return result
}

func lines(k keys, name func(string) string) (all []string) {
	for key, value := range k {
		all = append(all, name(key)+"="+value)
	}
	return all
}

func fileText(k keys) string { return strings.Join(lines(k, strings.Clone), "\n") }

func variables(prefix string, k keys) []string {
	return lines(k, func(key string) string { return prefix + strings.ToUpper(strings.ReplaceAll(key, ".", "_")) })
}

var controllerKeys = keys{
	"node.id": "1", "process.roles": "controller", "controller.listener.names": "CONTROLLER", "log.dirs": "/data",
	"listeners": "CONTROLLER://127.0.0.1:1", "controller.quorum.voters": "1@127.0.0.1:1", "ssl.keystore.location": "/k",
}

// randomContainer configures a controller in one source, and adds a few stray settings. It returns their number.
func randomContainer(rnd *rand.Rand) (c container, strays int) {
	rules := [][3]string{
		{protocolMap, "CONTROLLER:SSL", "CONTROLLER:PLAINTEXT"}, {truststore, "/ours", "/theirs"},
		{"ssl.client.auth", "required", "none"}, {"listener.name.controller.ssl.client.auth", "required", "none"},
		{"super.users", "User:ANONYMOUS", "User:ANONYMOUS;User:guest"},
	}
	c = container{plain: keys{}, prefixed: keys{}, shared: keys{}, volume: keys{}, opt: keys{}}
	sources := []keys{c.plain, c.prefixed, c.shared, c.volume, c.opt}
	configure := func(source keys) {
		maps.Copy(source, controllerKeys)
		for i, rule := range rules {
			if i < 2 || rnd.IntN(2) == 0 {
				source[rule[0]] = rule[1+rnd.IntN(2)]
			}
		}
	}
	configure(sources[rnd.IntN(4)])
	strays = rnd.IntN(4)
	for range strays {
		switch rnd.IntN(7) {
		case 0:
			configure(sources[rnd.IntN(5)])
		case 1:
			c.tlsClientAuth = []string{"required", "none"}[rnd.IntN(2)]
		case 2:
			c.storeName = "store"
		case 3:
			c.plain["process.roles"] = "controller"
			delete(c.prefixed, "process.roles")
		default:
			rule := rules[rnd.IntN(len(rules))]
			sources[rnd.IntN(3)][rule[0]] = rule[1+rnd.IntN(2)]
		}
	}
	return c, strays
}

// access returns the settings that decide which clients are served.
func access(c *Config) []any {
	if !c.ControllerListener().Protocol.UsesTLS() {
		return []any{c.SuperUsers}
	}
	return []any{c.SuperUsers, c.SSL.ClientAuth, c.SSL.Truststore}
}

// TestRandomSources checks that an accepted environment has the access rules of every image that starts with it.
func TestRandomSources(t *testing.T) {
	write, _ := bitnamiRoot(t)
	var mixed, refused int
	for seed := range uint64(1500) {
		c, strays := randomContainer(rand.New(rand.NewPCG(seed, 0)))
		var files []string
		for dir, k := range map[string]keys{"/mnt/shared": c.shared, "/bitnami/kafka": c.volume, "/opt/bitnami/kafka": c.opt} {
			if len(k) > 0 {
				files = append(files, write(dir+"/config/server.properties", fileText(k)))
			}
		}
		environ := append(variables("KAFKA_", c.plain), variables("KAFKA_CFG_", c.prefixed)...)
		environ = append(environ, "KAFKA_TLS_CLIENT_AUTH="+c.tlsClientAuth)
		if c.storeName != "" {
			environ = append(environ, "KAFKA_SSL_TRUSTSTORE_FILENAME="+c.storeName)
		}
		got, err := LoadWith("", environ, nil)
		for _, file := range files {
			require.NoError(t, os.Remove(file))
		}
		if err != nil {
			require.NotZero(t, strays, "seed %d has a single source: %v", seed, err)
			refused++
			continue
		}
		for image, final := range map[string]keys{"Apache": c.apache(), "Bitnami": c.bitnami()} {
			if want, err := Parse(image, []byte(fileText(final))); err == nil {
				require.Equal(t, access(want), access(got), "seed %d, %s's image: %+v", seed, image, c)
				mixed += min(strays, 1)
			}
		}
	}
	t.Logf("%d environments were refused, and %d with stray settings were compared", refused, mixed)
	require.Greater(t, mixed, 200)
}

func TestSourcesAreNamed(t *testing.T) {
	write, load := bitnamiRoot(t)
	_, err := load("KAFKA_CFG_SUPER_USERS=User:ANONYMOUS", "KAFKA_SUPER_USERS=User:ANONYMOUS;User:b")
	require.ErrorContains(t, err, "KAFKA_SUPER_USERS: disagrees with KAFKA_CFG_SUPER_USERS on super.users")

	jaas := "KAFKA_OPTS=-D" + jaasProperty + "=" + write("/other.conf", "a")
	_, err = load(jaas, "KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP=CONTROLLER:SASL_PLAINTEXT",
		"KAFKA_CFG_SASL_MECHANISM_CONTROLLER_PROTOCOL=PLAIN")
	require.ErrorContains(t, err, "other.conf: Bitnami's image admits only KAFKA_CONTROLLER_USER")

	for _, name := range []string{"/opt/bitnami/kafka/config/server.properties", "/etc/kafka/kafka.properties"} {
		file := write(name, fileText(controllerKeys)+"\nsuper.users=User:a")
		_, err = load()
		require.ErrorContains(t, err, file)
		_, err = load("KAFKA_QUORATE_UNENFORCED_KEYS=" + file)
		require.NoError(t, err)
		require.NoError(t, os.Remove(file))
	}
	write("/bitnami/kafka/config/kafka_jaas.conf", "b")
	_, err = load(jaas)
	require.ErrorContains(t, err, "kafka_jaas.conf: differs from")
}

// TestConfluentVariables checks that Confluent Server's variables become the keys for which preflight refuses.
func TestConfluentVariables(t *testing.T) {
	_, load := bitnamiRoot(t)
	c, err := load("CONFLUENT_METRICS_ENABLE=true", "CONFLUENT_VERSION=8", "CONFLUENT_SERVICE_HOST=a")
	require.NoError(t, err)
	require.Equal(t, []string{"confluent.metrics.enable"}, c.Ignored)
}
