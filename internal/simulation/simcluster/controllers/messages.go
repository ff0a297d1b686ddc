package controllers

import (
	"errors"
	"math"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/internal/simulation/simcluster"
)

// This file builds the requests that several schedules send.

// A register is the interval of a client metrics subscription. Unlike other configurations, a controller lets clients read it.
const (
	registerKey = "interval.ms"
	lowestValue = 100
)

// SetConfig returns a request that sets one configuration.
func SetConfig(kind kmsg.ConfigResourceType, resource, key, value string) *kmsg.IncrementalAlterConfigsRequest {
	return &kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kind, ResourceName: resource,
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: key, Value: &value}},
	}}}
}

// WriteRegister returns a request that gives a register a value, which must be a number from 100 on.
func WriteRegister(name, value string) kmsg.Request {
	return SetConfig(kmsg.ConfigResourceTypeClientMetrics, name, registerKey, value)
}

// ReadRegisters returns a request for [RegisterValues].
func ReadRegisters(names ...string) kmsg.Request {
	q := new(kmsg.DescribeConfigsRequest)
	for _, name := range names {
		q.Resources = append(q.Resources, kmsg.DescribeConfigsRequestResource{
			ResourceType: kmsg.ConfigResourceTypeClientMetrics, ResourceName: name, ConfigNames: []string{registerKey},
		})
	}
	return q
}

// RegisterValues returns the registers of a response that were written, by name.
func RegisterValues(response kmsg.Response) map[string]string {
	values := map[string]string{}
	for _, register := range response.(*kmsg.DescribeConfigsResponse).Resources {
		for _, c := range register.Configs {
			if c.Source != kmsg.ConfigSourceDefaultConfig {
				values[register.ResourceName] = *c.Value
			}
		}
	}
	return values
}

// RaiseFeature returns a request that upgrades a feature.
func RaiseFeature(feature string, level int16, timeout time.Duration) *kmsg.UpdateFeaturesRequest {
	return &kmsg.UpdateFeaturesRequest{
		TimeoutMillis:  int32(timeout.Milliseconds()),
		FeatureUpdates: []kmsg.UpdateFeaturesRequestFeatureUpdate{{Feature: feature, MaxVersionLevel: level, UpgradeType: 1}},
	}
}

// AddVoter returns the request of kraftd quorum add-controller, without a cluster id.
func AddVoter(n *simcluster.Node, directory [16]byte, timeout time.Duration) *kmsg.AddRaftVoterRequest {
	return &kmsg.AddRaftVoterRequest{
		TimeoutMillis: int32(timeout.Milliseconds()), AckWhenCommitted: true, VoterID: int32(n.ID), VoterDirectoryID: directory,
		Listeners: []kmsg.AddRaftVoterRequestListener{{Name: ListenerName, Host: n.Name, Port: simcluster.Port}},
	}
}

// StartBroker registers and unfences a broker, and returns its heartbeat. ask sends a request to the leader.
func StartBroker(clusterID string, ask func(kmsg.Request) (kmsg.Response, error)) (*kmsg.BrokerHeartbeatRequest, error) {
	id := [16]byte{steadyBrokerID, 1}
	registration := &kmsg.BrokerRegistrationRequest{
		BrokerID: steadyBrokerID, ClusterID: clusterID, IncarnationID: id, LogDirs: [][16]byte{id}, PreviousBrokerEpoch: -1,
		Listeners: []kmsg.BrokerRegistrationRequestListener{{Name: "PLAINTEXT", Host: "steady.test", Port: 9092}},
	}
	for _, name := range append(metadata.FeatureNames(), metadata.VersionFeature, metadata.KRaftVersionFeature) {
		feature := kmsg.BrokerRegistrationRequestFeature{Name: name, MaxSupportedVersion: int16(metadata.ClusterIDVersion)}
		registration.Features = append(registration.Features, feature)
	}
	response, err := ask(registration)
	if err != nil {
		return nil, err
	}
	epoch := response.(*kmsg.BrokerRegistrationResponse).BrokerEpoch
	beat := &kmsg.BrokerHeartbeatRequest{BrokerID: steadyBrokerID, BrokerEpoch: epoch, CurrentMetadataOffset: math.MaxInt32}
	response, err = ask(beat)
	if err == nil && response.(*kmsg.BrokerHeartbeatResponse).IsFenced {
		err = errors.New("the broker has caught up, but stays fenced")
	}
	return beat, err
}
