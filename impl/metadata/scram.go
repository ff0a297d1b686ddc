package metadata

import (
	"crypto/hmac"
	"crypto/pbkdf2"
	"crypto/sha256"
	"crypto/sha512"
	"fmt"
	"hash"

	"github.com/quorate/quorate/kafka/records"
)

// ScramMechanism is the number of a SASL/SCRAM mechanism (ScramMechanism.type).
type ScramMechanism int8

// The mechanisms.
const (
	ScramSHA256 ScramMechanism = 1
	ScramSHA512 ScramMechanism = 2
)

// MinScramIterations and MaxScramIterations bound a credential's iterations, for both mechanisms
// (ScramMechanism.minIterations, ScramParser).
const (
	MinScramIterations = 4096
	MaxScramIterations = 16384
)

// ParseScramMechanism reads a name such as SCRAM-SHA-256.
func ParseScramMechanism(name string) (ScramMechanism, error) {
	for _, m := range []ScramMechanism{ScramSHA256, ScramSHA512} {
		if m.String() == name {
			return m, nil
		}
	}
	return 0, fmt.Errorf("%q is not SCRAM-SHA-256 or SCRAM-SHA-512", name)
}

// String returns the name of the mechanism.
func (m ScramMechanism) String() string {
	switch m {
	case ScramSHA256:
		return "SCRAM-SHA-256"
	case ScramSHA512:
		return "SCRAM-SHA-512"
	}
	return fmt.Sprintf("mechanism %d", int8(m))
}

func (m ScramMechanism) hash() func() hash.Hash {
	if m == ScramSHA512 {
		return sha512.New
	}
	return sha256.New
}

// Size returns the size of the mechanism's hash, in bytes.
func (m ScramMechanism) Size() int { return m.hash()().Size() }

// ScramCredential is a UserScramCredentialRecord: the keys that verify a user's password
// without revealing it.
type ScramCredential struct {
	Name       string
	Mechanism  ScramMechanism
	Salt       []byte
	StoredKey  []byte
	ServerKey  []byte
	Iterations int32
}

// SaltPassword computes Hi() of RFC 5802, section 2.2, which is PBKDF2 with HMAC. Like Kafka's ScramFormatter, it
// does not normalise the password.
func (m ScramMechanism) SaltPassword(password string, salt []byte, iterations int) ([]byte, error) {
	return pbkdf2.Key(m.hash(), password, salt, iterations, m.Size())
}

// Credential derives a credential from a salted password (RFC 5802, section 3).
func (m ScramMechanism) Credential(name string, salt, salted []byte, iterations int32) ScramCredential {
	mac := func(text string) []byte {
		h := hmac.New(m.hash(), salted)
		h.Write([]byte(text))
		return h.Sum(nil)
	}
	stored := m.hash()()
	stored.Write(mac("Client Key"))
	return ScramCredential{Name: name, Mechanism: m, Salt: salt, StoredKey: stored.Sum(nil), ServerKey: mac("Server Key"), Iterations: iterations}
}

// Append appends the record with its frame.
func (c ScramCredential) Append(dst []byte) []byte { return records.Append(dst, c.record(), 0) }

func (c ScramCredential) record() records.Record {
	return &records.UserScramCredentialRecord{Name: c.Name, Mechanism: int8(c.Mechanism), Salt: c.Salt,
		StoredKey: c.StoredKey, ServerKey: c.ServerKey, Iterations: c.Iterations}
}

// String omits the keys, so that they never appear in a message.
func (c ScramCredential) String() string {
	return fmt.Sprintf("%s of %q, %d iterations", c.Mechanism, c.Name, c.Iterations)
}
