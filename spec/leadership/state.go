package leadership

// Sizes of a state. Models stay within them.
const (
	MaxBrokers = 4
	MaxLog     = 3
)

// Message is a message in a log: its number, and below it the leader epoch that it was written in.
type Message uint8

func message(number, epoch uint8) Message { return Message(number<<4 | epoch) }

// Number returns the message's position in writing order, from 1.
func (m Message) Number() uint8 { return uint8(m) >> 4 }

// Epoch returns the epoch of the leader that wrote the message. Replicas compare only that.
func (m Message) Epoch() uint8 { return uint8(m) & 15 }

// Log holds the messages of a replica; 0 means none.
type Log [MaxLog]Message

// End is its log end offset.
func (l *Log) End() (n uint8) {
	for int(n) < MaxLog && l[n] != 0 {
		n++
	}
	return n
}

// numbers are the messages before an offset, bit by bit.
func (l *Log) numbers(end uint8) (all uint8) {
	for _, m := range l[:min(end, l.End())] {
		all |= 1 << m.Number()
	}
	return all
}

// Controller is the committed metadata. The identity of the active controller is irrelevant, since it has read all
// of it.
type Controller struct {
	P Partition
	// Registered, Fenced, and Stopping: in controlled shutdown; bit by bit.
	Registered, Fenced, Stopping uint8
	// Unwatched: unfenced, and no session of theirs would end.
	Unwatched uint8
	MinISR    uint8
	// Owes: an operation was cut short, and the timer that prefers leaders has not run since.
	Owes   uint8
	Unused [2]uint8
}

// active may lead, and may join an ISR.
func (c *Controller) active() Set {
	return Set(c.Registered &^ c.Fenced &^ c.Stopping)
}

// unfenced have a session.
func (c *Controller) unfenced() Set { return Set(c.Registered &^ c.Fenced) }

// Broker is a broker with its replica of the partition.
type Broker struct {
	Log Log // a crash may cut it: Kafka does not flush
	Up  uint8
	// Clean: the last process stopped cleanly, and the controller has not heard of another one.
	Clean uint8

	// The broker's view of the metadata, and whether that view is current.
	Leader                    int8
	LeaderEpoch, Current, ISR uint8

	HighWatermark uint8
	// As a leader: Began is where its epoch begins. Of the others it knows how far they have
	// read, and in which life, which stands for their broker epoch; Pending is an ISR that it has
	// asked for.
	Began   uint8
	Pending uint8
	Has     [MaxBrokers]uint8
	With    [MaxBrokers]Life

	// As a follower (follower.go): Truncating is 1 until it has compared its log with this epoch's leader.
	Truncating uint8
	Delayed    Response
}

// Life is a broker's incarnation, as another party knows it.
type Life uint8

// Lives.
const (
	UnknownLife Life = iota
	EarlierLife
	PresentLife
)

// leads reports whether a broker believes that it leads.
func (n *Broker) leads(b int) bool { return n.Up == 1 && n.Leader == int8(b) }

// Alter is an AlterPartition that is on its way; none if LeaderEpoch is 0.
type Alter struct {
	From, LeaderEpoch, ISR uint8
	// Current: the partition is as the leader knew it.
	Current uint8
	Lives   [MaxBrokers]Life
}

// State holds the metadata, the brokers, a request, ghosts, and the model's counters.
type State struct {
	C Controller
	B [MaxBrokers]Broker
	A Alter

	// Unused pads a State to a multiple of 8 bytes.
	Unused [0]uint8

	// Written is how many messages there were; Acked those that were acknowledged, and not given
	// up by an unclean election, bit by bit.
	Written, Acked uint8
	// Least is the smallest min.insync.replicas that there was.
	Least uint8
	// Failed have stopped uncleanly and not been in sync since.
	Failed uint8

	// With Followers: Read are the messages that a consumer could read, and GivenUp those that an
	// unclean election lost. Listed is the highest end offset that a leader has reported.
	Read, GivenUp, Listed uint8

	Crashes, Cuts, Expired, Stops, Moves, Deposed, MinISRs, Alters, Delays uint8
}
