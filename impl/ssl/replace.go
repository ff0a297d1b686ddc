package ssl

import (
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
)

// Replacement describes a change of the stores of a running listener (SslFactory.reconfigure).
type Replacement struct {
	// Stores holds the new keystore and truststore, and their passwords. Its other fields are ignored.
	Stores Config
	// AllowNewName (ssl.allow.dn.changes) lets the certificate have another subject. AllowFewerHosts
	// (ssl.allow.san.changes) lets it lack some alternative names of the old one.
	AllowNewName, AllowFewerHosts bool
	// CheckOnly validates the change without making it.
	CheckOnly bool
}

// copyStores copies the fields that a [Replacement] changes.
func (c *Config) copyStores(from Config) {
	c.Keystore, c.Key, c.Chain, c.Truststore, c.Authorities = from.Keystore, from.Key, from.Chain, from.Truststore, from.Authorities
	c.KeystorePassword, c.KeyPassword, c.TruststorePassword = from.KeystorePassword, from.KeyPassword, from.TruststorePassword
}

// Replace uses other stores for new handshakes. After an error the old ones stay in use.
func (t *TLS) Replace(r Replacement) error {
	t.mu.Lock()
	old, before := t.cfg, t.keys
	t.mu.Unlock()
	next := &TLS{cfg: old, policy: t.policy}
	next.cfg.copyStores(r.Stores)
	if next.cfg == old {
		return nil
	}
	files, _ := next.stat() // load reports the error
	if slices.ContainsFunc(files, func(f os.FileInfo) bool { return !f.Mode().IsRegular() }) {
		return errors.New("TLS: a store is not a regular file")
	}
	if err := next.load(); err != nil {
		return err
	}
	switch {
	case before.roots != nil && next.keys.roots == nil:
		return errors.New("TLS: the truststore cannot be removed")
	case before.certificate == nil:
	case next.keys.certificate == nil:
		return errors.New("TLS: the keystore cannot be removed")
	default:
		if err := r.compatible(before.certificate.Leaf, next.keys.certificate.Leaf); err != nil {
			return err
		}
	}
	if !r.CheckOnly {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.cfg.copyStores(next.cfg)
		t.files, t.keys, t.err = next.files, next.keys, ""
	}
	return nil
}

func (r Replacement) compatible(old, next *x509.Certificate) error {
	if from, to := DistinguishedName(old.RawSubject), DistinguishedName(next.RawSubject); !r.AllowNewName && !strings.EqualFold(from, to) {
		return fmt.Errorf("TLS: the new certificate is for %s instead of %s: keep the subject, or set ssl.allow.dn.changes", to, from)
	}
	for _, name := range alternativeNames(old) {
		if !r.AllowFewerHosts && !slices.Contains(alternativeNames(next), name) {
			return fmt.Errorf("TLS: the new certificate lacks the name %s: keep it, or set ssl.allow.san.changes", name)
		}
	}
	return nil
}

func alternativeNames(c *x509.Certificate) []string {
	names := slices.Concat(c.DNSNames, c.EmailAddresses)
	for _, ip := range c.IPAddresses {
		names = append(names, ip.String())
	}
	for _, uri := range c.URIs {
		names = append(names, uri.String())
	}
	return names
}
