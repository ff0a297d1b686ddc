package logline

// This file reads the entries that are pairs of keys and values.

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/shared/dates"
)

// Kraftd is the value of line.context for entries logged by kraftd.
const Kraftd = "kraftd"

// OlderNode is the attribute with the id of the node whose registration has made kraftd refuse an upgrade.
const OlderNode = "olderNode"

// NewerLevel is the attribute with a level of Kafka that kraftd has refused because it is too old itself.
const NewerLevel = "newerLevel"

// failedUpdate matches the beginning that kraftd adds to its reason for refusing an upgrade.
const failedUpdate = `^(?:The update failed for all features since the following feature had an error: )?`

// kraftdExit matches the error that kraftd prints when it ends.
var kraftdExit = regexp.MustCompile(`(?:^|\s)kraftd (?:start|format): (?:node (\d+): )?(.*)`)

// attributesBegin returns where the level is in a line of key=value pairs, as log/slog writes them, or -1.
func attributesBegin(s string) int {
	at := strings.Index(s[:min(len(s), Longest)], "level=")
	if at < 0 || !strings.Contains(s[at:], " msg=") || endsInMessage(s[:at]) {
		return -1
	}
	return at
}

// inAttributes is like find, for a line of key=value pairs with a level and a message.
func inAttributes(s string) (l Entry, ok bool) {
	at := attributesBegin(s)
	if at < 0 {
		return l, false
	}
	l, ok = fromObject(parseAttributes(s[at:]), maxQuoteDepth)
	l.When = cmp.Or(l.When, dates.Last(s[:at]))
	return l, ok
}

// parseAttributes returns the key=value pairs with which s begins. A value that was cut short takes the rest of s.
func parseAttributes(s string) map[string]any {
	object := map[string]any{}
	for {
		key, rest, found := strings.Cut(strings.TrimLeft(s, " \t"), "=")
		if !found || strings.ContainsAny(key, ` "`) {
			return object
		}
		if !strings.HasPrefix(rest, `"`) {
			object[key], s, _ = strings.Cut(rest, " ")
			continue
		}
		quoted, err := strconv.QuotedPrefix(rest)
		if err != nil {
			object[key] = rest[1:]
			return object
		}
		object[key], _ = strconv.Unquote(quoted) // it is valid
		s = rest[len(quoted):]
	}
}

var (
	// requestAttributes are the only ones that are kept of a line about a request. A client may have chosen any other.
	requestAttributes = []string{"from", "request"}
	// clientAttributes are those of other lines that a client has chosen.
	clientAttributes = []string{"subjects", "principal", "client", "itsCluster", "topic", "keys"}
	// oneID matches subjects that are only a node's id.
	oneID = regexp.MustCompile(`^\[(\d{1,10})\]$`)
	// blockedUpgrade matches a whole reason, so that a client cannot imitate it with the name of a feature.
	blockedUpgrade = regexp.MustCompile(failedUpdate +
		`(Invalid update version \d{1,5} for feature metadata\.version\. (?:Broker|Controller) (\d{1,10}) supports levels \d{1,5} to \d{1,5}\.` +
		`(?: If it is now only a broker, start it and wait until it is unfenced\.)?` +
		`(?: If you mean Kafka's level 35, this kraftd is too old as well\.)?)$`)
	// levelTooNew matches a whole reason too.
	levelTooNew = regexp.MustCompile(failedUpdate +
		`(Invalid update version (35) for feature metadata\.version\. This kraftd is too old for Kafka's 4\.5-IV1: upgrade kraftd first\.)` +
		` If you mean \S+, (?:set unstable\.feature\.versions\.enable=true and )?ask for level 10034(?: to see which node lacks it)?\.$`)
)

// fromKraftd returns the entry in an object that kraftd has logged. Only its name gives a field a meaning.
func fromKraftd(object map[string]any) (l Entry, ok bool) {
	message, _ := object["msg"].(string)
	if message == "" || message[0] == '[' { // a collector may have these fields around a line of Kafka
		return l, false
	}
	node, err := strconv.ParseInt(fmt.Sprint(object["node"]), 10, 32)
	level := levelOf(fmt.Sprint(cmp.Or(object["level"], object["severity"])))
	if err != nil || node < 0 || level == "" {
		return l, false
	}
	l = Entry{Node: int32(node), Context: Kraftd, Level: level, Text: message, Attributes: map[string]string{}}
	ofRequest := object["from"] != nil || object["request"] != nil
	for key, value := range object {
		text := fmt.Sprint(value)
		if when := dateOf(key, text); when != 0 && (l.When == 0 || when < l.When) { // a collector's date is later
			l.When = when
		}
		switch {
		case ofRequest && !slices.Contains(requestAttributes, key), slices.Contains(clientAttributes, key):
		case key == "log", key == "message": // a collector's copy of the whole line
		default:
			l.Attributes[key] = HideSecrets(text)
		}
	}
	if l.Attributes["request"] == "UnregisterBroker" && object["error"] == nil {
		if m := oneID.FindStringSubmatch(fmt.Sprint(object["subjects"])); m != nil {
			l.Attributes["broker"] = m[1]
		}
	}
	if l.Attributes["request"] == "UpdateFeatures" {
		reason := fmt.Sprint(object["reason"])
		if m := blockedUpgrade.FindStringSubmatch(reason); m != nil {
			l.Attributes["reason"], l.Attributes[OlderNode] = m[1], m[2]
		}
		if m := levelTooNew.FindStringSubmatch(reason); m != nil {
			l.Attributes["reason"], l.Attributes[NewerLevel] = m[1], m[2]
		}
	}
	return l, true
}

// inExit is like find, for the error that kraftd prints when it exits, and for a panic.
func inExit(s string) (l Entry, ok bool) {
	l = Entry{Node: -1, Level: "FATAL", Context: Kraftd, Text: s}
	if !strings.Contains(s, "kraftd ") {
		return l, strings.HasPrefix(s, "panic: ") || strings.HasPrefix(s, "fatal error: ")
	}
	m := kraftdExit.FindStringSubmatch(s[:min(len(s), 4*Longest)])
	if m == nil {
		return l, false
	}
	if id, err := strconv.ParseInt(m[1], 10, 32); err == nil {
		l.Node = int32(id)
	}
	l.Text = m[2]
	return l, true
}
