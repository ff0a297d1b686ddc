package replicated

import "time"

// A digest gives way to queries, since waiting for a long one would make other calls fail. Constant queries can therefore
// prevent all digests.

const (
	// digestsOverdue is the time without a digest that deserves a warning, which is repeated after warnAgainAfter.
	digestsOverdue = 10 * time.Second
	warnAgainAfter = time.Hour
)

// missedDigests belongs to the machine's goroutine.
type missedDigests struct {
	since  time.Time // zero unless queries have prevented the last digest
	warned time.Time
}

// StateDigest implements [node.Digester]. A negative size means that there is no digest for this offset.
func (m machine) StateDigest() (hash uint64, size int64) {
	if m.n.machine.OnDisk() && m.n.machine.Index() >= m.n.appliedTo { // it is ahead of the records that were applied
		return 0, -1
	}
	hash, size = m.n.machine.StateDigest()
	switch missed := &m.n.missedDigests; {
	case !m.DigestMetQueries():
		missed.since = time.Time{}
	case missed.since.IsZero():
		missed.since = time.Now()
	case time.Since(missed.since) >= digestsOverdue && time.Since(missed.warned) >= warnAgainAfter:
		missed.warned = time.Now()
		m.n.log().Warn("constant queries prevent digests, so this node's state is not compared with the others'",
			"for", time.Since(missed.since).Round(time.Second))
	}
	return hash, size
}

func (m machine) StateDigestVersion() uint8 { return m.n.machine.StateDigestVersion() }

// DigestMetQueries tells the underlying node that only queries have prevented the last digest.
func (m machine) DigestMetQueries() bool { return m.n.machine.DigestMetQueries() }
