package recovery

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/impl/config"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/kafka/records"
)

// rebuild continues the chosen log with a batch that opens a new epoch. That batch wins every
// election against the old logs, and sets the voters of a dynamic quorum.
func (p *planner) rebuild() error {
	h := p.chosen.history
	if h.end().end == 0 {
		return fmt.Errorf("%w: add the directories of other controllers, of brokers or of backups with -from", ErrNoRecords)
	}
	voters, err := p.newVoters()
	if err != nil {
		return err
	}
	ids := idsOf(voters)
	switch own := int32(p.node.ID); {
	case !slices.Contains(ids, own):
		return fmt.Errorf("node %d is not one of the new voters %s: recover one of those voters, and pass this directory with -from", own, list(ids))
	case own != ids[0]:
		// Separate recoveries could use one epoch for different logs (each-voter-decides in spec/designs/recovery).
		return fmt.Errorf("voters %s must all get the same log: recover node %d first, with this directory in -from; then, before starting that node, pass its directory to -from here", list(ids), ids[0])
	}
	epoch, err := p.newEpoch()
	if err != nil {
		return err
	}
	p.Action = Rebuild
	p.listLosses()
	p.contents.election, p.contents.voters = noVote(epoch), ids
	p.Changes = append(p.Changes, fmt.Sprintf("use the log of %s, %s", p.chosen.dir, h), fmt.Sprintf("open epoch %d", epoch))
	if h.voters() == nil {
		p.Changes = append(p.Changes, "set the static voters to "+list(ids))
	} else {
		p.contents.controls = []log.ControlRecord{log.KRaftVersionControl(1), log.KRaftVotersControl(voters)}
		for _, v := range voters {
			p.Changes = append(p.Changes, fmt.Sprintf("make node %d a voter, at %s with directory id %s", v.ID, p.address(v), metaprops.DirectoryID(v.Directory)))
		}
	}
	if err := p.drop(ids); err != nil {
		return err
	}
	p.advise(ids)
	return nil
}

func idsOf(voters []log.Voter) (ids []int32) {
	for _, v := range voters {
		ids = append(ids, v.ID)
	}
	slices.Sort(ids)
	return ids
}

func list(ids []int32) string {
	return strings.ReplaceAll(strings.Trim(fmt.Sprint(ids), "[]"), " ", ", ")
}

func (p *planner) listener() string { return cmp.Or(p.node.ListenerName, "CONTROLLER") }

func (p *planner) address(v log.Voter) string { return endpoint(v, p.node.ListenerName) }

// endpoint returns a voter's address on the quorum's listener, whose name may be empty for the default.
func endpoint(v log.Voter, listener string) string {
	for _, e := range v.Endpoints {
		if e.Name == cmp.Or(listener, "CONTROLLER") {
			return net.JoinHostPort(e.Host, strconv.Itoa(int(e.Port)))
		}
	}
	return ""
}

// staticVoters returns the configured voters, or nil if the chosen log has a voter set.
func (p *planner) staticVoters() (ids []int32) {
	if p.chosen.history.voters() == nil {
		ids = []int32{}
		for _, v := range p.node.Voters {
			ids = append(ids, int32(v.ID))
		}
	}
	slices.Sort(ids)
	return ids
}

// oldVoters returns the ids of the voters at the end of the chosen log, if it records them.
func (p *planner) oldVoters() []int32 { return p.chosen.history.voterIDs() }

// newVoters returns the requested voters, by id. For a static quorum only their ids are set.
func (p *planner) newVoters() (voters []log.Voter, err error) {
	old, requested := p.chosen.history.voters(), p.Voters
	if old == nil {
		return p.configuredVoters()
	}
	if len(requested) == 0 {
		return slices.SortedFunc(slices.Values(old), byID), p.checkMember()
	}
	var addresses []config.Voter
	for _, want := range requested {
		v, err := p.completeVoter(want, old)
		if err != nil {
			return nil, err
		}
		if slices.Contains(idsOf(voters), v.ID) {
			return nil, fmt.Errorf("voter %d is listed twice", v.ID)
		}
		voters, addresses = append(voters, v), append(addresses, config.Voter{ID: v.ID, Addr: p.address(v)})
	}
	return slices.SortedFunc(slices.Values(voters), byID), config.CheckAddresses(addresses)
}

func byID(a, b log.Voter) int { return cmp.Compare(a.ID, b.ID) }

func (p *planner) configuredVoters() (voters []log.Voter, err error) {
	for _, id := range p.staticVoters() {
		voters = append(voters, log.Voter{ID: id})
	}
	if len(voters) == 0 {
		return nil, fmt.Errorf("the quorum of %s is static: list its new voters in controller.quorum.voters", p.chosen.dir)
	}
	for _, want := range p.Voters {
		matches := func(v node.Voter) bool { return v.ID == want.ID && (want.Addr == "" || want.Addr == v.Addr) }
		if len(p.Voters) != len(voters) || !slices.ContainsFunc(p.node.Voters, matches) {
			return nil, fmt.Errorf("the quorum is static, and -voters differs from the configured voters %s: edit controller.quorum.voters first", list(idsOf(voters)))
		}
	}
	return voters, nil
}

func (p *planner) ownDirectory() [16]byte {
	return cmp.Or([16]byte(p.node.Directory), [16]byte(p.own.meta.Directory))
}

// completeVoter fills in the fields of a dynamic voter that the operator omitted.
func (p *planner) completeVoter(want node.Voter, old []log.Voter) (log.Voter, error) {
	v := log.Voter{ID: int32(want.ID), MaxVersion: 1}
	if i := slices.IndexFunc(old, func(o log.Voter) bool { return o.ID == v.ID }); i >= 0 {
		v = old[i]
	}
	for _, r := range p.replicas {
		if r.meta.NodeID == v.ID && r.meta.Directory != (metaprops.DirectoryID{}) {
			v.Directory = r.meta.Directory
			break
		}
	}
	v.Directory = cmp.Or([16]byte(want.Directory), v.Directory)
	if want.ID == p.node.ID {
		want.Addr = cmp.Or(want.Addr, p.node.Advertised)
		if own := p.ownDirectory(); own != [16]byte{} && [16]byte(want.Directory) == [16]byte{} {
			v.Directory = own
		} else if v.Directory != own {
			return v, fmt.Errorf("voter %d: this directory has the id %q, not %q", v.ID, metaprops.DirectoryID(own), metaprops.DirectoryID(v.Directory))
		}
	}
	if want.Addr != "" {
		host, port := want.HostPort()
		if host == "" {
			return v, fmt.Errorf("voter %d: address %q is not HOST:PORT", v.ID, want.Addr)
		}
		others := slices.DeleteFunc(slices.Clone(v.Endpoints), func(e log.VoterEndpoint) bool { return e.Name == p.listener() })
		v.Endpoints = append([]log.VoterEndpoint{{Name: p.listener(), Host: host, Port: uint16(port)}}, others...)
	}
	if p.address(v) == "" || v.Directory == [16]byte{} {
		return v, fmt.Errorf("voter %d: its address or directory id is unknown: write it as %[1]d@HOST:PORT:DIRECTORY_ID", v.ID)
	}
	return v, nil
}

// checkMember returns an error unless this node, with its directory, votes in the chosen log.
func (p *planner) checkMember() error {
	id := int32(p.node.ID)
	voters := p.chosen.history.voters()
	if ids := p.oldVoters(); !slices.Contains(ids, id) {
		return fmt.Errorf("node %d is not one of the voters %s in %s: follow the steps that the recovery of the first voter printed for it", id, list(ids), p.chosen.dir)
	} else if voters == nil && !slices.Equal(ids, p.staticVoters()) {
		return fmt.Errorf("%s has the static voters %s: set controller.quorum.voters to them", p.chosen.dir, list(ids))
	}
	for _, v := range voters {
		if v.ID == id && v.Directory != p.ownDirectory() {
			return fmt.Errorf("voter %d has the directory id %s in %s, but this directory has %s: recover the first voter with this node as %[1]d@HOST:PORT:%[4]s in -voters",
				id, metaprops.DirectoryID(v.Directory), p.chosen.dir, metaprops.DirectoryID(p.ownDirectory()))
		}
	}
	return nil
}

// satisfied reports whether the chosen log already has the requested voters and registrations.
func (p *planner) satisfied() bool {
	h, m := p.chosen.history, p.chosen.image
	if slices.ContainsFunc(p.DropControllers, func(id int32) bool { return m.Controllers[id] != nil }) ||
		slices.ContainsFunc(p.DropBrokers, func(id int32) bool { return m.Brokers[id] != nil }) {
		return false
	}
	if len(p.Voters) == 0 {
		return true
	}
	voters, err := p.newVoters()
	return err == nil && slices.Equal(idsOf(voters), p.oldVoters()) && !slices.ContainsFunc(h.voters(), func(old log.Voter) bool {
		v := voters[slices.Index(idsOf(voters), old.ID)]
		return v.Directory != old.Directory || p.address(v) != p.address(old)
	})
}

// drop removes registrations by writing records, or by writing a snapshot if the metadata.version has no suitable
// record.
func (p *planner) drop(voters []int32) error {
	if len(p.DropControllers)+len(p.DropBrokers) == 0 {
		return nil
	}
	h := p.chosen.history
	state, err := h.replay(h.end().end)
	if err != nil {
		return fmt.Errorf("%s has no registrations to drop: %w", p.chosen.dir, err)
	}
	m := state.Image()
	var values [][]byte
	if state.InTransaction() {
		values = append(values, metadata.AppendAbortTransaction(nil, "recovery"))
	}
	for _, id := range slices.Compact(slices.Sorted(slices.Values(p.DropBrokers))) {
		switch b := m.Brokers[id]; {
		case b == nil:
			return fmt.Errorf("broker %d is not registered; the registered brokers are [%s]", id, list(slices.Sorted(maps.Keys(m.Brokers))))
		case !b.Fenced:
			return fmt.Errorf("broker %d is not fenced, and may lead partitions: recover without -drop-broker, start the quorum, and run kafka-cluster unregister", id)
		default:
			values = append(values, records.Append(nil, &records.UnregisterBrokerRecord{BrokerID: id, BrokerEpoch: b.BrokerEpoch}, 0))
			p.Changes = append(p.Changes, fmt.Sprintf("drop the registration of broker %d", id))
		}
	}
	for _, id := range slices.Compact(slices.Sorted(slices.Values(p.DropControllers))) {
		switch {
		case m.Controllers[id] == nil:
			return fmt.Errorf("controller %d is not registered; the registered controllers are [%s]", id, list(slices.Sorted(maps.Keys(m.Controllers))))
		case slices.Contains(voters, id):
			return fmt.Errorf("controller %d is a voter: name the remaining voters with -voters", id)
		default:
			values = append(values, records.Append(nil, &records.UnregisterControllerRecord{ControllerID: id}, 0))
			p.Changes = append(p.Changes, fmt.Sprintf("drop the registration of controller %d", id))
		}
	}
	if len(p.DropControllers) == 0 || m.Version() >= metadata.UnregistersControllers {
		p.contents.values = values
		return nil
	}
	for _, value := range values {
		if err := state.Apply(node.Batch{Records: []node.Record{{Value: value}}}); err != nil {
			return err
		}
	}
	if p.contents.snapshot, err = state.Snapshot(); err != nil {
		return fmt.Errorf("%s has records from a newer Kafka, which a new snapshot would lose: use a newer kraftd", p.chosen.dir)
	}
	p.Changes = append(p.Changes, fmt.Sprintf("replace the log with a snapshot, which every other node will load, because %s %s has no record type that unregisters a controller",
		metadata.VersionFeature, m.Version()))
	return nil
}

// ErrNoRecords means that all directories that were given to a recovery are empty.
var ErrNoRecords = errors.New("no copy has a record to continue from")
