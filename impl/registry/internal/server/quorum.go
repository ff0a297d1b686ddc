package server

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"time"

	"github.com/quorate/quorate/impl/registry/internal/journal"
)

// quorumResponse is a server's response to another server of its quorum.
type quorumResponse struct {
	Offset int64 `json:"offset"`
	// NotLeader means that nothing was done. Leader is the leader's id, or -1 if it is unknown.
	NotLeader bool  `json:"notLeader,omitempty"`
	Leader    int32 `json:"leader,omitempty"`
	// Unknown means that the request may have taken effect.
	Unknown bool   `json:"unknown,omitempty"`
	Error   string `json:"error,omitempty"`
}

// quorum registers the routes for the other nodes' servers.
func (s *Server) quorum() {
	tell := func(w http.ResponseWriter, offset int64, err error) {
		a := quorumResponse{Offset: offset, Unknown: errors.Is(err, journal.ErrUnknown)}
		if err != nil {
			a.Error = err.Error()
		}
		if notLeader := (*journal.NotLeaderError)(nil); errors.As(err, &notLeader) {
			a.NotLeader, a.Leader = true, notLeader.Leader
		}
		w.Header().Set("Content-Type", "application/json")
		if err := json.NewEncoder(w).Encode(a); err != nil {
			return // the client has disconnected
		}
	}
	s.mux.HandleFunc("GET /internal/end", func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := s.timeout(r)
		defer cancel()
		end, err := s.cfg.Quorum.EndAsLeader(ctx)
		tell(w, end, err)
	})
	s.mux.HandleFunc("POST /internal/records/{kind}", func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := s.timeout(r)
		defer cancel()
		value, err := io.ReadAll(r.Body)
		kind := r.PathValue("kind")
		if err == nil && len(kind) != 1 {
			err = fmt.Errorf("unknown record kind %q", kind)
		}
		offset := int64(0)
		if err == nil {
			offset, err = s.cfg.Quorum.ProposeAsLeader(ctx, kind[0], value)
		}
		tell(w, offset, err)
	})
}

// Peers maps each node id of a quorum to the URL of its server.
type Peers map[int32]string

var _ journal.Peers = Peers(nil)

// By returns the peers, reached with the given HTTP client.
func (p Peers) By(c *http.Client) journal.Peers { return peerClient{p, c} }

type peerClient struct {
	peers Peers
	by    *http.Client
}

func (a peerClient) ask(ctx context.Context, leader int32, method, path string, body []byte) (int64, error) {
	base := a.peers[leader]
	if base == "" {
		return 0, &journal.NotLeaderError{Leader: leader}
	}
	r, err := http.NewRequestWithContext(ctx, method, base+path, bytes.NewReader(body))
	if err != nil {
		return 0, err
	}
	answer, err := a.by.Do(r)
	if refused := (*net.OpError)(nil); errors.As(err, &refused) && refused.Op == "dial" {
		return 0, &journal.NotLeaderError{Leader: -1} // the request never reached the leader
	}
	if err != nil {
		return 0, fmt.Errorf("%w: %w", journal.ErrUnknown, err)
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK { // refused before it reached the journal, unless a proxy failed
		text, _ := io.ReadAll(io.LimitReader(answer.Body, 1<<10))
		err := fmt.Errorf("the leader at %s responded with %s: %s", base, answer.Status, bytes.TrimSpace(text))
		if answer.StatusCode >= http.StatusInternalServerError {
			err = fmt.Errorf("%w: %w", journal.ErrUnknown, err)
		}
		return 0, err
	}
	var told quorumResponse
	if err := json.NewDecoder(io.LimitReader(answer.Body, 1<<16)).Decode(&told); err != nil {
		return 0, fmt.Errorf("%w: %s: %s: %w", journal.ErrUnknown, base, answer.Status, err)
	}
	switch {
	case told.NotLeader:
		return 0, &journal.NotLeaderError{Leader: told.Leader}
	case told.Unknown:
		return 0, fmt.Errorf("%w: %s", journal.ErrUnknown, told.Error)
	case told.Error != "":
		return 0, errors.New(told.Error)
	}
	return told.Offset, nil
}

// A paused leader never responds, and may have been replaced. These are the timeouts for a request that can be
// retried, and for a write, which the leader itself times out sooner.
const (
	endTimeout   = 2 * time.Second
	writeTimeout = 40 * time.Second
)

// End implements [journal.Peers].
func (a peerClient) End(ctx context.Context, leader int32) (int64, error) {
	ctx, cancel := context.WithTimeout(ctx, endTimeout)
	defer cancel()
	return a.ask(ctx, leader, http.MethodGet, "/internal/end", nil)
}

// Propose implements [journal.Peers].
func (a peerClient) Propose(ctx context.Context, leader int32, kind byte, value []byte) (int64, error) {
	ctx, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()
	return a.ask(ctx, leader, http.MethodPost, "/internal/records/"+url.PathEscape(string(kind)), value)
}

// End implements [journal.Peers].
func (p Peers) End(ctx context.Context, leader int32) (int64, error) {
	return p.By(http.DefaultClient).End(ctx, leader)
}

// Propose implements [journal.Peers].
func (p Peers) Propose(ctx context.Context, leader int32, kind byte, value []byte) (int64, error) {
	return p.By(http.DefaultClient).Propose(ctx, leader, kind, value)
}
