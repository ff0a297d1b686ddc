package recovery

import (
	"bytes"
	"io"
	"os"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/copies"
	"github.com/quorate/quorate/impl/internal/smallfile"
	"github.com/quorate/quorate/impl/quorumstate"
)

// elections returns the states of a replica in the order in which it saves them.
func elections(t *testing.T) (files [][]byte) {
	for _, e := range []quorumstate.Election{
		noVote(2), {Epoch: 2, Leader: -1, Voted: 1}, {Epoch: 3, Leader: -1, Voted: 1}, {Epoch: 3, Leader: 1, Voted: 1},
		noVote(12), {Epoch: 12, Leader: -1, Voted: 2}, {Epoch: 12, Leader: 2, Voted: -1},
	} {
		file, err := quorumstate.Encode(e, 0, []int32{1, 2, 3})
		require.NoError(t, err)
		files = append(files, file)
	}
	return files
}

// requireNoSecondVote requires that a replica with the settled file cannot vote against the state that it has acted on.
func requireNoSecondVote(t *testing.T, acted, file []byte, state *smallfile.State) {
	content, _ := settleElection(file, state)
	is, _, err := quorumstate.Decode(content)
	require.NoError(t, err)
	was, _, _ := quorumstate.Decode(acted)
	require.True(t, is == was || precedes(was, is), "%s with %s gives %s", file, state.Election, content)
}

func TestSettleElection(t *testing.T) {
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	files := elections(t)
	for i, saved := range files {
		crashed, stopped := &smallfile.State{Election: saved}, &smallfile.State{Election: saved, Stopped: &smallfile.LogEnd{Offset: 1}}
		for bit := range 8 * len(saved) {
			flipped := bytes.Clone(saved)
			flipped[bit/8] ^= 1 << (bit % 8)
			requireNoSecondVote(t, saved, flipped, crashed)
			content, _ := settleElection(flipped, stopped)
			require.Equal(t, string(saved), string(content))
		}
		for _, earlier := range files[:i] {
			content, _ := settleElection(earlier, crashed)
			require.Equal(t, string(saved), string(content), "a crash between the two writes, or a lost write of the file")
			requireNoSecondVote(t, saved, saved, &smallfile.State{Election: earlier}) // a lost write of the copy
		}
	}
}

func TestMissingRanges(t *testing.T) {
	type spans = []copies.Span
	theirs := spans{{Base: 10, End: 20, Epoch: 1}, {Base: 20, End: 30, Epoch: 3}}
	for name, c := range map[string]struct {
		own, want spans
		from      int64
	}{
		"nothing": {own: theirs},
		"a hole":  {own: spans{{Base: 0, End: 14, Epoch: 1}, {Base: 16, End: 20, Epoch: 1}, theirs[1]}, want: spans{{Base: 13, End: 17}}},
		"a tail of another epoch": {
			own: spans{{Base: 0, End: 20, Epoch: 1}, {Base: 20, End: 40, Epoch: 2}}, want: spans{{Base: 19, End: 30}},
		},
		"after a snapshot":            {from: 25, want: spans{{Base: 24, End: 30}}},
		"an epoch after the snapshot": {own: theirs[1:], from: 20, want: spans{{Base: 19, End: 21}}},
	} {
		require.Equal(t, c.want, missing(theirs, c.own, c.from), name)
	}
}

// badBlock fails every read that touches the second block of a file.
type badBlock struct {
	fs.File
	content []byte
}

func (f badBlock) ReadAt(b []byte, at int64) (int, error) {
	if at < 8192 && at+int64(len(b)) > 4096 {
		return 0, &os.PathError{Op: "read", Path: "file", Err: syscall.EIO}
	}
	return bytes.NewReader(f.content).ReadAt(b, at)
}

func TestUnreadableBlockIsAHole(t *testing.T) {
	content, read := bytes.Repeat([]byte{1}, 10_000), make([]byte, 12_000)
	n, err := tolerantFile{badBlock{content: content}}.ReadAt(read, 100)
	require.ErrorIs(t, err, io.EOF)
	want := bytes.Clone(content)
	copy(want[4096:], bytes.Repeat([]byte{0xff}, 4096))
	require.Equal(t, want[100:], read[:n])
}
