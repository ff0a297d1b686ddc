package diagnosis

// This file ranks findings by the harm that they can do.

// Harm is the part of a cluster that a finding puts at risk. A lower value is more urgent.
type Harm uint8

// Kinds of harm.
const (
	ToQuorum Harm = iota
	ToNodes
	ToPartitions
	// BySetting is the harm of a setting with which all nodes and partitions stay up.
	BySetting
)

// harm returns the worst harm that a cause can do, on whichever node.
func (c Cause) harm() Harm {
	switch c {
	case Unreachable, BrokerFenced, BrokerStalled, DepartedNode:
		return ToNodes
	case StrayPartition, LostPartition, StaleELR, MovedBack, BrokenRule, Offline, MinISR:
		return ToPartitions
	case Placement, InternalTopic, Migration:
		return BySetting
	}
	return ToQuorum
}

// onlyState reports whether a finding says what does not work, but not why.
func (c Cause) onlyState() bool {
	switch c {
	case Unexplained, ElectionStorm, Unreachable, BrokerFenced, BrokerStalled, Offline, MinISR:
		return true
	}
	return false
}
