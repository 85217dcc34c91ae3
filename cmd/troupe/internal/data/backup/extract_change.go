package backup

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"time"

	"troupe/actors/data/tree/znode"
	"troupe/cmd/troupe/internal/data/subtree"
	"troupe/wire"
	"troupe/wire/schema"
	"troupe/wire/treeedit"
)

// ChangeRange names a change: the requests that one session has made from the zxid First to the zxid Last.
type ChangeRange struct{ First, Last wire.Zxid }

// ParseChangeRange parses ZXID or FIRST..LAST.
func ParseChangeRange(text string) (c ChangeRange, err error) {
	first, last, isRange := strings.Cut(text, "..")
	if c.First, err = ParseZxid(first); err != nil || !isRange {
		return ChangeRange{First: c.First, Last: c.First}, err
	}
	if c.Last, err = ParseZxid(last); err == nil && c.Last < c.First {
		err = fmt.Errorf("%v is later than %v", c.First, c.Last)
	}
	return c, err
}

func (c ChangeRange) String() string {
	if c.First == c.Last {
		return c.First.String()
	}
	return c.First.String() + ".." + c.Last.String()
}

// Has reports whether a zxid is within the range.
func (c ChangeRange) Has(z wire.Zxid) bool { return z >= c.First && z <= c.Last }

// TouchesContent reports whether a step of a transaction writes the existence, data or ACL of a client's znode, rather than only
// a parent's counters. The tree must not have the transaction yet.
func TouchesContent(tree znode.View, c *znode.Change) bool {
	if subtree.IsSystemPath(c.Path) {
		return false
	}
	if c.Kind != znode.ChangeMetadata {
		return true
	}
	was, _ := tree.Lookup(c.Path)
	return was == nil || was.Czxid != c.Node.Czxid || was.Aversion != c.Node.Aversion
}

// changeExtraction collects the znodes that one change has touched, as they were before it, and what became of them.
type changeExtraction struct {
	*subtreeExtraction
	sessions    map[wire.SessionID]bool // those of the change; more than one only after a treeedit.ChangeMarker
	hasSeenLast bool
	// isChanged has the indexes into Nodes whose content, after the change, differs from that before it.
	isChanged map[int]bool
	// deletedAncestors says for each deleted ancestor, by its index into Nodes, whether a client's later request has done that.
	deletedAncestors map[int]bool
}

func newChangeExtraction(x *subtreeExtraction) *changeExtraction {
	return &changeExtraction{subtreeExtraction: x, sessions: map[wire.SessionID]bool{}, isChanged: map[int]bool{}, deletedAncestors: map[int]bool{}}
}

// add takes an evaluated record that the tree does not have yet.
func (x *changeExtraction) add(r *schema.Record, txn *znode.Txn) {
	if r.Zxid == x.Undo.First {
		x.sessions[r.Session], x.Time = true, time.UnixMilli(r.Time)
	}
	if x.Undo.Has(r.Zxid) {
		request, _ := r.DecodedRequest() // a malformed request is no marker
		if m, isMarker := treeedit.ParseChangeMarker(request); isMarker && m.Continues != 0 && x.sessions[m.Continues] {
			x.sessions[r.Session] = true
		}
	}
	isOwn := x.Undo.Has(r.Zxid) && x.sessions[r.Session]
	x.hasSeenLast = x.hasSeenLast || isOwn && r.Zxid == x.Undo.Last
	isOwn = isOwn && !txn.ClosesSession // ephemerals cannot come back
	for k := range txn.Changes {
		c := &txn.Changes[k]
		i, isTracked := x.index[c.Path]
		switch {
		case !isOwn && !isTracked, !TouchesContent(x.tree, c):
		case isOwn && subtree.IsWithin(c.Path, x.Path):
			x.addOwn(c)
		case !isTracked:
		case !x.Nodes[i].IsAboveSubtree:
			x.Nodes[i].Reversal.IsChangedLater = true
		case c.Kind == znode.ChangeDelete:
			setContent(&x.Nodes[i], c.Node)
			x.Nodes[i].Data = bytes.Clone(c.Node.Data) // they may share memory with the request
			x.deletedAncestors[i] = !isOwn && r.Op != wire.OpDeleteContainer
		}
	}
}

// addOwn notes a step of the change itself.
func (x *changeExtraction) addOwn(c *znode.Change) {
	i, isTracked := x.index[c.Path]
	if !isTracked || x.Nodes[i].IsAboveSubtree {
		i = x.track(c.Path, false)
		for up, _ := wire.SplitPath(c.Path); len(up) > 1; up, _ = wire.SplitPath(up) {
			if _, isTracked := x.index[up]; isTracked {
				break
			}
			x.track(up, true)
		}
	}
	n, after := &x.Nodes[i], c.Node
	undo := n.Reversal
	undo.WasDeleted = c.Kind == znode.ChangeDelete
	undo.Czxid, undo.Mzxid, undo.Aversion = after.Czxid, after.Mzxid, after.Aversion
	switch {
	case undo.WasCreated:
		n.Kind = after.Kind
		x.isChanged[i] = !undo.WasDeleted
	case undo.WasDeleted:
		x.isChanged[i] = true
	default:
		undo.HasOtherKind = after.Kind != n.Kind
		undo.HasSameData = bytes.Equal(after.Data, n.Data) && (after.Data == nil) == (n.Data == nil)
		undo.HasSameACL = slices.Equal(*after.ACL, n.ACL)
		x.isChanged[i] = undo.HasOtherKind || !undo.HasSameData || !undo.HasSameACL
	}
}

// track copies a znode from the tree, and returns its index into Nodes.
func (x *changeExtraction) track(path string, isAncestor bool) int {
	i, isTracked := x.index[path]
	if !isTracked {
		i, path = len(x.Nodes), strings.Clone(path)
		x.index[path], x.Nodes = i, append(x.Nodes, subtree.Node{Path: path})
	}
	z, _ := x.tree.Lookup(path)
	n := &x.Nodes[i]
	n.IsAboveSubtree, n.Reversal = isAncestor, &subtree.Reversal{WasCreated: z == nil}
	if z != nil {
		setContent(n, z)
		raiseVersions(n, z)
		n.Czxid = z.Czxid
	}
	return i
}

// finish leaves in Nodes only what an undo has to write, and the ancestors of that.
func (x *changeExtraction) finish() error {
	switch {
	case len(x.sessions) == 0:
		return fmt.Errorf("the log has no request with zxid %v: 'troupe log PATH' lists the zxids", x.Undo.First)
	case !x.hasSeenLast:
		return fmt.Errorf("the log has no request with zxid %v by the session of %v: 'troupe log PATH' lists the zxids and sessions", x.Undo.Last, x.Undo.First)
	case len(x.Nodes) == 0:
		return fmt.Errorf("there is nothing to undo: %v has changed no persistent znode at or below %s. 'troupe log PATH' lists the requests with their results",
			x.Undo, subtree.QuotePath(x.Path))
	}
	// isRecreated has the ancestors of all znodes to write, and says which of them a znode needs that is to be created.
	isRecreated := make(map[string]bool)
	for i, n := range x.Nodes {
		if !x.isChanged[i] {
			continue
		}
		creates := n.Reversal.WasDeleted && !n.Reversal.IsChangedLater
		if x.UndoesLaterChanges {
			creates = !n.Reversal.WasCreated
		}
		creates = creates && n.Kind != wire.Ephemeral
		for up, _ := wire.SplitPath(n.Path); len(up) > 1; up, _ = wire.SplitPath(up) {
			isRecreated[up] = isRecreated[up] || creates
		}
	}
	kept := x.Nodes[:0]
	for i, n := range x.Nodes {
		isNeeded, isAncestor := isRecreated[n.Path]
		switch {
		case x.isChanged[i]:
		case isAncestor:
			isChangedLater := (x.deletedAncestors[i] || n.Reversal.IsChangedLater) && !x.UndoesLaterChanges
			n.IsAboveSubtree, n.Reversal = true, &subtree.Reversal{WasDeleted: isNeeded && !isChangedLater}
		default:
			continue
		}
		kept = append(kept, n)
	}
	x.Nodes = kept
	return nil
}
