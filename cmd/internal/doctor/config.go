package doctor

import (
	"bytes"
	"fmt"
	"maps"
	"net"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/impl/properties"
	"github.com/quorate/quorate/internal/bundle"
	"github.com/quorate/quorate/internal/diagnosis"
)

// configuration is a node's properties file. It is not validated with kraftd's rules, because Kafka accepts more
// settings.
type configuration struct {
	file    string
	node    int32
	entries map[string]properties.Entry
}

const (
	maxConfiguration = 1 << 20
	votersKey        = "controller.quorum.voters"
)

// rolesLine matches the setting that every KRaft node has. In Kafka's logs, settings follow a tab.
var rolesLine = regexp.MustCompile(`(?m)^ *process\.roles *[=:]`)

// readConfiguration reports whether f is a configuration file, and if so adds it to the report.
func (r *Report) readConfiguration(f bundle.File) bool {
	if f.Size > maxConfiguration {
		return false
	}
	text, err := os.ReadFile(f.Path)
	text = bytes.TrimPrefix(text, []byte("\ufeff"))
	if err != nil || !rolesLine.Match(text) || loggedLine.Match(text) { // the log reader reports the error
		return false
	}
	entries, err := properties.Parse(text)
	if err != nil {
		r.Unread = append(r.Unread, fmt.Sprintf("%s: %v", f.Name, err))
		return true
	}
	c := &configuration{file: f.Name, node: -1, entries: map[string]properties.Entry{}}
	for _, e := range entries {
		c.entries[e.Key] = e
	}
	if id, err := strconv.ParseInt(c.value("node.id"), 10, 32); err == nil {
		c.node = int32(id)
	}
	r.configs, r.Configurations = append(r.configs, c), append(r.Configurations, f.Name)
	return true
}

// loggedLine matches a log entry. Containers print their configuration at the top of their log.
var loggedLine = regexp.MustCompile(`(?m)^[^#=\n]*\d:\d\d:\d\d.*\b(INFO|WARN|ERROR)\b|^Exception in thread`)

func (c *configuration) value(key string) string { return strings.TrimSpace(c.entries[key].Value) }

func (c *configuration) has(role string) bool {
	return strings.Contains(c.value("process.roles"), role)
}

// evidence returns the line that defines a setting. The setting must not be a secret.
func (c *configuration) evidence(key string) diagnosis.Evidence {
	return diagnosis.Evidence{File: c.file, Line: int64(c.entries[key].Line), Text: key + "=" + c.value(key)}
}

// voters returns the addresses of the static voters by id.
func (c *configuration) voters() map[int32]string {
	voters := map[int32]string{}
	for voter := range strings.SplitSeq(c.value(votersKey), ",") {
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

// checkConfigurations compares the configurations with each other and with the metadata log.
func (r *Report) checkConfigurations() {
	dynamic := len(r.voters) > 0 && r.voters[0].Directory != ""
	for i, c := range r.configs {
		mine := slices.Sorted(maps.Keys(c.voters()))
		for _, other := range r.configs[:i] {
			theirs := slices.Sorted(maps.Keys(other.voters()))
			switch {
			case c.node != other.node && c.has("controller") && other.has("controller") && !dynamic && len(mine) > 0 && len(theirs) > 0 && !slices.Equal(mine, theirs):
				r.add(diagnosis.VotersDiffer, fmt.Sprintf("the nodes disagree about the voters: node %d has %s, and node %d has %s",
					other.node, diagnosis.Nodes(theirs...), c.node, diagnosis.Nodes(mine...)), other.evidence(votersKey), c.evidence(votersKey)).Fill("CONFIG", other.file, c.file)
			case c.node == other.node && c.node >= 0 && c.has("broker") && other.has("broker") &&
				c.value("listeners")+c.value("advertised.listeners") != other.value("listeners")+other.value("advertised.listeners"):
				evidence := []diagnosis.Evidence{other.evidence("node.id"), c.evidence("node.id")}
				if slices.ContainsFunc(r.Findings, func(f diagnosis.Finding) bool { return f.Cause == diagnosis.DuplicateBroker }) {
					r.add(diagnosis.DuplicateBroker, "", evidence...)
				} else { // one file may be an old version of the other
					r.Notes = append(r.Notes, fmt.Sprintf("%s and %s have the same node.id but different listeners", other.file, c.file))
				}
			}
		}
		if r.leader < 0 && c.has("controller") { // if there is a leader, these settings work
			r.checkController(c, dynamic)
		}
	}
}

// checkController reports settings that keep a controller out of the quorum.
func (r *Report) checkController(c *configuration, dynamic bool) {
	if strings.HasSuffix(c.value("authorizer.class.name"), ".StandardAuthorizer") && c.value("super.users") == "" && c.value("allow.everyone.if.no.acl.found") != "true" {
		r.add(diagnosis.Authorization, fmt.Sprintf("node %d has an authorizer but no super.users, so it refuses the other nodes", c.node), c.evidence("authorizer.class.name"))
	}
	key, expected := "advertised.listeners", c.voters()[c.node]
	for _, v := range r.voters {
		if dynamic && v.ID == c.node {
			expected = v.Address
		}
	}
	actual := c.controllerAddress(key)
	moved := dynamic && actual != expected
	if actual == "" || !dynamic { // the host may be any name of the machine
		key = "listeners"
		actual = c.controllerAddress(key)
		_, port, _ := net.SplitHostPort(actual)
		moved = port != "" && !strings.HasSuffix(expected, ":"+port)
	}
	if moved && expected != "" && !strings.Contains(actual+expected, "${") {
		r.add(diagnosis.AddressMoved, fmt.Sprintf("node %d is configured with %s, but its address in the voter set is %s", c.node, actual, expected), c.evidence(key))
	}
}
