package kafkajars

import (
	"context"
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"strings"
)

// GetTests is like [Get], but returns the jars of a release's own tests, and the libraries that run them.
func GetTests(ctx context.Context, version string, downloading func(reason error)) (*Release, error) {
	cache, err := Cache()
	if err != nil {
		return nil, err
	}
	return get(ctx, cache, &Release{Version: version, tests: true}, downloading)
}

// testJars lists Kafka's artifacts as name:classifier.
var testJars = []string{
	"kafka_2.13:test", "kafka-clients:test", "kafka-metadata:test", "kafka-raft:test", "kafka-server:test",
	"kafka-server-common:test", "kafka-storage:test", "kafka-tools:test",
	"kafka-clients:test-fixtures", "kafka-metadata:test-fixtures", "kafka-server-common:test-fixtures",
	"kafka-server:test-fixtures", "kafka-storage:test-fixtures", "kafka-storage-api:test-fixtures",
	"kafka-group-coordinator:test-fixtures", "kafka-streams:", "kafka-test-common-internal-api:", "kafka-test-common-runtime:",
}

// testLibraries lists what the tests need. Kafka's published projects do not declare it. JUnit and the
// directory server stay at the versions that Kafka's tests were compiled against.
var testLibraries = []struct{ group, name, version string }{
	{"org.junit.jupiter", "junit-jupiter", "5.13.1"},
	{"org.junit.platform", "junit-platform-launcher", "1.13.1"},
	{"junit", "junit", "4.13.2"},
	{"org.mockito", "mockito-junit-jupiter", "5.25.0"},
	{"org.bouncycastle", "bcpkix-jdk18on", "1.87"},
	{"org.apache.directory.api", "api-ldap-codec-standalone", "1.0.0"},
	{"org.javassist", "javassist", "3.33.0-GA"},
}

// kerberosJars lists the parts of ApacheDS that the tests' Kerberos server needs.
var kerberosJars = []string{
	"core-api", "interceptor-kerberos", "jdbm-partition", "ldif-partition", "protocol-kerberos", "protocol-ldap",
}

func (r *Release) dirIn(cache string) string {
	if r.tests {
		// Other versions of the libraries get another directory.
		return filepath.Join(cache, fmt.Sprintf("%s-tests-%.4x", r.Version, sha256.Sum256([]byte(r.dependencies()))))
	}
	return filepath.Join(cache, r.Version)
}

// dependencies returns the part of a Maven project that requests the jars.
func (r *Release) dependencies() string {
	if !r.tests {
		return fmt.Sprintf(all, r.Version)
	}
	const (
		dependency = "<dependency><groupId>%s</groupId><artifactId>%s</artifactId><version>%s</version>%s</dependency>\n"
		without    = "<exclusions><exclusion><groupId>%s</groupId><artifactId>*</artifactId></exclusion></exclusions>"
	)
	var b strings.Builder
	for _, jar := range testJars {
		name, classifier, _ := strings.Cut(jar, ":")
		fmt.Fprintf(&b, dependency, "org.apache.kafka", name, r.Version, "<classifier>"+classifier+"</classifier>"+fmt.Sprintf(without, "*"))
	}
	for _, l := range testLibraries {
		fmt.Fprintf(&b, dependency, l.group, l.name, l.version, "")
	}
	for _, name := range kerberosJars {
		// Its old Bouncy Castle would hide the one above.
		exclusion := fmt.Sprintf(without, "org.bouncycastle")
		fmt.Fprintf(&b, dependency, "org.apache.directory.server", "apacheds-"+name, "2.0.0-M24", exclusion)
	}
	return b.String()
}
