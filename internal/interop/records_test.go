//go:build interop

package interop

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestRecords regenerates the metadata record codecs from the schemas of the installed Kafka. For a different Kafka
// version, it passes only if the schemas are the same, and is otherwise skipped.
func TestRecords(t *testing.T) {
	jar := filepath.Join(kafka.dir, "kafka-metadata-"+kafka.version+".jar")
	made, err := exec.Command("go", "run", "../../kafka/records/generate", jar).Output()
	require.NoError(t, err)
	have, err := os.ReadFile("../../kafka/records/generated.go")
	require.NoError(t, err)
	first, rest, _ := strings.Cut(string(have), "\n")
	_, madeRest, _ := strings.Cut(string(made), "\n")
	if !strings.Contains(first, filepath.Base(jar)) {
		if rest != madeRest {
			t.Skipf("Kafka %s has other schemas: %s", kafka.version, first)
		}
		return
	}
	require.Equal(t, string(have), string(made))
}
