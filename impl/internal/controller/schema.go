package controller

import (
	"slices"

	"github.com/quorate/quorate/impl/configdef"
)

// These are the resource types (ConfigResource.Type).
const (
	unknownResource int8 = 0
	topicResource        = configdef.Topic
	brokerResource       = configdef.Broker
	loggerResource  int8 = 8
	metricsResource      = configdef.Metrics
	groupResource        = configdef.Group
)

func knownResource(kind int8) bool {
	return slices.Contains([]int8{topicResource, brokerResource, loggerResource, metricsResource, groupResource}, kind)
}
