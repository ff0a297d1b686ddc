package command

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"unicode/utf8"

	"github.com/quorate/quorate/internal/shared/charset"
)

// Size limits, in bytes, for files that are read into memory.
const (
	maxModels = 1 << 20 // of models
	maxITF    = 8 << 20 // an ITF trace, as written by Apalache
)

// readText reads a text file as UTF-8. It rejects a file that exceeds the size limit.
func readText(path string, most int) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return readAllText(charset.NewReader(f), path, most)
}

// readAllText is like readText for a file that is open and decoded.
func readAllText(f io.Reader, path string, most int) ([]byte, error) {
	text, err := io.ReadAll(io.LimitReader(f, int64(most)+1))
	switch {
	case err != nil:
		return nil, err
	case len(text) > most:
		return nil, fmt.Errorf("%s: the file exceeds the limit of %d bytes; check that it is the right file", path, most)
	case !utf8.Valid(text):
		return nil, fmt.Errorf("%s: the file is not UTF-8 text: save it as UTF-8", path)
	}
	if !bytes.Contains(text, []byte("\n")) { // classic Mac OS line endings
		text = bytes.ReplaceAll(text, []byte("\r"), []byte("\n"))
	}
	return text, nil
}
