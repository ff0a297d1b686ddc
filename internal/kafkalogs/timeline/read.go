package timeline

// This file builds a timeline from log files.

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/quorate/quorate/internal/kafkalogs/logline"
	"github.com/quorate/quorate/internal/shared/bundle"
)

// ReadTimeline builds a timeline from any part of the logs of controllers, brokers or kraftd, at any log level. If
// it returns an error, the timeline covers the input that could be read.
func ReadTimeline(paths ...string) (*Timeline, error) {
	b, err := bundle.Open(paths, nil)
	if err != nil {
		return NewBuilder().Timeline(), err
	}
	defer b.Close()
	a, lines, err := readTimeline(b)
	switch names := strings.Join(paths, ", "); {
	case err != nil:
	case lines == 0:
		err = fmt.Errorf("%s: the input is empty", names)
	case a.Empty():
		err = fmt.Errorf("%s: no quorum message or error in %d lines: pass a controller's server.log, which has lines with [RaftManager id=1]", names, lines)
	}
	return a, err
}

// ReadFiles is like [ReadTimeline], for files that are already listed in a bundle. An empty timeline is not an
// error.
func ReadFiles(b *bundle.Bundle) (*Timeline, error) {
	a, _, err := readTimeline(b)
	return a, err
}

// logName matches the names of log files. otherLog matches the names of logs that other programs write.
var (
	logName  = regexp.MustCompile(`(?i)\.(log|out)\b`)
	otherLog = regexp.MustCompile(`(?i)\bgc\b`)
)

func readTimeline(b *bundle.Bundle) (a *Timeline, lines int64, err error) {
	t := NewBuilder()
	var logs, unread []string
	err = logline.Each(b, t.Take, func(f *logline.File, n int64) {
		switch base := filepath.Base(f.Name); {
		case f.Entries > 0:
			logs = append(logs, f.Name)
		case f.Named, f.Unknown > 0 && logName.MatchString(base) && !otherLog.MatchString(base):
			unread = append(unread, f.Name)
		}
		lines += n
	})
	a = t.Timeline()
	a.Logs, a.Unread = logs, unread
	return a, lines, err
}
