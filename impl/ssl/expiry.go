package ssl

import (
	"crypto/x509"
	"slices"
	"time"
)

// ExpiryNotice is how long before its end a certificate counts as expiring.
const ExpiryNotice = 30 * 24 * time.Hour

// FirstToExpire returns this node's certificate, or the authority above it that expires sooner. It returns nil if the
// node has no certificate.
func (t *TLS) FirstToExpire() *x509.Certificate { return t.current().firstToExpire }

// findFirstToExpire follows the chain to the trusted authorities that lasts longest. If there is none, because the peers
// have another truststore, it considers the keystore's chain.
func (k *keys) findFirstToExpire() *x509.Certificate {
	if k.certificate == nil {
		return nil
	}
	leaf, others := k.certificate.Leaf, x509.NewCertPool()
	sent := []*x509.Certificate{leaf}
	for _, der := range k.certificate.Certificate[1:] {
		if c, err := x509.ParseCertificate(der); err == nil {
			others.AddCert(c)
			sent = append(sent, c)
		}
	}
	byEnd := func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) }
	var ends []*x509.Certificate
	for _, at := range []time.Time{time.Now(), leaf.NotBefore} { // the second finds an authority that has expired since
		chains, _ := leaf.Verify(x509.VerifyOptions{
			Roots: k.roots, Intermediates: others, CurrentTime: at, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny},
		})
		for _, chain := range chains {
			ends = append(ends, slices.MinFunc(chain, byEnd))
		}
	}
	if ends == nil {
		return slices.MinFunc(sent, byEnd)
	}
	return slices.MaxFunc(ends, byEnd)
}
