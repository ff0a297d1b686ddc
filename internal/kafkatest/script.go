package kafkatest

// This file parses and prints scripts.

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/shared/charset"
)

// Script describes a run: a cluster, and the commands that are applied to it.
type Script struct {
	Setup    Setup
	Commands []Command
}

// Setup holds the settings of a script's first line, such as "init voters=3 nodes=4 dynamic=1".
type Setup map[string]int

// setting describes a key of [Setup].
type setting struct{ fallback, most int }

const maxNodes = 7

var settings = map[string]setting{
	"seed":      {1, 1<<31 - 1},
	"voters":    {3, maxNodes},
	"nodes":     {0, maxNodes},        // 0: as many as voters
	"brokers":   {0, maxNodes},        // the last nodes are brokers
	"dynamic":   {0, 1},               // kraft.version
	"autojoin":  {0, 1},               // controller.quorum.auto.join.enable
	"bootstrap": {0, maxNodes},        // 0: all controllers; n: the initial voters from n on
	"segment":   {1e6, 1e6},           // metadata.log.segment.ms
	"chunk":     {1 << 20, 1e7},       // bytes in a response
	"old":       {0, 1<<maxNodes - 1}, // bit i-1 makes node i seem too old for pre-votes
	"builds":    {0, 99_999_999},      // digit i from the right is the build of node i

	"crashpoints": {10_000, 1e9}, // see peer.Config.CrashPercent

	"controller": {0, 1},           // Kafka's loader and controller are the state machine
	"legacy":     {0, 1},           // only bootstrap.checkpoint has bootstrap records
	"batch":      {10_000, 10_000}, // records that the controller appends at once
	"snapshots":  {0, 1e7},         // metadata.log.max.record.bytes.between.snapshots
}

func (s Setup) get(key string) int {
	if value, ok := s[key]; ok {
		return value
	}
	return settings[key].fallback
}

func (s Setup) nodes() int { return max(s.get("nodes"), s.get("voters")) }

func (s Setup) check() error {
	switch {
	case s.get("voters") == 0 || s.get("segment") == 0 || s.get("chunk") == 0:
		return errors.New("voters, segment and chunk must be positive")
	case s.get("brokers") > s.nodes()-s.get("voters"):
		return errors.New("there are more brokers than nodes that are not voters")
	case s.get("batch") < 2:
		return errors.New("batch must be at least 2")
	case s.get("bootstrap") > s.get("voters"):
		return errors.New("bootstrap must name a voter")
	}
	return nil
}

// Command is a line of a script. An argument is a number, or [Leader].
type Command struct {
	Name string
	Args []int
}

// Leader is the argument "L": the running leader of the highest epoch. If there is none, the command does nothing.
const Leader = -1

func (c Command) String() string {
	text := c.Name
	for _, arg := range c.Args {
		if arg == Leader {
			text += " L"
		} else {
			text += " " + strconv.Itoa(arg)
		}
	}
	return text
}

func (s *Script) String() string {
	var b strings.Builder
	b.WriteString("init")
	for _, key := range slices.Sorted(maps.Keys(s.Setup)) {
		if s.Setup[key] != settings[key].fallback {
			fmt.Fprintf(&b, " %s=%d", key, s.Setup[key])
		}
	}
	for _, c := range s.Commands {
		fmt.Fprint(&b, "\n", c)
	}
	return b.String() + "\n"
}

// linesOf returns the lines of a file in lower case, without comments.
func linesOf(text string) ([]string, error) {
	text = charset.Decode(text)
	if strings.ContainsRune(text, 0) {
		return nil, errors.New("the file is binary, or UTF-16 without a byte order mark; save it as UTF-8")
	}
	lines := strings.Split(strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text), "\n")
	for i, line := range lines {
		lines[i], _, _ = strings.Cut(strings.ToLower(line), "#")
	}
	return lines, nil
}

// ParseScript parses a script. Case, blank lines and comments after # do not matter.
func ParseScript(text string) (*Script, error) {
	lines, err := linesOf(text)
	if err != nil {
		return nil, err
	}
	var s *Script
	for i, line := range lines {
		words := strings.Fields(line)
		var err error
		switch {
		case len(words) == 0:
		case (s == nil) != (words[0] == "init"):
			err = errors.New("a script has one init line, which comes first")
		case s == nil:
			s = &Script{}
			s.Setup, err = parseSetup(words[1:])
		default:
			var c Command
			c, err = parseCommand(words, s.Setup.nodes())
			s.Commands = append(s.Commands, c)
		}
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", i+1, err)
		}
	}
	if s == nil {
		return nil, errors.New("the script is empty")
	}
	return s, nil
}

func parseSetup(words []string) (Setup, error) {
	setup := Setup{}
	for _, word := range words {
		key, text, _ := strings.Cut(word, "=")
		limits, known := settings[key]
		if !known {
			return nil, fmt.Errorf("unknown setting %q; there are %s", key, strings.Join(slices.Sorted(maps.Keys(settings)), ", "))
		}
		value, err := strconv.Atoi(text)
		if err != nil || value < 0 || value > limits.most {
			return nil, fmt.Errorf("%s must be a number from 0 to %d", key, limits.most)
		}
		setup[key] = value
	}
	return setup, setup.check()
}

// maxNumber limits durations and counts in a script.
const maxNumber = 600_000

func parseCommand(words []string, nodes int) (Command, error) {
	c := Command{Name: words[0]}
	kind, known := commands[c.Name]
	if !known {
		return c, fmt.Errorf("unknown command %q; there are %s", c.Name, strings.Join(slices.Sorted(maps.Keys(commands)), ", "))
	}
	parameters := strings.Fields(kind.parameters)
	required := len(parameters) - strings.Count(kind.parameters, "[")
	if n := len(words) - 1; n < required || n > len(parameters) && !strings.HasSuffix(kind.parameters, "...") {
		return c, fmt.Errorf("usage: %s %s", c.Name, kind.parameters)
	}
	for i, word := range words[1:] {
		value, err := strconv.Atoi(word)
		switch isNode := strings.Contains(parameters[min(i, len(parameters)-1)], "NODE"); {
		case isNode && word == "l":
			value = Leader
		case isNode && (err != nil || value < 1 || value > nodes):
			return c, fmt.Errorf("%s: %q is not L or a node from 1 to %d", c.Name, word, nodes)
		case err != nil || value < 0 || value > maxNumber:
			return c, fmt.Errorf("%s: %q is not a number from 0 to %d", c.Name, word, maxNumber)
		}
		c.Args = append(c.Args, value)
	}
	return c, nil
}
