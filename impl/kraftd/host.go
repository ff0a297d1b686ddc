package kraftd

import (
	"cmp"
	"context"
	"net"
	"os"
	"strings"
	"time"
)

// Reached returns the host:port at which others reach a listener. An empty host becomes the name of
// this machine (ListenerInfo.withWildcardHostnamesResolved).
func Reached(addr string) string {
	host, port, err := net.SplitHostPort(addr)
	if err != nil || host != "" {
		return addr
	}
	return net.JoinHostPort(hostName(), port)
}

// hostName returns the name that this machine's first address resolves to (Java's
// InetAddress.getCanonicalHostName).
func hostName() string {
	name, err := os.Hostname()
	if err != nil {
		return "localhost"
	}
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	addrs, _ := net.DefaultResolver.LookupHost(ctx, name) // on failure the plain name is used
	if len(addrs) == 0 {
		return name
	}
	names, _ := net.DefaultResolver.LookupAddr(ctx, addrs[0])
	return cmp.Or(strings.TrimSuffix(strings.Join(names[:min(1, len(names))], ""), "."), name)
}
