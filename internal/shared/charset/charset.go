// Package charset reads text as editors and shells save it. A byte order mark is dropped, and the UTF-16 that it may
// announce, as PowerShell writes for `kubectl logs > FILE`, becomes UTF-8. Other input is unchanged, valid or not.
package charset

import (
	"io"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

func decoder() transform.Transformer { return unicode.BOMOverride(transform.Nop) }

// NewReader decodes a stream.
func NewReader(r io.Reader) io.Reader { return transform.NewReader(r, decoder()) }

// Decode decodes a whole text.
func Decode[T string | []byte](text T) T {
	decoded, _, _ := transform.Bytes(decoder(), []byte(text)) // never fails: invalid UTF-16 becomes U+FFFD
	return T(decoded)
}
