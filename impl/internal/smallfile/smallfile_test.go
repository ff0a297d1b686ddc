package smallfile

import (
	"bytes"
	"encoding/json"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/fs"
)

// No flipped bit yields another number.
func TestEveryBitOfANumber(t *testing.T) {
	file := Number(151)
	for bit := range 8 * len(file) {
		disk, damaged := fs.NewDouble(), bytes.Clone(file)
		damaged[bit/8] ^= 1 << (bit % 8)
		require.True(t, OneBitApart(file, damaged))
		require.NoError(t, fs.WriteFile(disk, "/n", damaged))
		if n, _, err := ReadNumber(disk, "/n"); err != nil {
			require.ErrorIs(t, err, ErrDamaged)
		} else {
			require.EqualValues(t, 151, n, "bit %d", bit)
		}
	}
	require.False(t, OneBitApart(file, file))
	require.False(t, OneBitApart([]byte("a"), []byte("b")))
	require.False(t, OneBitApart([]byte("aa"), []byte("cc")))
}

// Earlier releases trim white space, and write the number alone.
func TestEarlierReleases(t *testing.T) {
	n, err := strconv.ParseInt(strings.TrimSpace(string(Number(151))), 10, 64)
	require.NoError(t, err)
	require.EqualValues(t, 151, n)
	require.True(t, json.Valid(Seal([]byte("{}\n"))))

	disk := fs.NewDouble()
	require.NoError(t, fs.WriteFile(disk, "/n", []byte("951\n")))
	n, sealed, err := ReadNumber(disk, "/n")
	require.NoError(t, err)
	require.False(t, sealed)
	require.EqualValues(t, 951, n)
	_, err = Read(disk, "/n")
	require.ErrorIs(t, err, ErrDamaged)
}

func TestOverwriteIsDurable(t *testing.T) {
	disk := fs.NewDouble()
	for _, n := range []int64{8, 9, 10, 11} { // a new file, the same length, another length
		require.NoError(t, Overwrite(disk, "/n", Number(n)))
		saved, _, err := ReadNumber(disk.Crash(fs.KeepNone), "/n")
		require.NoError(t, err)
		require.Equal(t, n, saved)
	}
}

func TestStateFillsOneSector(t *testing.T) {
	disk, state := fs.NewDouble(), &State{Incarnation: 3, Election: []byte(`{"leaderId":1}`), Stopped: &LogEnd{Offset: 5, Epoch: 2}}
	require.Len(t, state.Encode(), fs.SectorSize)
	require.NoError(t, fs.WriteFile(disk, "/"+StateFile, state.Encode()))
	read, err := ReadState(disk, "/")
	require.NoError(t, err)
	require.Equal(t, state, read)
}
