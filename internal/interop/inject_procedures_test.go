//go:build interop

package interop

// This file has the procedures of the manual that TestInject interrupts.

import (
	"fmt"
	"os/exec"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// procedureStep is a step of a procedure of the manual.
type procedureStep struct {
	name string
	take func()
	// stops is the node that the cluster needs, and that does not run after the step, or nil.
	stops *member
}

// followProcedure starts a cluster, and retires a broker or migrates to kraftd, in turns. It ends after a random step.
func (c *target) followProcedure(turn int) (*workload, injection) {
	var w *workload
	var steps []procedureStep
	if turn%2 == 0 {
		c.java = c.IntN(2) == 0
		c.startAs(1, 3, false)
		w = newWorkload(c)
		steps = w.retirement()
	} else {
		c.startAs(pick(c, 1, 3), 0, true)
		w = newWorkload(c)
		steps = w.migration()
	}
	truth := injection{Cluster: fmt.Sprintf("%s, Kafka's controllers %t", c.description, c.java), Kind: "procedure"}
	steps = steps[:1+c.IntN(len(steps))]
	for _, s := range steps {
		s.take()
	}
	last := steps[len(steps)-1]
	truth.Change = "up to: " + last.name
	if last.stops != nil {
		truth.Node, truth.Causes = last.stops.id, []string{"node-down"}
	}
	return w, truth
}

// retirement returns the steps that retire the last broker.
func (w *workload) retirement() []procedureStep {
	client := w.connect()
	w.Cleanup(client.Close)
	m := w.members[len(w.members)-1]
	return []procedureStep{
		{name: "move all replicas off a broker", take: func() {
			eventually(w.T, "the broker has no replicas", func() bool { return w.drain(kadm.NewClient(client), int32(m.id)) })
		}},
		{name: "stop the empty broker", take: func() {
			stop(w.T, m.process)
			w.members, w.brokers = w.members[:len(w.members)-1], w.brokers[:len(w.brokers)-1]
		}},
		{name: "unregister the stopped broker", take: func() {
			eventually(w.T, "the broker is unregistered", func() bool {
				response, err := (&kmsg.UnregisterBrokerRequest{BrokerID: int32(m.id)}).RequestWith(w.Context(), client)
				return err == nil && response.ErrorCode == 0
			})
		}},
	}
}

// drain reports whether a broker has no replicas. If it has some, drain asks to move them.
func (w *workload) drain(admin *kadm.Client, broker int32) (done bool) {
	m, err := admin.Metadata(w.Context())
	if err != nil {
		return false
	}
	isDrained := func(id int32) bool { return id == broker }
	others := slices.DeleteFunc(m.Brokers.NodeIDs(), isDrained)
	var moves kadm.AlterPartitionAssignmentsReq
	m.Topics.EachPartition(func(p kadm.PartitionDetail) {
		if slices.Contains(p.Replicas, broker) {
			moves.Assign(p.Topic, p.Partition, others[:min(len(p.Replicas), len(others))])
		}
	})
	if len(moves) > 0 {
		admin.AlterPartitionAssignments(w.Context(), moves) // the next call sees whether it has worked
	}
	return len(moves) == 0
}

// migration returns the steps of "Migrate combined nodes" in docs/brokers.md.
func (w *workload) migration() (steps []procedureStep) {
	old := slices.Clone(w.members)
	added := w.static(len(old) + 3)
	added = slices.DeleteFunc(added, func(m *member) bool { return m.id <= len(old) })
	w.members = slices.Clone(old)
	var addresses []string
	for _, m := range added {
		addresses = append(addresses, m.addr)
	}
	newServers, all := strings.Join(addresses, ","), strings.Join(slices.Concat(w.controllers, addresses), ",")
	for _, m := range added {
		steps = append(steps, procedureStep{name: fmt.Sprint("start kraftd ", m.id), take: func() {
			m.voters, m.settings["controller.quorum.bootstrap.servers"] = "", all
			m.settings["advertised.listeners"] = "CONTROLLER://" + m.addr
			w.format([]*member{m}, "-no-initial-controllers")
			w.java, w.members, w.controllers = false, append(w.members, m), append(w.controllers, m.addr)
			w.run(m)
		}}, procedureStep{name: fmt.Sprint("add voter ", m.id), take: func() {
			add := []string{"quorum", "add-controller", "-bootstrap-controller", all, "-command-config", m.config(w.T)}
			eventually(w.T, "the controller is added", func() bool { return exec.Command(kraftd, add...).Run() == nil })
		}})
	}
	for _, m := range old {
		steps = append(steps, procedureStep{name: fmt.Sprint("stop and remove voter ", m.id), stops: m, take: func() {
			stop(w.T, m.process)
			remove := []string{
				"quorum", "remove-controller", "-bootstrap-controller", all,
				"-controller-id", strconv.Itoa(m.id), "-controller-directory-id", m.directory(w.T),
			}
			eventually(w.T, "the controller is removed", func() bool { return exec.Command(kraftd, remove...).Run() == nil })
			w.controllers = slices.DeleteFunc(w.controllers, func(address string) bool { return address == m.addr })
		}}, procedureStep{name: fmt.Sprintf("start node %d as a broker", m.id), take: func() {
			m.settings["process.roles"], m.settings["controller.quorum.bootstrap.servers"] = "broker", newServers
			for _, key := range []string{"listeners", "advertised.listeners"} {
				m.settings[key], _, _ = strings.Cut(m.settings[key], ",CONTROLLER")
			}
			w.run(m)
			eventually(w.T, "the cluster works", func() bool { return w.check() == nil })
		}})
	}
	return steps
}
