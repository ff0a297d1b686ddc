package doctor

// This file checks that the nodes still accept new connections.

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"slices"
	"time"

	"github.com/quorate/quorate/impl/sasl"
	"github.com/quorate/quorate/impl/ssl"
	"github.com/quorate/quorate/internal/kafkalogs/diagnosis"
)

var _ = register(check{
	order: 35, name: "handshakes", statement: "each address that was tried accepts a new connection",
	run:    (*checker).handshakes,
	causes: []diagnosis.Cause{diagnosis.Certificate},
})

// handshakes checks the probe's new connections. Open ones outlive a certificate or a password, so a cluster that works
// may be one restart away from an outage.
func (c *checker) handshakes() {
	for _, n := range c.members() {
		if n.log != nil && n.log.Expiring.After(c.logs.To) && !n.answers {
			c.note("A certificate of node %d expires at %s UTC", n.id, n.log.Expiring.Format(time.DateTime))
		}
	}
	var unreached []string
	passed := 0
	for i := range c.live {
		l := &c.live[i]
		id := c.nodeAt(l.Address)
		switch {
		case !c.checkDates(id, l.Address, l.certificate):
		case l.handshake == nil:
			passed++
		case c.checkRefusal(id, l):
		case l.given:
			c.unknown("the handshake with "+l.Address+" failed", "an address of a running node in its place, or a -command-config that it accepts")
			c.current.Required = true
		default:
			unreached = append(unreached, l.Address)
		}
	}
	for _, l := range c.inspected {
		c.checkDates(l.node, l.address, l.certificate)
		if l.certificate == nil {
			unreached = append(unreached, l.address)
		}
	}
	if unreached != nil {
		c.unknown("not checked from here"+some(unreached), "the doctor to a machine that reaches them")
	}
	switch {
	case len(c.inspected) > 0:
		c.holds("%s, and the certificates of %s", count(passed, "handshake"), count(len(c.inspected), "other listener"))
	case passed > 0:
		c.holds("%s", count(passed, "handshake"))
	}
}

// nodeAt returns the id of the node with an address, or -1.
func (c *cluster) nodeAt(address string) int32 {
	for _, n := range c.members() {
		if slices.Contains(n.controllerAt, address) || slices.Contains(n.brokerAt, address) {
			return n.id
		}
	}
	return -1
}

func nodeOrAddress(id int32, address string) string {
	if id < 0 {
		return "the node at " + address
	}
	return fmt.Sprintf("node %d, at %s,", id, address)
}

// checkDates reports whether a certificate, which may be nil, is valid now. If not, it adds a finding.
func (c *checker) checkDates(id int32, address string, presented *x509.Certificate) (valid bool) {
	if presented == nil {
		return true
	}
	from, until := presented.NotBefore.UTC().Format(time.DateTime), presented.NotAfter.UTC().Format(time.DateTime)
	var state string
	switch now := time.Now(); {
	case now.After(presented.NotAfter):
		state = "expired at " + until
	case now.Before(presented.NotBefore):
		state = "is not valid before " + from
	case presented.NotAfter.Sub(now) < ssl.ExpiryNotice:
		c.note("The certificate of %s expires at %s UTC", address, until)
		return true
	default:
		return true
	}
	summary := fmt.Sprintf("%s has a certificate that %s UTC, so new connections to it fail", nodeOrAddress(id, address), state)
	text := fmt.Sprintf("%s is valid from %s to %s UTC", ssl.DistinguishedName(presented.RawSubject), from, until)
	c.failsBecause(diagnosis.Certificate, one(id), summary, evidence{File: address, Text: text}).Fill("HOST:PORT", address)
	return false
}

// checkRefusal adds a finding if the security of a node's own address differs from that of its peers, and reports whether
// it did. Unless another node of its kind accepts the same settings, those may be at fault.
func (c *checker) checkRefusal(id int32, l *Response) bool {
	accepts := func(other Response) bool { return other.handshake == nil && (other.broker == nil) == (l.broker == nil) }
	if id < 0 || c.restarting[id] || !slices.ContainsFunc(c.live, accepts) {
		return false
	}
	untrusted, _ := errors.AsType[*tls.CertificateVerificationError](l.handshake)
	alert, _ := errors.AsType[*net.OpError](l.handshake)
	cause, problem := diagnosis.Authentication, "refuses a certificate or a login that other nodes accept"
	switch {
	case untrusted != nil:
		cause, problem = diagnosis.Certificate, "has a certificate that fails where those of other nodes pass: "+untrusted.Err.Error()
	case errors.Is(l.handshake, sasl.ErrFailed), alert != nil && alert.Op == "remote error":
	default:
		return false
	}
	c.failsBecause(cause, one(id), nodeOrAddress(id, l.Address)+" "+problem, l.evidence()).Fill("HOST:PORT", l.Address)
	return true
}

// presentsValidCertificate reports whether the probe has completed a TLS handshake with a node.
func (c *cluster) presentsValidCertificate(id int32) bool {
	return slices.ContainsFunc(c.live, func(l Response) bool {
		return l.handshake == nil && l.certificate != nil && c.nodeAt(l.Address) == id
	})
}
