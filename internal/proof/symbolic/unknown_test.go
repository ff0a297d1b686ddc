package symbolic

import "github.com/quorate/quorate/internal/shared/planted"

// newParameter gives BecomeLeader a parameter, and begins that action with some code.
func newParameter(declaration, code string) []planted.Edit {
	return []planted.Edit{
		after("ctx.go", "type Args struct {\n", "Extra "+declaration+"\n"),
		sub("runner/tables_derived.go", "c.BecomeLeader(r)", "c.BecomeLeader(r, a.Extra)"),
		sub("election.go", "BecomeLeader(r *Replica) bool {\n", "BecomeLeader(r *Replica, extra "+declaration+") bool {\n"+code+"\n"),
	}
}

// newField adds a field to a struct in a file below spec.
func newField(file, of, declaration string) planted.Edit {
	return in(file, "type "+of+" struct {\n", "type "+of+" struct {\n"+declaration+"\n")
}

// claimsIf lets a controller claim before its epoch is committed if a condition holds.
func claimsIf(condition string) planted.Edit {
	return in("bootstrap/activation.go", "x.Rules.Leads(c, hw)", "(x.Rules.Leads(c, hw) || "+condition+")")
}

// additions have a field, a parameter or a call that package meaning does not mention.
var additions = []fault{
	plant("N01", "BecomeLeader", "a new parameter is an index", "^proved$",
		newParameter("ID", "if extra != Nobody && r.End[extra.Index()] > 0 { return false }")...),
	plant("N02", "BecomeLeader", "a candidate wins if a new offset is unknown", noMajority,
		newParameter("Offset", "if r.Role == Candidate && extra == Unknown { r.Granted = c.VoterSet(r) }")...),
	plant("N03", "initially BecomeLeader", "a new variable is an index", "^proved$", newField("kraft/state.go", "Replica", "Heir ID"),
		inBecomeLeader("if r.Heir != Nobody && r.End[r.Heir.Index()] > 0 { return false }")),
	plant("N04", "BecomeLeader", "a candidate wins if a new epoch has its largest value", noMajority,
		newField("kraft/state.go", "Replica", "Until Epoch"), wins("r.Until == 1<<31-1")),
	plant("N05", "BecomeLeader", "a candidate wins under a new constant", noMajority, newField("kraft/ctx.go", "Ctx", "Fast bool"), wins("c.Fast")),
	plant("N06", "Process.Claim", "a controller claims early under a new constant", "Claim without its guard CaughtUp",
		newField("bootstrap/ctx.go", "Ctx", "Fast bool"), claimsIf("x.Fast")),
	plant("N07", "Process.SetMemory", "a node uses an unflushed id under a new constant", "SetMemory without its guard IsPersisted",
		newField("clusterid/ctx.go", "Ctx", "Fast bool"), in("clusterid/node.go", "x.Rules.Persisted(x.Rules, n)", "(x.Fast || x.Rules.Persisted(x.Rules, n))")),
	plant("N08", "Process.initially", "an invariant takes a new variable of a controller for zero", "it breaks IsSlow",
		newField("bootstrap/state.go", "Controller", "Fast Flag"),
		sub("meaning/processinvariants.go", `fact("FormatIsOver"`, `fact("IsSlow", c.Fast == 0); fact("FormatIsOver"`)),
	plant("N09", "SendVoteRequest HandleVoteRequest", "LastRun().Epoch is the last epoch", "^proved$",
		sub("state.go", "Epoch: l.LastEpoch()}", "Epoch: l.LastRun().Epoch}")),
	plant("N10", "BecomeLeader", "an empty log has no record of any kind", "refused: .*the result of Has, which no contract describes",
		wins("r.Log.End() == 0 && r.Log.Has(Data)")),
}
