package ssl

import (
	"encoding/hex"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/shared/tlstest"
	"github.com/stretchr/testify/require"
)

func TestFiles(t *testing.T) {
	a := tlstest.NewAuthority(t, "ca")
	key, chain := a.Issue("node", "h")
	other, _ := a.Issue("node", "h")
	line := func(s string) string { return strings.Join(strings.Split(strings.TrimSpace(s), "\n"), " ") }
	_, err := New(Config{Key: line(key), Chain: line(chain + a.PEM), Authorities: line(a.PEM)})
	require.NoError(t, err, "as it stands in a properties file")
	secure, err := New(Config{Key: "Bag Attributes\n  friendlyName: x\n" + key, Chain: "subject=x\n" + chain + "\n" + a.PEM})
	require.NoError(t, err, "as openssl writes it")
	require.Len(t, secure.keys.certificate.Certificate, 2)

	missing := filepath.Join(t.TempDir(), "missing.pem")
	for want, cfg := range map[string]Config{
		missing:                      {Keystore: missing},
		"truststore":                 {Truststore: missing + "-truststore"},
		"no private key in PEM form": {Key: chain, Chain: chain},
		"more than one private key":  {Key: key + other, Chain: chain},
		"the first certificate does not match the private key": {Key: other, Chain: chain},
		"key and certificates: no cert":                        {Key: key},
		"trusted authorities: no cert":                         {Authorities: key},
		"without a password":                                   {Key: strings.ReplaceAll(key, "PRIVATE", "ENCRYPTED PRIVATE"), Chain: chain},
		"private key: asn1":                                    {Key: "-----BEGIN PRIVATE KEY-----AAAA-----END PRIVATE KEY-----", Chain: chain},
		"block PRIVATE KEY: illegal base64":                    {Key: "-----BEGIN PRIVATE KEY-----AA=A-----END PRIVATE KEY-----", Chain: chain},
		"ends as":                                              {Key: "-----BEGIN PRIVATE KEY-----AAAA-----END CERTIFICATE-----", Chain: chain},
		"certificate 2":                                        {Key: key, Chain: chain + "-----BEGIN CERTIFICATE-----AAAA-----END CERTIFICATE-----"},
	} {
		_, err := New(cfg)
		require.ErrorContains(t, err, want)
		require.ErrorContains(t, err, "TLS: ")
	}
	secure, err = New(Config{})
	require.NoError(t, err, "a client needs nothing")
	_, err = secure.Server()
	require.ErrorContains(t, err, "a listener needs a key")
}

// The expected names are the results of Java 17's X500Principal.getName() for these bytes.
func TestDistinguishedName(t *testing.T) {
	for der, want := range map[string]string{
		"30819b310a300806035504091301733111300f060a0992268993f22c6401011301753111300f060a0992268993f22c640119160164310c300a06035504081303782c79311b301906035504070c12706c75732b73656d693b6c743c712262735c310b3009060355040613024445310f300d060355040a1306747261696c20310e300c060355040b1305206c656164310e300c06035504030c05613d622363": `CN=a\=b\#c,OU=\ lead,O=trail\ ,C=DE,L=plus\+semi\;lt\<q\"bs\\,ST=x\,y,DC=d,UID=u,STREET=s`,
		"304d310e300c060355040c13057469746c65310b3009060355040513023737311530130603550403130c636f6e74726f6c6c65722d313117301506092a864886f70d01090116086d6540782e6f7267":                                                                                                                                                               "1.2.840.113549.1.9.1=#16086d6540782e6f7267,CN=controller-1,2.5.4.5=#13023737,2.5.4.12=#13057469746c65",
		"30463111300f0603550407130820202074776f2020310e300c060355040a0c0523686173683121300c060355040b13056d756c7469301106035504030c0ac3bc626572206d696368":                                                                                                                                                                             `OU=multi+CN=über mich,O=\#hash,L=\ \ \ two\ \ `,
		"3000": "",
		"04":   "",
	} {
		b, err := hex.DecodeString(der)
		require.NoError(t, err)
		require.Equal(t, want, DistinguishedName(b))
	}
}

// An empty file must not be treated as a missing setting, which would trust the system's authorities.
func TestEmptyFiles(t *testing.T) {
	empty := filepath.Join(t.TempDir(), "empty.pem")
	require.NoError(t, os.WriteFile(empty, nil, 0o600))
	for _, cfg := range []Config{{Keystore: empty}, {Truststore: empty}} {
		_, err := New(cfg)
		require.ErrorContains(t, err, empty)
	}
}
