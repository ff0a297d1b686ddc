package ssl

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// policy holds the enabled protocol versions and cipher suites.
type policy struct {
	min, max uint16
	suites   []uint16 // nil: Go's defaults
}

var tls13Suites = []uint16{tls.TLS_AES_128_GCM_SHA256, tls.TLS_AES_256_GCM_SHA384, tls.TLS_CHACHA20_POLY1305_SHA256}

func isTLS13(suite uint16) bool { return slices.Contains(tls13Suites, suite) }

func fields(list string) []string {
	return strings.FieldsFunc(list, func(r rune) bool { return r == ',' || r <= ' ' })
}

// newPolicy parses ssl.enabled.protocols and ssl.cipher.suites. As in Java, a version is disabled if
// none of its suites is listed. Older versions, and suites that Go lacks, are never offered.
func newPolicy(protocols, suites string) (policy, error) {
	var p policy
	versions := fields(cmp.Or(protocols, "TLSv1.2,TLSv1.3"))
	for _, v := range versions {
		if !slices.Contains([]string{"SSLv2Hello", "SSLv3", "TLSv1", "TLSv1.1", "TLSv1.2", "TLSv1.3"}, v) {
			return p, fmt.Errorf("ssl.enabled.protocols: %q is not a protocol: want TLSv1.2 or TLSv1.3", v)
		}
	}
	v12, v13 := slices.Contains(versions, "TLSv1.2"), slices.Contains(versions, "TLSv1.3")
	if !v12 && !v13 {
		return p, errors.New("ssl.enabled.protocols: versions before TLS 1.2 are not supported: add TLSv1.2 or TLSv1.3")
	}
	if names := fields(suites); len(names) > 0 {
		for _, s := range slices.Concat(tls.CipherSuites(), tls.InsecureCipherSuites()) {
			if slices.Contains(names, s.Name) {
				p.suites = append(p.suites, s.ID)
			}
		}
		v12 = v12 && slices.ContainsFunc(p.suites, func(s uint16) bool { return !isTLS13(s) })
		v13 = v13 && slices.ContainsFunc(p.suites, isTLS13)
		if !v12 && !v13 {
			return p, errors.New("ssl.cipher.suites: none of the listed suites is supported with the enabled protocols: add a TLS 1.3 AES-GCM or ChaCha20 suite, or an ECDHE suite")
		}
	}
	p.min, p.max = tls.VersionTLS12, tls.VersionTLS13
	if !v12 {
		p.min = tls.VersionTLS13
	}
	if !v13 {
		p.max = tls.VersionTLS12
	}
	return p, nil
}

// config returns a configuration that enforces the policy.
func (p policy) config() *tls.Config {
	c := &tls.Config{MinVersion: p.min, MaxVersion: p.max, CipherSuites: p.suites, VerifyConnection: p.verify}
	if p.suites != nil {
		c.GetConfigForClient = p.hideSuites
	}
	return c
}

// verify rejects a suite that is not listed. crypto/tls applies CipherSuites only up to TLS 1.2.
func (p policy) verify(s tls.ConnectionState) error {
	if p.suites != nil && !slices.Contains(p.suites, s.CipherSuite) {
		return fmt.Errorf("the negotiated cipher suite %s is not in ssl.cipher.suites", tls.CipherSuiteName(s.CipherSuite))
	}
	return nil
}

// hideSuites makes a server choose a listed TLS 1.3 suite, by blanking the others in the client's offer.
// crypto/tls has no setting for this. If it stops sharing that slice, verify still enforces the list.
func (p policy) hideSuites(hello *tls.ClientHelloInfo) (*tls.Config, error) {
	for i, s := range hello.CipherSuites {
		if isTLS13(s) && !slices.Contains(p.suites, s) {
			hello.CipherSuites[i] = 0
		}
	}
	return nil, nil
}
