package node

import (
	"fmt"
	"slices"
	"strings"
)

// CheckAccess refuses a node whose listeners all look secured, although one of them would let strangers read and change
// the log, and the user has not chosen that. A node with a plain listener is exempt: it does not look secured, and a
// running quorum needs that listener while it moves to a secure one.
func (c *Config) CheckAccess() error {
	if listens := c.Listen != "" || c.Listener != nil; !listens || c.SuperUsers != nil {
		return nil
	}
	all := append([]Listener{{Name: c.ListenerName, TLS: c.TLS, SASL: c.SASL}}, c.Listeners...)
	if slices.ContainsFunc(all, func(l Listener) bool { return l.TLS == nil && l.SASL == nil }) {
		return nil
	}
	for _, l := range all {
		if err := l.checkAccess(); err != nil {
			return err
		}
	}
	return nil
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
