package kraft

// The queue of appends (Kafka's BatchAccumulator). A leader takes a client's records in one
// step and writes them in a later one, by when it may lead no more, or lead another epoch.
//
// What waits is a message of the leader to itself, which has the epoch in which it was taken,
// so that a replica needs no room for it. It is neither lost nor copied. One waits at a time.

// enqueue: a leader takes records and does not write them yet. RaftClient.prepareAppend.
func enqueue(r *Replica, out *Outbox) { out.send(request(r, queued, r.ID)) }

// drain: what has waited is written, or dropped if its leadership is over: Kafka closes the
// accumulator with the role. KafkaRaftClient.maybeAppendBatches; LeaderState.close.
func (c *Ctx) drain(r *Replica, a Args) {
	if c.Rules.MayDrain(r, a.Accepted) {
		r.Log.Append(ownRun(r, Data, a.Count))
	}
}
