package replicated

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/impl/fs"
)

// A node that has lost its vote gets a new directory id from the repair. If it was a voter, it removes its former entry from
// the voters, and joins again.

// formerIDsFile lists the directory ids that the node had before, one on each line, until no voter has any of them.
const formerIDsFile = "former-directory-ids"

func (n *Node) formerIDs() ([]string, error) {
	text, err := fs.ReadFile(fileSystem(&n.cfg), path.Join(n.cfg.Dir, formerIDsFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return strings.Fields(string(text)), err
}

// noteFormerID implements Replacing of [recovery.HealOptions].
func (n *Node) noteFormerID(id core.DirectoryID) error {
	ids, err := n.formerIDs()
	if err != nil {
		return err
	}
	text := strings.Join(append(ids, id.String()), "\n") + "\n"
	return fs.WriteFile(fileSystem(&n.cfg), path.Join(n.cfg.Dir, formerIDsFile), []byte(text))
}

// removeFormerSelf removes the voter that this node was under another directory id. It reports whether the node must join.
func (n *Node) removeFormerSelf(ctx context.Context) (joins bool, err error) {
	ids, err := n.formerIDs()
	if len(ids) == 0 || err != nil {
		return false, err
	}
	if err := n.awaitLog(ctx); err != nil {
		return false, fmt.Errorf("catch up with the cluster: %w", err)
	}
	fsys := fileSystem(&n.cfg)
	v, listed := n.node.State().VoterSet.Find(n.cfg.ID)
	joins = listed && slices.Contains(ids, v.Key.Directory.String())
	if joins { // the file comes first, so that the node still joins if it crashes after its removal
		if err := fs.WriteFile(fsys, path.Join(n.cfg.Dir, joiningFile), nil); err != nil {
			return false, err
		}
		if err := n.changeVoters(ctx, kindRemove, change{ID: v.Key.ID, Directory: v.Key.Directory}); err != nil {
			return false, fmt.Errorf("remove this node's former directory id from the voters: %w", err)
		}
	}
	return joins, fsys.Remove(path.Join(n.cfg.Dir, formerIDsFile))
}

// formerSelfTrouble reports a voter that has this node's id and address, but another directory. The quorum then tolerates one
// failure fewer. If the list of former ids is lost, the node cannot tell that it was that voter, so an operator must remove it.
// This is not part of [Node.trouble], since it explains no failed call.
func (n *Node) formerSelfTrouble() string {
	v, listed := n.node.State().VoterSet.Find(n.cfg.ID)
	if !listed || v.Key == n.key() || n.observer {
		return ""
	}
	if memberOf(driver.Voter(v)).Addr != n.cfg.Advertised {
		return "" // another node has joined with the id of this removed one
	}
	return "this node is no voter, and the voter with its id and address has another directory: if Lags reports that " +
		"another directory responds there, Remove that voter, and let this node join with an empty directory and machine"
}
