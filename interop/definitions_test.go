//go:build interop

package interop

import (
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/impl/configdef"
	"github.com/stretchr/testify/require"
)

// TestDefinitions generates the configuration definitions from this Kafka. impl/configdef/kafka.txt must have
// the same ones for its release. Of a release that the file does not know, only the passwords are checked.
func TestDefinitions(t *testing.T) {
	generated, err := exec.Command("go", "run", "../impl/configdef/generate", kafka.dir).Output()
	require.NoError(t, err)
	committed, err := os.ReadFile("../impl/configdef/kafka.txt")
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
