package simcluster

// This file collects the warnings that the nodes log, so that a run can require or forbid them.

import (
	"bytes"
	"regexp"
	"strings"
	"time"

	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// warning is a line of a process's log, at the level of warnings or above.
type warning struct {
	at   time.Duration
	text string
	// lasts is the cause of the impairment that the line reports, until the node recovers from that.
	lasts string
}

// impairmentLine matches the beginning or the end of an impairment, with its cause.
var impairmentLine = regexp.MustCompile(`^level=\w+ msg="the node (is impaired|has recovered)" .*?cause=(\S+)`)

// noteWarning keeps a line if it is a warning. The caller holds logMu.
func (c *Cluster) noteWarning(p *simhost.Process, line []byte) {
	var cause string
	if match := impairmentLine.FindSubmatch(line); match != nil {
		cause = string(match[2])
		for i := range c.warnings[p] {
			if earlier := &c.warnings[p][i]; earlier.lasts == cause {
				earlier.lasts = ""
			}
		}
	}
	if bytes.HasPrefix(line, []byte("level=WARN")) || bytes.HasPrefix(line, []byte("level=ERROR")) {
		c.warnings[p] = append(c.warnings[p], warning{c.Now(), string(line), cause})
	}
}

// EndImpairments follows a failed Open. That node is gone, and so never reports that it has recovered.
func (c *Cluster) EndImpairments(p *simhost.Process) {
	c.logMu.Lock()
	defer c.logMu.Unlock()
	for i := range c.warnings[p] {
		c.warnings[p][i].lasts = ""
	}
}

// warningsSince also returns earlier reports of impairments that last, since a node logs each only once.
func (c *Cluster) warningsSince(p *simhost.Process, since time.Duration) (text string) {
	c.logMu.Lock()
	defer c.logMu.Unlock()
	for _, w := range c.warnings[p] {
		if w.at >= since || w.lasts != "" {
			text += w.text
		}
	}
	return text
}

// HasWarned reports whether a warning of a node's latest process contains a text.
func (c *Cluster) HasWarned(n *Node, text string) bool {
	return strings.Contains(c.warningsSince(n.Process, 0), text)
}

// checkOwnDamage fails the run if a node's process has put its files at risk, or finds damage that no fault has done. The
// repair would otherwise hide a missing flush or a wrong write.
func (c *Cluster) checkOwnDamage(n *Node, p *simhost.Process) {
	if name := p.FlushedAgain(); name != "" {
		c.Failf("lost", "node %d has flushed %s again, after a failure that may have lost its data", n.ID, name)
	}
	for line := range strings.Lines(c.warningsSince(p, 0)) {
		if !n.everDamaged && strings.Contains(line, "cause="+node.CauseDamage) {
			c.Failf("lost", "node %d finds damage that no fault has done: %s", n.ID, strings.TrimSpace(line))
		}
	}
}
