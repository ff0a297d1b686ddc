package supervisor

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestEmptyNodeWithoutAProcessIsTooOld(t *testing.T) {
	_, err := parseEmptyInfo([]byte(`{"ID":2,"Join":["a:1","b:1"]}`))
	require.ErrorIs(t, err, errOldNode)
	info, err := parseEmptyInfo([]byte(`{"ID":2,"Join":["a:1","b:1"],"Process":5}`))
	require.NoError(t, err)
	require.EqualValues(t, 5, info.Process)
}
