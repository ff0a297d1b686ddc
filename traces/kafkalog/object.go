package kafkalog

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
)

// deepest is how deep an object of JSON may lie in another's text: a layout of JSON in a
// collector's.
const deepest = 4

// inObject is find in an object of JSON, as collectors write it and layouts of log4j: one
// of its texts is the line, or the message, and the others may say level, class and date.
func inObject(s string, depth int) (l line, ok bool) {
	var object map[string]any
	d := json.NewDecoder(strings.NewReader(s))
	d.UseNumber()
	if depth > deepest || !strings.HasPrefix(s, "{") || d.Decode(&object) != nil {
		return l, false
	}
	var around line
	values(object, func(key, value string) {
		if !ok {
			inner, found := inObject(value, depth+1)
			if !found {
				inner, found = inText(strings.TrimSpace(plain(value)))
			}
			if found && inner.node >= 0 {
				l, ok = inner, true
				return
			}
		}
		if level := levelOf(value); level != "" {
			around.level = level
		} else if class := classOf(value); class != "" {
			around.logger = class
		} else if date := dateOf(key, value); date != 0 && around.when == 0 {
			around.when = date
		}
	})
	l.level = cmp.Or(l.level, around.level)
	l.logger = cmp.Or(l.logger, around.logger)
	if l.when == 0 {
		l.when = around.when // of the collector, which came later
	}
	return l, ok
}

// values calls see for each text and number in an object, and in what is in it, in the
// order of the keys.
func values(object map[string]any, see func(key, value string)) {
	for _, key := range slices.Sorted(maps.Keys(object)) {
		switch v := object[key].(type) {
		case string:
			see(key, v)
		case json.Number:
			see(key, v.String())
		case map[string]any:
			values(v, see)
		case []any: // the bytes of a text with colours, in the journal's export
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

// several says whether a line is JSON with a list of entries, as searches answer. Collectors
// may have one entry in several fields, so only a list of different ones counts.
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
	var entry func(v any) string // one of those in v
	entry = func(v any) (one string) {
		switch v := v.(type) {
		case string:
			if strings.Contains(v, mark) {
				return v
			}
		case map[string]any:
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

// dates are the fields in which collectors and layouts say when an entry was written.
var dates = []string{"timestamp", "time", "ts", "date", "timemillis", "epochsecond", "realtime_timestamp"}

// dateOf reads such a field, also as a number since 1970; 0 if it is none.
func dateOf(key, value string) int64 {
	if !slices.Contains(dates, strings.Trim(strings.ToLower(key), "@_")) {
		return 0
	}
	whole, _, _ := strings.Cut(value, ".")
	if n, err := strconv.ParseInt(whole, 10, 64); err == nil {
		for _, second := range []int64{1, 1e3, 1e6, 1e9} {
			if n/second > 1e9 && n/second < 4e9 { // from 2001 to 2096
				return n * (1e9 / second)
			}
		}
		return 0
	}
	return lastDate(value)
}

// lastDate is the last date with a time of day in a text, in nanoseconds since 1970: where a
// collector has put its own before a line, that is Kafka's. 0 if there is none. A time of day
// alone counts as of 1970.
func lastDate(s string) int64 {
	alone := int64(0)
	for at := len(s) - len("15:04:05"); at >= 0; at-- {
		if s[at+2] != ':' || s[at+5] != ':' || at > 0 && s[at-1] >= '0' && s[at-1] <= '9' {
			continue
		}
		clock, err := time.Parse(time.TimeOnly, s[at:at+8])
		if err != nil {
			continue
		}
		hour, minute, second := clock.Clock()
		since := time.Duration(hour)*time.Hour + time.Duration(minute)*time.Minute + time.Duration(second)*time.Second + behind(s[at+8:])
		if day, ok := dayBefore(s[:at]); ok {
			return day.Add(since).UnixNano()
		}
		if alone == 0 {
			alone = int64(since)
		}
	}
	return alone
}

// days are the ways to write a day before a time, of log4j's patterns and of collectors.
var days = []string{"2006-01-02", "2006/01/02", "20060102", "02 Jan 2006", "02/Jan/2006", "Jan 02, 2006", "Jan 2, 2006", "02.01.2006"}

func dayBefore(s string) (time.Time, bool) {
	s = strings.TrimRight(s, "T @:")
	for _, layout := range days {
		if at := len(s) - len(layout); at >= 0 {
			if day, err := time.Parse(layout, s[at:]); err == nil {
				return day, true
			}
		}
	}
	return time.Time{}, false
}

// behind is what the text after a time's seconds adds to it: a fraction, and a zone.
func behind(s string) time.Duration {
	var d time.Duration
	if s != "" && (s[0] == ',' || s[0] == '.') {
		n := 1
		for unit := 100 * time.Millisecond; n < len(s) && s[n] >= '0' && s[n] <= '9'; unit, n = unit/10, n+1 {
			d += time.Duration(s[n]-'0') * unit
		}
		s = s[n:]
	}
	for _, layout := range []string{"-07:00", "-0700"} {
		if len(s) >= len(layout) && (s[0] == '+' || s[0] == '-') {
			if zone, err := time.Parse(layout, s[:len(layout)]); err == nil {
				_, ahead := zone.Zone()
				return d - time.Duration(ahead)*time.Second
			}
		}
	}
	return d
}
