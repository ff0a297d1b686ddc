package ssl

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"testing"

	"github.com/quorate/quorate/internal/shared/tlstest"
)

// FuzzPEM parses keystores and truststores. Each accepted block must also parse as a single line, as in a
// properties file.
func FuzzPEM(f *testing.F) {
	a := tlstest.NewAuthority(f, "ca")
	key, chain := a.Issue("n", "h")
	f.Add([]byte(key + chain))
	f.Add([]byte("-----BEGIN RSA PRIVATE KEY-----AA==-----END RSA PRIVATE KEY-----"))
	f.Add([]byte("-----BEGIN CERTIFICATE----- \n-----END CERTIFICATE-----"))
	f.Fuzz(func(t *testing.T, b []byte) {
		readTruststore(b, "secret")
		readKeystore(b, "secret", "")
		blocks, err := pemBlocks(b)
		if err != nil {
			return
		}
		for _, block := range blocks {
			line := "-----BEGIN " + block.kind + "-----" + base64.StdEncoding.EncodeToString(block.der) + "-----END " + block.kind + "-----"
			again, err := pemBlocks([]byte(line))
			if err != nil || len(again) != 1 || again[0].kind != block.kind || !bytes.Equal(again[0].der, block.der) {
				t.Fatalf("%q: %v, %v", line, again, err)
			}
		}
	})
}

// FuzzDistinguishedName formats arbitrary encoded certificate names.
func FuzzDistinguishedName(f *testing.F) {
	for _, s := range []string{"3000", "300c310a3008060355040a130178", "30463111300f0603550407130820202074776f2020310e300c060355040a0c0523686173683121300c060355040b13056d756c7469301106035504030c0ac3bc626572206d696368"} {
		b, _ := hex.DecodeString(s)
		f.Add(b)
	}
	f.Fuzz(func(t *testing.T, der []byte) { DistinguishedName(der) })
}
