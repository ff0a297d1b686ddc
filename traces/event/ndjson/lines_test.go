package ndjson

import (
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Blank lines, which editors may leave, are skipped. A torn line is not.
func TestBlankLines(t *testing.T) {
	l, err := NewLines(strings.NewReader("\r\n{}\n \t\n{\"a\":1}\n\n"), "f")
	require.NoError(t, err)
	for _, want := range []struct {
		text string
		line int64
	}{{"{}", 2}, {`{"a":1}`, 4}} {
		b, err := l.Next()
		require.NoError(t, err)
		assert.Equal(t, want.text, string(b))
		assert.Equal(t, want.line, l.Line())
	}
	_, err = l.Next()
	assert.Equal(t, io.EOF, err)

	l, err = NewLines(strings.NewReader("{}\n "), "f")
	require.NoError(t, err)
	l.Next()
	b, err := l.Next()
	require.NoError(t, err)
	assert.Equal(t, " ", string(b))
	assert.False(t, l.Terminated())
}
