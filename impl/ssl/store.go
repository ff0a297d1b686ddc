package ssl

import (
	"bytes"
	"crypto"
	"crypto/sha1"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/pavlo-v-chernykh/keystore-go/v4"
	"software.sslmate.com/src/go-pkcs12"
)

// A store's format is detected from its content. Java, too, reads a PKCS12 file whose type is given as
// JKS, and the reverse.

func isJKS(b []byte) bool    { return bytes.HasPrefix(b, []byte{0xfe, 0xed, 0xfe, 0xed}) }
func isJCEKS(b []byte) bool  { return bytes.HasPrefix(b, []byte{0xce, 0xce, 0xce, 0xce}) }
func isPKCS12(b []byte) bool { return len(b) > 1 && b[0] == 0x30 && b[1] >= 0x80 }

var (
	errJCEKS       = errors.New("JCEKS is not supported: convert the file with keytool -importkeystore -deststoretype PKCS12")
	errSeveralKeys = errors.New("the store has more than one private key: copy this node's key to a new store with keytool -importkeystore -srcalias")
)

func wrongPassword(key string) error { return fmt.Errorf("%s is wrong, or the file is damaged", key) }

// readKeystore returns the private key of a keystore, with its certificate chain.
func readKeystore(b []byte, password, keyPassword string) (*tls.Certificate, error) {
	switch {
	case isJCEKS(b):
		return nil, errJCEKS
	case isJKS(b):
		return jksKey(b, password, keyPassword)
	case isPKCS12(b):
		c, _, err := pkcs12Key(b, password, "ssl.keystore.password")
		return c, err
	}
	return keyPair(b, b)
}

// readTruststore returns the certificates that Java trusts in a store: its trusted entries, and the
// first certificate of each private key.
func readTruststore(b []byte, password string) (*x509.CertPool, error) {
	var all []*x509.Certificate
	var err error
	switch {
	case isJCEKS(b):
		err = errJCEKS
	case isJKS(b):
		all, err = jksTrusted(b, password)
	case isPKCS12(b):
		all, err = pkcs12Trusted(b, password)
	default:
		all, err = pemCertificates(b)
	}
	if err != nil {
		return nil, err
	}
	if len(all) == 0 {
		return nil, errors.New("the store has no trusted certificate: add one with keytool -importcert")
	}
	pool := x509.NewCertPool()
	for _, c := range all {
		pool.AddCert(c)
	}
	return pool, nil
}

// latin1 encodes a JKS password as the library expects it: one byte for each character.
func latin1(password, key string) (b []byte, err error) {
	for _, r := range password {
		if r > 0xff {
			return nil, fmt.Errorf("%s has characters outside Latin-1, which are not supported for JKS: change it with keytool", key)
		}
		b = append(b, byte(r))
	}
	return b, nil
}

// loadJKS parses a store. Without a password its integrity is not verified, as in Java.
func loadJKS(b []byte, password, key string) (keystore.KeyStore, error) {
	store := keystore.New(keystore.WithOrderedAliases(), keystore.WithCaseExactAliases())
	secret, err := latin1(password, key)
	if err != nil {
		return store, err
	}
	unread := bytes.NewReader(b)
	switch err := store.Load(unread, secret); {
	case err == nil:
	case !strings.Contains(err.Error(), "invalid digest"):
		return store, fmt.Errorf("the JKS file is damaged: %w", err)
	case password != "":
		return store, wrongPassword(key)
	default: // the library loads nothing without the right digest, so this is that of an empty password
		content := b[:len(b)-unread.Len()-sha1.Size]
		digest := sha1.Sum(slices.Concat([]byte("Mighty Aphrodite"), content))
		return store, store.Load(bytes.NewReader(slices.Concat(content, digest[:])), nil)
	}
	return store, nil
}

func jksKey(b []byte, password, keyPassword string) (*tls.Certificate, error) {
	store, err := loadJKS(b, password, "ssl.keystore.password")
	if err != nil {
		return nil, err
	}
	aliases := slices.DeleteFunc(store.Aliases(), func(alias string) bool { return !store.IsPrivateKeyEntry(alias) })
	switch {
	case len(aliases) == 0:
		return nil, errors.New("the store has no private key")
	case len(aliases) > 1:
		return nil, errSeveralKeys
	case keyPassword == "":
		keyPassword = password
	}
	secret, err := latin1(keyPassword, "ssl.key.password")
	if err != nil {
		return nil, err
	}
	entry, err := store.GetPrivateKeyEntry(aliases[0], secret)
	if err != nil {
		return nil, wrongPassword("ssl.key.password")
	}
	key, err := privateKey(block{"PRIVATE KEY", entry.PrivateKey})
	if err != nil {
		return nil, err
	}
	chain, err := parseAll(entry.CertificateChain)
	if err != nil {
		return nil, err
	}
	return certificate(key, chain)
}

func jksTrusted(b []byte, password string) ([]*x509.Certificate, error) {
	store, err := loadJKS(b, password, "ssl.truststore.password")
	if err != nil {
		return nil, err
	}
	var all []keystore.Certificate
	for _, alias := range store.Aliases() {
		if entry, err := store.GetTrustedCertificateEntry(alias); err == nil {
			all = append(all, entry.Certificate)
		} else if chain, _ := store.GetPrivateKeyEntryCertificateChain(alias); len(chain) > 0 {
			all = append(all, chain[0])
		}
	}
	return parseAll(all)
}

func parseAll(encoded []keystore.Certificate) (all []*x509.Certificate, err error) {
	for i, c := range encoded {
		parsed, err := x509.ParseCertificate(c.Content)
		if err != nil {
			return nil, fmt.Errorf("certificate %d: %w", i+1, err)
		}
		all = append(all, parsed)
	}
	return all, nil
}

// pkcs12Key returns the private key with its chain, and the remaining certificates. The file may have
// the certificates in any order.
func pkcs12Key(b []byte, password, passwordKey string) (_ *tls.Certificate, others []*x509.Certificate, err error) {
	key, first, others, err := pkcs12.DecodeChain(b, password)
	switch {
	case errors.Is(err, pkcs12.ErrIncorrectPassword):
		return nil, nil, wrongPassword(passwordKey)
	case err != nil && strings.Contains(err.Error(), "exactly one key bag"):
		return nil, nil, errSeveralKeys
	case err != nil:
		return nil, nil, err
	}
	others = append([]*x509.Certificate{first}, others...)
	var chain []*x509.Certificate
	for i := slices.IndexFunc(others, func(c *x509.Certificate) bool { return belongsTo(c, key) }); i >= 0; {
		last := others[i]
		chain, others = append(chain, last), slices.Delete(others, i, i+1)
		if bytes.Equal(last.RawIssuer, last.RawSubject) {
			break
		}
		i = slices.IndexFunc(others, func(c *x509.Certificate) bool {
			return bytes.Equal(c.RawSubject, last.RawIssuer) && (last.AuthorityKeyId == nil || c.SubjectKeyId == nil || bytes.Equal(c.SubjectKeyId, last.AuthorityKeyId))
		})
	}
	c, err := certificate(key, chain)
	return c, others, err
}

func pkcs12Trusted(b []byte, password string) ([]*x509.Certificate, error) {
	all, err := pkcs12.DecodeTrustStore(b, password)
	switch {
	case err == nil:
		return all, nil
	case errors.Is(err, pkcs12.ErrIncorrectPassword):
		return nil, wrongPassword("ssl.truststore.password")
	}
	// The file may also be a keystore. keytool stores a trusted certificate apart from the key's chain,
	// even if the chain has it too.
	c, others, keyErr := pkcs12Key(b, password, "ssl.truststore.password")
	if keyErr != nil {
		return nil, fmt.Errorf("%w: create the truststore with keytool -importcert", err)
	}
	// The library does not report which certificates are marked as trusted, but ToPEM rejects that mark.
	//lint:ignore SA1019 only the error is used
	if _, err := pkcs12.ToPEM(b, password); err == nil || !strings.Contains(err.Error(), javaTrustedOID) {
		others = nil
	}
	return append(others, c.Leaf), nil
}

// javaTrustedOID is the attribute that marks a trusted certificate in a PKCS12 file.
const javaTrustedOID = "2.16.840.1.113894.746875.1.1"

// certificate combines a private key with its chain, which starts with the key's own certificate.
func certificate(key any, chain []*x509.Certificate) (*tls.Certificate, error) {
	if len(chain) == 0 || !belongsTo(chain[0], key) {
		return nil, errors.New("the first certificate does not match the private key")
	}
	c := &tls.Certificate{PrivateKey: key, Leaf: chain[0]}
	for _, cert := range chain {
		c.Certificate = append(c.Certificate, cert.Raw)
	}
	return c, nil
}

func belongsTo(c *x509.Certificate, key any) bool {
	signer, signs := key.(crypto.Signer)
	public, ok := c.PublicKey.(interface{ Equal(crypto.PublicKey) bool })
	return signs && ok && public.Equal(signer.Public())
}
