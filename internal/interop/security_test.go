//go:build interop

package interop

// This file compares how kraftd and Kafka's own classes interpret security settings.

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/hex"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/config"
	"github.com/quorate/quorate/impl/ssl"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

const plainModule = "org.apache.kafka.common.security.plain.PlainLoginModule required"

// question is an input of testdata/Security.java, with kraftd's answer.
type question struct {
	fields []string
	ours   string
	err    error
}

// askJava returns the answers of Kafka's and Java's classes.
func askJava(t *testing.T, questions []question) (answers []string) {
	var input strings.Builder
	for _, q := range questions {
		input.WriteString(strings.ReplaceAll(strings.Trim(fmt.Sprintf("%x", q.fields), "[]"), " ", ",") + "\n")
	}
	cmd := javaCommand(t.Context(), t, filepath.Join(t.TempDir(), "log"), "testdata/Security.java")
	cmd.Stdin, cmd.Stderr = strings.NewReader(input.String()), t.Output()
	out, err := cmd.Output()
	require.NoError(t, err)
	for line := range strings.Lines(string(out)) {
		b, err := hex.DecodeString(strings.TrimSpace(line))
		require.NoError(t, err)
		answers = append(answers, string(b))
	}
	require.Len(t, answers, len(questions))
	return answers
}

func writeFile(t *testing.T, dir, name, content string) string {
	require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600))
	return filepath.Join(dir, name)
}

// TestSecuritySyntax compares how kraftd and Kafka parse random principal mapping rules and JAAS settings. If both
// accept an input, they must interpret it alike. The only allowed difference is a rule that names a missing group:
// kraftd may reject it immediately, and Kafka rejects it only when it matches.
func TestSecuritySyntax(t *testing.T) {
	r, dir := requests{rand.New(rand.NewPCG(1, 1))}, t.TempDir()
	var all []question
	for range 3000 {
		var rules []string
		for range 1 + r.IntN(3) {
			pattern := oneOf(r, "^", "", "", "(?i)") + oneOf(r, "CN=(.*?)", "CN=([^,]*)", `.*[Cc][Nn]=([a-zA-Z0-9.]*)`, `cn=(?<n>\w+)`, "(.*)", ".*?", `CN=(a|.+)(\/x)?`, `CN=(\p{L}+)-(\d)`) +
				oneOf(r, ",OU=(.*?)", ".*", "(,.*)?", ",OU=Kafka,O=(.*)", "") + oneOf(r, "$", "")
			replacement := oneOf(r, "$1", "$1@$2", "x", "$0", "$12", "${n}", `a\/$1`, `\$1`, "", "$2_$1", "$1,$1")
			rules = append(rules, oneOf(r, "RULE:"+pattern+"/"+replacement+"/"+oneOf(r, "", "", "L", "U"), "RULE:"+pattern+"/"+replacement+"/", "RULE:"+pattern+"/$1/L", "DEFAULT"))
		}
		text := strings.Join(rules, oneOf(r, ",", " , ", ",\n", ",,")) + oneOf(r, "", "", "", "", "", ",", "x")
		subject, err := asn1.Marshal(pkix.Name{
			CommonName: oneOf(r, "Node-1", "a", "a,b", "größe", "x.example.com", "a/x"), OrganizationalUnit: oneOf(r, []string{"Kafka"}, nil), Organization: oneOf(r, []string{"O $1"}, nil),
		}.ToRDNSequence())
		require.NoError(t, err)
		q := question{fields: []string{"rules", text, ssl.DistinguishedName(subject)}}
		var keys *ssl.TLS
		if keys, q.err = ssl.New(ssl.Config{PrincipalRules: text}); q.err == nil {
			q.ours, q.err = keys.Principal(&x509.Certificate{RawSubject: subject})
		}
		q.ours = strings.TrimPrefix(q.ours, "User:")
		all = append(all, q)
	}
	for i := range 2000 {
		gap := func() string { return oneOf(r, " ", " ", " ", "\n\t", "\r\n", " /* a;b */ ", " // c=\"\n") }
		value := func() string {
			return oneOf(r, `"secret"`, `'single'`, "bare", "a-b_c.9", `"a\"b"`, `"a\\b\t\101\q"`, `"a;b=c//d"`, `"größe"`, "größe", `"it's"`, "9lives", "a@b", "a/b", `"$x"`, "$x", `"a b "`, "a*b")
		}
		text := plainModule + gap() + "username" + oneOf(r, "=", " = ") + value() + gap() + oneOf(r, "password", `"password"`, "password=old password") + "=" + value() + oneOf(r, ";", " ;", ";", ";\n", "", ";;")
		settings := "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n"
		q := question{fields: []string{"jaas", text}}
		if i%2 == 0 {
			settings += "sasl.jaas.config=" + strings.NewReplacer(`\`, `\\`, "\n", `\n`, "\r", `\r`).Replace(text)
		} else {
			q.fields = []string{"file", writeFile(t, dir, fmt.Sprint(i), "KafkaClient"+gap()+"{"+gap()+text+gap()+oneOf(r, "};", "};", "} ;\n", "}"))}
			settings += "quorate.jaas.file=" + q.fields[1]
			q.fields = append(q.fields, text)
		}
		c, err := config.LoadClient(writeFile(t, dir, "client.properties", settings))
		if q.err = err; err == nil {
			q.ours = c.Login.Username + ":" + c.Login.Password
		}
		all = append(all, q)
	}
	accepted, stricter, laxer := 0, 0, 0
	for i, theirs := range askJava(t, all) {
		switch q := all[i]; {
		case q.err == nil && theirs != "refused":
			accepted++
			assert.Equal(t, theirs, q.ours, "%q", q.fields)
		case q.err == nil:
			laxer++
			t.Errorf("only kraftd accepts %q, as %q", q.fields, q.ours)
		case theirs != "refused":
			stricter++
			assert.ErrorContains(t, q.err, "names no group of the pattern", "only Kafka accepts %q", q.fields)
		}
	}
	t.Logf("%d inputs: %d read alike, %d accepted only by Kafka, %d only by kraftd", len(all), accepted, stricter, laxer)
	require.Greater(t, accepted, 2*stricter)
}

// keytool runs Java's keytool in a directory.
func keytool(t *testing.T, dir, args string) {
	cmd := exec.Command(filepath.Join(filepath.Dir(kafka.java), "keytool"), append(strings.Fields(args), "-noprompt", "-J-XX:TieredStopAtLevel=1", "-J-XX:+UseSerialGC", "-J-Xmx64m")...)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, "keytool %s: %s", args, out)
}

// keytoolStores creates node.p12 and trust.p12 as Kafka's manual does. The certificate is for 127.0.0.1.
func keytoolStores(t *testing.T) (dir string) {
	dir = t.TempDir()
	for _, args := range []string{
		"-genkeypair -keystore ca.p12 -alias ca -keyalg EC -dname CN=ca -ext bc:c",
		"-exportcert -keystore ca.p12 -alias ca -file ca.crt",
		"-importcert -keystore trust.p12 -alias ca -file ca.crt",
		"-importcert -keystore node.p12 -alias ca -file ca.crt",
		"-genkeypair -keystore node.p12 -alias node -keyalg RSA -dname CN=node,OU=Kafka",
		"-certreq -keystore node.p12 -alias node -file node.csr",
		"-gencert -keystore ca.p12 -alias ca -infile node.csr -outfile node.crt -ext san=ip:127.0.0.1",
		"-importcert -keystore node.p12 -alias node -file node.crt",
	} {
		keytool(t, dir, args+" -storepass storepass")
	}
	return dir
}

// TestKeytoolStores checks that kraftd reads keytool's files and trusts the same certificates in them as Java.
func TestKeytoolStores(t *testing.T) {
	testlevel.Require(t, testlevel.Release) // it starts Java 15 times
	dir := keytoolStores(t)
	const from = "-importkeystore -srcstorepass storepass -deststorepass storepass -srckeystore "
	keytool(t, dir, from+"node.p12 -destkeystore node.jks -deststoretype JKS")
	keytool(t, dir, from+"trust.p12 -destkeystore trust.jks -deststoretype JKS")
	keytool(t, dir, from+"node.p12 -destkeystore key.jks -deststoretype JKS -srcalias node -destkeypass keypass")
	keytool(t, dir, from+"node.p12 -destkeystore key.p12 -srcalias node")
	keytool(t, dir, from+"node.p12 -destkeystore legacy.p12 -J-Dkeystore.pkcs12.legacy")
	for name, keyPassword := range map[string]string{"node.p12": "", "node.jks": "", "key.jks": "keypass", "key.p12": "storepass", "legacy.p12": ""} {
		keys, err := ssl.New(ssl.Config{Keystore: filepath.Join(dir, name), KeystorePassword: "storepass", KeyPassword: keyPassword})
		require.NoError(t, err, name)
		require.Equal(t, "CN=node,OU=Kafka", ssl.DistinguishedName(keys.Certificate().RawSubject))
	}
	var all []question
	for _, name := range []string{"trust.p12", "trust.jks", "node.p12", "node.jks", "key.jks", "key.p12", "legacy.p12", "ca.p12"} {
		for _, password := range []string{"storepass", "wrong", ""} {
			q := question{fields: []string{"store", filepath.Join(dir, name), password}, ours: "refused"}
			if keys, err := ssl.New(ssl.Config{Truststore: q.fields[1], TruststorePassword: password}); err == nil {
				var names []string
				//lint:ignore SA1019 the pool is not the system's
				for _, subject := range keys.Client("").RootCAs.Subjects() {
					names = append(names, ssl.DistinguishedName(subject))
				}
				slices.Sort(names)
				q.ours = strings.Join(names, " ")
			}
			all = append(all, q)
		}
	}
	for i, theirs := range askJava(t, all) {
		if theirs == "" { // without its password, Java trusts nothing in a PKCS12 file
			theirs = "refused"
		}
		assert.Equal(t, theirs, all[i].ours, all[i].fields)
	}
}
