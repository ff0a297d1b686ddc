package checker

import (
	"context"

	"github.com/quorate/quorate/checker/ask"
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/explore"
	"github.com/quorate/quorate/checker/liveness"
	"github.com/quorate/quorate/checker/proof"
	"github.com/quorate/quorate/checker/report"
	"github.com/quorate/quorate/checker/simulate"
)

type (
	// Deprecated: use [contract.Accuser].
	Accuser[R, G any] = contract.Accuser[R, G]
	// Deprecated: use [report.ActionCount].
	ActionCount = report.ActionCount
	// Deprecated: use [report.ActionCoverage].
	ActionCoverage = report.ActionCoverage
	// Deprecated: use [report.ActionCut].
	ActionCut = report.ActionCut
	// Deprecated: use [contract.Atoms].
	Atoms = contract.Atoms
	// Deprecated: use [contract.Attempt].
	Attempt = contract.Attempt
	// Deprecated: use [report.Behaviour].
	Behaviour = report.Behaviour
	// Deprecated: use [contract.Bound].
	Bound = contract.Bound
	// Deprecated: use [report.BoundCount].
	BoundCount = report.BoundCount
	// Deprecated: use [contract.Budget].
	Budget = contract.Budget
	// Deprecated: use [contract.BudgetInfo].
	BudgetInfo = contract.BudgetInfo
	// Deprecated: use [report.Change].
	Change = report.Change
	// Deprecated: use [ask.Comparison].
	Comparison = ask.Comparison
	// Deprecated: use [contract.Conjunct].
	Conjunct[S any] = contract.Conjunct[S]
	// Deprecated: use [contract.Constant].
	Constant = contract.Constant
	// Deprecated: use [report.Coverage].
	Coverage = report.Coverage
	// Deprecated: use [report.Cut].
	Cut = report.Cut
	// Deprecated: use [contract.Dice].
	Dice = contract.Dice
	// Deprecated: use [ask.DiffOptions].
	DiffOptions = ask.DiffOptions
	// Deprecated: use [ask.Divergence].
	Divergence = ask.Divergence
	// Deprecated: use [contract.Domain].
	Domain[S any] = contract.Domain[S]
	// Deprecated: use [contract.Environment].
	Environment[S any] = contract.Environment[S]
	// Deprecated: use [contract.Explainer].
	Explainer[R, M any] = contract.Explainer[R, M]
	// Deprecated: use [report.Explanation].
	Explanation = report.Explanation
	// Deprecated: use [contract.Fact].
	Fact = contract.Fact
	// Deprecated: use [contract.Fairness].
	Fairness = contract.Fairness
	// Deprecated: use [contract.Fate].
	Fate[M any] = contract.Fate[M]
	// Deprecated: use [contract.Fates].
	Fates[M any] = contract.Fates[M]
	// Deprecated: use [contract.Finally].
	Finally = contract.Finally
	// Deprecated: use [contract.Fingerprinter].
	Fingerprinter[S any] = contract.Fingerprinter[S]
	// Deprecated: use [proof.Firings].
	Firings = proof.Firings
	// Deprecated: use [contract.GuardCount].
	GuardCount = contract.GuardCount
	// Deprecated: use [contract.GuardCounter].
	GuardCounter = contract.GuardCounter
	// Deprecated: use [report.ITF].
	ITF = report.ITF
	// Deprecated: use [proof.Induction].
	Induction = proof.Induction
	// Deprecated: use [report.InnerStep].
	InnerStep = report.InnerStep
	// Deprecated: use [contract.Lemma].
	Lemma = contract.Lemma
	// Deprecated: use [liveness.LimitError].
	LimitError = liveness.LimitError
	// Deprecated: use [liveness.PropertyResult].
	LivePropertyResult = liveness.PropertyResult
	// Deprecated: use [liveness.Result].
	LiveResult = liveness.Result
	// Deprecated: use [liveness.Spec].
	LiveSpec[S any] = explore.LiveSpec[S]
	// Deprecated: use [contract.LiveSystem].
	LiveSystem[R, M, G comparable] = contract.LiveSystem[R, M, G]
	// Deprecated: use [contract.Liveness].
	Liveness = contract.Liveness
	// Deprecated: use [contract.LivenessForm].
	LivenessForm = contract.LivenessForm
	// Deprecated: use [contract.LivenessProperty].
	LivenessProperty = contract.LivenessProperty
	// Deprecated: use [report.Memory].
	Memory = report.Memory
	// Deprecated: use [ask.Mismatch].
	Mismatch = ask.Mismatch
	// Deprecated: use [contract.Move].
	Move = contract.Move
	// Deprecated: use [ask.NearStep].
	NearStep = ask.NearStep
	// Deprecated: use [report.NeverTaken].
	NeverTaken = report.NeverTaken
	// Deprecated: use [report.OneShort].
	OneShort = report.OneShort
	// Deprecated: use [report.Order].
	Order = report.Order
	// Deprecated: use [contract.Outliner].
	Outliner[R any] = contract.Outliner[R]
	// Deprecated: use [contract.Perm].
	Perm = contract.Perm
	// Deprecated: use [contract.Projector].
	Projector[S any] = contract.Projector[S]
	// Deprecated: use [contract.Proof].
	Proof[S any] = contract.Proof[S]
	// Deprecated: use [proof.Result].
	ProofResult = proof.Result
	// Deprecated: use [proof.Step].
	ProofStep = proof.Step
	// Deprecated: use [contract.PropertyKind].
	PropertyKind = contract.PropertyKind
	// Deprecated: use [report.PropertyResult].
	PropertyResult = report.PropertyResult
	// Deprecated: use [proof.Options].
	ProveOptions = proof.Options
	// Deprecated: use [contract.Refusal].
	Refusal = contract.Refusal
	// Deprecated: use [ask.Rejection].
	Rejection = ask.Rejection
	// Deprecated: use [ask.ReplayViolation].
	ReplayViolation = ask.ReplayViolation
	// Deprecated: use [ask.Replayed].
	Replayed = ask.Replayed
	// Deprecated: use [contract.Route].
	Route = contract.Route
	// Deprecated: use [report.SavedAt].
	SavedAt = report.SavedAt
	// Deprecated: use [simulate.Violation].
	SeenViolation = simulate.Violation
	// Deprecated: use [report.Sent].
	Sent = report.Sent
	// Deprecated: use [ask.SideCounts].
	SideCounts = ask.SideCounts
	// Deprecated: use [contract.Sight].
	Sight = contract.Sight
	// Deprecated: use [simulate.Options].
	SimulateOptions = simulate.Options
	// Deprecated: use [simulate.Property].
	SimulatedProperty = simulate.Property
	// Deprecated: use [simulate.Result].
	Simulation = simulate.Result
	// Deprecated: use [ask.StateGraph].
	StateGraph = ask.StateGraph
	// Deprecated: use [ask.StateNode].
	StateNode = ask.StateNode
	// Deprecated: use [report.Status].
	Status = report.Status
	// Deprecated: use [contract.Step].
	Step[R, M any] = contract.Step[R, M]
	// Deprecated: use [proof.StepKind].
	StepKind = proof.StepKind
	// Deprecated: use [contract.StepLimit].
	StepLimit = contract.StepLimit
	// Deprecated: use [ask.StepLine].
	StepLine = ask.StepLine
	// Deprecated: use [contract.StepSet].
	StepSet = contract.StepSet
	// Deprecated: use [contract.Steps].
	Steps[R, M any] = contract.Steps[R, M]
	// Deprecated: use [simulate.SwarmCounts].
	SwarmCounts = simulate.SwarmCounts
	// Deprecated: use [contract.Symmetric].
	Symmetric[R, M, G any] = contract.Symmetric[R, M, G]
	// Deprecated: use [contract.SymmetricSpec].
	SymmetricSpec[S any] = contract.SymmetricSpec[S]
	// Deprecated: use [report.TraceStep].
	TraceStep = report.TraceStep
	// Deprecated: use [proof.Use].
	Use = proof.Use
	// Deprecated: use [contract.View].
	View[R any] = contract.View[R]
	// Deprecated: use [report.Violation].
	Violation = report.Violation
	// Deprecated: use [ask.WhyAttempt].
	WhyAttempt = ask.WhyAttempt
	// Deprecated: use [ask.WhyCondition].
	WhyCondition = ask.WhyCondition
	// Deprecated: use [ask.WhyResult].
	WhyResult = ask.WhyResult
	// Deprecated: use [report.Witness].
	Witness = report.Witness
)

const (
	// Deprecated: use [contract.AlwaysEventually].
	AlwaysEventually = contract.AlwaysEventually
	// Deprecated: use [report.BreadthFirst].
	BreadthFirst = report.BreadthFirst
	// Deprecated: use [proof.DefaultSamples].
	DefaultSamples = proof.DefaultSamples
	// Deprecated: use [report.DepthFirst].
	DepthFirst = report.DepthFirst
	// Deprecated: use [ask.Differ].
	Differ = ask.Differ
	// Deprecated: use [contract.Eventually].
	Eventually = contract.Eventually
	// Deprecated: use [contract.EventuallyAlways].
	EventuallyAlways = contract.EventuallyAlways
	// Deprecated: use [contract.LeadsTo].
	LeadsTo = contract.LeadsTo
	// Deprecated: use [contract.MaxBudgets].
	MaxBudgets = contract.MaxBudgets
	// Deprecated: use [contract.MaxMessages].
	MaxMessages = contract.MaxMessages
	// Deprecated: use [contract.MaxProcesses].
	MaxProcesses = contract.MaxProcesses
	// Deprecated: use [report.NoViolation].
	NoViolation = report.NoViolation
	// Deprecated: use [ask.Same].
	Same = ask.Same
	// Deprecated: use [contract.SightActing].
	SightActing = contract.SightActing
	// Deprecated: use [contract.SightChecked].
	SightChecked = contract.SightChecked
	// Deprecated: use [contract.SightWatched].
	SightWatched = contract.SightWatched
	// Deprecated: use [proof.StepInvariant].
	StepInvariant = proof.StepInvariant
	// Deprecated: use [proof.StepLemma].
	StepLemma = proof.StepLemma
	// Deprecated: use [proof.StepTheorem].
	StepTheorem = proof.StepTheorem
	// Deprecated: use [proof.UseConclusion].
	UseConclusion = proof.UseConclusion
	// Deprecated: use [proof.UseImplied].
	UseImplied = proof.UseImplied
	// Deprecated: use [proof.UseNeeded].
	UseNeeded = proof.UseNeeded
	// Deprecated: use [report.Vacuous].
	Vacuous = report.Vacuous
)

var (
	// Deprecated: use [ask.ErrTooManyStates].
	ErrTooManyStates = ask.ErrTooManyStates

	// Deprecated: use [report.Changes].
	Changes = report.Changes
	// Deprecated: use [report.Counterexamples].
	Counterexamples = report.Counterexamples
	// Deprecated: use [ask.Diff].
	Diff = ask.Diff
	// Deprecated: use [report.Nearest].
	Nearest = report.Nearest
	// Deprecated: use [report.NewColumns].
	NewColumns = report.NewColumns
	// Deprecated: use [report.ReadITF].
	ReadITF = report.ReadITF
	// Deprecated: use [report.Unknown].
	Unknown = report.Unknown
	// Deprecated: use [report.WriteLasso].
	WriteLasso = report.WriteLasso
	// Deprecated: use [report.WritePage].
	WritePage = report.WritePage
	// Deprecated: use [report.WriteTrace].
	WriteTrace = report.WriteTrace
)

// FlatLive is deprecated.
//
// Deprecated: use [liveness.Flat].
func FlatLive[R, M, G comparable](sys LiveSystem[R, M, G]) LiveSpec[FlatState[R, M, G]] {
	return explore.FlatLive(sys)
}

// Graph is deprecated.
//
// Deprecated: use [ask.Graph].
func Graph[S any](spec Spec[S], limit int) (*StateGraph, error) { return ask.Graph(spec, limit) }

// InternedLive is deprecated.
//
// Deprecated: use [liveness.Interned].
func InternedLive[R, M, G comparable](sys LiveSystem[R, M, G]) LiveSpec[Tuple] {
	return explore.InternedLive(sys)
}

// Prove is deprecated.
//
// Deprecated: use [proof.Prove].
func Prove[S any](p *Proof[S], o ProveOptions) (*ProofResult, error) { return proof.Prove(p, o) }

// Replay is deprecated.
//
// Deprecated: use [ask.Replay].
func Replay[S any](ctx context.Context, spec Spec[S], f *ITF, limit int) (*Replayed, error) {
	return ask.Replay(ctx, spec, f, limit)
}

// RunLiveness is deprecated.
//
// Deprecated: use [liveness.Run].
func RunLiveness[S any](spec LiveSpec[S], opt Options) (*LiveResult, error) {
	return liveness.Run(spec, opt)
}

// Simulate is deprecated.
//
// Deprecated: use [simulate.Run].
func Simulate[S any](spec Spec[S], opt SimulateOptions) (*Simulation, error) {
	return simulate.Run(spec, opt)
}

// VerifySymmetricSpec is deprecated.
//
// Deprecated: use [checkertest.VerifySymmetricSpec].
func VerifySymmetricSpec[S any](spec Spec[S], images []func(*S) S, limit int) (int, error) {
	return explore.VerifySymmetricSpec(spec, images, limit)
}

// VerifySymmetry is deprecated.
//
// Deprecated: use [checkertest.VerifySymmetry].
func VerifySymmetry[R, M, G comparable](sys System[R, M, G], limit int) (int, error) {
	return explore.VerifySymmetry(sys, limit)
}

// Why is deprecated.
//
// Deprecated: use [ask.Why].
func Why[S any](spec Spec[S], action string, at string, opt Options) (*WhyResult, error) {
	return ask.Why(spec, action, at, opt)
}

// WhyStep is deprecated.
//
// Deprecated: use [ask.WhyStep].
func WhyStep[S any](spec Spec[S], action string, step int, opt Options) (*WhyResult, error) {
	return ask.WhyStep(spec, action, step, opt)
}

// Witnesses is deprecated.
//
// Deprecated: use [ask.Witnesses].
func Witnesses[S any](spec Spec[S], names []string, opt Options) (*Result, error) {
	return ask.Witnesses(spec, names, opt)
}
