package recovery

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"slices"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/kafka/records"
)

// Messages describes which of a partition's messages its leader has after a recovery.
type Messages string

// The values of Messages, from the best to the worst.
const (
	// AllMessages means that the leader was in sync, and stopped cleanly.
	AllMessages Messages = "all"
	// FlushedMessages means that the leader was in sync, but stopped uncleanly.
	FlushedMessages Messages = "flushed"
	// SomeMessages means that the leader was neither in the ISR nor in the ELR.
	SomeMessages Messages = "some"
	// NoLeader means that no replica may lead.
	NoLeader Messages = "offline"
	// UnseenMessages means that none of the given directories has the partition.
	UnseenMessages Messages = "unseen"
	// ErasedMessages means that the leader lacks the partition, while another replica has it.
	ErasedMessages Messages = "erased"
)

// Leadership lists the partitions that have the same outcome after the steps of a plan.
type Leadership struct {
	// Leader is the first leader once all brokers run, or -1.
	Leader     int32    `json:"leader"`
	Messages   Messages `json:"messages"`
	Partitions []string `json:"partitions"`
}

// String describes the outcome in a sentence or two.
func (l Leadership) String() string {
	leads := fmt.Sprintf("Broker %d leads %s", l.Leader, some(l.Partitions))
	switch l.Messages {
	case AllMessages:
		return leads + ". It was in sync, and stopped cleanly."
	case FlushedMessages:
		return leads + ". It was in sync, but stopped uncleanly: if its machine failed, unflushed messages may be lost."
	case SomeMessages:
		return leads + ". It was not in sync: the messages that it had not fetched are lost."
	case UnseenMessages:
		return leads + ". The given directories have no replica: all messages are lost, unless that broker has them."
	case ErasedMessages:
		return leads + ", but the given directories have only other replicas. Unless it has its own, they erase their messages: back them up first."
	}
	return "No broker leads " + some(l.Partitions) + " without a further unclean election."
}

// predictLeaders works out who leads each partition after the steps, and whether that broker has the messages
// (Restart and ElectUncleanly in spec/designs/recovery).
func (p *planner) predictLeaders() {
	if !p.chosen.hasMetadata() || p.Rehearse == nil {
		return
	}
	before := p.chosen.image
	previous := p.cleanStops()
	after := p.Rehearse(before, p.startOrder(before), previous)

	type outcome struct {
		leader   int32
		messages Messages
	}
	groups := map[outcome][]string{}
	for was := range before.Partitions() {
		has := func(id int32) bool { return p.hasPartition(id, was) }
		o := outcome{leader: after.Partition(was.TopicID, was.PartitionID).Leader}
		_, clean := previous[o.leader]
		switch {
		case o.leader == image.NoLeader:
			o.messages = NoLeader
		case !slices.ContainsFunc(was.Replicas, has):
			o.messages = UnseenMessages
		case !has(o.leader):
			o.messages = ErasedMessages
		case !slices.Contains(was.Isr, o.leader) && !slices.Contains(was.EligibleLeaderReplicas, o.leader):
			o.messages = SomeMessages
		case clean:
			o.messages = AllMessages
		default:
			o.messages = FlushedMessages
		}
		groups[o] = append(groups[o], partitionNameOf(before, was))
	}
	for o, names := range groups {
		slices.Sort(names)
		p.Leaders = append(p.Leaders, Leadership{o.leader, o.messages, names})
	}
	worstFirst := []Messages{ErasedMessages, UnseenMessages, NoLeader, SomeMessages, FlushedMessages, AllMessages}
	slices.SortFunc(p.Leaders, func(a, b Leadership) int {
		return cmp.Or(slices.Index(worstFirst, a.Messages)-slices.Index(worstFirst, b.Messages), cmp.Compare(a.Leader, b.Leader))
	})
}

// startOrder returns the groups in which the steps start the brokers. An unclean election separates the groups.
func (p *planner) startOrder(m *image.Image) [][]int32 {
	kept := map[int32]int{}
	for _, found := range p.partitions {
		kept[found.node]++
	}
	var first, waiting []int32
	for _, id := range slices.Sorted(maps.Keys(m.Brokers)) {
		switch {
		case slices.Contains(p.DropBrokers, id):
		case slices.Contains(p.unverified, id):
			waiting = append(waiting, id)
		default:
			first = append(first, id)
		}
	}
	if len(waiting) == 0 {
		return [][]int32{first}
	}
	slices.SortStableFunc(waiting, func(a, b int32) int { return kept[b] - kept[a] })
	groups := [][]int32{first}
	for len(waiting) > 0 && kept[waiting[0]] > 0 {
		groups, waiting = append(groups, waiting[:1]), waiting[1:]
	}
	return append(groups, waiting)
}

// cleanShutdownFile is written to each log directory by a broker that stops cleanly.
const cleanShutdownFile = ".kafka_cleanshutdown"

// cleanStops returns the broker epoch that each broker saved, if all of its directories show a clean stop.
func (p *planner) cleanStops() map[int32]int64 {
	owners := map[string]int32{}
	for _, found := range p.partitions {
		owners[found.dir] = found.node
	}
	epochs, unclean := map[int32]int64{}, map[int32]bool{}
	for dir, id := range owners {
		text, err := fs.ReadFile(p.dir.fsys, path.Join(dir, cleanShutdownFile))
		saved := struct{ BrokerEpoch int64 }{-1}
		_ = json.Unmarshal(text, &saved) // the file is empty before Kafka 3.7
		epochs[id], unclean[id] = saved.BrokerEpoch, unclean[id] || err != nil
	}
	maps.DeleteFunc(epochs, func(id int32, _ int64) bool { return unclean[id] })
	return epochs
}

func partitionNameOf(m *image.Image, p *records.PartitionRecord) string {
	return fmt.Sprint(m.TopicOf(p.TopicID).Name, "-", p.PartitionID)
}
