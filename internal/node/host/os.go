package host

import (
	"cmp"
	"context"
	"net"
	"net/netip"
	"os"
	"os/signal"
	"strings"
	"time"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/lock"
)

// OS is the computer on which this process runs.
var OS = &Host{
	FS: fs.OS{}, Lock: lock.Dir, InUse: lock.InUse, TrackLock: lock.Track, TrackDir: lock.TrackDir, ReadText: fs.ReadText,
	Listen: listen, CanListen: canListen, Dial: new(net.Dialer).DialContext, Name: hostName, Lookup: lookup, Names: new(Names),
	Environ: os.Environ, Notify: notify,
}

func listen(addr string) (Listener, error) {
	l, err := net.Listen("tcp", addr)
	if err != nil {
		return nil, err
	}
	return shed(l.(*net.TCPListener)), nil
}

func lookup(ctx context.Context, name string) ([]netip.Addr, error) {
	// A resolver merges overlapping lookups of a name, so a new one would wait for a query that was lost.
	shared := net.DefaultResolver
	own := net.Resolver{PreferGo: shared.PreferGo, StrictErrors: shared.StrictErrors, Dial: shared.Dial}
	found, err := own.LookupIPAddr(ctx, name) // LookupNetIP would drop the zone of a link-local address
	var addrs []netip.Addr
	for _, a := range found {
		if addr, ok := netip.AddrFromSlice(a.IP); ok {
			addrs = append(addrs, addr.WithZone(a.Zone))
		}
	}
	return addrs, err
}

func notify(to chan<- os.Signal, signals ...os.Signal) (stop func()) {
	signal.Notify(to, signals...)
	return func() { signal.Stop(to) }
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
