package replicated

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/recovery"
	"github.com/quorate/quorate/impl/snapshot"
)

// joiningFile exists from the creation of a directory by Join until the node has become a voter. A node
// that is removed later therefore does not add itself again.
const joiningFile = "joining"

// prepare creates the directory if it is new, and sets the node's identity in cfg. meta.properties is
// written last, so a directory without it has never been part of a cluster.
func (c *Config) prepare(ctx context.Context, cfg *node.Config) (joining bool, err error) {
	fsys := fileSystem(cfg)
	p, err := metaprops.Read(fsys, c.Dir)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		p, err = c.create(ctx, cfg)
	case err == nil && c.Restore != "":
		err = fmt.Errorf("%s already holds a node: restore into a new directory, or omit Config.Restore to restart it", c.Dir)
	}
	if err != nil {
		return false, err
	}
	cfg.ClusterID, cfg.Directory, cfg.Properties = p.ClusterID, core.DirectoryID(p.Directory), path.Join(c.Dir, metaprops.FileName)
	names, err := fsys.List(c.Dir)
	return slices.Contains(names, joiningFile) && !c.Observer, err
}

func fileSystem(cfg *node.Config) fs.FS {
	if cfg.FS == nil {
		return fs.OS{}
	}
	return cfg.FS
}

func (c *Config) create(ctx context.Context, cfg *node.Config) (p metaprops.Properties, err error) {
	fsys, logDir := fileSystem(cfg), path.Join(c.Dir, metadata.LogDir)
	// A bootstrapped or restored cluster has a new id, so that it never mixes with an earlier one.
	p = metaprops.Properties{Version: 1, NodeID: int32(c.ID), Directory: metaprops.NewDirectoryID(), ClusterID: metaprops.NewDirectoryID().String()}
	cfg.Directory = core.DirectoryID(p.Directory)
	names, err := fsys.List(logDir)
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	} else if err != nil {
		return p, err
	}
	// An interrupted bootstrap leaves only the zero checkpoint.
	if slices.ContainsFunc(names, func(name string) bool { return !c.Bootstrap || !strings.HasPrefix(name, snapshot.ID{}.FileName()) }) {
		return p, fmt.Errorf("%s has a log but no %s: use a new directory, or name this one in Config.Restore", c.Dir, metaprops.FileName)
	}
	switch {
	case len(c.Join) > 0:
		p.ClusterID, err = c.askCluster(ctx, cfg)
	case !c.Bootstrap && c.Restore == "":
		err = fmt.Errorf("%s holds no node: set Config.Bootstrap, Config.Join or Config.Restore", c.Dir)
	case c.Restore != "":
		if _, err = fsys.List(c.Restore); err != nil {
			err = fmt.Errorf("Config.Restore: %w", err)
		} else if _, err = fsys.List(path.Join(c.Restore, metadata.LogDir)); err != nil {
			err = fmt.Errorf("%s is neither a backup nor a node's directory: %w", c.Restore, err)
		}
	}
	if err == nil {
		err = fs.MkdirAll(fsys, c.Dir)
	}
	switch {
	case err != nil:
	case c.Bootstrap:
		err = writeFirstVoter(fsys, logDir, voter(cfg, cfg.ID, cfg.Directory, c.Addr))
	case c.Restore != "":
		_, err = recovery.Apply(*cfg, recovery.Options{From: []string{c.Restore}, Voters: []node.Voter{{ID: cfg.ID, Addr: c.Addr}}})
	default:
		err = fs.WriteFile(fsys, path.Join(c.Dir, joiningFile), nil)
	}
	if err != nil {
		return p, err
	}
	return p, metaprops.Write(fsys, c.Dir, p)
}

func writeFirstVoter(fsys fs.FS, logDir string, v log.Voter) error {
	if err := fs.MkdirAll(fsys, logDir); err != nil {
		return err
	}
	w, err := snapshot.Replace(fsys, logDir, snapshot.ID{}, time.Now().UnixMilli(), log.KRaftVersionControl(1), log.KRaftVotersControl([]log.Voter{v}))
	if err != nil {
		return err
	}
	if err := w.Freeze(); err != nil {
		return errors.Join(err, w.Abort())
	}
	return nil
}

// askCluster returns the id of the cluster to join. It tries the members until one answers.
func (c *Config) askCluster(ctx context.Context, cfg *node.Config) (string, error) {
	failures := make([]error, len(c.Join))
	for {
		for i, addr := range c.Join {
			response, err := node.Call(ctx, *cfg, addr, nil)
			var about clusterInfo
			if err == nil {
				err = json.Unmarshal(response, &about)
			}
			if err != nil {
				if failures[i] == nil || ctx.Err() == nil {
					failures[i] = fmt.Errorf("%s: %w", addr, err)
				}
				continue
			}
			if at := slices.IndexFunc(about.Voters, func(m Member) bool { return m.ID == c.ID }); at >= 0 {
				return "", fmt.Errorf("id %d belongs to the voter at %s: choose another id, or Remove that voter if it has lost its disk", c.ID, about.Voters[at].Addr)
			}
			return about.ID, nil
		}
		select {
		case <-time.After(maxBackoff):
		case <-ctx.Done():
			return "", fmt.Errorf("no member in Config.Join responds: %w", errors.Join(append(failures, ctx.Err())...))
		}
	}
}
