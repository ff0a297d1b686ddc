package ssl

import (
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"regexp"
	"strings"
)

// pemBlock matches a PEM block. In a properties file it may be on one line, with spaces for line breaks.
// Kafka reads that (DefaultSslEngineFactory.PemParser), and encoding/pem does not.
var pemBlock = regexp.MustCompile(`-----BEGIN ([A-Z0-9 ]+)-----([A-Za-z0-9+/=\s]*)-----END ([A-Z0-9 ]+)-----`)

type block struct {
	kind string
	der  []byte
}

func pemBlocks(b []byte) (all []block, err error) {
	for _, m := range pemBlock.FindAllSubmatch(b, -1) {
		kind := string(m[1])
		if kind != string(m[3]) {
			return nil, fmt.Errorf("a PEM block begins as %s but ends as %s", kind, m[3])
		}
		der, err := base64.StdEncoding.DecodeString(strings.Join(strings.Fields(string(m[2])), ""))
		if err != nil {
			return nil, fmt.Errorf("block %s: %w", kind, err)
		}
		all = append(all, block{kind, der})
	}
	return all, nil
}

// keyPair reads the private key from one PEM text and the certificates from the other.
func keyPair(keyText, chainText []byte) (*tls.Certificate, error) {
	blocks, err := pemBlocks(keyText)
	if err != nil {
		return nil, err
	}
	var key any
	for _, b := range blocks {
		if strings.HasSuffix(b.kind, "PRIVATE KEY") {
			if key != nil {
				return nil, errors.New("more than one private key")
			}
			if key, err = privateKey(b); err != nil {
				return nil, err
			}
		}
	}
	if key == nil {
		return nil, errors.New("no private key in PEM form (encrypted keys are not supported)")
	}
	chain, err := pemCertificates(chainText)
	if err != nil {
		return nil, err
	}
	return certificate(key, chain)
}

func privateKey(b block) (any, error) {
	var key any
	var err error
	switch b.kind {
	case "PRIVATE KEY":
		key, err = x509.ParsePKCS8PrivateKey(b.der)
	case "RSA PRIVATE KEY":
		key, err = x509.ParsePKCS1PrivateKey(b.der)
	case "EC PRIVATE KEY":
		key, err = x509.ParseECPrivateKey(b.der)
	default:
		return nil, fmt.Errorf("%s is not supported: want PRIVATE KEY (PKCS #8) without a password, or a PKCS12 store", b.kind)
	}
	if err != nil {
		return nil, fmt.Errorf("private key: %w", err)
	}
	if _, ok := key.(crypto.Signer); !ok {
		return nil, fmt.Errorf("private key: a %T cannot sign", key)
	}
	return key, nil
}

// pemCertificates returns the certificates, or an error if there is none.
func pemCertificates(b []byte) (all []*x509.Certificate, err error) {
	blocks, err := pemBlocks(b)
	if err != nil {
		return nil, err
	}
	for _, b := range blocks {
		if b.kind != "CERTIFICATE" {
			continue
		}
		c, err := x509.ParseCertificate(b.der)
		if err != nil {
			return nil, fmt.Errorf("certificate %d: %w", len(all)+1, err)
		}
		all = append(all, c)
	}
	if len(all) == 0 {
		return nil, errors.New("no certificate in PEM form")
	}
	return all, nil
}
