package config

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/properties"
)

func TestValidateJudgesNoPlaceholder(t *testing.T) {
	for value, refusals := range map[string]int{"1000": 0, "soon": 1, "${env:TIMEOUT}": 0} {
		entries, err := properties.Parse([]byte(minimal + "controller.quorum.election.timeout.ms=" + value))
		require.NoError(t, err)
		for _, ofKafka := range []bool{false, true} {
			require.Len(t, Validate("f", entries, ofKafka), refusals, "%s, ofKafka=%t", value, ofKafka)
		}
	}
}
