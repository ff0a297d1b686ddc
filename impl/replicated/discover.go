package replicated

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/internal/shared/host"
)

// A node with a new directory finds its cluster with an empty call to the addresses in Config.Join. It cannot tell
// a new cluster from the loss of its disk, so with Bootstrap it creates one only if every listed node answers that
// it is empty too. A node that is down might hold the cluster.

// clusterInfo is a member's response to an empty call.
type clusterInfo struct {
	ID     string
	Voters []Member
	// Stale is set if the leader has not confirmed the voters.
	Stale bool
}

// emptyInfo is the response of a node that has no cluster yet. emptyPrefix precedes it.
type emptyInfo struct {
	ID   int
	Join []string // sorted
}

const emptyPrefix = "empty "

// confirmTimeout is how long a member waits for the leader before it answers with voters that may be stale.
const confirmTimeout = time.Second

// describeCluster answers an empty call.
func (n *Node) describeCluster(ctx context.Context) []byte {
	ctx, cancel := context.WithTimeout(ctx, min(confirmTimeout, n.requestTimeout()))
	defer cancel()
	stale := n.awaitLog(ctx) != nil
	about, _ := json.Marshal(clusterInfo{n.cfg.ClusterID, n.Status().Voters, stale}) // strings and numbers cannot fail
	return about
}

// answer is the outcome of an empty call. One field is set.
type answer struct {
	cluster *clusterInfo
	empty   *emptyInfo
	err     error
}

func ask(ctx context.Context, cfg *node.Config, addr string) (a answer) {
	response, err := node.Call(ctx, *cfg, addr, nil)
	if text, empty := bytes.CutPrefix(response, []byte(emptyPrefix)); empty {
		a.empty = new(emptyInfo)
		err = json.Unmarshal(text, a.empty)
	} else if err == nil {
		a.cluster = new(clusterInfo)
		if err = json.Unmarshal(text, a.cluster); err == nil && a.cluster.ID == "" {
			err = errors.New("the response names no cluster")
		}
	}
	if err != nil {
		return answer{err: err}
	}
	return a
}

// survey asks the other nodes in Config.Join at once. It stops when a member has answered with confirmed voters.
func (c *Config) survey(ctx context.Context, cfg *node.Config, others []string) []answer {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	answers := make([]answer, len(others))
	var asking sync.WaitGroup
	for i, addr := range others {
		asking.Go(func() {
			if answers[i] = ask(ctx, cfg, addr); answers[i].cluster != nil && !answers[i].cluster.Stale {
				cancel()
			}
		})
	}
	asking.Wait()
	return answers
}

func (c *Config) sortedJoin() []string { return slices.Compact(slices.Sorted(slices.Values(c.Join))) }

// findCluster returns the id of the cluster to join, or "" if this node must create the cluster.
func (c *Config) findCluster(ctx context.Context, cfg *node.Config) (string, error) {
	others := slices.DeleteFunc(c.sortedJoin(), func(addr string) bool { return addr == c.Addr })
	if len(others) == 0 && !c.Bootstrap {
		return "", errors.New("Config.Join has only this node's address: list other members")
	}
	var waitsFor error
	for {
		answers := c.survey(ctx, cfg, others)
		if ctx.Err() == nil || waitsFor == nil {
			id, wait, err := c.decide(others, answers)
			if waitsFor = wait; wait == nil {
				return id, err
			}
		}
		select {
		case <-time.After(maxBackoff):
		case <-ctx.Done():
			return "", errors.Join(waitsFor, ctx.Err())
		}
	}
}

// IDTakenError means that a new node cannot join, because a voter has its id.
type IDTakenError struct{ Voter Member }

func (e *IDTakenError) Error() string {
	return fmt.Sprintf("id %d belongs to the voter at %s: choose another id, or Remove that voter if it has lost its disk", e.Voter.ID, e.Voter.Addr)
}

// decide evaluates a survey. If wait is not nil, it is the reason to ask again.
func (c *Config) decide(others []string, answers []answer) (cluster string, wait, err error) {
	var member *clusterInfo
	for _, a := range answers {
		if a.cluster != nil && (member == nil || member.Stale) {
			member = a.cluster
		}
	}
	if member != nil {
		at := slices.IndexFunc(member.Voters, func(m Member) bool { return m.ID == c.ID })
		if at < 0 {
			return member.ID, nil, nil
		}
		err = &IDTakenError{Voter: member.Voters[at]}
		if member.Stale {
			return "", err, nil
		}
		return "", nil, err
	}
	var failures []error
	first := c.ID
	for i, a := range answers {
		switch {
		case a.err != nil:
			failures = append(failures, fmt.Errorf("%s: %w", others[i], a.err))
		case !c.Bootstrap:
			failures = append(failures, fmt.Errorf("%s has no cluster yet", others[i]))
		case a.empty.ID == c.ID:
			return "", nil, fmt.Errorf("the node at %s also has id %d: give each node its own id, and list each node once in Config.Join", others[i], c.ID)
		case !slices.Equal(a.empty.Join, c.sortedJoin()):
			return "", nil, fmt.Errorf("the node at %s has Config.Join %q: with Config.Bootstrap, all nodes need the same list", others[i], a.empty.Join)
		default:
			first = min(first, a.empty.ID)
		}
	}
	switch {
	case !c.Bootstrap:
		return "", fmt.Errorf("no member in Config.Join responds: %w", errors.Join(failures...)), nil
	case failures != nil:
		return "", fmt.Errorf("a cluster is created only when all nodes in Config.Join run, because one may hold an existing cluster: %w", errors.Join(failures...)), nil
	case first != c.ID:
		return "", fmt.Errorf("node %d has not created the cluster yet", first), nil
	}
	return "", nil, nil
}

// answerEmpty answers empty calls on the listener until stop is called. It runs a node in memory, so that the
// listener has its encryption and access rules. That node has a cluster id of its own, and refuses all other requests.
func (c *Config) answerEmpty(cfg *node.Config) (stop func(), err error) {
	listener, ok := cfg.Listener.(host.Listener)
	if !ok {
		return nil, errors.New("Config.Bootstrap with Config.Join needs a listener that has SetDeadline")
	}
	about, _ := json.Marshal(emptyInfo{c.ID, c.sortedJoin()}) // strings and numbers cannot fail
	n, err := node.Start(node.Config{
		ID: cfg.ID, Directory: core.DirectoryID(metaprops.NewDirectoryID()), ClusterID: metaprops.NewDirectoryID().String(), FS: fs.NewDouble(), Dir: "empty",
		Listener: borrowedListener{listener}, ListenerName: cfg.ListenerName, Advertised: c.Addr, Bootstrap: []string{c.Addr},
		TLS: cfg.TLS, SASL: cfg.SASL, SuperUsers: cfg.SuperUsers, Logger: slog.New(slog.DiscardHandler),
		Dial: func(context.Context, string, string) (net.Conn, error) { return nil, errors.ErrUnsupported },
		OnCall: func(_ context.Context, call []byte) []byte {
			if len(call) > 0 {
				return nil
			}
			return append([]byte(emptyPrefix), about...)
		},
	})
	if err != nil {
		return nil, err
	}
	return func() {
		n.Kill()
		listener.SetDeadline(time.Time{})
	}, nil
}

// borrowedListener is a listener whose Close only interrupts Accept.
type borrowedListener struct{ host.Listener }

func (l borrowedListener) Close() error { return l.SetDeadline(time.Unix(1, 0)) }
