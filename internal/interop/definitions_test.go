//go:build interop

package interop

// This file compares our definitions of configuration keys with those of the Kafka under test.

import (
	"encoding/base64"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/configdef"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/internal/simulation/differential"
)

// TestDefinitions generates the configuration definitions from the Kafka under test. impl/configdef/kafka.txt must
// have the same definitions for that release. For a release that the file lacks, only the password keys are
// checked.
func TestDefinitions(t *testing.T) {
	generated, err := exec.Command("go", "run", "../../impl/configdef/generate", kafka.dir).Output()
	require.NoError(t, err)
	committed, err := os.ReadFile("../../impl/configdef/kafka.txt")
	require.NoError(t, err)
	release := kafka.version[:strings.LastIndex(kafka.version, ".")]
	definitions := func(table []byte) (all []string) {
		for line := range strings.Lines(string(table)) {
			if releases, rest, ok := strings.Cut(line, "\t"); ok && slices.Contains(strings.Split(releases, ","), release) {
				all = append(all, rest)
			}
		}
		return all
	}
	passwords := 0
	for _, line := range definitions(generated) {
		if f := strings.Fields(line); f[2] == "PASSWORD" {
			passwords++
			require.True(t, f[0] == "broker" && configdef.Sensitive(configdef.Broker, f[1]), line)
		}
	}
	require.Positive(t, passwords)
	if header, _, _ := strings.Cut(string(committed), "\n"); strings.Contains(header, kafka.version) {
		require.Equal(t, definitions(generated), definitions(committed))
	}
}

// TestValuesLoad passes random values for every key to the broker's parsers of the Kafka under test. Kafka must
// load each value that our rules for its release accept. For topics, our rules must also accept each value that
// Kafka loads.
func TestValuesLoad(t *testing.T) {
	level, err := metadata.ParseVersion(kafka.version)
	if err != nil {
		t.Skipf("there are no rules for Kafka %s yet", kafka.version)
	}
	rules := configdef.Rules{Releases: configdef.ReleaseOf(int16(level)), Static: configdef.ValuesOf(map[string]string{"remote.log.storage.system.enable": "true"})}
	type sample struct {
		resource    int8
		name, value string
		refused     *configdef.Error
	}
	var samples []sample
	var input strings.Builder
	r := rand.New(rand.NewPCG(1, 1))
	for _, of := range []struct {
		name     string
		resource int8
		values   int // number of values for each key
	}{{"topic", configdef.Topic, 500}, {"group", configdef.Group, 500}, {"metrics", configdef.Metrics, 20_000}, {"broker", configdef.Broker, 200}} {
		for _, name := range rules.Keys(of.resource, func(string) (string, bool) { return "", true }) {
			if of.resource == configdef.Broker && !configdef.Inherited(name) {
				continue // a broker ignores invalid values of other keys
			}
			for range of.values {
				value := differential.Value(r, of.resource, name)
				refused := rules.Validate(of.resource, nil, configdef.ValuesOf(map[string]string{name: value}), []string{name})
				samples = append(samples, sample{of.resource, name, value, refused})
				fmt.Fprintln(&input, of.name, name, base64.StdEncoding.EncodeToString([]byte(configdef.Stored(of.resource, name, value))))
			}
		}
	}
	cmd := javaCommand(t.Context(), t, filepath.Join(t.TempDir(), "log"), "testdata/Loads.java")
	cmd.Stdin, cmd.Stderr = strings.NewReader(input.String()), t.Output()
	out, err := cmd.Output()
	require.NoError(t, err)
	results := strings.Split(strings.TrimSuffix(string(out), "\n"), "\n")
	require.Len(t, results, len(samples))
	accepted, wrong := 0, map[string]bool{}
	for i, s := range samples {
		if s.refused == nil {
			accepted++
		}
		if loads := results[i] == "ok"; s.refused == nil && !loads || s.refused != nil && loads && s.resource == configdef.Topic {
			wrong[fmt.Sprintf("%s=%+q: kraftd: %v; Kafka: %.150s", s.name, s.value, s.refused, results[i])] = true
		}
	}
	t.Logf("Kafka %s: %d of %d values were accepted", kafka.version, accepted, len(samples))
	if len(wrong) > 0 {
		t.Errorf("%d values:\n%s", len(wrong), firstLines(strings.Join(slices.Sorted(maps.Keys(wrong)), "\n"), 30))
	}
}
