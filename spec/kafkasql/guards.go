package kafkasql

import "github.com/quorate/quorate/checker/module"

// Require evaluates a guard, a named condition of an action. One guard may be dropped to test that a property
// detects it. Conditions that only enforce the capacity of a state or the bounds of a model are not guards.
func (m *machine) Require(a Action, g module.Guard, cond bool) bool {
	return cond || m.drop.Takes(uint8(a), g)
}

// Guards.
const (
	NotWaiting module.Guard = iota + 1
	NotUnsure
	NotCut
	IsReady
	IsDown
	IsChoosing
	IsChosen
	IsFetched
	NotAccepted
	IsAccepted
	NoCandidate
	JournalWhole
	HasHole
	IsReading
	NotFrozen
	NotCapturing
	RecordIsThere
	IsReplaying
	ReachedEnd
	BelowStart
	IsUp
	IsCut
	NoAttempt
	HasApplied
	IsDue
	IsCapturing
	IsUploaded
	IsIntact
	NotIntact
	IsVerified
	LockFree
	NobodyFirst
	IsRequested
	IsFirst
	IsConfirming
	HasReadAll
	NotHolding
	NotOwn
	IsSilent
	IsLocked
	IsGarbage
)

var guardNames = []string{
	"",
	"NotWaiting",
	"NotUnsure",
	"NotCut",
	"IsReady",
	"IsDown",
	"IsChoosing",
	"IsChosen",
	"IsFetched",
	"NotAccepted",
	"IsAccepted",
	"NoCandidate",
	"JournalWhole",
	"HasHole",
	"IsReading",
	"NotFrozen",
	"NotCapturing",
	"RecordIsThere",
	"IsReplaying",
	"ReachedEnd",
	"BelowStart",
	"IsUp",
	"IsCut",
	"NoAttempt",
	"HasApplied",
	"IsDue",
	"IsCapturing",
	"IsUploaded",
	"IsIntact",
	"NotIntact",
	"IsVerified",
	"LockFree",
	"NobodyFirst",
	"IsRequested",
	"IsFirst",
	"IsConfirming",
	"HasReadAll",
	"NotHolding",
	"NotOwn",
	"IsSilent",
	"IsLocked",
	"IsGarbage",
}

// guardsOf lists the guards of each action in order. A test compares the list with the source of the actions.
var guardsOf = map[Action][]module.Guard{
	Append:         {NotWaiting, NotUnsure, NotCut, IsReady},
	RetryAppend:    {IsReady, NotCut},
	Start:          {IsDown},
	Choose:         {IsChoosing},
	FetchImage:     {IsChosen},
	RejectImage:    {IsFetched, NotAccepted},
	Install:        {IsFetched, IsAccepted},
	ReplayAll:      {IsChoosing, NoCandidate, JournalWhole},
	GiveUp:         {IsChoosing, HasHole, NoCandidate},
	Apply:          {IsReading, NotCut, NotFrozen, NotCapturing, RecordIsThere},
	BecomeReady:    {IsReplaying, ReachedEnd, RecordIsThere},
	OutOfRange:     {IsReading, NotCut, BelowStart},
	NoticeRewind:   {IsUp, IsCut},
	BeginCapture:   {IsReady, NoAttempt, HasApplied, IsDue},
	FinishCapture:  {IsCapturing},
	VerifyUpload:   {IsUploaded, IsIntact},
	AbandonAttempt: {IsUploaded, NotIntact},
	AppendCommit:   {IsVerified},
	SendRequest:    {IsReady, LockFree, IsDue, HasApplied, NobodyFirst, NoAttempt},
	ConfirmRequest: {IsRequested, IsFirst},
	SendLock:       {IsConfirming, HasReadAll},
	ObserveCoord:   {IsUp},
	LeaseExpires:   {IsReady, NotHolding, NotOwn, HasReadAll, IsSilent},
	NoteOffsets:    {IsLocked},
	SendCommit:     {IsUploaded},
	CollectGarbage: {IsGarbage},
	Crash:          {IsUp},
	LoseDisk:       {IsDown},
	ChangeVersion:  {IsDown},
}
