package kraftd

import (
	"net"

	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/internal/node/client"
	"github.com/quorate/quorate/internal/node/host"
)

// Reached returns the host:port at which others reach a listener. An empty host becomes the name of
// this machine (ListenerInfo.withWildcardHostnamesResolved).
func Reached(addr string) string { return reachedOn(host.OS, addr) }

func reachedOn(h *host.Host, addr string) string {
	name, port, err := net.SplitHostPort(addr)
	if err != nil || name != "" {
		return addr
	}
	return net.JoinHostPort(h.Name(), port)
}

// host returns the host on which the node runs.
func (o *options) host() *host.Host { return o.node.Host.OrOS() }

// reached is [Reached] on the node's host.
func (o *options) reached(addr string) string { return reachedOn(o.host(), addr) }

// dialerOf returns a client with the settings of a node's own connections.
func dialerOf(cfg *node.Config) client.Dialer {
	return client.Dialer{TLS: cfg.TLS, Login: cfg.Login, Host: cfg.Host}
}
