package replicated

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func FuzzDecode(f *testing.F) {
	f.Add(encode([]message{{kindCluster, []byte("id")}, {kindRead, nil}}))
	f.Add([]byte{1, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 1})
	f.Add([]byte{1})
	f.Fuzz(func(t *testing.T, b []byte) {
		messages := decode(b)
		require.Equal(t, messages, decode(encode(messages)))
	})
}
