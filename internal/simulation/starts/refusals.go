package starts

import (
	"bytes"
	"errors"
	"path"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/internal/simulation/simcluster/controllers"
	"github.com/quorate/quorate/spec/clusterid"
)

// In these scripts, a node must refuse what belongs to another node or cluster.

// foreignLog starts a voter whose log has another id than its meta.properties. Only the replay can show that.
func foreignLog(t *Trial) {
	n := t.newNode(1)
	n.writeMeta(formattedWith(clusterid.OfA))
	n.writeLog(storedLog{batches: []batch{{epoch: 1, values: metadataWith(clusterid.OfB)}}}, n.id)
	n.start()
	t.await("SingleID: the node exits", func() bool { return !n.Running() })
	t.require(n.said("the log has cluster id"), "the node has exited for another reason")
	t.require(storedIDs(n.Disk())[0] == idText(clusterid.OfA), "SingleID: the stored id has changed")
}

// wrongPeer runs a quorum whose third voter was formatted for another cluster. All go on, and that one gets nothing.
func wrongPeer(t *Trial) {
	voters := t.newQuorum()
	ours, other := voters[:2], voters[2]
	delete(other.settings, traceKey)
	t.must(other.format(clusterid.OfB))
	other.start()
	startQuorum(t, ours)
	t.Sleep(2 * deadline)
	t.converge(ours...)
	t.require(other.Running() && other.readBatches(0) == nil, "the other cluster's voter has exited, or has records")
}

// foreignRequests sends a leader each request that has a cluster id.
func foreignRequests(t *Trial) {
	const sender = 2
	n := t.newStandalone().startFormatted(clusterid.OfA)
	registration := &kmsg.BrokerRegistrationRequest{BrokerID: sender, ClusterID: idText(clusterid.OfB)}
	for _, q := range append(controllers.ForeignRequests(sender, n.id), registration, &kmsg.BrokerRegistrationRequest{BrokerID: sender}) {
		_, err := n.ask(q)
		t.require(errors.Is(err, kerr.InconsistentClusterID), "Reject: %s is answered with: %v", kmsg.NameForKey(q.Key()), err)
	}
	t.converge(n)
}

// refusesDirectories returns a script that starts a voter after a mistake with its directories.
func refusesDirectories(mistake func(*node)) func(*Trial) {
	return func(t *Trial) {
		n := t.newNode(1)
		n.writeMeta(formattedWith(clusterid.OfA))
		mistake(n)
		n.start()
		t.await("StartTable: the node exits", func() bool { return !n.Running() })
	}
}

func metaFile(dir int) string { return path.Join(dirs[dir], metaprops.FileName) }

func ofAnotherNode(n *node) {
	n.writeFile(metaFile(1), bytes.Replace(n.readFile(metaFile(1)), []byte("node.id=1"), []byte("node.id=2"), 1))
}

func copied(n *node) { n.writeFile(metaFile(1), n.readFile(metaFile(0))) }

func withStrayLog(n *node) { n.t.must(fs.MkdirAll(n.Disk(), path.Join(dirs[1], metadata.LogDir))) }
