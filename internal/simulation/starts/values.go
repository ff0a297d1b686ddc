package starts

// This file checks the provisional client protocol, which replicates plain values.

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	impl "github.com/quorate/quorate/impl/node"
)

const clientPort = ":9095"

// plainValues runs three voters from flags alone, which replicate the values of the provisional client protocol. Each
// acknowledged value must keep its offset, through a change of the leader and a restart from a snapshot.
func plainValues(t *Trial) {
	voters := t.newQuorum()
	for _, n := range voters {
		n.flags = append(flagsOf(n, voters...), "--client="+n.Name+clientPort, "--snapshot-bytes=300", "--trace-calls",
			fmt.Sprint("--trace=", n.settings[traceKey]), fmt.Sprint("--trace-key-file=", n.settings[traceKeyFile]))
		n.start()
	}
	var acknowledged []impl.ClientValue
	appendSome := func() {
		for range 8 {
			value := fmt.Append(nil, "value ", len(acknowledged))
			response := t.askAnyClientPort(voters, impl.Request{Op: "append", Value: value})
			acknowledged = append(acknowledged, impl.ClientValue{Offset: response.Offset, Value: value})
			read := t.askAnyClientPort(voters, impl.Request{Op: "read"})
			t.require(read.End > response.Offset && string(read.Value) == string(value), "after %q, a read returns %+v", value, read)
		}
	}
	appendSome()
	former := t.leader()
	former.Process.Kill()
	former.stop()
	appendSome()
	former.start()
	for _, n := range voters {
		n.awaitValues(acknowledged)
		for _, wrong := range []string{`{"op":"erase"}`, `{"operation":"read"}`, strings.Repeat("x", 3<<20)} {
			response, err := n.askClientPort(wrong)
			t.require(err != nil || response.Error != "", "node %d accepts %.30s", n.id, wrong)
		}
	}
}

// awaitValues waits until the node has applied all of some values, and compares them with its own.
func (n *node) awaitValues(want []impl.ClientValue) {
	n.t.await("a node applies the values", func() bool {
		response, err := n.askClientPort(`{"op":"state"}`)
		return err == nil && response.State.Applied > want[len(want)-1].Offset
	})
	response, err := n.askClientPort(`{"op":"values"}`)
	n.t.must(err)
	for _, v := range want {
		isSame := func(own impl.ClientValue) bool { return own.Offset == v.Offset && string(own.Value) == string(v.Value) }
		n.t.require(slices.ContainsFunc(response.Values, isSame), "node %d lacks %q at offset %d", n.id, v.Value, v.Offset)
	}
}

// askAnyClientPort repeats a request at each node until one succeeds.
func (t *Trial) askAnyClientPort(nodes []*node, q impl.Request) (response impl.Response) {
	line, _ := json.Marshal(q) // strings and numbers cannot fail
	t.await(q.Op+" succeeds", func() bool {
		return slices.ContainsFunc(nodes, func(n *node) bool {
			var err error
			response, err = n.askClientPort(string(line))
			return err == nil && response.Error == ""
		})
	})
	return response
}

func (n *node) askClientPort(line string) (response impl.Response, err error) {
	p := n.t.Start(n.Computer)
	defer p.Kill()
	err = n.t.Call(0, func(ctx context.Context) error {
		conn, err := p.Host.Dial(ctx, "tcp", n.Name+clientPort)
		if err != nil {
			return err
		}
		conn.SetDeadline(time.Now().Add(patience))
		if _, err := fmt.Fprintln(conn, line); err != nil {
			return err
		}
		return json.NewDecoder(bufio.NewReader(conn)).Decode(&response)
	})
	return response, err
}
