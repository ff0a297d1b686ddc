package defects

import (
	"flag"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/overlay"
	"github.com/quorate/quorate/internal/shared/planted"
	"github.com/quorate/quorate/internal/shared/testlevel"
	"github.com/quorate/quorate/spec/kraft/models"
)

var floorSeeds = flag.Int("floor-mutations", 150, "the most `seeds` that TestFloorMutations tries for each mutation")

// floorDefects has the specification's mutations of the floor, under the same names, as changes of the implementation.
var floorDefects = []planted.Fault{
	{Name: "no-floor", Edits: []planted.Edit{
		edit("impl/recovery/replica.go", "return core.LoseRecords(epoch, r.floor(), r.end.core(), r.knowsEnd)", "_ = epoch\n\treturn core.Position{}"),
	}},
	{Name: "sole-voter-stands", Edits: []planted.Edit{
		in("voters.go", "r.key())\n\tif r.hasFloor() {", "r.key())\n\tif r.hasFloor() && len(r.voters) > 1 {"),
		in("voters.go", "\tif r.hasFloor() {\n\t\treturn false", "\tif r.hasFloor() {\n\t\treturn r.self >= 0"),
	}},
	{Name: "floor-in-memory", Edits: []planted.Edit{
		in("replica.go", "= r.durable, r.floor, r.voterSet.Dynamic()", "= r.durable, Position{}, r.voterSet.Dynamic()"),
	}},
	{Name: "floor-ignored-in-votes", Edits: []planted.Edit{
		in("election.go", "m.LastEpoch}.Reaches(r.floor)", "m.LastEpoch}.Reaches(Position{})"),
	}},
	{Name: "second-loss-lowers-floor", Edits: []planted.Edit{
		in("floor.go", "if !end.Reaches(floor) {", "if !end.Reaches(Position{}) {"),
	}},
	{Name: "floor-dropped-unflushed", Edits: []planted.Edit{
		in("floor.go", "positionAt(r.log.flushed)", "positionAt(r.log.end)"),
	}},
	{Name: "floor-only-for-voters", Edits: []planted.Edit{
		in("restart.go", "\tr.history.static = &VoterSet{Offset: StaticVoters}\n",
			"\tif sets := disk.VoterSets; len(sets) > 0 && !slices.ContainsFunc(sets[len(sets)-1].Voters, func(v Voter) bool { return v.Key.ID == r.cfg.ID }) {\n"+
				"\t\tr.floor = Position{}\n\t}\n\tr.history.static = &VoterSet{Offset: StaticVoters}\n"),
	}},
	{Name: "floor-epoch-from-log", Edits: []planted.Edit{
		edit("impl/recovery/replica.go", "core.Epoch(r.epoch())", "core.Epoch(min(r.epoch(), max(r.remaining().end().epoch, 1)))"),
	}},
	{Name: "floor-at-high-watermark", Edits: []planted.Edit{
		in("floor.go", "r.floor.End = diverging.End", "r.floor.End = max(in.Message.HighWatermark, 1)"),
	}},
	// A loss closes all connections, so no old response can arrive. Here it survives in memory that simulated nodes share.
	{Name: "old-response-lowers-floor", Edits: []planted.Edit{
		in("fetch_follower.go", "\tif p.offset == Beyond {",
			"\tif old, ok := oldEnds.Load(r.key()); p.offset != Beyond {\n\t\toldEnds.Store(r.key(), p.offset)\n"+
				"\t} else if ok {\n\t\tin.Message.Diverging.End = old.(Offset)\n\t}\n\tif p.offset == Beyond {"),
	}},
	{Name: "never-asks-end", Edits: []planted.Edit{
		in("floor.go", "return r.role == Follower && r.floor ==", "return false && r.floor =="),
	}},
}

// addFloorState declares the variable that old-response-lowers-floor needs. A defect can only change functions.
func addFloorState(files overlay.Files) {
	files["impl/core/defects_state.go"] = "package core\n\nimport \"sync\"\n\nvar oldEnds sync.Map\n"
}

func TestEachFloorMutationIsPlanted(t *testing.T) {
	var specified, planted []string
	for _, m := range models.Mutations {
		if strings.HasPrefix(m.Model, "floor") {
			specified = append(specified, m.ID)
		}
	}
	for _, d := range floorDefects {
		planted = append(planted, d.Name)
	}
	require.ElementsMatch(t, specified, planted)
}

// TestFloorMutations runs damage trials with each mutation, until the trace validator rejects a recording. Other failures of a
// trial do not count.
func TestFloorMutations(t *testing.T) {
	testlevel.RequireUnlessSet(t, testlevel.Release, "floor-mutations")
	files := withSwitches(t, floorDefects)
	addFloorState(files)
	tracegen := buildSimulator(t, files)
	_, trialsOfCheck := seedsOfCheck(t)
	for _, d := range floorDefects {
		t.Run(d.Name, func(t *testing.T) {
			seeds := *floorSeeds
			if d.Name == "no-floor" { // make check must find the plainest one
				seeds = trialsOfCheck
			}
			for seed := 1; seed <= seeds; seed++ {
				failure, _ := tracegen.run(t, d.Name, true, seed)
				if _, rejection, ok := strings.Cut(failure, "rejected: trace check of "); ok && strings.Contains(rejection, "trace rejected by") {
					t.Logf("seed %d is rejected: %.400s", seed, rejection)
					return
				}
			}
			t.Error("the validator has accepted every recording")
		})
	}
}
