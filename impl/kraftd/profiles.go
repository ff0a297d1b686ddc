package kraftd

import (
	"cmp"
	"fmt"
	"net/http"
	"net/netip"
	"runtime/pprof"
	"strconv"
	"time"
)

// Package net/http/pprof is not used, because importing it would publish the profiles on the default mux of every
// program that imports this package.

// maxProfileSeconds limits a CPU profile.
const maxProfileSeconds = 600

// serveProfile serves /debug/pprof/{name} to local clients, in the form that `go tool pprof` reads.
func (o *options) serveProfile(w http.ResponseWriter, q *http.Request) {
	client, _ := netip.ParseAddrPort(q.RemoteAddr) // an invalid address is not loopback
	name := q.PathValue("name")
	profile := pprof.Lookup(name)
	switch {
	case o.file == nil || !o.file.Quorate.Profiles:
		http.Error(w, "profiles are off: set quorate.profiles.enable=true", http.StatusNotFound)
	case !client.Addr().IsLoopback():
		http.Error(w, "only requests from this machine are allowed", http.StatusForbidden)
	case name == "profile":
		serveCPUProfile(w, q)
	case profile == nil:
		http.Error(w, "no such profile: use profile (CPU), heap, allocs or goroutine", http.StatusNotFound)
	case q.FormValue("seconds") != "":
		http.Error(w, "only the CPU profile takes seconds: compare two with pprof -base", http.StatusBadRequest)
	default:
		debug, _ := strconv.Atoi(q.FormValue("debug")) // 0 selects the binary format
		profile.WriteTo(w, debug)                      // fails only if the client has left
	}
}

func serveCPUProfile(w http.ResponseWriter, q *http.Request) {
	seconds, err := strconv.Atoi(cmp.Or(q.FormValue("seconds"), "30"))
	if err != nil || seconds < 1 || seconds > maxProfileSeconds {
		http.Error(w, fmt.Sprintf("seconds must be from 1 to %d", maxProfileSeconds), http.StatusBadRequest)
		return
	}
	// The listener's timeouts are shorter than most profiles.
	lasts, conn := time.Duration(seconds)*time.Second, http.NewResponseController(w)
	conn.SetReadDeadline(time.Time{})
	conn.SetWriteDeadline(time.Now().Add(lasts + time.Minute))
	if err := pprof.StartCPUProfile(w); err != nil {
		http.Error(w, err.Error(), http.StatusConflict)
		return
	}
	defer pprof.StopCPUProfile()
	select {
	case <-time.After(lasts):
	case <-q.Context().Done():
	}
}
