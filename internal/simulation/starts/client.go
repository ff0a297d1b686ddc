package starts

import (
	"bytes"
	"fmt"
	"path"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/internal/shared/client"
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
	until := time.Now().Add(2 * fetchTimeout)
	conn, err := client.Dialer{Host: n.t.client.Host}.Dial(n.addr(), until)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	conn.SetDeadline(until)
	response, err := conn.Ask(q)
	if err != nil {
		return nil, err
	}
	return response, kerr.ErrorForCode(int16(wire.FirstError(response)))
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
			fmt.Fprintf(&t.Log, "CLIENT: node %d: %v\n", leader.id, err)
		}
		return err == nil
	})
	return response
}

func alterSetting(number int, op kmsg.IncrementalAlterConfigOp) *kmsg.IncrementalAlterConfigsRequest {
	q := kmsg.NewPtrIncrementalAlterConfigsRequest()
	q.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: strconv.Itoa(number),
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: settingKey, Op: op, Value: new(settingValue(number))}},
	}}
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

// finalizedVersion returns the metadata.version that a node reports as finalized, or 0.
func (n *node) finalizedVersion() (version metadata.Version) {
	q := kmsg.NewPtrApiVersionsRequest()
	q.ClientSoftwareName, q.ClientSoftwareVersion = "tracegen", "1"
	n.t.await("ApiVersions is answered", func() bool {
		response, err := n.ask(q)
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
	q, update := kmsg.NewPtrUpdateFeaturesRequest(), kmsg.NewUpdateFeaturesRequestFeatureUpdate()
	update.Feature, update.MaxVersionLevel, update.UpgradeType = metadata.VersionFeature, int16(metadata.ClusterIDVersion), 1
	q.FeatureUpdates = append(q.FeatureUpdates, update)
	return q
}

func addVoterRequest(n *node) kmsg.Request {
	p, err := metaprops.Read(n.Disk(), dirs[0])
	n.t.must(err)
	q := kmsg.NewPtrAddRaftVoterRequest()
	q.VoterID, q.VoterDirectoryID = n.id, p.Directory
	q.Listeners = []kmsg.AddRaftVoterRequestListener{{Name: listenerName, Host: n.name, Port: port}}
	return q
}

func removeVoterRequest(n *node) kmsg.Request {
	p, err := metaprops.Read(n.Disk(), dirs[0])
	n.t.must(err)
	q := kmsg.NewPtrRemoveRaftVoterRequest()
	q.VoterID, q.VoterDirectoryID = n.id, p.Directory
	return q
}
