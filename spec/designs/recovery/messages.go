package recovery

import (
	"github.com/quorate/quorate/checker/contract"
)

// A model with Messages follows one partition, which has a replica on each of three combined nodes, and
// min.insync.replicas=2. It takes the recovery of the metadata for granted. Package leadership checks the elections in
// full; these are its rules for brokers that leave and return.

const minISR = 2

// Partition is the partition's metadata, and the state of its brokers.
type Partition struct {
	// Leader has at most one node. While it is empty, Last is the previous leader.
	Leader, Last, ISR, ELR Set
	// Unfenced holds the brokers with a session, and Started those that have started since the plan.
	Unfenced, Started Set
	// Has holds the replicas with the client's message, which is acknowledged once Written is set.
	Has Set
	// Clean holds the brokers that stopped cleanly, and Empty those that lost their disks.
	Clean, Empty Set
	Written      bool
	Planned      bool
	// Announced is set if the plan announces that messages are or may be lost, and Elected after the operator's election.
	Announced, Elected bool
	_                  [3]uint8
}

func first(s Set) Set { return s & -s }

// elect chooses a leader if there is none: an in-sync replica, an eligible one, or else the last leader.
func (p *Partition) elect() {
	candidates := p.ISR
	if candidates == 0 {
		candidates = p.ELR
	}
	if candidates == 0 {
		candidates = p.Last
	}
	if leader := first(candidates & p.Unfenced); p.Leader == 0 && leader != 0 {
		p.Leader, p.Last, p.ISR, p.ELR = leader, 0, p.ISR|leader, p.ELR&^leader
	}
}

// fence takes a broker out of the ISR. It stays eligible if no message can be committed without it.
func (p *Partition) fence(b Set) {
	if (p.ISR &^ b).size() < minISR {
		p.ELR |= p.ISR & b
	}
	p.ISR, p.Unfenced = p.ISR&^b, p.Unfenced&^b
	if p.Leader == b {
		p.Leader, p.Last = 0, b
	}
	p.elect()
}

// restart registers a broker again. After an unclean stop it may lack messages, so it is not even eligible.
func (p *Partition) restart(b Set) {
	p.fence(b)
	if p.Clean&b == 0 {
		p.ELR &^= b
	}
	p.Unfenced, p.Started = p.Unfenced|b, p.Started|b
	p.elect()
}

// electUncleanly lets the sessions of the stopped brokers expire, and then elects the first running replica if no other
// may lead.
func (p *Partition) electUncleanly() {
	for b := range (p.Unfenced &^ p.Started).members {
		p.fence(1 << b)
	}
	if leader := first(p.Unfenced); p.Leader == 0 && leader != 0 {
		p.Leader, p.Last, p.ISR, p.ELR = leader, 0, leader, 0
	}
	p.Elected = true
}

// planMessages stops the running brokers uncleanly, and loses some disks and some unflushed messages. The plan then
// rehearses its steps, and announces a loss unless their leader was in sync and stopped cleanly.
func (m *machine) planMessages(p *Partition, empty, unflushed Set) {
	p.Planned, p.Empty, p.Clean, p.Has = true, empty, p.Clean&^empty, p.Has&^(empty|unflushed)
	after := *p
	for b := range (allVoters &^ empty).members {
		after.restart(1 << b)
	}
	after.electUncleanly()
	trusted := p.ISR | p.ELR
	if m.rules.TrustStaleReplica {
		trusted = allVoters
	}
	if !m.rules.TrustUncleanStop {
		trusted &= p.Clean
	}
	p.Announced = after.Leader&trusted == 0
}

// nextMessages emits the steps of a model with Messages.
func (m *machine) nextMessages(s *State, emit func(process int, i contract.Instance, t *State, violated, reached contract.Props)) {
	was := s.Partition
	step := func(process int, action contract.ActionID, args Set, change func(p *Partition)) {
		t := *s
		p := &t.Partition
		change(p)
		violated, reached := p.judge()
		emit(process, contract.Instance{Action: action, Args: uint32(args)}, &t, violated, reached)
	}
	if was.Planned {
		waiting := was.Empty
		if was.Elected || m.rules.StartEmptyBrokers {
			waiting = 0
		}
		for b := range (allVoters &^ was.Started &^ waiting).members {
			step(b, actionRestart, 0, func(p *Partition) { p.restart(1 << b) })
		}
		if !was.Elected && was.Started|was.Empty == allVoters {
			step(numNodes, actionElectUncleanly, 0, (*Partition).electUncleanly)
		}
		return
	}
	if !was.Written && was.ISR.size() >= minISR {
		step(numNodes, actionProduce, 0, func(p *Partition) { p.Written, p.Has = true, p.ISR })
	}
	for b := range was.Unfenced.members {
		step(b, actionShutDown, 0, func(p *Partition) { p.fence(1 << b); p.Clean |= 1 << b })
	}
	for empty := Set(1); empty < allVoters; empty++ {
		step(numNodes, actionLoseDisks, empty, func(p *Partition) { m.planMessages(p, empty, 0) })
		step(numNodes, actionLoseDisks, empty|forgotten, func(p *Partition) { m.planMessages(p, empty, was.Unfenced) })
	}
}

// judge checks the leader once all brokers run. The other replicas then truncate their logs to the leader's.
func (p *Partition) judge() (violated, reached contract.Props) {
	if p.Started != allVoters || p.Leader == 0 || !p.Written {
		return 0, 0
	}
	lost := p.Leader&p.Has == 0
	violated = SurvivorLeads.If(p.Leader&p.Empty != 0) | MessageLossAnnounced.If(lost && !p.Announced)
	return violated, MessagesPromised.If(!p.Announced) | AnnouncedMessageLoss.If(lost && p.Announced)
}

func (p *Partition) describe() (fields contract.Fields) {
	fields.Add("leader", p.Leader.String(), true)
	fields.Add("last leader", p.Last.String(), p.Last != 0)
	fields.Add("ISR", p.ISR.String(), true)
	fields.Add("ELR", p.ELR.String(), p.ELR != 0)
	fields.Add("unfenced", p.Unfenced.String(), true)
	fields.Add("have the message", p.Has.String(), p.Written)
	fields.Add("stopped cleanly", p.Clean.String(), p.Clean != 0)
	fields.Add("lost their disks", p.Empty.String(), p.Planned)
	fields.Add("started", p.Started.String(), p.Planned)
	fields.Add("loss", "announced", p.Announced)
	fields.Add("election", "done", p.Elected)
	return fields
}
