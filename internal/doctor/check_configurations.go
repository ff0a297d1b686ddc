package doctor

// This file checks the configuration files with the validator of kraftd preflight.

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/impl/config"
	"github.com/quorate/quorate/internal/kafkalogs/diagnosis"
)

var _ = register(check{
	order: 45, name: "configurations", statement: "each configuration file is valid",
	run: (*checker).configurationsValid,
})

const completeFile = "the complete file, with the settings of any variables"

// configurationsValid passes each file to the validator of kraftd preflight.
func (c *checker) configurationsValid() {
	explained := len(c.report.Findings)+len(c.logs.Findings) > 0
	for _, file := range c.configs {
		n := c.nodes[file.node]
		ofKraftd := file.ofKraftd() || n != nil && n.log != nil && n.log.Kraftd
		errs := config.Validate(file.file, file.ordered(), !ofKraftd)
		if len(errs) == 0 {
			continue
		}
		// A variable may supply a missing setting, so that counts only if nothing else is wrong.
		if explained && !slices.ContainsFunc(errs, func(e *config.Error) bool { return e.Line > 0 }) {
			c.unknown(file.file+" lacks "+errs[0].Key, completeFile)
			continue
		}
		reason := errs[0].Key + ": " + abridge(errs[0].Reason)
		if file.value("node.id")+file.value("broker.id") == "" { // an image or a chart completes a file that all nodes share
			c.note("%s would not start a node by itself: %s", file.file, reason)
			c.unknown(file.file+" has no node.id", completeFile)
			continue
		}
		if c.hasStarted(n) { // it has other settings: the file has changed since, or variables override it
			c.note("Node %d would not start again with %s: %s", n.id, file.file, reason)
			c.unknown(fmt.Sprintf("node %d was started with other settings than %s", n.id, file.file), "the file that it uses")
			continue
		}
		var all []evidence
		for _, e := range errs {
			text := e.Key + "=" + abridge(e.Value)
			if e.Line == 0 {
				text = e.Key
			}
			all = append(all, evidence{File: file.file, Line: int64(e.Line), Text: text + ": " + abridge(e.Reason)})
		}
		f := c.failsBecause(diagnosis.Configuration, one(file.node), diagnosis.Nodes(file.node)+" cannot start with its configuration: "+reason, all...)
		f.Fill("SETTING", errs[0].Key)
		f.Fill("CONFIG", file.file)
	}
	if len(c.configs) > 0 {
		c.holds("%s, apart from credentials, stores and placeholders", count(len(c.configs), "file"))
	}
}

// hasStarted reports whether a node, which may be nil, runs or has logged why it does not.
func (c *checker) hasStarted(n *node) bool {
	switch {
	case n == nil:
		return false
	case n.answers, n.fetches, c.hasSession(n):
		return true
	}
	return n.log != nil && (n.log.Failed || n.log.Role != "" && !n.log.Stopped && !c.down[n.id])
}
