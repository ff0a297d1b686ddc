package conform

// This file separates what a logger has added to a line from what the program has logged.

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/tidwall/gjson"

	"github.com/quorate/quorate/internal/shared/dates"
)

// takeHeader removes the attributes that the logger itself wrote, and returns the message. These are the layouts:
//
//	slog     {"time":…,"level":…,"source":{…},"msg":…, attributes}
//	zap      {"level":…,"ts":…,"logger":…,"caller":…,"msg":…, attributes, "stacktrace":…}
//	         or, configured for development, with the keys L, T, N, C, M and S
//	zerolog  {"level":…, attributes, "time":…,"caller":…,"message":…}
//	logrus   all keys sorted, with the prefix "fields." on attributes named like its own
//
// A program may use the same names for its own attributes, so their position and value decide.
func (e *event) takeHeader(timed bool) (message string, err error) {
	all := e.attributes
	expandShortKeys(all)
	msg := slices.IndexFunc(all, func(a attribute) bool { return a.key == "msg" })
	last := len(all) - 1
	zerolog := last >= 0 && all[last].key == "message" && (msg < 0 || all[msg].value.Type != gjson.String || e.findTime(msg) > msg)
	if zerolog {
		msg = last
	} else if msg < 0 {
		msg = slices.IndexFunc(all, func(a attribute) bool { return a.key == "message" })
	}
	if msg < 0 {
		return "", nil
	}
	message = all[msg].value.Str
	clock := e.findTime(msg)
	if clock < 0 && !zerolog {
		clock = slices.IndexFunc(all[:msg], func(a attribute) bool { return a.key == "time" })
		if clock >= 0 && timed {
			return "", fmt.Errorf("the time %.40s is neither in RFC 3339 format nor a Unix time", all[clock].value.Raw)
		}
	}
	e.attributes = all[:0]
	leveled := false
	for i, a := range all {
		switch {
		case i == msg || i == clock:
		case a.key == "level" && i < msg && !leveled:
			leveled = true
		case (a.key == "source" || a.key == "logger" && a.value.Type == gjson.String) && i < msg && !zerolog:
		case a.key == "func" && i < msg && strings.Contains(a.value.Str, "."):
		case (a.key == "caller" || a.key == "file" || a.key == "stacktrace") && strings.Contains(a.value.Str, ".go:"):
		default:
			a.key = strings.TrimPrefix(a.key, "fields.")
			e.attributes = append(e.attributes, a)
		}
	}
	return message, nil
}

// expandShortKeys gives the keys of zap's development configuration their usual names.
func expandShortKeys(all []attribute) {
	if len(all) < 3 || all[0].key != "L" || all[1].key != "T" {
		return
	}
	long := map[string]string{"L": "level", "T": "ts", "N": "logger", "C": "caller", "M": "msg"}
	for i := 0; i < len(all) && long[all[i].key] != "" && (i == 0 || all[i-1].key != "msg"); i++ {
		all[i].key = long[all[i].key]
	}
	if last := &all[len(all)-1]; last.key == "S" && strings.Contains(last.value.Str, ".go:") {
		last.key = "stacktrace"
	}
}

// findTime sets the event's time, and returns the index of its attribute or -1. It prefers one before the message.
func (e *event) findTime(msg int) int {
	for _, before := range []bool{true, false} {
		for _, key := range []string{"time", "ts", "timestamp", "@timestamp"} {
			for i, a := range e.attributes {
				if a.key != key || i < msg != before {
					continue
				}
				if at, ok := parseTime(a.value); ok {
					e.time = at
					return i
				}
			}
		}
	}
	return -1
}

// parseTime parses a date, or a number as a Unix time.
func parseTime(v gjson.Result) (time.Time, bool) {
	if v.Type == gjson.Number {
		return dates.Unix(v.Raw)
	}
	return dates.Parse(v.Str)
}
