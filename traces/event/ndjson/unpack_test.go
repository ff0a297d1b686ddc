package ndjson

import (
	"bytes"
	"compress/gzip"
	"io"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/klauspost/compress/zstd"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func all(r io.Reader, name string) (list []string, l *Lines, err error) {
	if l, err = NewLines(r, name); err != nil {
		return nil, nil, err
	}
	defer l.Close()
	for {
		b, err := l.Next()
		if err == io.EOF {
			return list, l, nil
		} else if err != nil {
			return list, l, err
		}
		list = append(list, string(b))
	}
}

func packed(t testing.TB, text string) string {
	var b bytes.Buffer
	w, err := zstd.NewWriter(&b)
	require.NoError(t, err)
	_, err = w.Write([]byte(text))
	require.NoError(t, err)
	require.NoError(t, w.Close())
	return b.String()
}

// saved16 encodes text in UTF-16, as PowerShell does.
func saved16(text string) string {
	var b []byte
	for _, unit := range utf16.Encode([]rune("\ufeff" + text)) {
		b = append(b, byte(unit), byte(unit>>8))
	}
	return string(b)
}

// A surrogate pair is decoded correctly wherever a read ends.
func TestUTF16Pairs(t *testing.T) {
	for _, before := range []string{"", "a"} {
		text := before + strings.Repeat("😀", 5000)
		list, _, err := all(strings.NewReader(saved16(text)), "f")
		require.NoError(t, err)
		require.Equal(t, []string{text}, list)
	}
}

// A file reads the same in every encoding and compression, whatever its name.
func TestEncodings(t *testing.T) {
	const text = "{\"a\":\"é\"}\n{}\n"
	var zipped bytes.Buffer
	z := gzip.NewWriter(&zipped)
	z.Write([]byte(text))
	require.NoError(t, z.Close())
	for name, form := range map[string]string{
		"as it was": text, "with a mark": "\ufeff" + text, "gzip": zipped.String(), "zstd": packed(t, text), "UTF-16": saved16(text),
		"Windows": strings.ReplaceAll(text, "\n", "\r\n"), "old Macs": strings.ReplaceAll(text, "\n", "\r"), "a mark within zstd": packed(t, "\ufeff"+text),
	} {
		list, _, err := all(strings.NewReader(form), "f")
		require.NoError(t, err, name)
		for i := range list {
			list[i] = strings.TrimSpace(list[i])
		}
		assert.Equal(t, []string{`{"a":"é"}`, "{}"}, list, name)
	}
	for magic, want := range map[string]string{"\xfd7zXZ\x00": "f: xz compression is not supported: unpack it with unxz", "PK\x03\x04": "zip archives are not supported"} {
		_, _, err := all(strings.NewReader(magic+" and more"), "f")
		assert.ErrorContains(t, err, want)
	}
}

// Both the unpacked size and the decompressor's memory are limited.
func TestUnpackingLimits(t *testing.T) {
	_, l, err := all(strings.NewReader(packed(t, strings.Repeat("{\"type\":\"read\",\"client\":1}\n", 1_500_000))), "f.zst")
	require.ErrorContains(t, err, "the file expands to more than 32 MiB and more than 250 times its size")
	assert.Less(t, l.Offset(), int64(MostUnpacked+1<<20), "and no more is read")

	// A frame with one raw block, whose header requests a window of 2^(10+21) bytes.
	const long = "\x28\xb5\x2f\xfd\x00" + "\xa8" + "\x11\x00\x00{}"
	_, _, err = all(strings.NewReader(long), "f.zst")
	require.ErrorContains(t, err, "the zstd window is larger than 128 MiB (--long=28 and above): compress the file again")
}
