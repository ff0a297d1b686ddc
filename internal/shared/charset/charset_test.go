package charset

import (
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/stretchr/testify/assert"
)

func TestDecode(t *testing.T) {
	for saved, want := range map[string]string{
		"":                              "",
		"a":                             "a",
		"\ufeff":                        "",
		"\ufeffa\ufeff":                 "a\ufeff",
		"\xff\x00\xe9":                  "\xff\x00\xe9",
		"\ufeff\xe9":                    "\xe9",
		"\xff\xfea\x00\x3d\xd8\x00\xde": "a😀",
		"\xfe\xff\x00a\xd8\x3d\xde\x00": "a😀",
		"\xff\xfea\x00b":                "a\ufffd",
	} {
		assert.Equal(t, want, Decode(saved), "%q", saved)
		read, err := io.ReadAll(NewReader(iotest.OneByteReader(strings.NewReader(saved))))
		assert.NoError(t, err)
		assert.Equal(t, want, string(read), "%q", saved)
	}
}

func TestErrorFollowsTheText(t *testing.T) {
	read, err := io.ReadAll(NewReader(io.MultiReader(strings.NewReader("text"), iotest.ErrReader(io.ErrUnexpectedEOF))))
	assert.Equal(t, "text", string(read))
	assert.Equal(t, io.ErrUnexpectedEOF, err)
}
