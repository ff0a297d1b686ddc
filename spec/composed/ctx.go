package composed

import (
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/spec/bootstrap"
	"github.com/quorate/quorate/spec/clusterid"
	"github.com/quorate/quorate/spec/kraft"
)

// Ctx holds the inputs of an action besides its process: the rules, the constants, and the contexts of the three parts.
type Ctx struct {
	Rules *Rules
	// Replica, Controller and Node have the rules that Rules gives to those parts.
	Replica    kraft.Ctx
	Controller bootstrap.Ctx
	Node       clusterid.Ctx

	// Bootstraps and ClusterID are off only in models of fewer subjects. R2 selects revision 2 of KIP-1262.
	Bootstraps, ClusterID, R2 bool
	// Replicas is the number of processes besides that of the second cluster. Controllers holds those that are not only brokers.
	Replicas    int
	Controllers kraft.Set
	// StaticVoters has the node ids of the voters, unless those may change.
	StaticVoters []int32
	// Foreign holds the members that were formatted with the id of another cluster.
	Foreign kraft.Set
	// OtherCluster adds a second cluster (othercluster.go). SharesID gives the last observer a voter's node id (sharedid.go).
	OtherCluster, SharesID bool
}

// Require evaluates a guard, which is a named precondition of an action.
func (x *Ctx) Require(a Action, g module.Guard, cond bool) bool {
	return cond || x.Rules.Drop.Takes(uint8(a), g)
}

// Action identifies an action. The KRaft actions come first, followed by those of controllers and nodes.
type Action uint8

// Actions of controllers and nodes. Checkpoints store their numbers, so a new one goes last. go generate derives their names, and
// the guards of each.
const (
	Replay Action = iota + Action(kraft.NumActions)
	Claim
	StepDown
	Activate
	AppendChunk
	DeleteZero
	WriteMeta
	FlushMeta
	SetMemory
	Adopt
	UpgradeFeatures
	Refuse
	SendScan
	Read
	Disconnect
	DescribeQuorum
	Format
	SetAside
	DeleteLegacy
	DowngradeFeatures
)

// The actions of a replica to which a process adds guards.
const (
	actionAppend       = Action(kraft.ActionAppend)
	actionTakeSnapshot = Action(kraft.ActionTakeSnapshot)
	actionAddVoter     = Action(kraft.ActionAddVoter)
)

// Args lists the parameters of all actions: those of the replica, and those that a process adds.
type Args struct {
	kraft.Args
	// Directory is the one whose meta.properties a node writes or flushes.
	Directory int
	// Peer is the process that a scan or an operator asks.
	Peer int
	// Way and Undone select what a power loss takes from the files of the controller, and from those of the node.
	Way, Undone int
	// Mistaken selects the form of UpgradeFeatures or Adopt that only a mutation enables.
	Mistaken bool
}

// Outbox collects what an action does besides changing its process.
type Outbox struct {
	// Sent is the message that it sends, if HasSent is set.
	Sent    Msg
	HasSent bool
	// Reached holds the goals that depend on the message that it handles.
	Reached contract.Props
}

func (o *Outbox) send(m Msg) { o.Sent, o.HasSent = m, true }

// sometimes records that the action has reached some goals.
func (o *Outbox) sometimes(goals contract.Props) { o.Reached |= goals }
