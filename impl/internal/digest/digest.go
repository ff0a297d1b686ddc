// Package digest turns the fast hashes of logs, batches and states into digests that may leave a node.
//
// A fast hash lets anyone test a guess at what it covers, such as a password in a configuration. A digest is the
// HMAC-SHA-256 of that hash, so it reveals nothing without the key, except whether it equals another one.
package digest

import (
	"bytes"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"hash"
	"sync"
	"unicode/utf8"

	"github.com/quorate/quorate/internal/shared/charset"
)

// MinKeyBytes is the length of the shortest key. A reader who can guess the key can test guesses at everything else.
const MinKeyBytes = 32

// CheckKey returns an error if a key is too short.
func CheckKey(key []byte) error {
	if len(key) < MinKeyBytes {
		return fmt.Errorf("the key has %d bytes: want at least %d random ones, as from openssl rand -hex 32",
			len(key), MinKeyBytes)
	}
	return nil
}

// KeyIn returns the key in a file's content. If that is text, a byte order mark and the space around it do not count.
func KeyIn(content []byte) ([]byte, error) {
	if utf8.Valid(content) {
		content = bytes.TrimSpace(charset.Decode(content))
	}
	return content, CheckKey(content)
}

// processKey is the key of the nodes that were given none. They keep it only in their own directories.
var processKey = sync.OnceValue(func() []byte {
	key := make([]byte, MinKeyBytes)
	rand.Read(key) // never fails
	return key
})

// Hasher computes digests with one key. It is not safe for concurrent use.
type Hasher struct {
	mac hash.Hash
	buf [sha256.Size]byte
	// log is the last result of Log. Most events leave the log unchanged.
	log struct{ hash, digest uint64 }
}

// New returns a Hasher. If the key is empty, its digests can be compared only with others of this process.
func New(key []byte) *Hasher {
	if len(key) == 0 {
		key = processKey()
	}
	return &Hasher{mac: hmac.New(sha256.New, key)}
}

// sum returns the first 64 bits of the HMAC of a letter and two big-endian numbers. Nodes of different versions compare
// the results, so the message must not change.
func (h *Hasher) sum(kind byte, offset int64, hash uint64) uint64 {
	message := append(h.buf[:0], kind)
	message = binary.BigEndian.AppendUint64(message, uint64(offset))
	message = binary.BigEndian.AppendUint64(message, hash)
	h.mac.Reset()
	h.mac.Write(message) // never fails
	return binary.BigEndian.Uint64(h.mac.Sum(h.buf[:0]))
}

// KeyID identifies the key without revealing it. Digests can be compared only if their keys have the same id.
func (h *Hasher) KeyID() string { return fmt.Sprintf("%016x", h.sum('K', 0, 0)) }

// Log returns the digest of a log with a chained hash. Both are 0 for an empty log.
func (h *Hasher) Log(hash uint64) uint64 {
	if hash == 0 {
		return 0
	}
	if hash != h.log.hash {
		h.log.hash, h.log.digest = hash, h.sum('L', 0, hash)
	}
	return h.log.digest
}

// State returns the digest of a machine's state at an offset. The offset hides that a state has returned to an earlier
// one, which the reader may know.
func (h *Hasher) State(offset int64, hash uint64) uint64 { return h.sum('S', offset, hash) }

// Batch returns the digest of the batch at an offset.
func (h *Hasher) Batch(offset int64, hash uint64) uint64 { return h.sum('B', offset, hash) }

// Value returns the digest of a record's value. It has no offset, because a proposal has none yet.
func (h *Hasher) Value(hash uint64) uint64 { return h.sum('V', 0, hash) }
