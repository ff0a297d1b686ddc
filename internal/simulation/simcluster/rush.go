package simcluster

// The clients of a run are mostly idle, and so are its disks. In a rush, many work without a pause. Reads then overlap, calls
// queue up, and a power failure meets pending flushes.

// rushClients is the number of clients in a rush, and rushOperations the number of operations of each.
const rushClients, rushOperations = 16, 6

// Rush returns the action. operate performs an operation of a client, which is numbered from 0, mostly at the given node.
func (c *Cluster) Rush(operate func(r Random, n *Node, client int)) Action {
	return Action{Name: "rush", EveryRun: true, Do: func(r Random, n *Node) {
		for client := range rushClients {
			own := r.Fork()
			c.Go(func() {
				for range rushOperations {
					c.Sleep(own.UpTo(c.Hardware.Latency))
					operate(own, n, client)
				}
			})
		}
		victims := Pick(r, []*Node{n}, []*Node{n}, c.Nodes, nil)
		commit := c.Hardware.Flush + 2*c.Hardware.Latency
		c.Disturb(rushClients * rushOperations * commit)
		c.Go(func() {
			c.Sleep(r.UpTo(rushOperations * commit))
			if c.Calm() {
				return
			}
			for _, victim := range victims {
				victim.Computer.PowerOff(c.Outage(r) / 4)
			}
		})
	}}
}
