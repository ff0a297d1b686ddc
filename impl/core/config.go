package core

import (
	"errors"
	"slices"
	"strconv"
)

// defaults fills in the settings that are zero. It copies the slices, since a replica adds bootstrap servers.
func (c *Config) defaults() {
	*c = c.WithTimes()
	if c.MaxBatchRecords == 0 {
		c.MaxBatchRecords = 10_000
	}
	if c.MaxBatchBytes == 0 {
		c.MaxBatchBytes = 8 << 20
	}
	if c.MaxPendingAppends == 0 {
		c.MaxPendingAppends = PendingAppends
	}
	if c.MaxFetchBytes == 0 {
		c.MaxFetchBytes = 8 << 20
	}
	if c.MaxSnapshotBytes == 0 {
		c.MaxSnapshotBytes = 8 << 20
	}
	c.FetchWindow = min(c.FetchWindow, MaxFetchWindow)
	c.Voters, c.Bootstrap = slices.Clone(c.Voters), slices.Clone(c.Bootstrap)
}

// check rejects settings with which no replica can run.
func (c *Config) check() error {
	if err := c.CheckTimes(); err != nil {
		return err
	}
	if c.MaxBatchRecords < 0 || c.MaxBatchBytes < 0 || c.MaxPendingAppends < 0 ||
		c.MaxFetchBytes < 0 || c.MaxSnapshotBytes < 0 {
		return errors.New("core: a limit is negative")
	}
	for _, kip := range c.KIPs {
		if !slices.Contains(drafts, kip) {
			return errors.New("core: this build has no draft of KIP " + strconv.Quote(kip))
		}
	}
	if c.ID < NoReplica {
		return errors.New("core: the replica id is negative")
	}
	for i, v := range c.Voters {
		if v.ID < 0 {
			return errors.New("core: the id of a voter is negative")
		}
		for _, w := range c.Voters[:i] {
			if v.ID == w.ID {
				return errors.New("core: two voters have the same id")
			}
		}
	}
	return nil
}
