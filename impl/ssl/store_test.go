package ssl

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"io"
	"net"
	"testing"

	"github.com/pavlo-v-chernykh/keystore-go/v4"
	"github.com/stretchr/testify/require"
	"software.sslmate.com/src/go-pkcs12"

	"github.com/quorate/quorate/internal/shared/tlstest"
)

// The interop tests run the same checks on keytool's files, with Java as the oracle.
func TestStores(t *testing.T) {
	a := tlstest.NewAuthority(t, "ca")
	key, chain := a.Issue("node", "h")
	c, err := keyPair([]byte(key), []byte(chain))
	require.NoError(t, err)
	root, err := pemCertificates([]byte(a.PEM))
	require.NoError(t, err)
	trusts := func(store []byte, password string, want ...*x509.Certificate) {
		t.Helper()
		got, err := readTruststore(store, password)
		require.NoError(t, err)
		pool := x509.NewCertPool()
		for _, c := range want {
			pool.AddCert(c)
		}
		require.True(t, pool.Equal(got))
	}

	p12, err := pkcs12.Modern.Encode(c.PrivateKey, root[0], []*x509.Certificate{c.Leaf}, "store") // the authority comes first
	require.NoError(t, err)
	got, err := readKeystore(p12, "store", "")
	require.NoError(t, err)
	require.Equal(t, [][]byte{c.Leaf.Raw, root[0].Raw}, got.Certificate)
	trusts(p12, "store", c.Leaf) // the chain of a key is not trusted
	_, err = readKeystore(p12, "wrong", "")
	require.ErrorContains(t, err, "ssl.keystore.password is wrong")

	der, err := x509.MarshalPKCS8PrivateKey(c.PrivateKey)
	require.NoError(t, err)
	store, jks := keystore.New(), new(bytes.Buffer)
	require.NoError(t, store.SetPrivateKeyEntry("node", keystore.PrivateKeyEntry{PrivateKey: der, CertificateChain: []keystore.Certificate{{Type: "X509", Content: c.Leaf.Raw}}}, []byte("key")))
	require.NoError(t, store.SetTrustedCertificateEntry("ca", keystore.TrustedCertificateEntry{Certificate: keystore.Certificate{Type: "X509", Content: root[0].Raw}}))
	require.NoError(t, store.Store(jks, []byte("store")))
	got, err = readKeystore(jks.Bytes(), "store", "key")
	require.NoError(t, err)
	require.Equal(t, c.Certificate, got.Certificate)
	trusts(jks.Bytes(), "", root[0], c.Leaf)
	_, err = readKeystore(jks.Bytes(), "store", "")
	require.ErrorContains(t, err, "ssl.key.password is wrong")
	_, err = readTruststore(jks.Bytes(), "wrong")
	require.ErrorContains(t, err, "ssl.truststore.password is wrong")
	_, err = readTruststore(jks.Bytes()[:100], "")
	require.ErrorContains(t, err, "damaged")
}

// connect runs a handshake, and returns the client's view of it.
func connect(t *testing.T, server, client Config, host string) (tls.ConnectionState, error) {
	s, err := New(server)
	require.NoError(t, err)
	c, err := New(client)
	require.NoError(t, err)
	config, err := s.Server()
	require.NoError(t, err)
	l, err := tls.Listen("tcp", "127.0.0.1:0", config)
	require.NoError(t, err)
	defer l.Close()
	go func() {
		if conn, err := l.Accept(); err == nil {
			conn.Write([]byte{1})
			conn.Close()
		}
	}()
	raw, err := net.Dial("tcp", l.Addr().String())
	require.NoError(t, err)
	defer raw.Close()
	conn := tls.Client(raw, c.Client(host))
	_, err = io.ReadFull(conn, make([]byte, 1))
	return conn.ConnectionState(), err
}

func TestSuitesAndProtocols(t *testing.T) {
	a := tlstest.NewAuthority(t, "ca")
	key, chain := a.Issue("node", "h")
	with := func(protocols, suites string) Config {
		return Config{Key: key, Chain: chain, Authorities: a.PEM, Protocols: protocols, CipherSuites: suites}
	}
	for _, suite := range []string{"TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256", "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384"} {
		state, err := connect(t, with("", "TLS_DHE_RSA_WITH_AES_256_GCM_SHA384, "+suite), with("", ""), "h")
		require.NoError(t, err)
		require.Equal(t, suite, tls.CipherSuiteName(state.CipherSuite))
	}
	_, err := connect(t, with("", "TLS_AES_128_GCM_SHA256"), with("", "TLS_AES_256_GCM_SHA384"), "h")
	require.ErrorContains(t, err, "not in ssl.cipher.suites")
	_, err = connect(t, with("TLSv1.3", ""), with("TLSv1.1,TLSv1.2", ""), "h")
	require.ErrorContains(t, err, "protocol version")
	for want, cfg := range map[string]Config{
		"before TLS 1.2": with("TLSv1", ""), "is not a protocol": with("TLS1.3", ""), "none of the listed suites": with("TLSv1.2", "TLS_AES_128_GCM_SHA256"),
	} {
		_, err := New(cfg)
		require.ErrorContains(t, err, want)
	}
}

// As in Java, the common name counts only if a certificate has no DNS names.
func TestHostNames(t *testing.T) {
	a := tlstest.NewAuthority(t, "ca")
	for _, c := range []struct {
		alternative, host string
		ok                bool
	}{{"10.0.0.1", "common", true}, {"10.0.0.1", "10.0.0.1", true}, {"10.0.0.1", "other", false}, {"dns", "common", false}, {"dns", "dns", true}, {"dns", "", false}} {
		key, chain := a.Issue("common", c.alternative)
		_, err := connect(t, Config{Key: key, Chain: chain}, Config{Authorities: a.PEM}, c.host)
		require.Equal(t, c.ok, err == nil, "%+v: %v", c, err)
	}
}

func TestPrincipals(t *testing.T) {
	subject, err := asn1.Marshal(pkix.Name{CommonName: "Node-1", OrganizationalUnit: []string{"Kafka"}}.ToRDNSequence())
	require.NoError(t, err)
	for rules, want := range map[string]string{
		"": "User:CN=Node-1,OU=Kafka",
		`RULE:^CN=x$/x/, RULE:^CN=(.*?),OU=(.*)$/$1@$2/L`: "User:node-1@kafka",
		`RULE:^CN=x$/x/,DEFAULT`:                          "User:CN=Node-1,OU=Kafka",
		`RULE:.*/x/U`:                                     "User:XX",
		`RULE:^CN=x$/x/`:                                  "no rule",
		`RULE:^CN=(.*)$/x`:                                "rule 1 is neither",
		`DEFAULT,RULE:(?=CN).*/x/`:                        "rule 2: error parsing regexp",
		`RULE:[a-z&&[^b]]/x/`:                             "character class",
	} {
		keys, err := New(Config{PrincipalRules: rules})
		got := ""
		if err == nil {
			got, err = keys.Principal(&x509.Certificate{RawSubject: subject})
		}
		if err != nil {
			require.ErrorContains(t, err, want)
		} else {
			require.Equal(t, want, got)
		}
	}
}
