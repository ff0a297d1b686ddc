package checkpoint

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestPipe(t *testing.T) {
	sent := make([]byte, 3*pipeBytes+1)
	rand.NewChaCha8([32]byte{}).Read(sent)
	var got []byte
	write := func(w io.Writer) error {
		_, err := io.CopyN(w, bytes.NewReader(sent), int64(len(sent)))
		return err
	}
	read := func(r io.Reader) (err error) {
		got, err = io.ReadAll(r)
		return err
	}
	require.NoError(t, pipe(write, read))
	require.True(t, bytes.Equal(sent, got))

	broken := errors.New("broken")
	require.ErrorIs(t, pipe(func(io.Writer) error { return broken }, read), broken)
	require.ErrorIs(t, pipe(write, func(io.Reader) error { return broken }), broken)
	require.ErrorIs(t, pipe(write, func(io.Reader) error { return nil }), io.ErrClosedPipe, "bytes that nobody read")
}
