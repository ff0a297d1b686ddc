// Package kraftdconfig writes configuration files for tests. Both kraftd and Kafka accept them.
package kraftdconfig

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
)

const (
	votersKey    = "controller.quorum.voters"
	bootstrapKey = "controller.quorum.bootstrap.servers"
)

// Config is the lines of a configuration file, with each key at most once. Its methods return changed copies.
type Config []string

// Controller returns the configuration of the only voter of a static quorum. Its listener is named CONTROLLER.
func Controller(id int, addr string, logDirs ...string) Config {
	return Config{
		fmt.Sprint("node.id=", id),
		"process.roles=controller",
		"controller.listener.names=CONTROLLER",
		"listeners=CONTROLLER://" + addr,
		fmt.Sprintf("%s=%d@%s", votersKey, id, addr),
		"log.dirs=" + strings.Join(logDirs, ","),
	}
}

// Listener replaces the controller's listener.
func (c Config) Listener(name, addr string) Config {
	return c.With("controller.listener.names="+name, "listeners="+name+"://"+addr)
}

// Broker makes the node a broker, with a PLAINTEXT listener.
func (c Config) Broker(addr string) Config {
	return c.With("process.roles=broker", "listeners=PLAINTEXT://"+addr)
}

// Voters sets a static quorum, whose voters have the ids 1, 2 and so on.
func (c Config) Voters(addrs ...string) Config {
	var voters []string
	for i, addr := range addrs {
		voters = append(voters, fmt.Sprintf("%d@%s", i+1, addr))
	}
	return c.Without(bootstrapKey).With(votersKey + "=" + strings.Join(voters, ","))
}

// BootstrapServers sets a dynamic quorum.
func (c Config) BootstrapServers(addrs ...string) Config {
	return c.Without(votersKey).With(bootstrapKey + "=" + strings.Join(addrs, ","))
}

// With sets lines of the form KEY=VALUE. An argument may have any number of lines. A key that is already set keeps its place.
func (c Config) With(settings ...string) Config {
	c = slices.Clone(c)
	for line := range strings.SplitSeq(strings.Join(settings, "\n"), "\n") {
		place := slices.IndexFunc(c, func(old string) bool { return keyOf(old) == keyOf(line) })
		if place >= 0 {
			c[place] = line
		} else if line != "" {
			c = append(c, line)
		}
	}
	return c
}

// WithMap is like [Config.With]. It adds new keys in alphabetical order.
func (c Config) WithMap(settings map[string]string) Config {
	for _, key := range slices.Sorted(maps.Keys(settings)) {
		c = c.With(key + "=" + settings[key])
	}
	return c
}

// Without removes keys.
func (c Config) Without(keys ...string) Config {
	return slices.DeleteFunc(slices.Clone(c), func(line string) bool { return slices.Contains(keys, keyOf(line)) })
}

// String returns the text of the file.
func (c Config) String() string { return strings.Join(c, "\n") + "\n" }

// Write writes the file, and returns its name.
func (c Config) Write(t testing.TB, name string) string {
	t.Helper()
	if err := os.WriteFile(name, []byte(c.String()), 0o644); err != nil {
		t.Fatal(err)
	}
	return name
}

func keyOf(line string) string {
	key, _, _ := strings.Cut(line, "=")
	return key
}
