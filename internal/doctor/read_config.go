package doctor

// This file reads the configuration files of nodes into the model. Secrets are replaced as they are read, so that no
// report can show one.

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/impl/configdef"
	"github.com/quorate/quorate/impl/properties"
	"github.com/quorate/quorate/internal/kafkalogs/diagnosis"
	"github.com/quorate/quorate/internal/kafkalogs/logline"
	"github.com/quorate/quorate/internal/shared/bundle"
	"github.com/quorate/quorate/internal/shared/charset"
)

// configuration is a node's properties file, without its secrets.
type configuration struct {
	file    string
	node    int32                       // its node.id, or -1
	entries map[string]properties.Entry // by key
}

const (
	maxConfiguration = 1 << 20
	votersKey        = "controller.quorum.voters"
	protocolsKey     = "listener.security.protocol.map"
)

// rolesLine matches the setting that every KRaft node has. In Kafka's logs, settings follow a tab.
var rolesLine = regexp.MustCompile(`(?m)^ *process\.roles *[=:]`)

// readConfiguration reports whether f is a configuration file, and if so adds it to the report.
func (r *Report) readConfiguration(f bundle.File) bool {
	if f.Size > maxConfiguration {
		return false
	}
	text, err := os.ReadFile(f.Path)
	text = charset.Decode(text)
	if err != nil || !rolesLine.Match(text) || loggedLine.Match(text) { // the log reader reports the error
		return false
	}
	entries, err := properties.Parse(text)
	if bad, ok := errors.AsType[*properties.Error](err); ok && bad.Key != "" && isSecret(bad.Key) {
		bad.Reason = `invalid \u escape: want four hexadecimal digits` // the original quotes a part of the value
	}
	if err != nil {
		r.Unread = append(r.Unread, fmt.Sprintf("%s: %v", f.Name, err))
		return true
	}
	c := &configuration{file: f.Name, node: -1, entries: map[string]properties.Entry{}}
	for _, e := range entries {
		e.Value = publicValue(e.Key, e.Value)
		c.entries[e.Key] = e
	}
	if id, err := strconv.ParseInt(c.value("node.id"), 10, 32); err == nil {
		c.node = int32(id)
	}
	r.cluster.configs, r.Configurations = append(r.cluster.configs, c), append(r.Configurations, f.Name)
	return true
}

// isSecret reports whether a setting is a password or unknown. The authorizer defines two settings of its own.
func isSecret(key string) bool {
	return configdef.Sensitive(configdef.Broker, key) && key != "super.users" && key != "allow.everyone.if.no.acl.found"
}

// publicValue returns the value of a setting as the model holds it. Of a secret, that is only whether it is set.
func publicValue(key, value string) string {
	if unset := value == "" || value == "null" || value == "[]"; !unset && isSecret(key) {
		return logline.Hidden
	}
	return logline.HideSecrets(value) // a URL may have a password
}

// loggedLine matches a log entry. Containers print their configuration at the top of their log.
var loggedLine = regexp.MustCompile(`(?m)^[^#=\n]*\d:\d\d:\d\d.*\b(INFO|WARN|ERROR)\b|^Exception in thread|^[^#\n]*\w\.[A-Z]\w+Exception: `)

func (c *configuration) value(key string) string { return strings.TrimSpace(c.entries[key].Value) }

// ordered returns the settings in the order of their lines.
func (c *configuration) ordered() []properties.Entry {
	return slices.SortedFunc(maps.Values(c.entries), func(a, b properties.Entry) int { return a.Line - b.Line })
}

// ofKraftd reports whether the file has a setting that only kraftd knows.
func (c *configuration) ofKraftd() bool {
	return slices.ContainsFunc(c.ordered(), func(e properties.Entry) bool { return strings.HasPrefix(e.Key, "quorate.") })
}

func (c *configuration) has(role string) bool {
	return strings.Contains(strings.ToLower(c.value("process.roles")), role)
}

// evidence returns the line that defines a setting.
func (c *configuration) evidence(key string) diagnosis.Evidence {
	return diagnosis.Evidence{File: c.file, Line: int64(c.entries[key].Line), Text: key + "=" + c.value(key)}
}

func (c *configuration) voters() map[int32]string { return parseVoters(c.value(votersKey)) }

// parseVoters returns the addresses of static voters by id.
func parseVoters(list string) map[int32]string {
	voters := map[int32]string{}
	for voter := range strings.SplitSeq(strings.Trim(list, "[]"), ",") {
		name, address, _ := strings.Cut(strings.TrimSpace(voter), "@")
		if id, err := strconv.ParseInt(name, 10, 32); err == nil {
			voters[int32(id)] = address
		}
	}
	return voters
}

// controllerAddress returns the address of the controller listener in a list of listeners, or "".
func (c *configuration) controllerAddress(key string) string {
	name, _, _ := strings.Cut(c.value("controller.listener.names"), ",")
	for listener := range strings.SplitSeq(c.value(key), ",") {
		if is, address, _ := strings.Cut(strings.TrimSpace(listener), "://"); strings.EqualFold(is, strings.TrimSpace(name)) {
			return address
		}
	}
	return ""
}

// addConfigurations gives each node its configuration, unless several files have its id.
func (c *cluster) addConfigurations() {
	files := map[int32]int{}
	for _, config := range c.configs {
		files[config.node]++
	}
	for _, config := range c.configs {
		if config.node >= 0 && files[config.node] == 1 {
			n := c.node(config.node)
			n.config = config
			n.addAddresses(config.value)
		}
	}
}

// addAddresses records the addresses of the listeners in a node's settings.
func (n *node) addAddresses(value func(key string) string) {
	controllers := strings.Split(strings.ToUpper(strings.ReplaceAll(value("controller.listener.names"), " ", "")), ",")
	for listener := range strings.SplitSeq(value("listeners")+","+value("advertised.listeners"), ",") {
		if name, address, found := strings.Cut(strings.TrimSpace(listener), "://"); found && slices.Contains(controllers, strings.ToUpper(name)) {
			n.controllerAt = append(n.controllerAt, address)
		} else if found {
			n.brokerAt = append(n.brokerAt, address)
		}
	}
}
