package dial

import (
	"fmt"

	"github.com/quorate/quorate/impl/core"
	"github.com/twmb/franz-go/pkg/kerr"
)

// ClusterAuthorizationFailed is Kafka's CLUSTER_AUTHORIZATION_FAILED.
const ClusterAuthorizationFailed core.ErrorCode = 31

// CodeName returns Kafka's name of an error code.
func CodeName(c core.ErrorCode) string {
	if c == core.None {
		return "NONE"
	}
	if e := kerr.TypedErrorForCode(int16(c)); e.Code == int16(c) {
		return e.Message
	}
	return fmt.Sprintf("error %d", c)
}
