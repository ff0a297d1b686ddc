package loopback

import (
	"net"
	"time"

	"github.com/quorate/quorate/internal/shared/proxy"
)

// Delay forwards the connections of a listener to an address, and delays their bytes by oneWay in each
// direction. It does not limit the bandwidth. It returns when the listener is closed.
func Delay(l net.Listener, to string, oneWay time.Duration) {
	proxy.Serve(l, to, proxy.Delay(oneWay))
}
