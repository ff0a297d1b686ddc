package kafkalog

// This file parses the lines in which a replica changes its role.

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/quorate/quorate/internal/kafkalogs/logline"
	"github.com/quorate/quorate/traces/event"
)

// errFrom is returned for releases before 3.5, which do not log the previous role.
var errFrom = errors.New("the transition has no previous state, which Kafka logs from 3.5 on")

// transition parses a "Completed transition" line. It returns the new state and the previous role, which is empty
// at the start of a process.
func transition(text string, node int32) (s event.State, from string, err error) {
	to, old, found := strings.Cut(strings.TrimPrefix(text, logline.Completed), " from ")
	if s, err = logline.StateOf(to, node); err != nil || !found {
		return s, "", cmp.Or(err, errFrom)
	}
	old, _, _ = strings.Cut(strings.TrimSpace(old), "(")
	if old != "null" {
		from = logline.Roles[old]
		if from == "" {
			return s, "", fmt.Errorf("transition from unknown role %q", old)
		}
	}
	return s, from, nil
}
