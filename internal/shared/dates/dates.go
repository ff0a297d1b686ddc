// Package dates parses the timestamps of logs, in the forms that loggers and log collectors write.
package dates

import (
	"strconv"
	"strings"
	"time"
)

// Unix parses a decimal Unix time since 1973, in seconds, milliseconds, microseconds or nanoseconds.
func Unix(number string) (time.Time, bool) {
	if strings.ContainsAny(number, "eE") {
		if f, err := strconv.ParseFloat(number, 64); err == nil {
			number = strconv.FormatFloat(f, 'f', -1, 64)
		}
	}
	whole, _, _ := strings.Cut(number, ".")
	n, err := strconv.ParseInt(whole, 10, 64)
	if err != nil || n < 1e8 {
		return time.Time{}, false
	}
	perSecond := int64(1)
	for n/perSecond >= 1e11 {
		perSecond *= 1000
	}
	part, _ := fraction(number[len(whole):])
	return time.Unix(n/perSecond, (n%perSecond*int64(time.Second)+int64(part))/perSecond), true
}

// Parse parses a text that is a date with a time, and nothing else. Without a zone, the time is in UTC.
func Parse(s string) (time.Time, bool) {
	at, begin, end := last(s)
	return at, begin == 0 && end == len(s)
}

// Last returns the last timestamp in s, in nanoseconds since 1970, or 0 if there is none. If no time in s has a date,
// the last is placed on the first day of 1970.
func Last(s string) int64 {
	at, _, _ := last(s)
	return at.UnixNano()
}

// last is like Last. It also returns the bounds of the timestamp in s, or -1 if it has no date.
func last(s string) (at time.Time, begin, end int) {
	epoch := time.Unix(0, 0).UTC()
	alone := epoch
	for i := len(s) - len(time.TimeOnly); i >= 0; i-- {
		if s[i+2] != ':' || s[i+5] != ':' || i > 0 && isDigit(s[i-1]) {
			continue
		}
		clock, err := time.Parse(time.TimeOnly, s[i:i+len(time.TimeOnly)])
		if err != nil {
			continue
		}
		part, rest := fraction(s[i+len(time.TimeOnly):])
		in, rest := zone(rest)
		on := func(day time.Time) time.Time {
			return time.Date(day.Year(), day.Month(), day.Day(), clock.Hour(), clock.Minute(), clock.Second(), int(part), in)
		}
		if day, begin := dayBefore(s[:i]); begin >= 0 {
			return on(day), begin, len(s) - len(rest)
		}
		if alone.Equal(epoch) {
			alone = on(epoch)
		}
	}
	return alone, -1, -1
}

// days lists the date formats that may come before a time.
var days = []string{"2006-01-02", "2006/01/02", "20060102", "02 Jan 2006", "02/Jan/2006", "Jan 02, 2006", "Jan 2, 2006", "02.01.2006"}

// dayBefore parses the date at the end of s, and returns where it begins, or -1.
func dayBefore(s string) (day time.Time, begin int) {
	s = strings.TrimRight(s, "T @:")
	for _, layout := range days {
		if at := len(s) - len(layout); at >= 0 {
			if day, err := time.Parse(layout, s[at:]); err == nil {
				return day, at
			}
		}
	}
	return time.Time{}, -1
}

// fraction parses the fraction of a second at the start of s, if there is one.
func fraction(s string) (d time.Duration, rest string) {
	if s == "" || s[0] != ',' && s[0] != '.' {
		return 0, s
	}
	n := 1
	for unit := 100 * time.Millisecond; n < len(s) && isDigit(s[n]); unit, n = unit/10, n+1 {
		d += time.Duration(s[n]-'0') * unit
	}
	return d, s[n:]
}

// zone parses the time zone at the start of s, if there is one.
func zone(s string) (in *time.Location, rest string) {
	for _, layout := range []string{"-07:00", "-0700"} {
		if len(s) >= len(layout) && (s[0] == '+' || s[0] == '-') {
			if at, err := time.ParseInLocation(layout, s[:len(layout)], time.UTC); err == nil {
				return at.Location(), s[len(layout):]
			}
		}
	}
	return time.UTC, strings.TrimPrefix(s, "Z")
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }
