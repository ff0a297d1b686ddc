package ssl

import (
	"crypto/x509"
	"encoding/asn1"
	"fmt"
)

var (
	keyUsageID     = asn1.ObjectIdentifier{2, 5, 29, 15}
	netscapeTypeID = asn1.ObjectIdentifier{2, 16, 840, 1, 113730, 1, 1}
)

// checkUsage refuses a client's certificate whose extensions do not allow that use, as Java's EndEntityChecker does.
// crypto/x509 checks only the extended key usage.
func checkUsage(c *x509.Certificate) error {
	for _, e := range c.Extensions {
		if e.Id.Equal(keyUsageID) && c.KeyUsage&x509.KeyUsageDigitalSignature == 0 {
			return fmt.Errorf("the key usage of certificate %s does not allow digital signatures", DistinguishedName(c.RawSubject))
		}
		if e.Id.Equal(netscapeTypeID) {
			var bits asn1.BitString
			if _, err := asn1.Unmarshal(e.Value, &bits); err != nil || bits.At(0) == 0 {
				return fmt.Errorf("the Netscape type of certificate %s does not allow clients", DistinguishedName(c.RawSubject))
			}
		}
	}
	return nil
}
