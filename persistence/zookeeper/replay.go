package zookeeper

import (
	"slices"

	"troupe/wire"
	"troupe/wire/schema"
)

// Tree is the tree that is filled from a snapshot, and to which transactions are then applied.
type Tree interface {
	// Lookup returns a znode, nil if it does not exist. The root is "/".
	Lookup(path string) *schema.Znode
	// Insert adds a znode, or replaces it. It returns false if the parent does not exist.
	Insert(path string, z *schema.Znode) bool
	// Replace changes an existing znode.
	Replace(path string, z *schema.Znode)
	// RemoveSubtree removes a znode and all znodes below it, and calls the callback for each removed znode.
	RemoveSubtree(path string, gone func(path string, z *schema.Znode))
	// OpenSession adds a session, or changes its timeout, which is in milliseconds.
	OpenSession(id wire.SessionID, timeout int32)
	// CloseSession removes a session, but not its ephemerals.
	CloseSession(id wire.SessionID)
	// Ephemerals lists the ephemerals of a session, which need not exist any more.
	Ephemerals(id wire.SessionID) []string
	// MissingEphemeralOwners lists the sessions that have ephemerals, but do not exist.
	MissingEphemeralOwners() []wire.SessionID
}

// txnReplay applies transactions to a tree idempotently. The tree may already contain their effects, because ZooKeeper's
// snapshots are fuzzy.
type txnReplay struct {
	tree               Tree
	digest             TreeDigest
	legacyOwners       map[string]int64    // ephemeralOwners in the encoding of 3.5.3, by path; digests use the raw value
	missingACLs        map[string]struct{} // paths of znodes whose ACL is missing in the snapshot, until a transaction sets it
	hasConfigNode      bool                // the snapshot has /zookeeper/config, which ZooKeeper 3.4 lacks
	newestChange       wire.Zxid           // the highest zxid in the snapshot's znodes
	firstContradiction string              // first path whose state contradicted a transaction; without a snapshot, that means earlier logs are missing
}

func newReplay(t Tree) *txnReplay {
	return &txnReplay{tree: t, legacyOwners: make(map[string]int64), missingACLs: make(map[string]struct{})}
}

func (r *txnReplay) updateDigest(path string, z *schema.Znode, s sign) {
	owner, ok := r.legacyOwners[path]
	if !ok || z.Kind != wire.TTL {
		owner = ownerOf(z)
	}
	r.digest.update(path, z, owner, s)
}

func (r *txnReplay) insert(path string, z *schema.Znode) bool {
	r.updateDigest(path, z, added)
	return r.tree.Insert(path, z)
}

// change replaces a znode by a copy that f has changed.
func (r *txnReplay) change(path string, z *schema.Znode, f func(*schema.Znode)) {
	next := *z
	f(&next)
	r.updateDigest(path, z, removed)
	r.updateDigest(path, &next, added)
	r.tree.Replace(path, &next)
}

// apply applies a transaction to the tree.
func (r *txnReplay) apply(t *Txn) {
	switch t.Type {
	case wire.OpCreateSession:
		r.tree.OpenSession(t.Session, t.Timeout)
	case wire.OpCloseSession:
		for i := range t.Ops {
			r.delete(t.Ops[i].Path, t.Zxid)
		}
		r.removeEphemerals(t.Session, t.Zxid)
		r.tree.CloseSession(t.Session)
	default:
		for i := range t.Ops {
			r.applyOp(&t.Ops[i], t)
		}
	}
}

// removeEphemerals removes a session's ephemerals, as of the transaction z.
func (r *txnReplay) removeEphemerals(id wire.SessionID, z wire.Zxid) {
	for _, path := range r.tree.Ephemerals(id) {
		r.delete(path, z)
	}
}

func (r *txnReplay) applyOp(op *Op, t *Txn) {
	if op.Kind == Create {
		r.create(op, t)
		return
	}
	if op.Kind == Delete {
		r.delete(op.Path, t.Zxid)
		return
	}
	path := normalizeRoot(op.Path)
	z := r.tree.Lookup(path)
	if z == nil { // the fuzzy snapshot lacks the znode, because a later transaction had already deleted it
		r.recordContradiction(path)
		return
	}
	r.change(path, z, func(next *schema.Znode) {
		if op.Kind == SetData {
			next.Data = op.Data
			next.Version = op.Version
			next.Mzxid = t.Zxid
			next.Mtime = t.Time
			return
		}
		next.ACL = r.acl(path, op.ACL)
		next.Aversion = op.Version
	})
}

// recordContradiction records that a znode's state contradicts a transaction.
func (r *txnReplay) recordContradiction(path string) {
	if r.firstContradiction == "" {
		r.firstContradiction = path
	}
}

// acl returns the ACL that a transaction sets on the znode at path.
func (r *txnReplay) acl(path string, list []wire.ACL) *[]wire.ACL {
	delete(r.missingACLs, path)
	if list == nil {
		return &wire.OpenACL
	}
	return &list
}

func (r *txnReplay) create(op *Op, t *Txn) {
	parentPath, _ := wire.SplitPath(op.Path)
	parent := r.tree.Lookup(parentPath)
	if parentPath == "" || parent == nil {
		r.recordContradiction(op.Path)
		return
	}
	creates := op.Version
	if creates == unknownVersion {
		creates = parent.ChildrenCreated + 1
	}
	if creates != parent.ChildrenCreated+1 {
		r.recordContradiction(op.Path)
	}
	if creates > parent.ChildrenCreated {
		r.change(parentPath, parent, func(next *schema.Znode) {
			next.ChildrenCreated = creates
			next.Pzxid = t.Zxid
		})
	}
	z := &schema.Znode{Data: op.Data, Czxid: t.Zxid, Mzxid: t.Zxid, Pzxid: t.Zxid, Ctime: t.Time, Mtime: t.Time}
	switch present := r.tree.Lookup(op.Path); {
	case present == nil:
	case present.Czxid == t.Zxid && present.Kind == wire.TTL && op.NodeKind == wire.Ephemeral:
		// Its session began after the snapshot had listed the sessions, so its owner was taken for a TTL.
		*z = *present
		r.tree.RemoveSubtree(op.Path, r.onRemoved)
	default: // the fuzzy snapshot already has the znode and its data, so set only its ACL
		r.change(op.Path, present, func(next *schema.Znode) { next.ACL = r.acl(op.Path, op.ACL) })
		return
	}
	z.ACL = r.acl(op.Path, op.ACL)
	z.Kind = op.NodeKind
	z.OwnerOrTTL = op.OwnerOrTTL
	r.insert(op.Path, z)
}

func (r *txnReplay) delete(path string, at wire.Zxid) {
	parentPath, _ := wire.SplitPath(path)
	parent := r.tree.Lookup(parentPath)
	if parentPath == "" || parent == nil {
		return
	}
	if at > parent.Pzxid {
		r.change(parentPath, parent, func(next *schema.Znode) { next.Pzxid = at })
	}
	if r.tree.Lookup(path) != nil {
		r.tree.RemoveSubtree(path, r.onRemoved)
	}
}

// onRemoved updates the digest and other bookkeeping for a znode that was removed.
func (r *txnReplay) onRemoved(path string, z *schema.Znode) {
	r.updateDigest(path, z, removed)
	delete(r.legacyOwners, path)
	delete(r.missingACLs, path)
}

// normalizeRoot normalizes the root's path to "/". Apache ZooKeeper's files may have "" instead.
func normalizeRoot(path string) string {
	if path == "" {
		return "/"
	}
	return path
}

// denyAllACL is an ACL that denies all access. It is given to znodes whose ACL is missing from the snapshot.
var denyAllACL = []wire.ACL{{Perms: 0, ID: wire.ID{Scheme: "world", ID: "anyone"}}}

// withoutACL returns the paths of the znodes whose ACL is missing, in order.
func (r *txnReplay) withoutACL() []string {
	paths := make([]string, 0, len(r.missingACLs))
	for p := range r.missingACLs {
		paths = append(paths, p)
	}
	slices.Sort(paths)
	return paths
}
