package kraft

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestNamedSwitchKeepsTheOthers(t *testing.T) {
	r, named := NewReplica(ReplicaA, PreVote), namedSwitch("doubtsDisk", DoubtsDisk)
	for value, want := range []Version{PreVote, PreVote | DoubtsDisk} {
		r.Version ^= DoubtsDisk
		named.Set(&r, 0, int64(value))
		assert.Equal(t, want, r.Version)
		assert.EqualValues(t, value, named.Get(&r, 0))
	}
}
