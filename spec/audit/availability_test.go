package audit

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/planted"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

// These rules are statements of an action, which no mutation can override, so the test deletes them from the source. The subject
// of each fault names a model, and the property that must fail there.
func TestDeletedRules(t *testing.T) {
	testlevel.Require(t, testlevel.Release) // each needs a build
	for _, f := range planted.Read(t, "testdata/availability-faults.json") {
		t.Run(f.Name, func(t *testing.T) {
			model, property, _ := strings.Cut(f.Subject, " ")
			out, err := exec.Command(planted.Build(t, "spec/quorate", f.Sources(t)), "check", "-model", model).CombinedOutput()
			require.Error(t, err, f.What)
			require.Contains(t, string(out), "counterexample to "+property)
		})
	}
}
