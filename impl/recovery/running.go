package recovery

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/quorate/quorate/impl/metadata"
)

// ErrRunning is returned if a plan would start a second quorum beside one that is running.
var ErrRunning = errors.New("the quorum is still running")

// Answer is the response of a node to [Options.Ask].
type Answer struct {
	// Running is set if a process accepts connections at the address, even if it then does not respond.
	Running bool
	// Cluster is the node's cluster id, or "" if it is unknown.
	Cluster string
	// Leads is set if the node is the leader. Epoch is then its epoch.
	Leads bool
	Epoch int32
	// Text describes the response, as a predicate of the address.
	Text string
}

// unknownNode is the owner of an address from [Options.Addresses].
const unknownNode = -1

// addresses returns the node at each address at which a controller may be running.
func (p *planner) addresses() map[string]int32 {
	all := map[string]int32{}
	add := func(addr string, id int32) {
		if host, _, err := net.SplitHostPort(addr); err == nil && host != "" && !net.ParseIP(host).IsUnspecified() {
			all[addr] = id
		}
	}
	for _, addr := range p.Addresses {
		add(addr, unknownNode)
	}
	for _, r := range p.replicas {
		// A static quorum's old addresses are only in the registrations, once the configuration lists the new voters.
		for id, c := range r.image.Controllers {
			for i, e := range c.EndPoints {
				if i == 0 || e.Name == p.listener() {
					add(net.JoinHostPort(e.Host, strconv.Itoa(int(e.Port))), id)
				}
			}
		}
		for _, v := range r.history.voters() {
			add(p.address(v), v.ID)
		}
	}
	for _, v := range slices.Concat(p.node.Voters, p.Voters) {
		add(v.Addr, int32(v.ID))
	}
	return all
}

// checkRunning looks for nodes that are running, and returns an error if one of them leads the old quorum or if they
// are a majority of its voters (refuses in spec/designs/recovery). Other running nodes get a warning.
func (p *planner) checkRunning() error {
	var evidence []string
	running, unnamed, leader := map[int32]bool{}, 0, false
	for _, r := range p.replicas[1:] {
		if dir := r.dataDir(); dir != "" && !p.isOwnKeptLog(r) && p.node.System().InUse(dir) {
			running[r.meta.NodeID], evidence = true, append(evidence, "a process has locked "+dir)
		}
	}
	locked := slices.Clone(evidence)
	nodes, old := p.addresses(), p.formerVoters()
	if p.Ask != nil {
		addrs := slices.Sorted(maps.Keys(nodes))
		answers := make([]Answer, len(addrs))
		var wg sync.WaitGroup
		for i, addr := range addrs {
			wg.Go(func() { answers[i] = p.Ask(addr) })
		}
		wg.Wait()
		for i, a := range answers {
			foreign := a.Cluster != "" && p.clusterID != "" && a.Cluster != p.clusterID
			recovered := p.Action == Adopt && (!a.Leads || a.Epoch >= p.chosen.history.end().epoch)
			if !a.Running || foreign || recovered {
				continue
			}
			running[nodes[addrs[i]]] = true
			if nodes[addrs[i]] == unknownNode {
				unnamed++
			}
			leader, evidence = leader || a.Leads, append(evidence, addrs[i]+" "+a.Text)
		}
	}
	voters := len(slices.DeleteFunc(slices.Clone(old), func(id int32) bool { return !running[id] }))
	switch rebuild := p.Action == Rebuild; {
	case leader || rebuild && len(old) > 0 && 2*max(voters, unnamed) > len(old):
		return fmt.Errorf("%w: %s. A recovery would start a second quorum, which stops this one and loses its latest changes. "+
			"If the quorum has a leader, it needs no recovery: start, repair or replace this node. Otherwise stop all controllers first", ErrRunning, strings.Join(evidence, "; "))
	case !rebuild:
		return nil
	case len(locked) > 0: // its copy may change, and then be ahead of the result
		return fmt.Errorf("%w: %s. Stop that node, or pass a copy of its directory", ErrRunning, strings.Join(locked, "; "))
	case len(evidence) > 0:
		p.Warnings = append(p.Warnings, "Some nodes are still running. Stop them before you start a recovered node: "+strings.Join(evidence, "; ")+".")
	}
	known := slices.Collect(maps.Values(nodes))
	unasked := slices.DeleteFunc(old, func(id int32) bool { return id == int32(p.node.ID) || slices.Contains(known, id) })
	if p.Ask != nil && len(unasked) > 0 {
		p.Warnings = append(p.Warnings, fmt.Sprintf("The copies do not have the addresses of the old voters %s. Check that they are stopped, or pass their addresses to -bootstrap-controller.", list(unasked)))
	}
	return nil
}

// isOwnKeptLog reports whether a copy is a log that was set aside in this node's directory. The lock there is the recovery's own.
func (p *planner) isOwnKeptLog(r *replica) bool {
	isSetAside := r.logDir == r.dir && path.Base(r.dir) != metadata.LogDir
	return isSetAside && r.meta.NodeID == p.own.meta.NodeID && r.meta.Directory == p.own.meta.Directory
}

// formerVoters returns the old voters or, if a static quorum's log does not record them, the registered controllers.
func (p *planner) formerVoters() []int32 {
	if p.oldVoters() == nil {
		return slices.Sorted(maps.Keys(p.chosen.image.Controllers))
	}
	return p.oldVoters()
}
