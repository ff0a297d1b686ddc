package leadership

// Capacities of a state. Models stay within them.
const (
	MaxBrokers = 4
	MaxLog     = 3
)

// Message is a message in a log. The upper four bits hold its number, and the lower four its leader epoch.
type Message uint8

func message(number, epoch uint8) Message { return Message(number<<4 | epoch) }

// Number returns the message's position in writing order, from 1.
func (m Message) Number() uint8 { return uint8(m) >> 4 }

// Epoch returns the epoch of the leader that wrote the message. Replicas compare only that.
func (m Message) Epoch() uint8 { return uint8(m) & 15 }

// Log holds the messages of a replica; 0 means none.
type Log [MaxLog]Message

// End returns the log end offset.
func (l *Log) End() (n uint8) {
	for int(n) < MaxLog && l[n] != 0 {
		n++
	}
	return n
}

// numbers returns the bit set of the messages below end.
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
	// Registered, Fenced and Stopping are bit sets of brokers. Stopping holds the brokers in controlled shutdown.
	Registered, Fenced, Stopping uint8
	// Unwatched holds the unfenced brokers that have no session timer.
	Unwatched uint8
	MinISR    uint8
	// Owes is 1 if an operation was interrupted and the preferred-leader timer has not run since.
	Owes uint8
	// Offline holds the replicas that are assigned to a directory which their broker's registration lacks.
	Offline uint8
	// AwaitsELR is 1 in a model with EnablesELR, until that has happened.
	AwaitsELR uint8
}

// active returns the brokers that may lead and may join an ISR.
func (c *Controller) active() Set {
	return Set(c.Registered &^ c.Fenced &^ c.Stopping)
}

// unfenced returns the brokers that have a session.
func (c *Controller) unfenced() Set { return Set(c.Registered &^ c.Fenced) }

// Broker is a broker with its replica of the partition.
type Broker struct {
	Log Log // a crash may truncate the log, because Kafka does not flush it
	Up  uint8
	// Clean is 1 if the last process stopped cleanly and the controller has not seen a newer one.
	Clean uint8

	// The broker's view of the metadata, and whether that view is current.
	Leader                    int8
	LeaderEpoch, Current, ISR uint8

	HighWatermark uint8
	// These fields are used by a leader. Began is the start offset of its epoch. Has and With record each
	// follower's fetch offset and incarnation, which stands for the broker epoch. Pending is the ISR that the
	// leader has requested.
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

// Alter is an AlterPartition request in flight. A LeaderEpoch of 0 means that there is no request.
type Alter struct {
	From, LeaderEpoch, ISR uint8
	// Current is 1 if the partition has not changed since the leader read it.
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

	// Written is the number of messages written. Acked is the bit set of acknowledged messages that no unclean
	// election has lost.
	Written, Acked uint8
	// Least is the smallest min.insync.replicas so far.
	Least uint8
	// Failed holds the brokers that stopped uncleanly and have not been in sync since.
	Failed uint8

	// These fields are used only with Followers. Read holds the messages that a consumer could read, and GivenUp
	// those that an unclean election lost. Listed is the highest end offset that a leader has reported.
	Read, GivenUp, Listed uint8

	Crashes, Cuts, Expired, Stops, Moves, Deposed, MinISRs, Alters, Delays uint8
}
