package event

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
)

var (
	// jsonList matches the first line of an indented list of objects.
	jsonList = regexp.MustCompile(`^\s*\[\s*\{?\s*$`)
	// jepsenJSON matches an operation of Jepsen as an object.
	jepsenJSON = regexp.MustCompile(`^[\s[]*\{.*"type":\s*":?(?:invoke|info)"`)
)

// Foreign returns an error that names the tool if a line is from another tool's trace, and otherwise nil. The line
// may have a logger's prefix.
func Foreign(line []byte) error {
	if bytes.HasPrefix(bytes.TrimLeft(line, " \t[("), []byte("{:")) {
		return errors.New("the file is in EDN, the format of Jepsen histories: use quorate history check")
	}
	const useEDN = "a Jepsen history in JSON, as elle-cli reads it: give quorate history check the history.edn of that test"
	if jepsenJSON.Match(line) {
		return errors.New("the file is " + useEDN)
	}
	if jsonList.Match(line) {
		return errors.New("the file is a list: want one object on each line. It may be " + useEDN)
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
