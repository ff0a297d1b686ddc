package controllers

// This file draws the encryption, logins and access rules of a run.

import (
	"fmt"

	"github.com/quorate/quorate/impl/config"
	"github.com/quorate/quorate/internal/node/client"
	"github.com/quorate/quorate/internal/node/host"
	"github.com/quorate/quorate/internal/shared/tlstest"
	"github.com/quorate/quorate/internal/simulation/simcluster"
)

// drawSecurity adds the settings for encryption, logins and access rules. TLS is rare, since its handshakes cost more
// than the rest of a run.
func (k *Program) drawSecurity() {
	s, protocol := k.settings, "PLAINTEXT"
	isAmongFirstSeeds := k.c.Seed == 15 // so that the runs of make check have one
	switch {
	case k.random.OneIn(20), isAmongFirstSeeds:
		protocol = "SSL"
		authority := tlstest.NewAuthority(fatalReporter{k.c}, "authority")
		s["ssl.keystore.key"], s["ssl.keystore.certificate.chain"] = authority.Issue("node", "node.test")
		s["ssl.keystore.type"], s["ssl.truststore.type"], s["ssl.truststore.certificates"] = "PEM", "PEM", authority.PEM
		s["ssl.client.auth"], s["ssl.principal.mapping.rules"] = "required", "RULE:^.*CN=(node).*$/$1/"
		s["ssl.endpoint.identification.algorithm"] = ""
	case k.random.OneIn(5):
		protocol = "SASL_PLAINTEXT"
		s["sasl.enabled.mechanisms"], s["sasl.mechanism.controller.protocol"] = "PLAIN", "PLAIN"
		s["listener.name.controller.plain.sasl.jaas.config"] = "org.apache.kafka.common.security.plain.PlainLoginModule required " +
			`username="node" password="secret" user_node="secret";`
	}
	s["listener.security.protocol.map"] = ListenerName + ":" + protocol + ",ADMIN:PLAINTEXT,PLAINTEXT:PLAINTEXT"
	if k.random.OneIn(2) {
		s["authorizer.class.name"], s["super.users"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "User:ANONYMOUS;User:node"
		s["allow.everyone.if.no.acl.found"] = k.random.OneIn(2)
	}
	k.c.Logf("protocol %s, super users %v", protocol, s["super.users"])
}

// newDialer returns a client with a node's credentials, as with --command-config.
func (k *Program) newDialer(h *host.Host) (d client.Dialer) {
	file, err := config.Parse(configFile, k.properties(k.c.Nodes[0]).render())
	if err == nil {
		d, err = client.NewDialer(file.Client())
	}
	k.c.Must(err)
	d.Host = h
	return d
}

// fatalReporter implements [tlstest.TB].
type fatalReporter struct{ c *simcluster.Cluster }

func (fatalReporter) Helper() {}

func (f fatalReporter) Fatal(args ...any) { f.c.Must(fmt.Errorf("issue a certificate: %v", args)) }
