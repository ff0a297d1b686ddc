package replicated

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/impl/fs"
)

// A node that has lost its vote gets a new directory id from the repair, which keeps the former one in meta.properties. If it
// was a voter, it removes its former entry from the voters, and joins again.

// replacedFile holds the node's directory id once it has seen that no voter has any of its former ids. If the file is lost, the
// node only asks the leader again.
const replacedFile = "replaced"

// formerIDsFile is where releases up to 0.11 list the former ids, one on each line, until no voter has any of them.
const formerIDsFile = "former-directory-ids"

// unsettledIDs returns the node's former directory ids, unless it knows that no voter has any of them.
func (n *Node) unsettledIDs() ([]string, error) {
	fsys := fileSystem(&n.cfg)
	listed, err := fs.ReadFile(fsys, path.Join(n.cfg.Dir, formerIDsFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	ids := strings.Fields(string(listed))
	if v, ok := n.node.State().VoterSet.Find(n.cfg.ID); len(n.formerIDs) == 0 || ok && v.Key == n.key() {
		return ids, nil
	}
	if text, err := fs.ReadFile(fsys, path.Join(n.cfg.Dir, replacedFile)); err == nil && string(text) == n.cfg.Directory.String() {
		return ids, nil
	}
	return append(ids, n.formerIDs...), nil
}

// removeFormerSelf removes the voter that this node was under another directory id. It reports whether the node must join.
func (n *Node) removeFormerSelf(ctx context.Context) (joins bool, err error) {
	ids, err := n.unsettledIDs()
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
	if err := fsys.Remove(path.Join(n.cfg.Dir, formerIDsFile)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return false, err
	}
	return joins, fs.WriteFile(fsys, path.Join(n.cfg.Dir, replacedFile), []byte(n.cfg.Directory.String()))
}

// formerSelfTrouble reports a voter that has this node's id and address, but another directory. The quorum then tolerates one
// failure fewer. If that is none of its former ids, the node cannot tell that it was that voter, so an operator must remove it.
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
