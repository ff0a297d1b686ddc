package controllers

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/sasl"
	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/internal/shared/client"
	"github.com/quorate/quorate/internal/simulation/simcluster"
)

// requestUnits limits a request.
const requestUnits = 2

// errNotSent marks the failure of a request that cannot have had an effect.
var errNotSent = errors.New("the request was not sent")

// send sends a request to an address. The error includes the first one in the response, as a *kerr.Error.
func (k *Program) send(addr string, q kmsg.Request) (kmsg.Response, error) {
	return k.sendWithin(requestUnits*k.c.Unit, addr, q)
}

func (k *Program) sendWithin(timeout time.Duration, addr string, q kmsg.Request) (response kmsg.Response, err error) {
	var conn *client.Conn
	if idle := k.idle[addr]; len(idle) > 0 {
		conn, k.idle[addr] = idle[len(idle)-1], idle[:len(idle)-1]
	}
	returned, topicsReturned := k.decisions.called(addr, q), k.recordTopics(q)
	var sent time.Time
	err = k.c.Call(0, func(context.Context) error {
		deadline := time.Now().Add(timeout)
		if conn == nil {
			conn, err = k.dialer.Dial(addr, deadline)
			if err != nil {
				return fmt.Errorf("%w: %s %w", errNotSent, addr, err)
			}
		}
		conn.SetDeadline(deadline)
		sent = time.Now()
		response, err = conn.Ask(q)
		if err != nil {
			conn.Close()
		}
		return err
	})
	returned(response, err)
	topicsReturned(response, err)
	if err != nil {
		for _, idle := range k.idle[addr] { // they have probably failed too
			idle.Close()
		}
		delete(k.idle, addr)
		return nil, err
	}
	k.idle[addr], k.responseTime = append(k.idle[addr], conn), time.Since(sent)
	return response, kerr.ErrorForCode(int16(wire.FirstError(response)))
}

func notLeader(err error) bool {
	return errors.Is(err, kerr.NotController) || errors.Is(err, kerr.NotLeaderForPartition)
}

// ask sends a request to the node that has led last, or else to each controller until one leads.
func (k *Program) ask(q kmsg.Request) (response kmsg.Response, err error) {
	candidates := slices.DeleteFunc(slices.Clone(k.c.Nodes), func(n *simcluster.Node) bool {
		return k.brokers[n] || !n.Running() || n.Shunned
	})
	k.random.Shuffle(len(candidates), func(i, j int) { candidates[i], candidates[j] = candidates[j], candidates[i] })
	if leader := k.c.Node(k.leader); leader != nil && !leader.Shunned && !k.random.OneIn(10) { // sometimes try a node that may be deposed
		candidates = append([]*simcluster.Node{leader}, candidates...)
	}
	err = errNotSent
	for _, n := range candidates {
		addr := n.Addr()
		if k.twoListeners && k.plain() && q.Key() != int16(kmsg.DescribeQuorum) && k.random.OneIn(4) {
			addr = n.Name + adminPort
		}
		response, err = k.send(addr, q)
		if response != nil && !notLeader(err) {
			k.leader = n.ID
		} else if k.leader == n.ID {
			k.leader = -1
		}
		if !notLeader(err) && !errors.Is(err, errNotSent) {
			break
		}
	}
	return response, err
}

// plain reports whether the quorum's listener has the same protocol as the second one.
func (k *Program) plain() bool { return k.dialer.TLS == nil && k.dialer.Login == sasl.Login{} }

// get returns a page of a node's metrics listener, or an error with its text.
func (k *Program) get(n *simcluster.Node, path string) (page string, err error) {
	addr := n.Name + httpPort
	err = k.c.Call(requestUnits, func(ctx context.Context) error {
		conn, err := k.dialer.Host.Dial(ctx, "tcp", addr)
		if err != nil {
			return err
		}
		defer conn.Close()
		deadline, _ := ctx.Deadline()
		conn.SetDeadline(deadline)
		fmt.Fprintf(conn, "GET %s HTTP/1.0\r\n\r\n", path)
		response, err := http.ReadResponse(bufio.NewReader(conn), nil)
		if err != nil {
			return err
		}
		body, err := io.ReadAll(response.Body)
		page = strings.TrimSpace(string(body))
		if response.StatusCode != http.StatusOK {
			return fmt.Errorf("%s: %s", path, page)
		}
		return err
	})
	return page, err
}
