package formats

// This file lists the rules by which kraftd format is meant to differ from Kafka's tool.

import (
	"fmt"
	"slices"
	"strings"
)

// Difference is a rule by which kraftd is meant to differ from Kafka. It excuses nothing: it says what kraftd must do.
type Difference struct {
	Rule string
	// refuses requires that kraftd refuses the line, whatever Kafka does.
	refuses bool
	// translate changes the line into one that Kafka answers as kraftd must.
	translate func(*Line)
	// ownFiles is set if Kafka cannot write the same files. Only the verdicts and the features are compared.
	ownFiles bool
}

// differences lists them all.
var differences []*Difference

func state(d Difference) *Difference {
	differences = append(differences, &d)
	return &d
}

func refuses(what string) *Difference {
	return state(Difference{Rule: "kraftd refuses " + what, refuses: true})
}

var (
	emptyValue    = refuses("a credential with an empty value")
	givenTwice    = refuses("two levels of a feature, two values in or of a credential, and two voters with one directory or address")
	unusableVoter = refuses("a voter with a negative id, a reserved directory id, or an address that no node can connect to")
	paddedID      = refuses("a cluster id with control characters or surrounding white space")
	notUTF8       = refuses("a cluster id or a user's name that is not UTF-8")
	unreadable    = refuses("a directory whose meta.properties it cannot read")
	tooLarge      = refuses("a bootstrap that the first leader could not write")
	idNotRepeated = refuses("to leave out the cluster id if a directory has one")

	hostName = state(Difference{Rule: "a listener without a host has the host's name, where Kafka takes localhost", translate: func(l *Line) {
		l.Settings["listeners"] = strings.Replace(l.Settings["listeners"], "//:", "//"+ownName+":", 1)
	}})
	ipv6 = state(Difference{Rule: "an IPv6 address keeps its spelling, and works with -standalone", ownFiles: true, translate: func(l *Line) {
		l.Settings["listeners"] = strings.Replace(l.Settings["listeners"], "[::1]", "127.0.0.1", 1)
	}})
	sortedVoters = state(Difference{Rule: "voters are sorted by id, and in Kafka by their place in a hash table", ownFiles: true})
	smallBatches = state(Difference{Rule: "a checkpoint has batches of 512 KiB, and in Kafka of 8 MiB", ownFiles: true})
	idInTheLog   = state(Difference{Rule: IDRelease + " is 4.5-IV0 with the cluster id in the log", ownFiles: true, translate: func(l *Line) {
		names := strings.NewReplacer(IDRelease, "4.5-IV0", fmt.Sprint("version=", IDLevel), fmt.Sprint("version=", lastLevel))
		for i, arg := range l.Metadata {
			l.Metadata[i] = names.Replace(arg)
		}
	}})
	idFromLeader = state(Difference{Rule: "with that version and quorate.unformatted.voters, the cluster id is optional", ownFiles: true, translate: func(l *Line) {
		l.ClusterID = "c"
	}})
	startedWithoutID = state(Difference{Rule: "a broker's directory without a cluster id counts as empty, and loses its log", translate: func(l *Line) {
		clear(l.Files)
	}})
)

// Expected returns the answer that kraftd must give, from that of Kafka. The digest does not apply to a line with its own files.
func (l Line) Expected(ofKafka Answer) Answer {
	want := ofKafka
	if slices.Contains(l.Differences, idInTheLog) && len(want.Levels) > 0 {
		want.Levels = append([]string{fmt.Sprint("metadata=", IDLevel)}, want.Levels[1:]...)
	}
	if slices.ContainsFunc(l.Differences, func(d *Difference) bool { return d.refuses }) {
		want = Answer{Question: want.Question, Verdicts: "refuses", Digest: "-"}
	}
	return want
}

// ownName is the name of the host on which kraftd runs.
const ownName = "own.test"
