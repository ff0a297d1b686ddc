package config

import (
	"regexp"
	"slices"
	"strings"
)

// jvmVariables hold options for the JVM of a Kafka controller. A later one takes precedence: the JVM reads the first
// two and the last, and kafka-run-class.sh passes the others.
var jvmVariables = []string{
	"JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "KAFKA_HEAP_OPTS", "KAFKA_JVM_PERFORMANCE_OPTS", "KAFKA_GC_LOG_OPTS", "KAFKA_JMX_OPTS",
	"KAFKA_LOG4J_OPTS", "KAFKA_OPTS", "EXTRA_ARGS", "_JAVA_OPTIONS",
}

// jvmOption is a system property, or another option of the JVM.
type jvmOption struct {
	variable string
	// name is a property's name, or an option up to its colon or equals sign, such as -javaagent.
	name, value string
}

var (
	jvmWord    = regexp.MustCompile(`(?:"[^"]*"|'[^']*'|\S)+`)
	jvmSetting = regexp.MustCompile(`^(?:-D([^=]*)=?|(-XX:[^=]*)=?|(@)|([^:=]*)[:=]?)((?s:.*))$`)
	unquote    = strings.NewReplacer(`"`, "", "'", "")
)

// jvmOptions returns the options in the environment. Of a repeated property, only the last is in effect.
func jvmOptions(environ []string) (all []jvmOption) {
	for _, variable := range jvmVariables {
		for _, word := range jvmWord.FindAllString(getenv(environ, variable), -1) {
			m := jvmSetting.FindStringSubmatch(unquote.Replace(word))
			if m[1] != "" {
				all = slices.DeleteFunc(all, func(o jvmOption) bool { return o.name == m[1] })
			}
			all = append(all, jvmOption{variable, m[1] + m[2] + m[3] + m[4], m[5]})
		}
	}
	return all
}

const jaasProperty = "java.security.auth.login.config"

// jaasFile returns the name of the JAAS file, or "".
func (r *reader) jaasFile() (name string) {
	for _, o := range jvmOptions(r.environ) {
		if o.name == jaasProperty {
			name = strings.TrimPrefix(o.value, "=")
			if path, ok := strings.CutPrefix(name, "file:"); ok {
				name = strings.TrimPrefix(path, "//")
			}
		}
	}
	return r.text(jaasFileKey, name)
}

// jvmRestrictions are the options that limit access in Kafka's controller. The first whose name matches applies.
var jvmRestrictions = []struct {
	name *regexp.Regexp
	restriction
}{
	{regexp.MustCompile(`^(com\.sun\.net\.ssl\.checkRevocation|com\.sun\.security\.enableCRLDP|ocsp\.enable)$`),
		restriction{reason: "kraftd does not check whether certificates are revoked", tls: true, harmless: regexp.MustCompile(`^(?i:false)$`)}},
	{regexp.MustCompile(`^jdk\.tls\.(client\.|ephemeralDHKeySize$|rejectClientInitiatedRenegotiation$|acknowledgeCloseNotify$)`),
		restriction{harmless: regexp.MustCompile(``)}},
	{regexp.MustCompile(`^jdk\.(tls|certpath|security|disabled)\.|^com\.redhat\.fips$`),
		restriction{reason: "kraftd limits TLS only with ssl.enabled.protocols and ssl.cipher.suites", tls: true, harmless: regexp.MustCompile(`^(?i:false)$`)}},
	{regexp.MustCompile(`^(java\.security\.properties|@|-XX:VMOptionsFile)$`),
		restriction{reason: "kraftd does not read the JVM's files, which can restrict certificates and logins", tls: true, sasl: true}},
	{regexp.MustCompile(`^java\.security\.manager$`),
		restriction{reason: "kraftd does not apply Java's security policies", harmless: regexp.MustCompile(`^(dis)?allow$`)}},
}

var (
	// securityOption matches the options that can change how the JVM or Kafka admits clients.
	securityOption = regexp.MustCompile(`(?i)^(-javaagent|-agentlib|-agentpath|-Xbootclasspath.*|--patch-module|@|-XX:VMOptionsFile)$|security|ssl|tls|sasl|auth`)
	// harmlessOption matches those among them, as name=value, that restrict nothing on a listener that kraftd accepts.
	harmlessOption = regexp.MustCompile(`^(java\.security\.(auth\.login\.config|egd|debug|policy|krb5\..*)|sun\.security\.krb5\..*|javax\.net\.ssl\.(key|trust)Store.*|` +
		`(com\.sun\.management|zookeeper|log4j2?|org\.apache\.kafka\.sasl\.oauthbearer)\..*)=|^-agentlib=jdwp|` +
		`^-javaagent=[^=]*(?i:jmx.?(prometheus|exporter)|prometheus|jolokia|opentelemetry|dd-java-agent)`)
)

// jvm refuses the JVM options that limit access, unless they are waived, and notes those whose effect is unknown.
func (r *reader) jvm(c *Config) {
	uses := func(is func(Listener) bool) bool { return slices.ContainsFunc(c.Listeners, is) }
options:
	for _, o := range jvmOptions(r.environ) {
		refuse := func(reason string) {
			if c.Waives(o.name) {
				r.warn("%s: %s is not enforced, because %s lists it", o.variable, o.name, waiverKey)
			} else {
				r.add(Error{File: o.variable, Key: o.name, Reason: unenforced(reason)})
			}
		}
		for _, limit := range jvmRestrictions {
			if !limit.name.MatchString(o.name) {
				continue
			}
			applies := uses(func(l Listener) bool {
				return !limit.tls && !limit.sasl || limit.tls && l.Protocol.UsesTLS() || limit.sasl && l.Protocol.UsesSASL()
			})
			if applies && (limit.harmless == nil || !limit.harmless.MatchString(o.value)) {
				refuse(limit.reason)
			}
			continue options
		}
		switch {
		case o.name == "javax.net.ssl.trustStore" && c.ControllerListener().Protocol.UsesTLS() && c.SSL.Truststore+c.SSL.Authorities == "":
			refuse("without ssl.truststore.location, kraftd trusts the operating system's authorities")
		case securityOption.MatchString(o.name) && !harmlessOption.MatchString(o.name+"="+o.value) && !c.Waives(o.name):
			c.Unknown = append(c.Unknown, o.name+" in "+o.variable)
		}
	}
}
