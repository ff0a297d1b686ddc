package config

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestClientFilesOfOtherTools(t *testing.T) {
	load := func(text string) *Client {
		name := filepath.Join(t.TempDir(), "client.properties")
		require.NoError(t, os.WriteFile(name, []byte(text), 0o600))
		c, err := LoadClient(name)
		require.NoError(t, err)
		return c
	}
	t.Setenv("KAFKA_OPTS", "-Djavax.net.ssl.trustStore=/trust.jks -Djavax.net.ssl.trustStorePassword=p")
	c := load("security.protocol=sasl_ssl\nsasl.mechanisms=PLAIN\nsasl.username=u\nsasl.password=s\nssl.ca.location=/ca.pem\n")
	require.Equal(t, []string{"PLAIN", "u", "s", "/ca.pem"}, []string{c.Login.Mechanism, c.Login.Username, c.Login.Password, c.SSL.Truststore})
	c = load("security.protocol=SSL\n")
	require.Equal(t, []string{"/trust.jks", "p"}, []string{c.SSL.Truststore, c.SSL.TruststorePassword})
}
