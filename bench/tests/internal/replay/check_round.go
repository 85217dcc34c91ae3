package replay

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"troupe/bench/clients"
	"troupe/wire"
)

// WorkerHistory holds the requests and session state of one worker (a client session that generates load) between two
// restarts of the server.
type WorkerHistory struct {
	Root           string // root of the worker's subtree
	InitialState   *Model // state of the worker's subtree after the previous restart
	RequestLog     clients.RequestLog
	Session        wire.SessionID // 0 if there is none
	SessionResumed bool           // the session could be resumed after the restart
}

// TreeSnapshot is a server's tree as it was read after a restart.
type TreeSnapshot struct {
	Zxid wire.Zxid // zxid of the server's last transaction
	Tree clients.Tree
}

// CrashRound is the input of one check: the trees after two successive restarts, and the workers' requests in between.
type CrashRound struct {
	TreeBefore, TreeAfter *TreeSnapshot
	SequentialZnodeParent string // parent of the shared sequential znodes
	Histories             []*WorkerHistory
}

// Result is the outcome of checking one round of load, kill and restart.
type Result struct {
	Violations              []string
	WorkerModels            []*Model // each worker's part of the tree; nil if it has violations
	UnansweredWritesApplied int      // number of requests without a reply that were applied
}

// checker holds the state of checking one round of load, kill and restart.
type checker struct {
	*CrashRound
	Result
	sharedWrites  []sharedWrite                        // applied writes to the subtree that all workers share
	visible       map[string]bool                      // the set of data values found in that shared subtree
	requestByZxid map[wire.Zxid]*clients.LoggedRequest // the request that was assigned each zxid
}

// Check compares the tree with the requests and their replies. The result has no violations if the requests explain the
// whole tree.
func (r *CrashRound) Check() Result {
	j := &checker{CrashRound: r, requestByZxid: map[wire.Zxid]*clients.LoggedRequest{}, visible: r.visible()}
	for _, h := range r.Histories {
		j.checkReplyOrder(h)
	}
	for _, h := range r.Histories {
		j.WorkerModels = append(j.WorkerModels, j.resolve(h))
	}
	if len(j.Violations) == 0 { // otherwise these checks would report the same errors again
		j.checkSequential()
		j.checkSharedSets()
		j.checkUntouchedZnodes()
		j.checkTimestamps()
	}
	return j.Result
}

func (j *checker) report(format string, args ...any) {
	j.Violations = append(j.Violations, fmt.Sprintf(format, args...))
}

// visible returns the set of data values found in the znodes that all workers write: the znode at SharedSetDataPath, and
// the sequential znodes created since the previous restart.
func (r *CrashRound) visible() map[string]bool {
	seen := map[string]bool{}
	for path, n := range r.TreeAfter.Tree.Subtree(SharedWritesRoot) {
		if path == SharedSetDataPath || strings.HasPrefix(path, r.SequentialZnodeParent+"/") {
			seen[n.Data] = true
		}
	}
	return seen
}

// checkReplyOrder checks the order of a worker's replies. No reply may follow an unanswered request. The zxids of writes must be
// unique and increasing, and must lie between the server's last zxids after the previous restart and after this
// restart.
func (j *checker) checkReplyOrder(h *WorkerHistory) {
	last, lost := j.TreeBefore.Zxid, false
	for i := range h.RequestLog {
		o := &h.RequestLog[i]
		switch {
		case !o.Answered:
			lost = true
			continue
		case lost:
			j.report("%s: there is a reply to %v, but none to the request before it", h.Root, o)
		case o.DecodeErr != nil:
			j.report("%s: %v: %v", h.Root, o, o.DecodeErr)
		case o.Zxid > j.TreeAfter.Zxid:
			j.report("%s: acknowledged with zxid %v, but the restarted server is at zxid %v: %v", h.Root, o.Zxid, j.TreeAfter.Zxid, o)
		}
		if !o.Request.Op().IsWrite() {
			if o.Zxid < last {
				j.report("%s: a read was answered at zxid %v, after a reply with zxid %v: %v", h.Root, o.Zxid, last, o)
			}
			continue
		}
		if o.Zxid <= last {
			j.report("%s: the write's zxid %v is not above the previous zxid %v: %v", h.Root, o.Zxid, last, o)
		}
		last = o.Zxid
		j.claimZxid(h, o.Zxid, o)
	}
}

// claimZxid records that a request has the given zxid, and reports a violation if another request has it too.
func (j *checker) claimZxid(h *WorkerHistory, zxid wire.Zxid, o *clients.LoggedRequest) {
	if other, found := j.requestByZxid[zxid]; found {
		j.report("%s: two requests have zxid %v: %v, %v", h.Root, zxid, o, other)
	}
	j.requestByZxid[zxid] = o
}

// checkSequential checks the sequential nodes below the shared parent: each belongs to one request and has the path of
// that request's reply, and their numbers are in the order of their zxids, without gaps.
func (j *checker) checkSequential() {
	byData := map[string]sharedWrite{}
	for _, m := range j.sharedWrites {
		if !m.set {
			byData[m.data] = m
		}
	}
	prefix := j.SequentialZnodeParent + "/s-"
	children := j.TreeAfter.Tree.Subtree(j.SequentialZnodeParent)
	delete(children, j.SequentialZnodeParent)
	paths := slices.Sorted(maps.Keys(children))
	var last wire.Zxid
	for i, path := range paths {
		n := j.TreeAfter.Tree[path]
		m, found := byData[n.Data]
		switch {
		case !found:
			j.report("%s has data %q, which no worker has written, or which another node has, too", path, n.Data)
		case m.path != "" && m.path != path, m.zxid != n.Stat.Czxid:
			j.report("%s at %v was acknowledged as %s at %v", path, n.Stat.Czxid, m.path, m.zxid)
		}
		if want := fmt.Sprintf("%s%010d", prefix, i); path != want {
			j.report("found %s, want %s", path, want)
		}
		if n.Stat.Czxid < last {
			j.report("%s has czxid %v, but the znode with the previous sequence number has %v", path, n.Stat.Czxid, last)
		}
		last = n.Stat.Czxid
		delete(byData, n.Data)
	}
	for _, m := range byData {
		j.report("%s with data %q, created at %v, is missing", m.path, m.data, m.zxid)
	}
	parent := j.TreeAfter.Tree[j.SequentialZnodeParent].Stat
	if n := int32(len(paths)); parent.Cversion != n || parent.NumChildren != n || (n > 0 && parent.Pzxid != last) {
		j.report("%s has %d children, the last at %v, but its stat is %+v", j.SequentialZnodeParent, n, last, parent)
	}
}

// checkSharedSets checks the znode that all workers set. Its version must equal the number of applied setData requests, and
// its data must come from the last one.
func (j *checker) checkSharedSets() {
	var acked, unknown []sharedWrite
	for _, m := range j.sharedWrites {
		switch {
		case m.set && m.version != 0:
			acked = append(acked, m)
		case m.set:
			unknown = append(unknown, m)
		}
	}
	slices.SortFunc(acked, func(a, b sharedWrite) int { return int(a.version - b.version) })
	version, zxid := j.TreeBefore.Tree[SharedSetDataPath].Stat.Version, j.TreeBefore.Tree[SharedSetDataPath].Stat.Mzxid
	last := j.TreeBefore.Tree[SharedSetDataPath].Data
	between := int32(len(unknown)) // number of unanswered sets, each of which may have increased the version
	for _, m := range acked {
		if m.version <= version || m.version > version+1+between || m.zxid < zxid || m.mzxid != m.zxid {
			j.report("a set of %s was acknowledged with version %d at %v (mzxid %v), after version %d at %v",
				SharedSetDataPath, m.version, m.zxid, m.mzxid, version, zxid)
		}
		between -= m.version - version - 1
		version, zxid, last = m.version, m.zxid, m.data
	}
	n := j.TreeAfter.Tree[SharedSetDataPath]
	if n.Stat.Version == version {
		if n.Data != last || n.Stat.Mzxid != zxid {
			j.report("%s has data %q of %v at version %d, but %q of %v was acknowledged", SharedSetDataPath, n.Data, n.Stat.Mzxid, version, last, zxid)
		}
		return
	}
	written := func(m sharedWrite) bool { return m.data == n.Data }
	if n.Stat.Version < version || n.Stat.Version > version+between || n.Stat.Mzxid < zxid || !slices.ContainsFunc(unknown, written) {
		j.report("%s has data %q at version %d of %v. The last acknowledged version is %d of %v, and the unknown sets are %+v",
			SharedSetDataPath, n.Data, n.Stat.Version, n.Stat.Mzxid, version, zxid, unknown)
	}
}

// checkUntouchedZnodes checks that no znode outside the workers' subtrees has appeared, changed or disappeared.
func (j *checker) checkUntouchedZnodes() {
	ours := func(path string) bool {
		if path == SharedSetDataPath || path == j.SequentialZnodeParent || strings.HasPrefix(path, j.SequentialZnodeParent+"/") {
			return true
		}
		if path == AbandonedEphemeralsRoot || strings.HasPrefix(path, AbandonedEphemeralsRoot+"/") {
			return true // the caller of Check verifies ephemerals whose sessions were left to expire
		}
		return slices.ContainsFunc(j.Histories, func(h *WorkerHistory) bool {
			return path == h.Root || strings.HasPrefix(path, h.Root+"/")
		})
	}
	for path, n := range j.TreeAfter.Tree {
		if ours(path) {
			continue
		}
		was, found := j.TreeBefore.Tree[path]
		switch {
		case !found:
			j.report("%s exists, but no worker created it: %+v", path, n)
		case n != was:
			j.report("%s has changed, although no worker writes to it: from %+v to %+v", path, was, n)
		}
	}
	for path := range j.TreeBefore.Tree {
		if _, found := j.TreeAfter.Tree[path]; !found && !ours(path) {
			j.report("%s is missing, although no worker writes to it", path)
		}
	}
}

// checkTimestamps checks that nodes that were not written keep their ctime and mtime.
func (j *checker) checkTimestamps() {
	for path, n := range j.TreeAfter.Tree {
		was, found := j.TreeBefore.Tree[path]
		if !found {
			continue
		}
		if n.Stat.Czxid == was.Stat.Czxid && n.Stat.Ctime != was.Stat.Ctime ||
			n.Stat.Mzxid == was.Stat.Mzxid && n.Stat.Mtime != was.Stat.Mtime {
			j.report("%s was not written, but its times have changed: from %+v to %+v", path, was.Stat, n.Stat)
		}
	}
}
