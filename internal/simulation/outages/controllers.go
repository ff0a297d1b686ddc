package outages

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/kraftd"
	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/internal/shared/client"
	"github.com/quorate/quorate/internal/shared/cmdline"
	"github.com/quorate/quorate/internal/shared/host"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// controllers is the program kraftd, with a static quorum. Its one entrance is a computer near every controller.
type controllers struct {
	r      *run
	dialer client.Dialer
	writes atomic.Int64

	mu        sync.Mutex
	idle      map[*simhost.Process][]*client.Conn // guarded by mu
	elected   chan struct{}                       // closed and replaced when a node begins to lead; guarded by mu
	electedAt time.Time                           // when that last happened; guarded by mu
}

func newControllers(r *run) program {
	clients := r.newProcess(r.world.NewComputer("clients.test"))
	return &controllers{
		r: r, dialer: client.Dialer{Host: clients.Host},
		idle: map[*simhost.Process][]*client.Conn{}, elected: make(chan struct{}),
	}
}

func (k *controllers) serve(m *member, p *simhost.Process) {
	const file = "/node.properties"
	k.r.must(fs.WriteFile(m.Disk(), file, k.properties(m)))
	cmd := kraftd.StartCommand()
	cmd.SetContext(host.NewContext(context.Background(), p.Host))
	cmdline.Run(cmd, []string{"--config", file}, io.Discard, k)
	// Cobra keeps flags with completions in a global map, which would keep the nodes of all runs in memory.
	cmd.Flags().VisitAll(func(f *pflag.Flag) { f.Value = nil })
}

func (k *controllers) properties(m *member) []byte {
	var voters []string
	for _, v := range k.r.members {
		voters = append(voters, fmt.Sprintf("%d@%s", v.id, v.addr()))
	}
	text := fmt.Appendf(nil, `node.id=%d
process.roles=controller
controller.listener.names=CONTROLLER
listeners=CONTROLLER://%s
controller.quorum.voters=%s
log.dirs=%s
quorate.format=bootstrap
`, m.id, m.addr(), strings.Join(voters, ","), dataDir)
	t := k.r.timeouts
	for name, timeout := range map[string]time.Duration{"fetch": t.fetch, "request": t.request, "election": t.election} {
		if timeout > 0 {
			text = fmt.Appendf(text, "controller.quorum.%s.timeout.ms=%d\n", name, timeout.Milliseconds())
		}
	}
	return text
}

// Write takes a line of a node's log. The clients retry quickly only after an election, which saves most of their requests.
func (k *controllers) Write(line []byte) (int, error) {
	if bytes.Contains(line, []byte("is Leader")) {
		k.mu.Lock()
		close(k.elected)
		k.elected, k.electedAt = make(chan struct{}), time.Now()
		k.mu.Unlock()
	}
	return k.r.log.Write(line)
}

func (k *controllers) isReady(m *member) bool {
	since := time.Now().Add(-period / 2).UnixMilli()
	ctx, cancel := context.WithTimeout(k.r.ctx, period)
	defer cancel()
	response, err := k.ask(ctx, func() kmsg.Request {
		partitions := []kmsg.DescribeQuorumRequestTopicPartition{{}}
		return &kmsg.DescribeQuorumRequest{Topics: []kmsg.DescribeQuorumRequestTopic{{Topic: "__cluster_metadata", Partitions: partitions}}}
	})
	if err != nil {
		return false
	}
	for _, v := range response.(*kmsg.DescribeQuorumResponse).Topics[0].Partitions[0].CurrentVoters {
		if int(v.ReplicaID) == m.id {
			return v.LastCaughtUpTimestamp > since
		}
	}
	return false
}

func (k *controllers) entrances() int { return 1 }

func (k *controllers) call(ctx context.Context, _ int, of kind) error {
	_, err := k.ask(ctx, func() kmsg.Request { return k.request(of) })
	switch {
	case of != refusal:
		return err
	case errors.Is(err, kerr.UnknownTopicOrPartition):
		return nil
	}
	return fmt.Errorf("the deletion of a missing topic returns %v", err)
}

func (k *controllers) request(of kind) kmsg.Request {
	const resource, name, key = kmsg.ConfigResourceTypeClientMetrics, "subscription", "interval.ms"
	switch of {
	case write:
		value := strconv.FormatInt(1000+k.writes.Add(1), 10) // an unchanged value would need no record
		return &kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
			ResourceType: resource, ResourceName: name,
			Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: key, Value: &value}},
		}}}
	case read:
		return &kmsg.DescribeConfigsRequest{Resources: []kmsg.DescribeConfigsRequestResource{{
			ResourceType: resource, ResourceName: name, ConfigNames: []string{key},
		}}}
	}
	return &kmsg.DeleteTopicsRequest{
		Topics: []kmsg.DeleteTopicsRequestTopic{{Topic: new("missing")}}, TimeoutMillis: int32(deadline.Milliseconds()),
	}
}

// ask sends a request to every controller, and returns the first answer of a leader, with its error.
func (k *controllers) ask(ctx context.Context, request func() kmsg.Request) (kmsg.Response, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	answers := make(chan kmsg.Response, len(k.r.members))
	for _, m := range k.r.members {
		go k.insist(ctx, m, request(), answers)
	}
	select {
	case response := <-answers:
		return response, errorOf(response)
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func errorOf(response kmsg.Response) error {
	return kerr.ErrorForCode(int16(wire.FirstError(response)))
}

// insist repeats a request at one controller until that answers as the leader.
func (k *controllers) insist(ctx context.Context, m *member, q kmsg.Request, answers chan<- kmsg.Response) {
	for ctx.Err() == nil {
		k.mu.Lock()
		elected, sinceElection := k.elected, time.Since(k.electedAt)
		k.mu.Unlock()
		if response, err := k.send(m, q); err == nil && !asksForRetry(errorOf(response)) {
			answers <- response
			return
		}
		select {
		case <-elected:
		case <-time.After(min(time.Millisecond+sinceElection/8, time.Second)):
		case <-ctx.Done():
		}
	}
}

func asksForRetry(err error) bool {
	return errors.Is(err, kerr.NotController) || errors.Is(err, kerr.NotLeaderForPartition) || errors.Is(err, kerr.RequestTimedOut)
}

func (k *controllers) send(m *member, q kmsg.Request) (response kmsg.Response, err error) {
	p, until := m.process.Load(), time.Now().Add(deadline)
	conn := k.takeIdle(p)
	if conn == nil {
		conn, err = k.dialer.Dial(m.addr(), until)
		if err != nil {
			return nil, err
		}
	}
	conn.SetDeadline(until)
	response, err = conn.Ask(q)
	if err != nil {
		conn.Close()
		return nil, err
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	k.idle[p] = append(k.idle[p], conn)
	return response, nil
}

// takeIdle returns an open connection to a process, or nil.
func (k *controllers) takeIdle(p *simhost.Process) *client.Conn {
	k.mu.Lock()
	defer k.mu.Unlock()
	idle := k.idle[p]
	if len(idle) == 0 {
		return nil
	}
	k.idle[p] = idle[1:]
	return idle[0]
}
