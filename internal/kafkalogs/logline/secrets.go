package logline

// This file hides the credentials in a log.

import "regexp"

// Hidden replaces a secret, as in Kafka's own list of settings.
const Hidden = "[hidden]"

const secretName = `(?i:pass(?:word|phrase)s?|secret|token|credentials|jaas[._]config|[._]key|\buser_[\w.-]+)`

var (
	// In each of these, the secret lies between the two groups. A value without quotes may have spaces.
	secrets = []*regexp.Regexp{
		regexp.MustCompile(`(` + secretName + `(?:\s*=|"\s*:)\s*)(?:".*"([\s;,}]|$)|\S.*)`),
		regexp.MustCompile(`(Invalid value ).*( for configuration \S*` + secretName + `(?::|$))`),
		regexp.MustCompile(`((?:key|flag) ').*(' in JAAS config)`),
		regexp.MustCompile(`(://[^\s/:@,]*:)[^\s/]+(@)`),
	}
	// secretHints are parts of every usual match of secrets, and much faster to search for.
	secretHints = []string{"assword", "assphrase", "PASS", "ecret", "SECRET", "oken", "TOKEN", "redentials", "CREDENTIALS",
		"jaas", "JAAS", ".key", "_key", "_KEY", "user_", "@"}
	// secretInYAML matches a secret after a colon. In a log entry, an error follows the name of a setting in that way.
	secretInYAML = regexp.MustCompile(`((?:^|\s)[\w.-]*` + secretName + `\w*\s*:\s*)\S.*`)
)

// HideSecrets replaces the credentials in a message or in the value of a setting.
func HideSecrets(text string) string {
	if !containsAny(text, secretHints...) {
		return text
	}
	for _, secret := range secrets {
		text = secret.ReplaceAllString(text, "${1}"+Hidden+"${2}")
	}
	return text
}

// hideUnlogged is like HideSecrets, for a line of a script or of a file that is no log.
func hideUnlogged(line string) string {
	if !containsAny(line, secretHints...) {
		return line
	}
	return secretInYAML.ReplaceAllString(HideSecrets(line), "${1}"+Hidden)
}
