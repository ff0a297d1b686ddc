package config

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Errors and warnings never reveal a secret, however malformed the file is.
func TestSecretsAreNotPrinted(t *testing.T) {
	const secret = "hunter2Secret"
	for _, lines := range []string{
		"ssl.keystore.password=" + secret,
		"listener.name.controller.ssl.key.password=" + secret,
		"ssl.truststore.password : " + secret,
		"ssl.keystore.key=" + secret,
		"ssl.keystore.password=\\u" + secret,
		"my.plugin.token=\\u" + secret,
		"sasl.jaas.config=org.apache.Login required password=\"" + secret + "\";",
		"sasl.jaas.config=" + secret + "\nsasl.jaas.config=" + secret,
		"ssl.keystore.key=-----BEGIN PRIVATE KEY-----\n" + secret + "\n" + secret + "==\n-----END PRIVATE KEY-----", // no backslashes
		"ssl.keystore.password=\n" + secret,
		saslListener + "\n" + jaasKey + "=" + secret,
		saslListener + "\n" + jaasKey + "=" + plainModule + " required password=" + secret + " " + secret + ";",
	} {
		c, err := Parse("f", []byte(with(lines)))
		said := fmt.Sprint(err)
		if err == nil {
			said = strings.Join(c.Warnings, "\n")
		}
		require.True(t, said == "" && c.SSL != SSL{ClientAuth: "none", ClientAuthIsDefault: true} || strings.Contains(said, "f:"), "neither used nor reported: %s", lines)
		require.NotContains(t, said, secret[:3], lines)

		file := filepath.Join(t.TempDir(), "client.properties")
		require.NoError(t, os.WriteFile(file, []byte(lines), 0o600))
		_, err = LoadClient(file)
		require.NotContains(t, fmt.Sprint(err), secret[:3], lines)
	}
}
