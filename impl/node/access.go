package node

import (
	"fmt"
	"net"
	"slices"
	"strings"

	"github.com/quorate/quorate/impl/config"
)

// CheckAccess refuses a listener that looks secured, but would let strangers read and change the log, unless the user has chosen
// that. It accepts one beside a plain listener that the same strangers can reach: such a node does not look secured, and a running
// quorum needs both listeners while it moves to the secure one.
func (c *Config) CheckAccess() error {
	first := Listener{Name: c.ListenerName, Listen: c.Listen, TLS: c.TLS, SASL: c.SASL}
	if c.Listener != nil {
		first.Listen = c.Listener.Addr().String()
	}
	if first.Listen == "" || c.SuperUsers != nil {
		return nil
	}
	all := append([]Listener{first}, c.Listeners...)
	for _, l := range all {
		isOpenAnyway := slices.ContainsFunc(all, func(other Listener) bool {
			isPlain := other.TLS == nil && other.SASL == nil
			return isPlain && (l.isLocal() || !other.isLocal())
		})
		if isOpenAnyway {
			continue
		}
		if err := l.checkAccess(); err != nil {
			return err
		}
	}
	return nil
}

// isLocal reports whether only this machine can reach the listener.
func (l Listener) isLocal() bool {
	host, _, _ := net.SplitHostPort(l.Listen) // a malformed address is refused later
	return config.Loopback(host)
}

// checkAccess checks a secured listener of a node without super users.
func (l Listener) checkAccess() error {
	name := strings.TrimSpace("listener " + l.Name)
	if l.SASL == nil {
		return l.TLS.CheckClientAuth("the " + name)
	}
	// The users of PLAIN are listed for this listener. Those of SCRAM are the whole cluster's, including every application.
	if slices.ContainsFunc(l.SASL.Mechanisms, func(m string) bool { return strings.HasPrefix(m, "SCRAM-") }) {
		return fmt.Errorf("the %s would let every SCRAM user of the cluster read and change the log: remove that mechanism, "+
			"or set super.users, authorizer.class.name and allow.everyone.if.no.acl.found (docs/security.md#sasl)", name)
	}
	return nil
}
