package controller

import (
	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/sasl"
	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/kafka/records"
)

var _ node.Located = (*Controller)(nil)

// Endpoint implements [node.Located], from the controllers' registrations.
func (c *Controller) Endpoint(id int32, listener string) (wire.Endpoint, bool) {
	e, ok := c.Endpoints(listener)[core.ReplicaID(id)]
	return e, ok
}

// Endpoints returns the addresses of the registered controllers on a listener, whether they vote or not.
func (c *Controller) Endpoints(listener string) map[core.ReplicaID]wire.Endpoint {
	c.mu.RLock()
	defer c.mu.RUnlock()
	all := map[core.ReplicaID]wire.Endpoint{}
	for id, r := range c.image.Controllers {
		for _, e := range r.EndPoints {
			if e.Name == listener {
				all[core.ReplicaID(id)] = wire.Endpoint{Host: e.Host, Port: e.Port}
			}
		}
	}
	return all
}

var scramMechanisms = map[string]int8{sasl.Scram256: 1, sasl.Scram512: 2}

// Credential returns a user's committed SCRAM credential. It is for [sasl.Server.Credentials].
func (c *Controller) Credential(mechanism, user string) (sasl.Credential, bool) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	r, ok := c.image.Replaced(&records.UserScramCredentialRecord{Name: user, Mechanism: scramMechanisms[mechanism]}).(*records.UserScramCredentialRecord)
	if !ok {
		return sasl.Credential{}, false
	}
	return sasl.Credential{Salt: r.Salt, StoredKey: r.StoredKey, ServerKey: r.ServerKey, Iterations: int(r.Iterations)}, true
}
