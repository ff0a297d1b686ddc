package preflight

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/config"
	"github.com/quorate/quorate/impl/kraftd"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/sasl"
	"github.com/quorate/quorate/impl/ssl"
	"github.com/quorate/quorate/kafka/records"
)

// access checks that the controller's current clients would still be authorized.
func (c *checker) access(principals []string) {
	cfg := c.config
	if own := c.ownPrincipal(); own != "" {
		c.Checked = append(c.Checked, "this node's login: it connects as "+own)
		if cfg.SuperUsers != nil && !slices.Contains(cfg.SuperUsers, own) {
			c.block("super.users lacks %s, this controller's own principal, so kraftd would refuse it: add it on all controllers", own)
		}
	}
	for _, p := range principals {
		if cfg.SuperUsers != nil && !slices.Contains(cfg.SuperUsers, p) {
			c.block("super.users lacks %s, so kraftd would refuse it: add it on all controllers", p)
		}
	}
	if c.image == nil {
		return
	}
	switch hasACLs := c.image.Has(new(records.AccessControlEntryRecord)); {
	case cfg.Authorizer && principals == nil:
		c.directAccess()
	case cfg.Authorizer:
	case cfg.SuperUsers != nil && !c.onlyAnonymous():
		c.block("super.users is set without authorizer.class.name. Kafka then ignores it, but kraftd would refuse all other principals, even in requests that brokers forward: remove super.users, or add the authorizer")
	case hasACLs:
		c.block("the cluster has ACLs, but this controller has no authorizer, so kraftd would refuse requests that brokers forward: set authorizer.class.name and super.users as on the brokers")
	}
}

// onlyAnonymous reports whether all clients of the cluster are anonymous and anonymous access is allowed.
func (c *checker) onlyAnonymous() bool {
	for _, b := range c.image.Brokers {
		if slices.ContainsFunc(b.EndPoints, func(e records.BrokerEndpoint) bool { return e.SecurityProtocol != config.Plaintext.ID() }) {
			return false
		}
	}
	return len(c.config.Security) == 0 && slices.Contains(c.config.SuperUsers, node.Anonymous)
}

// directAccess reports principals that Kafka's ACLs admit as nodes. kraftd admits only super users to its listeners.
func (c *checker) directAccess() {
	const remedy = "kraftd admits only super.users to its listeners: add all controllers and brokers there, or name them with -principal to check the list"
	var granted []string
	ruled := false
	for a := range c.image.ACLs() {
		if kmsg.ACLResourceType(a.ResourceType) != kmsg.ACLResourceTypeCluster {
			continue
		}
		ruled = true
		op := kmsg.ACLOperation(a.Operation)
		if kmsg.ACLPermissionType(a.PermissionType) == kmsg.ACLPermissionTypeAllow && (op == kmsg.ACLOperationClusterAction || op == kmsg.ACLOperationAll) {
			granted = append(granted, a.Principal)
		}
	}
	users, complete := c.users()
	unlisted := func(all []string) string {
		all = slices.DeleteFunc(all, func(p string) bool {
			return slices.Contains(c.config.SuperUsers, p) || complete && !slices.Contains(users, p)
		})
		slices.Sort(all)
		return strings.Join(slices.Compact(all), ", ")
	}
	switch open := c.config.AllowWithoutACL && !ruled || slices.Contains(granted, "User:*"); {
	case open && !complete:
		c.block("Kafka admits any trusted certificate as a node (allow.everyone.if.no.acl.found, or an ACL for User:*), and the brokers' principals are unknown. %s", remedy)
	case open && unlisted(slices.Clone(users)) != "":
		c.block("Kafka admits %s as a node (allow.everyone.if.no.acl.found, or an ACL for User:*). %s", unlisted(slices.Clone(users)), remedy)
	case !open && unlisted(slices.Clone(granted)) != "":
		c.block("ACLs admit %s as a node. %s", unlisted(granted), remedy)
	default:
		c.differ("only super.users can use --bootstrap-controller; ACLs apply to requests through brokers")
	}
}

// users returns the principals that can authenticate on any listener. The result complete is false if client
// certificates can add other principals.
func (c *checker) users() (principals []string, complete bool) {
	complete = true
	for _, l := range c.config.Listeners {
		s := c.config.Security[l.Name]
		if s.SASL == nil {
			complete = complete && (!l.Protocol.UsesTLS() || s.SSL.ClientAuth == "none")
			if !l.Protocol.UsesTLS() || s.SSL.ClientAuth != "required" {
				principals = append(principals, node.Anonymous)
			}
			continue
		}
		for user := range maps.Keys(s.SASL.Passwords) {
			principals = append(principals, "User:"+user)
		}
		if slices.ContainsFunc(s.SASL.Mechanisms, func(m string) bool { return m != sasl.Plain }) {
			for r := range c.image.All() {
				if r, ok := r.(*records.UserScramCredentialRecord); ok {
					principals = append(principals, "User:"+r.Name)
				}
			}
		}
	}
	return principals, complete
}

// ownPrincipal tries the node's credentials on its own listener, and returns its principal. It returns ""
// if they fail.
func (c *checker) ownPrincipal() string {
	l := c.config.ControllerListener()
	security, principal := c.config.Security[l.Name], node.Anonymous
	if l.Protocol.UsesTLS() {
		keys, err := security.SSL.Load()
		if err != nil || keys.Certificate() == nil {
			return "" // already a blocker
		}
		host := c.ownHost()
		if err := selfHandshake(keys, host); err != nil {
			c.block("listener %s: kraftd's peers would not accept this node's certificate at %s: %v. Issue a new certificate, or correct the truststore", l.Name, host, err)
			return ""
		}
		c.Checked = append(c.Checked, fmt.Sprintf("a TLS handshake with this node's own keys at %s; its certificate expires on %s", host, keys.Certificate().NotAfter.Format(time.DateOnly)))
		if security.SSL.ClientAuth != "none" && security.SASL == nil {
			if principal, err = keys.Principal(keys.Certificate()); err != nil {
				c.block("%v, this node's own certificate: add a rule, or DEFAULT", err)
			}
		}
	}
	if login := c.config.Login; security.SASL != nil {
		if login.Username == "" {
			return "" // already a blocker
		}
		return "User:" + login.Username
	}
	return principal
}

// ownHost returns the host by which the other controllers reach this one.
func (c *checker) ownHost() string {
	addr := ""
	for _, l := range c.config.Advertised {
		if l.Name == c.config.ControllerListeners[0] {
			addr = l.Addr
		}
	}
	for _, v := range c.config.Voters {
		if v.ID == c.config.NodeID {
			addr = v.Addr
		}
	}
	host, _, _ := net.SplitHostPort(kraftd.Reached(addr))
	return host
}

// selfHandshake connects a client with the keys to a server with the same keys, in memory.
func selfHandshake(keys *ssl.TLS, host string) error {
	server, err := keys.Server()
	if err != nil {
		return err
	}
	// net.Pipe has no buffer, so both ends could block in a write. Copying between two pipes adds one.
	client, left := net.Pipe()
	right, accepted := net.Pipe()
	for _, pair := range [][2]net.Conn{{left, right}, {right, left}} {
		go func() {
			defer pair[0].Close()
			io.Copy(pair[0], pair[1])
		}()
	}
	done := make(chan error, 1)
	go func() {
		defer accepted.Close()
		accepted.SetDeadline(time.Now().Add(time.Minute))
		done <- tls.Server(accepted, server).Handshake()
	}()
	defer client.Close()
	client.SetDeadline(time.Now().Add(time.Minute))
	err = tls.Client(client, keys.Client(host)).Handshake()
	if errors.As(err, new(*tls.CertificateVerificationError)) {
		return err
	}
	go io.Copy(io.Discard, client)
	if serverErr := <-done; serverErr != nil {
		return serverErr
	}
	return err
}
