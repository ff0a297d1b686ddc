package kraftd

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/impl/internal/lastrun"
	"github.com/quorate/quorate/impl/internal/supervisor"
	"github.com/quorate/quorate/impl/node"
	event "github.com/quorate/quorate/traces/event/setup"
)

// This file is about nodes that start without being formatted, on a directory that may have been emptied while they ran.

// checkUnformattedVoter refuses a static voter that needs no formatting, if it knows that it has lost its directory.
func (p *program) checkUnformattedVoter() error {
	isVoter := slices.ContainsFunc(p.node.Voters, func(v node.Voter) bool { return v.ID == p.node.ID })
	needsFormat := p.file != nil && !p.file.Quorate.UnformattedVoters
	if !isVoter || needsFormat {
		return nil
	}
	past, err := p.supervisor.Past()
	if err != nil {
		return err
	}
	isEmpty, err := allEmpty(p.host().FS, []string{p.node.Dir})
	if err != nil {
		return err
	}
	if !isEmpty {
		return p.checkOwnFiles(past)
	}
	if past.HadCluster() {
		return p.emptiedVoterError(past)
	}
	if p.file != nil { // otherwise the recording has no events of the setup
		p.node.Creation = &event.Creation{
			Action: event.VoteUnformatted, Static: true, HasRun: past.HasRun, LeftoverVote: past.Vote != "",
		}
	}
	return nil
}

// checkOwnFiles refuses a static voter that has run in this process, if the files of that run are gone even after a repair.
// A bare mount point need not be empty.
func (p *program) checkOwnFiles(past supervisor.Past) error {
	if !past.HasRun {
		return nil
	}
	last, err := lastrun.Read(p.host().FS, p.node.Dir)
	if err != nil {
		return err
	}
	if last.File == nil && !slices.Contains(last.Names, lastrun.IncarnationFile) {
		return p.emptiedVoterError(past)
	}
	return nil
}

func (p *program) emptiedVoterError(past supervisor.Past) error {
	return fmt.Errorf("%s %w: %v, and a static voter would vote again without its log. "+
		"Check that the right volume is mounted, or replace the disk (docs/voters.md)", p.node.Dir, ErrNotFormatted, past)
}

// forgetLeftoverVote resets the vote in an otherwise empty directory, which is about to get a new directory id.
func (o *options) forgetLeftoverVote() error {
	if !o.observes() {
		return nil
	}
	if isEmpty, err := allEmpty(o.host().FS, []string{o.node.Dir}); !isEmpty {
		return err
	}
	return lastrun.Forget(o.host().FS, o.node.Dir)
}
