package main

// This file is the child process that runs one node.

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime/pprof"
	"time"

	"github.com/quorate/quorate/bench/internal/workload"
)

// nodeCommand is the argument that makes this program run as a node.
const nodeCommand = "node"

type setup struct {
	Quorum string
	Config config
}

// request is a command for a process: "leads", "usage", "load", "profile", "end-profile", or "write", which is the
// last one, and gets an answer for each commit.
type request struct {
	Do string
	workload.Load
	Lasts time.Duration
	File  string // of the profile
}

type answer struct {
	Error  string
	Leads  bool
	Usage  workload.Usage
	Result workload.Result
	At     time.Time
}

// serveIfNode runs a node and exits if this process was started as a node. Otherwise it returns.
func serveIfNode() {
	if len(os.Args) == 3 && os.Args[1] == nodeCommand {
		if err := serve(os.Args[2]); err != nil {
			exit(err)
		}
		os.Exit(0)
	}
}

// serve is the main function of a node process.
func serve(text string) error {
	var s setup
	if err := json.Unmarshal([]byte(text), &s); err != nil {
		return err
	}
	if err := os.MkdirAll(s.Config.Dir, 0o755); err != nil {
		return err
	}
	n, err := systemOf(s.Quorum).start(s.Config)
	if err != nil {
		return err
	}
	if closer, ok := n.(io.Closer); ok {
		closeOnSignal(closer)
	}
	in, out := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	for {
		var r request
		if err := in.Decode(&r); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		if r.Do == "write" {
			go keepWriting(n, out)
			continue
		}
		a, err := responseTo(n, r)
		if err != nil {
			a.Error = err.Error()
		}
		if err := out.Encode(a); err != nil {
			return err
		}
	}
}

func responseTo(n node, r request) (a answer, err error) {
	switch r.Do {
	case "leads":
		a.Leads = n.Leads()
	case "usage":
		a.Usage = workload.Used()
	case "load":
		a.Result, err = r.For(n, r.Lasts)
	case "profile":
		var f *os.File // stays open until it is collected
		if f, err = os.Create(r.File); err == nil {
			err = pprof.StartCPUProfile(f)
		}
	case "end-profile":
		pprof.StopCPUProfile()
	default:
		err = fmt.Errorf("unknown request %q", r.Do)
	}
	return a, err
}
