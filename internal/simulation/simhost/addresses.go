package simhost

// This file hands out the addresses of computers: always new ones, or reused ones as in a container network.

import (
	"net/netip"
	"time"
)

// ReuseAddresses makes the network hand out the address that was given up last, as the pools of container networks do. An
// outdated answer of a name server then leads to another computer, instead of to none. This applies to [Computer.Move] and
// [World.NewComputerInPool].
func (w *World) ReuseAddresses() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.reusesAddresses = true
}

// pooledAddress returns an address that no computer has now.
func (w *World) pooledAddress() netip.Addr {
	if last := len(w.freeAddresses) - 1; last >= 0 {
		ip := w.freeAddresses[last]
		w.freeAddresses = w.freeAddresses[:last]
		return ip
	}
	return w.unusedAddress()
}

// unusedAddress returns an address that no computer has ever had.
func (w *World) unusedAddress() netip.Addr {
	w.lastIP = w.lastIP.Next()
	return w.lastIP
}

// freeAddress makes the computer's address silent, until another computer gets it.
func (c *Computer) freeAddress() {
	w := c.w
	if w.computers[c.ip] != c {
		return
	}
	delete(w.computers, c.ip)
	if w.reusesAddresses {
		w.freeAddresses = append(w.freeAddresses, c.ip)
	}
}

// Move gives the computer another IP address, and a name that may be its old one. The name resolves to the new address only
// after a delay, as with a cache.
func (c *Computer) Move(name string, delay time.Duration) {
	c.w.mu.Lock()
	defer c.w.mu.Unlock()
	c.moveTo(name, c.w.pooledAddress(), delay)
}

// moveTo is [Computer.Move] to a given address, with the lock held.
func (c *Computer) moveTo(name string, ip netip.Addr, delay time.Duration) {
	w := c.w
	c.freeAddress()
	c.name, c.ip = name, ip
	w.computers[ip] = c
	w.moves++
	move := w.moves
	if delay == 0 {
		w.publish(name, ip, move)
		return
	}
	time.AfterFunc(delay, func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.publish(name, ip, move)
	})
}

// publish lets a name resolve to an address, unless a later move has overtaken this one.
func (w *World) publish(name string, ip netip.Addr, move int) {
	if move > w.publishedMoves[name] {
		w.names[name] = ip
		w.publishedMoves[name] = move
	}
}

// Remove takes a computer without processes off the network for good.
func (c *Computer) Remove() {
	c.w.mu.Lock()
	defer c.w.mu.Unlock()
	c.freeAddress()
}
