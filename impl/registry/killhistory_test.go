//go:build unix

package registry_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"sync/atomic"
	"time"

	"github.com/stretchr/testify/require"
)

// Call types and outcomes, as spelled in histories (traces/README.md).
const (
	register = "register"
	latest   = "latest"
	byID     = "by-id"
	deletion = "delete"

	answered = "ok"
	unknown  = "unknown"
)

// call is a client's request to a registry, and the response if there was one. Times are nanoseconds since the run
// began.
type call struct {
	Type    string `json:"type"`
	Client  int    `json:"client"`
	Call    int64  `json:"call"`
	Return  int64  `json:"return"`
	Outcome string `json:"outcome"`
	Subject string `json:"subject,omitempty"`
	Schema  string `json:"schema,omitempty"`
	ID      int    `json:"id,omitempty"`
	Version int    `json:"version,omitempty"`

	Permanent bool `json:"permanent,omitempty"`
}

// answer holds the relevant fields of a registry's response.
type answer struct {
	ID      int
	Version int
	Schema  string
}

// request sends a client's request to a registry and records its times. The status is 0 if there was no response.
func (f *fleet) request(c *http.Client, op *call, url string, body []byte) (a answer, status int) {
	op.Call = int64(time.Since(f.began))
	var resp *http.Response
	var err error
	if body != nil {
		resp, err = c.Post(url, "application/json", bytes.NewReader(body))
	} else {
		resp, err = c.Get(url)
	}
	if err == nil {
		status = resp.StatusCode
		err = json.NewDecoder(resp.Body).Decode(&a)
		_, _ = io.Copy(io.Discard, resp.Body)
		resp.Body.Close()
	}
	op.Return, op.Outcome = int64(time.Since(f.began)), unknown
	if err != nil {
		return answer{}, 0
	}
	return a, status
}

func (f *fleet) keep(op call) {
	f.mu.Lock()
	f.history = append(f.history, op)
	f.mu.Unlock()
}

// write registers two versions of each of its subjects with any process that responds, until ctx ends, and counts
// the acknowledged ones. It sometimes reads its subject and id back from the same process, which must show the
// write, since each subject has one writer. It deletes every fifth subject, and every tenth permanently.
func (f *fleet) write(ctx context.Context, client int, acknowledged *atomic.Int64) {
	c := &http.Client{Timeout: 2 * time.Second}
	whole := false // whether no registration of the subject can still be in flight
	for k := 0; ctx.Err() == nil; k++ {
		f.mu.Lock()
		url := f.urls[(client+k/50)%len(f.urls)]
		f.mu.Unlock()
		symbols := []string{`"A"`, `"A","B"`}[k%2]
		op := call{Type: register, Client: client, Subject: fmt.Sprintf("s-%d-%d", client, k/2), Schema: fmt.Sprintf(`{"type":"enum","name":"e%d_%d","symbols":[%s]}`, client, k/2, symbols)}
		body, err := json.Marshal(map[string]string{"schema": op.Schema})
		require.NoError(f.t, err)
		a, status := f.request(c, &op, url+"/subjects/"+op.Subject+"/versions", body)
		if status == http.StatusOK {
			op.ID, op.Outcome = a.ID, answered
			acknowledged.Add(1)
		}
		f.keep(op)
		whole = op.Outcome == answered && (k%2 == 0 || whole)
		if whole && k%10 == 9 {
			if gone := (call{Type: deletion, Client: client, Subject: op.Subject}); f.delete(c, gone, url) {
				f.read(c, call{Type: latest, Client: client, Subject: op.Subject}, url+"/subjects/"+op.Subject+"/versions/latest")
				if gone.Permanent = k%20 == 19; gone.Permanent {
					f.delete(c, gone, url)
				}
			}
			continue
		}
		switch {
		case status == 0:
			time.Sleep(5 * time.Millisecond) // the process is down or paused
		case op.Outcome == answered && k%4 < 2:
			f.read(c, call{Type: latest, Client: client, Subject: op.Subject}, url+"/subjects/"+op.Subject+"/versions/latest")
			f.read(c, call{Type: byID, Client: client, ID: op.ID}, fmt.Sprint(url, "/schemas/ids/", op.ID))
		}
	}
}

// delete deletes a subject, and reports whether that was acknowledged.
func (f *fleet) delete(c *http.Client, op call, url string) bool {
	r, err := http.NewRequest(http.MethodDelete, fmt.Sprintf("%s/subjects/%s?permanent=%t", url, op.Subject, op.Permanent), nil)
	require.NoError(f.t, err)
	op.Call, op.Outcome = int64(time.Since(f.began)), unknown
	if resp, err := c.Do(r); err == nil {
		_, _ = io.Copy(io.Discard, resp.Body)
		resp.Body.Close()
		if resp.StatusCode == http.StatusOK {
			op.Outcome = answered
		}
	}
	op.Return = int64(time.Since(f.began))
	f.keep(op)
	return op.Outcome == answered
}

// requireSubjects checks that a list of subjects, with or without deleted ones, has all registered subjects and no
// deleted ones. It counts the acknowledged deletions.
func (f *fleet) requireSubjects(subjects []string, withDeleted bool) (deletions int) {
	there, asked := map[string]bool{}, map[string]bool{}
	for _, s := range subjects {
		there[s] = true
	}
	for _, op := range f.history {
		if op.Type == deletion && op.Permanent == withDeleted {
			asked[op.Subject] = true
			if op.Outcome == answered {
				require.False(f.t, there[op.Subject], "%+v", op)
				deletions++
			}
		}
	}
	for _, op := range f.history {
		require.True(f.t, op.ID == 0 || op.Type != register || there[op.Subject] || asked[op.Subject], "%+v", op)
	}
	return deletions
}

func (f *fleet) read(c *http.Client, op call, url string) {
	a, status := f.request(c, &op, url, nil)
	switch {
	case status == http.StatusOK && op.Type == latest:
		op.Outcome, op.Schema, op.ID, op.Version = answered, a.Schema, a.ID, a.Version
	case status == http.StatusOK:
		op.Outcome, op.Schema = answered, a.Schema
	case status == http.StatusNotFound:
		op.Outcome = answered // the subject does not exist
	}
	f.keep(op)
}

// save writes the history in the format of `quorate history check`.
func (f *fleet) save(to string) {
	file, err := os.Create(to)
	require.NoError(f.t, err)
	lines := json.NewEncoder(file)
	require.NoError(f.t, lines.Encode(map[string]any{"v": 1, "type": "history", "object": "registry", "run": "three registries that are killed", "clock": "ns"}))
	for _, op := range f.history {
		require.NoError(f.t, lines.Encode(op))
	}
	require.NoError(f.t, file.Close())
}
