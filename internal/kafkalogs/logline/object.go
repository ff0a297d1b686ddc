package logline

// This file reads the entries that are JSON objects.

import (
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/shared/dates"
)

// maxQuoteDepth is the maximum depth of JSON quoted inside JSON, as when a collector wraps a JSON layout.
const maxQuoteDepth = 4

// inObject is like find, for a JSON object as collectors and Log4j's layouts write it.
func inObject(s string, depth int) (l Entry, ok bool) {
	if depth > maxQuoteDepth || !strings.HasPrefix(s, "{") {
		return l, false
	}
	var object map[string]any
	d := json.NewDecoder(strings.NewReader(s))
	d.UseNumber()
	if d.Decode(&object) != nil {
		return l, false
	}
	return fromObject(object, depth)
}

// messageKeys are the fields that hold a message or a whole line, the most specific first.
var messageKeys = []string{"message", "msg", "short_message", "log", "line", "textpayload", "body", "@message", "@m", "_raw"}

// syslogLevels are the levels of GELF.
var syslogLevels = map[string]string{"0": "FATAL", "1": "FATAL", "2": "FATAL", "3": "ERROR", "4": "WARN", "5": "INFO", "6": "INFO", "7": "DEBUG"}

// fromObject returns the entry in an object. One field is the line or the message, and others may
// give the level, the class, the date and the exception.
func fromObject(object map[string]any, depth int) (l Entry, ok bool) {
	if l, ok := fromKraftd(object); ok {
		return l, true
	}
	var around Entry
	var nanos int64
	best := len(messageKeys) + 1
	l.Node = -1
	// The contents of a field decide what it is only if no field has one of the usual names.
	var namesMessage, namesLevel bool
	values(object, func(key, value string) {
		key = strings.ToLower(key)
		namesMessage = namesMessage || value != "" && slices.Contains(messageKeys, key)
		namesLevel = namesLevel || strings.HasSuffix(key, "level") && levelOf(value) != ""
	})
	values(object, func(key, value string) {
		lower := strings.ToLower(key)
		rank := slices.Index(messageKeys, lower)
		if rank < 0 && !namesMessage && strings.Contains(value, "[") {
			rank = len(messageKeys)
		}
		if rank >= 0 && l.Node < 0 {
			inner, found := inObject(value, depth+1)
			if !found && inner.Text == "" {
				inner, found = inField(value)
			}
			if found && inner.Node >= 0 || rank < best && (found || rank < len(messageKeys)) {
				l, ok, best = inner, found, rank
				return
			}
		}
		switch {
		case lower == "nanoofsecond" || lower == "timestampnanos":
			nanos, _ = strconv.ParseInt(value, 10, 32)
		case lower == "level" && syslogLevels[value] != "":
			around.Level = syslogLevels[value]
		case levelOf(value) != "" && (!namesLevel || strings.HasSuffix(lower, "level")):
			around.Level = levelOf(value)
		case classOf(value) != "" && (around.Logger == "" || strings.Contains(lower, "logger") && !strings.Contains(lower, "fqcn")):
			around.Logger = classOf(value)
		case around.When == 0:
			around.When = dateOf(lower, value)
		}
	})
	if around.When != 0 && around.When%1e9 == 0 {
		around.When += nanos
	}
	around.QuotesClient = l.QuotesClient
	for _, key := range slices.Sorted(maps.Keys(object)) {
		_, isText := object[key].(string)
		ofGo := key == "error" && isText && object["msg"] != nil
		if isExceptionKey(key) && !ofGo {
			around.continues(exceptionText(object[key], object, key))
		}
	}
	l.Level = cmp.Or(l.Level, around.Level)
	l.Logger = cmp.Or(l.Logger, around.Logger)
	l.When = cmp.Or(l.When, around.When) // a collector's date is later than the entry's
	if around.Exception != "" {
		l.StackTrace = around.StackTrace
	}
	return l, ok || l.Text != "" && l.Level != "" && !isFrame(l.Text) && (ExceptionIn(l.Text) != l.Text || l.Logger != "")
}

// inField is like find, for a field that holds a bare message or a whole line, and perhaps a stack trace.
func inField(value string) (l Entry, ok bool) {
	value = strings.TrimSpace(plain(value))
	// A client's text may have line breaks.
	if before, text, after, _ := cutClientText(value); text+after != "" && attributesBegin(value) < 0 {
		if dates.Last(before) == 0 { // without a layout, no logger ends the message
			value = before + omitted
		} else if text != "" {
			value = before + omitted + after
		}
	}
	first, rest, _ := strings.Cut(value, "\n")
	first = strings.TrimSpace(first)
	l, ok = inText(first)
	if bare := !ok || l.Node < 0 && l.When == 0 && l.Context == ""; bare {
		l.Text, l.Level, ok = first, "", false
	}
	l.continues(rest)
	return l, ok
}

// isExceptionKey reports whether a field holds a part of an exception, in any of Log4j's JSON layouts.
func isExceptionKey(key string) bool {
	key = strings.ToLower(key)
	return key == "error" || strings.HasPrefix(key, "error.") || key == "full_message" ||
		strings.Contains(key, "exception") || strings.Contains(key, "throw") || strings.Contains(key, "stack")
}

// exceptionText returns a field of an exception as the lines of a stack trace.
func exceptionText(v any, parent map[string]any, key string) string {
	switch v := v.(type) {
	case string:
		if message, ok := parent["error.message"].(string); ok && key == "error.type" {
			return v + ": " + message
		} else if key == "error.message" {
			return ""
		}
		return v
	case []any:
		if text, _ := json.Marshal(v); bytes.Contains(text, []byte("SnapshotReader")) {
			return "at SnapshotReader"
		}
	case map[string]any:
		field := func(keys ...string) string {
			for _, key := range keys {
				if s, ok := v[key].(string); ok {
					return s
				}
			}
			return ""
		}
		text := strings.TrimSuffix(field("name", "class", "type", "exception_class", "exceptionType")+": "+field("message", "exception_message"), ": ")
		for _, key := range slices.Sorted(maps.Keys(v)) {
			if key == "cause" || key == "causedBy" || strings.Contains(strings.ToLower(key), "stack") {
				text += "\n" + exceptionText(v[key], v, key)
			}
		}
		return text
	}
	return ""
}

// values calls see for each string and number in an object and its nested objects, in the order of
// the keys. It skips exceptions.
func values(object map[string]any, see func(key, value string)) {
	for _, key := range slices.Sorted(maps.Keys(object)) {
		if isExceptionKey(key) {
			continue
		}
		switch v := object[key].(type) {
		case string:
			see(key, v)
		case json.Number:
			see(key, v.String())
		case map[string]any:
			values(v, see)
		case []any: // the journal exports text with colour codes as an array of bytes
			text := make([]byte, 0, len(v))
			for _, b := range v {
				if n, ok := b.(json.Number); ok {
					c, _ := strconv.ParseUint(n.String(), 10, 8)
					text = append(text, byte(c))
				}
			}
			see(key, string(text))
		}
	}
}

// several reports whether a line is JSON with a list of entries, such as a search result. Collectors may repeat one
// entry in several fields, so only a list of different entries counts.
func several(s string) bool {
	const mark = "[RaftManager "
	if strings.Count(s, mark) < 2 {
		return false
	}
	var all any
	if json.Unmarshal([]byte(s), &all) != nil {
		return false
	}
	found := false
	var entry func(v any) string // finds an entry within v
	entry = func(v any) (one string) {
		switch v := v.(type) {
		case string:
			if strings.Contains(v, mark) {
				return v
			}
		case map[string]any:
			if message, ok := v["msg"].(string); ok && v["level"] != nil { // its lists are attributes
				return entry(message)
			}
			for _, field := range v {
				one = max(one, entry(field))
			}
		case []any:
			for _, element := range v {
				other := entry(element)
				found = found || one != "" && other != "" && other != one
				one = max(one, other)
			}
		}
		return one
	}
	entry(all)
	return found
}

// dateKeys are the fields in which collectors and layouts put the time of an entry.
var dateKeys = []string{"timestamp", "time", "ts", "date", "timemillis", "epochsecond", "timestampseconds", "realtime_timestamp"}

// dateOf parses a date field, which may be a Unix timestamp. It returns 0 for other fields.
func dateOf(key, value string) int64 {
	if !slices.Contains(dateKeys, strings.Trim(strings.ToLower(key), "@_")) {
		return 0
	}
	if at, ok := dates.Unix(value); ok && at.Unix() > 1e9 && at.Unix() < 4e9 { // from 2001 to 2096
		return at.UnixNano()
	}
	return dates.Last(value) // if a collector has prefixed its own timestamp, the last one is Kafka's
}
