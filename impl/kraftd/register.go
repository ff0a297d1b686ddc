package kraftd

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"strconv"
	"time"

	"github.com/quorate/quorate/impl/config"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Every node registers with the active controller, once per start. A broker sends BrokerRegistration with its
// current cluster id, and a controller sends ControllerRegistration (BrokerLifecycleManager,
// ControllerRegistrationManager).

// register retries until the registration is accepted. A broker gives up at the deadline.
func (d *discovery) register(ctx context.Context, deadline time.Time, voter bool) error {
	var incarnation [16]byte
	if _, err := rand.Read(incarnation[:]); err != nil {
		return err
	}
	wait := registerAgain
	for last := ""; ; {
		code, err := int16(0), errNoRecord
		if level := d.controllers.Version(); !d.o.file.Controller || level == 0 || level >= metadata.RegistersControllers {
			code, err = d.registers(ctx, d.registration(incarnation))
		}
		switch {
		case err == nil && code == 0:
			if !voter {
				d.o.registered(d.node.ClusterID())
			}
			d.log.Info("registered", "cluster", d.node.ClusterID())
			return nil
		case ctx.Err() != nil:
			return nil
		case errors.Is(err, node.ErrNotServed):
			d.log.Warn("is not registered", "error", err)
			return nil
		case err == nil && code == int16(wire.InconsistentClusterID):
			d.recordRejection()
			return fmt.Errorf("%w: this node is of cluster %q, and the active controller answers INCONSISTENT_CLUSTER_ID", ErrNotAdmitted, d.node.ClusterID())
		case err == nil:
			err = fmt.Errorf("the active controller returned error %d", code)
		}
		if last != err.Error() && !voter { // failures are normal for a voter until a leader is elected
			last = err.Error()
			d.log.Info("is not registered yet", "error", err)
		}
		select {
		case <-d.node.Done():
			return nil
		case <-time.After(wait):
		}
		if d.o.file.Broker && !time.Now().Before(deadline) {
			return fmt.Errorf("%w: not registered: %w", ErrNotAdmitted, err)
		}
		if voter {
			wait = min(2*wait, registerSeldom)
		}
	}
}

// These are the delay after a failed registration, and the limit of a voter's backoff.
const (
	registerAgain  = 100 * time.Millisecond
	registerSeldom = 5 * time.Second
)

var errNoRecord = errors.New("the metadata.version does not support controller registration")

func (d *discovery) registers(ctx context.Context, q kmsg.Request) (int16, error) {
	if d.controllers.Version() == 0 {
		return 0, errors.New("the metadata.version is not known yet")
	}
	if d.node.ClusterID() == "" {
		return 0, errors.New("the cluster id is not known yet")
	}
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second+d.o.file.Quorum.AppendLinger)
	defer cancel()
	r, err := d.node.AskLeader(ctx, q)
	switch r := r.(type) {
	case *kmsg.BrokerRegistrationResponse:
		return r.ErrorCode, err
	case *kmsg.ControllerRegistrationResponse:
		return r.ErrorCode, err
	}
	return 0, err
}

// registration returns the node's registration request.
func (d *discovery) registration(incarnation [16]byte) kmsg.Request {
	c := d.o.file
	features := map[string][2]int16{}
	for _, f := range d.controllers.Registered() {
		features[f.Name] = [2]int16{f.Min, f.Max}
	}
	features[metadata.KRaftVersionFeature] = [2]int16{0, wire.MaxKRaftVersion}
	if c.Controller {
		q := kmsg.NewPtrControllerRegistrationRequest()
		q.ControllerID, q.IncarnationID = c.NodeID, incarnation
		for _, l := range c.Advertised {
			host, port := d.endpoint(l)
			q.Listeners = append(q.Listeners, kmsg.ControllerRegistrationRequestListener{Name: l.Name, Host: host, Port: port, SecurityProtocol: l.Protocol.ID()})
		}
		for name, r := range features {
			q.Features = append(q.Features, kmsg.ControllerRegistrationRequestFeature{Name: name, MinSupportedVersion: r[0], MaxSupportedVersion: r[1]})
		}
		return q
	}
	q := kmsg.NewPtrBrokerRegistrationRequest()
	q.BrokerID, q.ClusterID, q.IncarnationID, q.PreviousBrokerEpoch = c.NodeID, d.node.ClusterID(), incarnation, -1
	for _, l := range c.Advertised {
		host, port := d.endpoint(l)
		q.Listeners = append(q.Listeners, kmsg.BrokerRegistrationRequestListener{Name: l.Name, Host: host, Port: port, SecurityProtocol: l.Protocol.ID()})
	}
	for name, r := range features {
		q.Features = append(q.Features, kmsg.BrokerRegistrationRequestFeature{Name: name, MinSupportedVersion: r[0], MaxSupportedVersion: r[1]})
	}
	for _, dir := range d.o.dirs {
		q.LogDirs = append(q.LogDirs, dir.Directory)
	}
	return q
}

// endpoint returns the advertised address of a listener.
func (d *discovery) endpoint(l config.Listener) (host string, port uint16) {
	host, p, _ := net.SplitHostPort(d.o.reached(l.Addr))                   // checked
	isSettled := l.Name == d.o.node.ListenerName && config.Reachable(host) // otherwise the node may know a better address
	if e, ok := d.node.Endpoint(d.o.node.ID, l.Name); ok && !isSettled {
		return e.Host, e.Port
	} else if p == "0" {
		_, p, _ = net.SplitHostPort(d.node.Addr().String())
	}
	n, _ := strconv.ParseUint(p, 10, 16)
	return host, uint16(n)
}
