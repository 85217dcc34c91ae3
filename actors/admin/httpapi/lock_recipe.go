package httpapi

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"troupe/actors/admin/adminapi"
	"troupe/actors/data/tree/responder"
	"troupe/wire"
	"troupe/wire/lockqueue"
)

// sequenceOf returns the ten digits that the server appends to the name of a sequential znode, "" if a name has none.
func sequenceOf(name string) string {
	const digits = 10
	if len(name) < digits || strings.ContainsFunc(name[len(name)-digits:], func(r rune) bool { return r < '0' || r > '9' }) {
		return ""
	}
	return name[len(name)-digits:]
}

// sortChildren sorts sequential znodes by their number, and after them the others by name. That is the order of a lock's queue:
// recipes put a random id before the number.
func sortChildren(names []string) {
	slices.SortFunc(names, func(a, b string) int {
		return cmp.Or(cmp.Compare(cmp.Or(sequenceOf(a), "none"), cmp.Or(sequenceOf(b), "none")), cmp.Compare(a, b))
	})
}

// callersTree is the tree as the caller of a request may read it.
type callersTree struct {
	inspector treeInspector
	auth      []wire.ID
}

func (t callersTree) inspect(m responder.Inspect) (responder.InspectResult, error) {
	m.Auth = t.auth
	found, err := t.inspector.Inspect(&m, treeTimeout)
	switch {
	case err != nil:
		return responder.InspectResult{}, err
	case found.Code != wire.OK:
		return responder.InspectResult{}, found.Code
	}
	return *found, nil
}

// Stat implements lockqueue.Tree.
func (t callersTree) Stat(path string) (wire.Stat, error) {
	found, err := t.inspect(responder.Inspect{Path: path, OmitChildren: true})
	return found.Stat, err
}

// Children implements lockqueue.Tree. It leaves out a list that is too long for a semaphore, since copying it delays clients.
func (t callersTree) Children(path string) ([]string, error) {
	if stat, err := t.Stat(path); err != nil || stat.NumChildren > 10*maxChildren {
		return nil, err
	}
	found, err := t.inspect(responder.Inspect{Path: path})
	return found.Children, err
}

// lockHolders returns the znodes that hold a lock or lead an election, relative to its path, or none if the znode is neither.
// children must be sorted by sortChildren.
func lockHolders(tree lockqueue.Tree, znode string, children []string) (names []string, err error) {
	lock, err := lockqueue.Read(tree, znode, children[:min(len(children), maxChildren)])
	for _, holder := range lock.Holders {
		if !lockqueue.IsLookalike(path.Base(holder)) {
			names = append(names, strings.TrimPrefix(holder[len(znode):], "/"))
		}
	}
	return names, err
}

// isUngranted reports whether a contender of Troupe's semaphore has not recorded a grant, as after it was killed in the queue.
func isUngranted(name string, version int32) bool {
	return version == 0 && lockqueue.Limit(name) > 1
}

const (
	// maxDescribedHolders limits the holders of a semaphore or a read lock whose data one response reads.
	maxDescribedHolders = 16
	// maxHolderText limits a holder's host and label, in bytes.
	maxHolderText = 256
)

// describeHolders returns the name, session, host and label of each child of a lock that has been granted it.
func (s *backend) describeHolders(q *commandRequest, lock string, names []string, summaries []responder.ChildSummary) (all []adminapi.LockHolder) {
	tree, started := s.o.Info.ServerControl().(treeInspector)
	for i, name := range names {
		stat := summaries[i].Stat
		if !started || stat.EphemeralOwner == 0 || isUngranted(name, stat.Version) {
			continue
		}
		holder := adminapi.LockHolder{Name: name, Session: stat.EphemeralOwner}
		found, err := tree.Inspect(&responder.Inspect{Path: path.Join(lock, name), Auth: q.caller.IDs, OmitChildren: true}, treeTimeout)
		if err == nil && found.Code == wire.OK { // otherwise the lock has just been released, or the server has stopped serving
			identifyContender(&holder, found.Data)
		}
		all = append(all, holder)
	}
	return all
}

// identifyContender adds what a contender's data say about its process. As in 'troupe locks', the data of another
// library count as the label.
func identifyContender(holder *adminapi.LockHolder, data []byte) {
	shorten := func(text string) string { return strings.ToValidUTF8(text[:min(len(text), maxHolderText)], "\ufffd") }
	p := lockqueue.Identify(data)
	holder.Label = new(shorten(p.Label))
	if p.PID != 0 {
		holder.Host = new(shorten(p.Host))
		holder.PID = int64(p.PID)
	}
}
