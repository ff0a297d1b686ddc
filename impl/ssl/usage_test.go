package ssl

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestClientKeyUsage(t *testing.T) {
	public, private, err := ed25519.GenerateKey(rand.Reader)
	require.NoError(t, err)
	netscape := func(bits byte) []pkix.Extension {
		return []pkix.Extension{{Id: netscapeTypeID, Value: []byte{3, 2, 6, bits}}}
	}
	server := new(TLS).server(keys{})
	for template, served := range map[*x509.Certificate]bool{
		{}: true,
		{KeyUsage: x509.KeyUsageDigitalSignature | x509.KeyUsageKeyEncipherment}: true,
		{KeyUsage: x509.KeyUsageKeyEncipherment}:                                 false,
		{KeyUsage: x509.KeyUsageCertSign}:                                        false,
		{ExtraExtensions: netscape(0xc0)}:                                        true,
		{ExtraExtensions: netscape(0x40)}:                                        false,
	} {
		der, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
		require.NoError(t, err)
		c, err := x509.ParseCertificate(der)
		require.NoError(t, err)
		require.NoError(t, server.VerifyConnection(tls.ConnectionState{VerifiedChains: [][]*x509.Certificate{{c}}}))
		err = server.VerifyConnection(tls.ConnectionState{VerifiedChains: [][]*x509.Certificate{{c, {}}}})
		require.Equal(t, served, err == nil, "%v %v: %v", c.KeyUsage, c.Extensions, err)
	}
}
