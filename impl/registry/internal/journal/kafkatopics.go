package journal

// This file creates the topics of a Kafka journal.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
)

// safeReplicas lets a topic survive the loss of a broker, and accept writes meanwhile.
const safeReplicas = 3

// newTopic describes a topic that is to be created. -1 replicas mean the cluster's default.
type newTopic struct {
	name     string
	replicas int16
	settings map[string]*string
}

func (t newTopic) with(key, value string) newTopic {
	t.settings = maps.Clone(t.settings)
	t.settings[key] = &value
	return t
}

// create creates a topic, unless it exists by now.
func (k *Kafka) create(ctx context.Context, name string) (err error) {
	t := newTopic{name, k.cfg.Replication, map[string]*string{"max.message.bytes": new(madeBatch)}}
	for _, w := range wanted {
		t.settings[w.key] = &w.value
	}
	if t.replicas < 0 {
		t, err = k.safest(ctx, t)
	}
	if err == nil {
		_, err = k.admin.CreateTopic(ctx, 1, t.replicas, t.settings, name)
	}
	if err != nil && !errors.Is(err, kerr.TopicAlreadyExists) {
		return fmt.Errorf("make topic %s: %w", name, err)
	}
	return nil
}

// safest replaces the cluster's defaults where they risk a loss, as far as the cluster allows. It asks the controller,
// which also counts the brokers that are down, and applies the cluster's policy.
func (k *Kafka) safest(ctx context.Context, t newTopic) (newTopic, error) {
	usual, _, err := k.validate(ctx, t)
	if err != nil {
		return t, err
	}
	minISR := usual.Configs["min.insync.replicas"]
	var choices []newTopic // in the order of preference
	for n := max(safeReplicas, usual.ReplicationFactor); n > 1; n-- {
		c := t
		c.replicas = n
		if n >= safeReplicas && cmp.Or(minISR.MaybeValue(), "1") == "1" {
			choices = append(choices, c.with("min.insync.replicas", "2"))
		}
		choices = append(choices, c)
	}
	for _, c := range choices {
		for _, c := range []newTopic{c.with("unclean.leader.election.enable", "false"), c} {
			if _, isAllowed, err := k.validate(ctx, c); isAllowed || err != nil {
				return c, err
			}
		}
	}
	return t, nil
}

// validate reports whether the cluster allows a topic's replicas and settings. After an error, that is unknown.
func (k *Kafka) validate(ctx context.Context, t newTopic) (r kadm.CreateTopicResponse, isAllowed bool, err error) {
	all, err := k.admin.ValidateCreateTopics(ctx, 1, t.replicas, t.settings, t.name)
	r = all[t.name]
	for _, refusal := range []error{kerr.InvalidReplicationFactor, kerr.InvalidConfig, kerr.PolicyViolation} {
		if errors.Is(r.Err, refusal) {
			return r, false, nil
		}
	}
	err = cmp.Or(err, r.Err)
	return r, err == nil, err
}
