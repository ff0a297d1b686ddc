package values

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestFurtherKindsOfRecordsDifferInText(t *testing.T) {
	var l Log
	for _, kind := range []RecordKind{Data, KRaftVoters + 1, KRaftVoters + 2} {
		l.Append(Run{Count: 1, Epoch: 1, Origin: 1, Kind: kind})
	}
	require.Equal(t, "[1Ax1 R1:1A R2:1A]", l.String())
}
