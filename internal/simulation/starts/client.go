package starts

import (
	"bytes"
	"fmt"
	"path"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/internal/simulation/simcluster/controllers"
)

// The client's writes are numbered settings: one key, of the broker with that number. Each value can be found in a file.

const settingKey = "log.retention.ms"

func settingValue(number int) string { return fmt.Sprintf("7654321%05d", number) }

func settingRecord(number int) []byte {
	return metadata.ConfigRecord{
		ResourceType: int8(kmsg.ConfigResourceTypeBroker), ResourceName: strconv.Itoa(number),
		Name: settingKey, Value: new(settingValue(number)),
	}.Append(nil)
}

// ask sends a request to a node. The error includes the first one in the response.
func (n *node) ask(q kmsg.Request) (kmsg.Response, error) {
	defer n.t.driver.Disconnect(n.Node) // a node may close the connection after a refusal
	return n.t.driver.Send(n.Addr(), q)
}

// perform repeats a request at the leader until it succeeds.
func (t *Trial) perform(q kmsg.Request) (response kmsg.Response) {
	t.await(kmsg.NameForKey(q.Key())+" succeeds", func() bool {
		leader := t.leader()
		if leader == nil {
			return false
		}
		var err error
		response, err = leader.ask(q)
		if err != nil {
			t.Logf("node %d answers the client: %v", leader.id, err)
		}
		return err == nil
	})
	return response
}

func alterSetting(number int, op kmsg.IncrementalAlterConfigOp) *kmsg.IncrementalAlterConfigsRequest {
	q := controllers.SetConfig(kmsg.ConfigResourceTypeBroker, strconv.Itoa(number), settingKey, settingValue(number))
	q.Resources[0].Configs[0].Op = op
	return q
}

// withMoreSettings makes a request append more records than any script commits.
func withMoreSettings(q *kmsg.IncrementalAlterConfigsRequest) kmsg.Request {
	const first, count = 1000, 100
	for number := first; number < first+count; number++ {
		q.Resources = append(q.Resources, alterSetting(number, kmsg.IncrementalAlterConfigOpSet).Resources...)
	}
	return q
}

// write commits a new setting.
func (t *Trial) write() {
	const first = 100
	number := first + len(t.written)
	t.perform(alterSetting(number, kmsg.IncrementalAlterConfigOpSet))
	t.written = append(t.written, number)
}

func (n *node) hasSetting(number int) bool { return n.hasText(settingValue(number)) }

// hasText reports whether a node's log or its latest snapshot has a text.
func (n *node) hasText(text string) bool {
	names, checkpoints := n.files(".log"), n.files(".checkpoint")
	if len(checkpoints) > 0 {
		names = append(names, checkpoints[len(checkpoints)-1])
	}
	return slices.ContainsFunc(names, func(name string) bool {
		content, _ := fs.ReadFile(n.Disk(), path.Join(logDir, name)) // the node may just have deleted it
		return bytes.Contains(content, []byte(text))
	})
}

// converge ends the interruptions, and waits until some nodes have one cluster id and every acknowledged write.
func (t *Trial) converge(nodes ...*node) {
	t.disarm()
	t.write()
	t.awaitRegistered(nodes...)
	for _, n := range nodes {
		for _, number := range t.written {
			t.await(fmt.Sprintf("node %d has setting %d", n.id, number), func() bool { return n.hasSetting(number) })
		}
		id, first := storedIDs(n.Disk())[0], storedIDs(nodes[0].Disk())[0]
		t.require(id != "" && id == first, "node %d has the cluster id %q, and node %d has %q", n.id, id, nodes[0].id, first)
	}
}

func versionsRequest() kmsg.Request {
	q := kmsg.NewPtrApiVersionsRequest()
	q.ClientSoftwareName, q.ClientSoftwareVersion = "tracegen", "1"
	return q
}

// finalizedVersion returns the metadata.version that a node reports as finalized, or 0.
func (n *node) finalizedVersion() (version metadata.Version) {
	n.t.await("ApiVersions is answered", func() bool {
		response, err := n.ask(versionsRequest())
		if err != nil {
			return false
		}
		for _, f := range response.(*kmsg.ApiVersionsResponse).FinalizedFeatures {
			if f.Name == metadata.VersionFeature {
				version = metadata.Version(f.MaxVersionLevel)
			}
		}
		return true
	})
	return version
}

func upgradeRequest() kmsg.Request {
	return controllers.RaiseFeature(metadata.VersionFeature, int16(metadata.ClusterIDVersion), time.Minute)
}

// storedDirectoryID returns the id of the directory with the metadata log.
func (n *node) storedDirectoryID() metaprops.DirectoryID {
	p, err := metaprops.Read(n.Disk(), dirs[0])
	n.t.must(err)
	return p.Directory
}

func addVoterRequest(n *node) kmsg.Request {
	return controllers.AddVoter(n.Node, n.storedDirectoryID(), time.Minute)
}

func removeVoterRequest(n *node) kmsg.Request {
	return &kmsg.RemoveRaftVoterRequest{VoterID: n.id, VoterDirectoryID: n.storedDirectoryID()}
}
