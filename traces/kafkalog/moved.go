package kafkalog

import (
	"github.com/quorate/quorate/internal/doctor/logline"
	"github.com/quorate/quorate/internal/doctor/timeline"
	"github.com/quorate/quorate/internal/shared/bundle"
)

// The types of a timeline, which [ReadTimeline] and [Read] return.
type (
	Timeline   = timeline.Timeline
	Election   = timeline.Election
	Leaderless = timeline.Leaderless
	Kind       = timeline.Kind
	Symptom    = timeline.Symptom
	Event      = timeline.Event
	Finding    = timeline.Finding
)

// The last state of each node and of its partitions, in a [Timeline].
type (
	NodeState     = timeline.NodeState
	Condition     = timeline.Condition
	ConditionKind = timeline.ConditionKind
)

// Error is an error in a line of a log.
type Error = logline.Error

// Kinds of symptoms.
const (
	Started     = timeline.Started
	Stopped     = timeline.Stopped
	Killed      = timeline.Killed
	Resigned    = timeline.Resigned
	Stood       = timeline.Stood
	Unheard     = timeline.Unheard
	Unfollowed  = timeline.Unfollowed
	Unreachable = timeline.Unreachable
	Refused     = timeline.Refused
	Fault       = timeline.Fault
	Reported    = timeline.Reported
	Waiting     = timeline.Waiting
)

// Kinds of conditions.
const (
	Fenced          = timeline.Fenced
	Unregistered    = timeline.Unregistered
	SessionExpired  = timeline.SessionExpired
	FailedDirectory = timeline.FailedDirectory
	Stray           = timeline.Stray
	Emptied         = timeline.Emptied
	FetchFails      = timeline.FetchFails
	Disconnected    = timeline.Disconnected
	TopicMissing    = timeline.TopicMissing
	TopicRequested  = timeline.TopicRequested
	MigrationWaits  = timeline.MigrationWaits
	Unnamed         = timeline.Unnamed
)

// Limits of the input.
const (
	MaxFacts = timeline.MaxFacts
	MaxFiles = logline.MaxFiles
)

// ReadTimeline builds a timeline from any part of the logs of controllers, brokers or kraftd, at any log level. If
// it returns an error, the timeline covers the input that could be read.
func ReadTimeline(paths ...string) (*Timeline, error) { return timeline.ReadTimeline(paths...) }

// ReadFiles is like [ReadTimeline], for files that are already listed in a bundle.
func ReadFiles(b *bundle.Bundle) (*Timeline, error) { return timeline.ReadFiles(b) }

// Account is the old name of Timeline.
//
// Deprecated: Use [Timeline].
type Account = Timeline

// Sign is the old name of Symptom.
//
// Deprecated: Use [Symptom].
type Sign = Symptom

// Tell is the old name of ReadTimeline.
//
// Deprecated: Use [ReadTimeline].
func Tell(paths ...string) (*timeline.Timeline, error) { return ReadTimeline(paths...) }
