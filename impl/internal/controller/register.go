package controller

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/impl/brokers"
	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/kafka/records"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// invalidRegistration is Kafka's INVALID_REGISTRATION error code.
const invalidRegistration = 119

// lastProtocol is the highest number of a security protocol: PLAINTEXT, SSL,
// SASL_PLAINTEXT, SASL_SSL.
const lastProtocol = 3

// registerController handles ControllerRegistration by writing a RegisterControllerRecord
// (ClusterControlManager.registerController). Each Kafka controller sends it to the leader, and retries until the
// record appears in the log.
func registerController(m *image.Image, q *kmsg.ControllerRegistrationRequest, _ *brokers.Env) ([][]byte, *kmsg.ControllerRegistrationResponse) {
	resp := kmsg.NewPtrControllerRegistrationResponse()
	if m.Version() < metadata.RegistersControllers {
		resp.ErrorCode, resp.ErrorMessage = unsupportedVersion, new("The current MetadataVersion is too old to support controller registrations.")
		return nil, resp
	}
	for _, l := range q.Listeners {
		if l.SecurityProtocol < 0 || l.SecurityProtocol > lastProtocol || l.Name == "" || l.Host == "" || l.Port == 0 {
			resp.ErrorCode, resp.ErrorMessage = invalidRegistration, wire.ErrorMessage("Unknown security protocol, empty name or host, or port 0 in the listener "+l.Name)
			return nil, resp
		}
	}
	return [][]byte{image.Encode(controllerRecord(q), m.Version())}, resp
}

// notRegistered is Kafka's CONTROLLER_ID_NOT_REGISTERED error code.
const notRegistered = 136

// unregisterController handles UnregisterController (ClusterControlManager.unregisterController).
func (c *Controller) unregisterController(m *image.Image, q *kmsg.UnregisterControllerRequest, _ *brokers.Env) ([][]byte, *kmsg.UnregisterControllerResponse) {
	resp := kmsg.NewPtrUnregisterControllerResponse()
	var refused *refusal
	switch {
	case q.ControllerID == c.cfg.Node:
		refused = &refusal{invalidRequest, "Controller cannot unregister itself while it is active."}
	case slices.ContainsFunc(c.voters(), func(v node.Voter) bool { return int32(v.ID) == q.ControllerID }): // KAFKA-20865
		refused = &refusal{invalidRequest, fmt.Sprintf("Cannot unregister controller %d because it is part of the voter set.", q.ControllerID)}
	case m.Version() < metadata.UnregistersControllers:
		refused = &refusal{unsupportedVersion, "The current MetadataVersion is too old to support controller unregistration."}
	case m.Controllers[q.ControllerID] == nil:
		refused = &refusal{notRegistered, fmt.Sprintf("Controller ID %d is not currently registered.", q.ControllerID)}
	default:
		return [][]byte{image.Encode(&records.UnregisterControllerRecord{ControllerID: q.ControllerID}, m.Version())}, resp
	}
	resp.ErrorCode, resp.ErrorMessage = refused.fields()
	return nil, resp
}

// controllerRecord converts a request to a RegisterControllerRecord.
func controllerRecord(q *kmsg.ControllerRegistrationRequest) *records.RegisterControllerRecord {
	r := &records.RegisterControllerRecord{ControllerID: q.ControllerID, IncarnationID: q.IncarnationID}
	for _, l := range q.Listeners {
		r.EndPoints = append(r.EndPoints, records.ControllerEndpoint{Name: l.Name, Host: l.Host, Port: l.Port, SecurityProtocol: l.SecurityProtocol})
	}
	for _, f := range q.Features {
		r.Features = append(r.Features, records.ControllerFeature{Name: f.Name, MinSupportedVersion: f.MinSupportedVersion, MaxSupportedVersion: f.MaxSupportedVersion})
	}
	return r
}
