package controllers

// This file has the requests by which the steps of a run ask the controllers and their metrics.

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/sasl"
	"github.com/quorate/quorate/internal/simulation/simcluster"
)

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
		response, err = k.Send(addr, q)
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
