package event

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
)

// jepsenJSON matches the first line of a list of objects, or an operation of Jepsen as an object.
var jepsenJSON = regexp.MustCompile(`^\s*\[\s*\{?\s*$|^[\s[]*\{.*"type":\s*":?(?:invoke|info)"`)

// Foreign returns an error that names the tool if a line is from another tool's trace, and otherwise nil. The line
// may have a logger's prefix.
func Foreign(line []byte) error {
	if bytes.HasPrefix(bytes.TrimLeft(line, " \t[("), []byte("{:")) {
		return errors.New("the file is in EDN, the format of Jepsen histories: use quorate history check")
	}
	if jepsenJSON.Match(line) {
		return errors.New("the file is a Jepsen history in JSON, as elle-cli reads it: give quorate history check the history.edn or history.txt of that test")
	}
	var etcd struct {
		Event struct{ Name, NID string }
	}
	at := bytes.IndexByte(line, '{')
	if at < 0 || json.Unmarshal(line[at:], &etcd) != nil || etcd.Event.NID == "" {
		return nil
	}
	return fmt.Errorf("the file is a trace of etcd's raft library (event %s of node %s), but only KRaft traces can be validated: "+
		"use tla/validate.sh in etcd-io/raft for this file. traces/README.md describes the supported format",
		etcd.Event.Name, etcd.Event.NID)
}
