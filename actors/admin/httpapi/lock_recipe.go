package httpapi

import (
	"cmp"
	"encoding/json"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"troupe/actors/admin/adminapi"
	"troupe/actors/data/tree/responder"
	"troupe/wire"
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

var (
	// lockChildPattern matches the children of the locks of Troupe, Curator, kazoo, go-zookeeper and ZooKeeper's own recipe.
	// Being ephemeral and sequential is not enough: so are the members of a group or a service registry.
	lockChildPattern = regexp.MustCompile(`((^|[-_.])r?lock[-_]*|__WRIT__|__READ__|^(read|write)-|^x-\d+-)\d{10}$`)
	// readLockName matches the readers of a read-write lock, which hold it together.
	readLockName = regexp.MustCompile(`(__rlock__|__READ__|^read-)\d{10}$`)
	// semaphoreName captures the limit of Troupe's semaphore.
	semaphoreName = regexp.MustCompile(`-limit(\d{1,9})-lock-\d{10}$`)
)

// lockHolders returns the children that hold a lock, or none if the znode is no lock. children must be sorted by
// sortChildren.
func lockHolders(children []string) []string {
	if len(children) == 0 || !lockChildPattern.MatchString(children[0]) {
		return nil
	}
	count := 1
	if limit := semaphoreName.FindStringSubmatch(children[0]); limit != nil {
		count, _ = strconv.Atoi(limit[1]) // at most nine digits
	}
	for readLockName.MatchString(children[0]) && count < min(len(children), maxChildren) && readLockName.MatchString(children[count]) {
		count++
	}
	return children[:min(max(count, 1), len(children))]
}

// isUngranted reports whether a contender of Troupe's semaphore has not recorded a grant, as after it was killed in the queue.
func isUngranted(name string, version int32) bool {
	return version == 0 && semaphoreName.MatchString(name)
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
	var own struct {
		Host, Label string
		PID         int64
		Held        *bool
	}
	shorten := func(text string) string { return strings.ToValidUTF8(text[:min(len(text), maxHolderText)], "\ufffd") }
	if json.Unmarshal(data, &own) != nil || own.PID == 0 || own.Held == nil {
		holder.Label = new(shorten(string(data)))
		return
	}
	holder.Host = new(shorten(own.Host))
	holder.PID = own.PID
	holder.Label = new(shorten(own.Label))
}
