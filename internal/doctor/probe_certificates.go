package doctor

// This file reads the certificates of the TLS listeners, without logging in to them.

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"maps"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/impl/config"
)

// tlsListener is a listener that uses TLS, and to which the probe has not logged in.
type tlsListener struct {
	node    int32
	address string
	// certificate is nil if the listener was not reached.
	certificate *x509.Certificate
}

// refusedCertificate returns the certificate for which the probe ended a handshake, or nil.
func refusedCertificate(err error) *x509.Certificate {
	if invalid, ok := errors.AsType[x509.CertificateInvalidError](err); ok {
		return invalid.Cert // it may be that of an authority
	}
	if refused, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return refused.UnverifiedCertificates[0]
	}
	return nil
}

// inspectListeners reads the certificates of the other TLS listeners that the brokers advertise or connect to. The probe's
// credentials are not meant for those, so it sends none.
func (p *Probe) inspectListeners(ctx context.Context, asked []Response) (all []tlsListener) {
	owners := map[string]int32{}
	for _, r := range asked {
		if r.broker != nil && r.broker.settings != nil {
			r.broker.addTLSListeners(owners, r.Address, leaderOf(asked))
		}
	}
	for _, address := range slices.Sorted(maps.Keys(owners)) {
		known := slices.ContainsFunc(asked, func(r Response) bool { return r.Address == address && r.certificate != nil })
		if !known && len(all) < maxNodes {
			all = append(all, tlsListener{node: owners[address], address: address})
		}
	}
	inParallel(len(all), func(i int) { all[i].certificate = readCertificate(ctx, all[i].address, p.Timeout) })
	return all
}

// addTLSListeners adds the addresses that use TLS by the settings of the broker at an address. leader may be nil.
func (v *brokerView) addTLSListeners(owners map[string]int32, at string, leader *Response) {
	list := func(text string) []string { return strings.Split(strings.ReplaceAll(text, " ", ""), ",") }
	add := func(id int32, listener, address string) {
		listener = strings.ToUpper(listener)
		protocol := listener
		for _, entry := range list(strings.ToUpper(v.settings[protocolsKey])) {
			if mapped, found := strings.CutPrefix(entry, listener+":"); found {
				protocol = mapped
			}
		}
		host, _, _ := net.SplitHostPort(address)
		ofOtherMachine := isLoopback(address) && !isLoopback(at)
		if config.Protocol(protocol).UsesTLS() && config.Reachable(host) && !ofOtherMachine {
			owners[address] = id
		}
	}
	for _, entry := range list(cmp.Or(v.settings["advertised.listeners"], v.settings["listeners"])) {
		listener, address, _ := strings.Cut(entry, "://")
		add(v.id, listener, address)
	}
	voters := parseVoters(v.settings[votersKey])
	if leader != nil && len(leader.voters) > 0 {
		voters = leader.voters
	}
	for id, address := range voters {
		add(id, list(v.settings["controller.listener.names"])[0], address)
	}
}

// readCertificate returns the certificate that a listener presents, or nil. It does not verify it, and sends no request.
func readCertificate(ctx context.Context, address string, timeout time.Duration) (presented *x509.Certificate) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	dialer := tls.Dialer{Config: &tls.Config{InsecureSkipVerify: true, VerifyConnection: func(s tls.ConnectionState) error {
		presented = s.PeerCertificates[0]
		return nil
	}}}
	if conn, err := dialer.DialContext(ctx, "tcp", address); err == nil { // it fails if the listener wants a certificate
		conn.Close()
	}
	return presented
}
