package zookeeper

import (
	"slices"

	"troupe/wire"
	"troupe/wire/schema"
)

// IsUnused reports whether the files are those of a server that has never had a client: there is no log, and no snapshot has
// a znode of a user. The name snapshot.0 alone does not prove that, since an operator may have given it to a backup.
func (f *Files) IsUnused() bool {
	return len(f.logs) == 0 && !slices.ContainsFunc(f.snapshots, func(s file) bool { return s.zxid != 0 || f.mayHaveUserZnode(s) })
}

// MayHaveWrites reports whether a client has changed the tree, or damage could hide that. Sessions do not count.
func (f *Files) MayHaveWrites() bool {
	hasWrite := func(log file) bool {
		found, err := hasTxn(log.path, (*Txn).isClientWrite)
		return found || err != nil
	}
	return slices.ContainsFunc(f.logs, hasWrite) || slices.ContainsFunc(f.snapshots, f.mayHaveUserZnode)
}

func (f *Files) mayHaveUserZnode(s file) bool {
	var finder userZnodeFinder
	l := &loadState{files: f, progress: func(Progress) {}, txnReplay: newReplay(&finder)}
	_, err := l.read(s) // Load reports the error
	return err != nil || finder.found
}

// userZnodeFinder is a Tree for reading a snapshot, which keeps nothing.
type userZnodeFinder struct {
	Tree  // the other methods are for transactions
	found bool
}

func (*userZnodeFinder) OpenSession(wire.SessionID, int32) {}

func (u *userZnodeFinder) Insert(path string, _ *schema.Znode) bool {
	u.found = u.found || !slices.Contains([]string{"/", "/zookeeper", "/zookeeper/config", "/zookeeper/quota"}, path)
	return true
}
