package event

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
)

// Foreign returns an error that names the tool if a line is from another tool's trace, and otherwise nil. The line
// may have a logger's prefix.
func Foreign(line []byte) error {
	if bytes.HasPrefix(bytes.TrimLeft(line, " \t[("), []byte("{:")) {
		return errors.New("this is EDN, as Jepsen writes histories: quorate history check reads them")
	}
	var etcd struct {
		Event struct{ Name, NID string }
	}
	at := bytes.IndexByte(line, '{')
	if at < 0 || json.Unmarshal(line[at:], &etcd) != nil || etcd.Event.NID == "" {
		return nil
	}
	return fmt.Errorf("this is a trace of etcd's raft library (event %s of node %s). Here only KRaft can be judged, whose messages are others: "+
		"tla/validate.sh of etcd-io/raft holds such a trace against the specification of that library. traces/README.md has the format that is read here",
		etcd.Event.Name, etcd.Event.NID)
}
