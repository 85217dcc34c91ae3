package checks

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"troupe/bench/clients"
	"troupe/wire"
)

// CheckWrites verifies a tree against the request logs of clients. Each log is keyed by the root of a subtree in which
// only that client has written. It checks that:
//
//   - Every acknowledged write is present, at its path and zxid, unless a later one has replaced it.
//   - No write is applied twice, no refused write is applied, and no znode exists that nobody has written.
//   - A multi is applied completely or not at all, and an ephemeral belongs to the session that has created it.
//   - Writes are applied in the order in which they were sent, also across a session's connections. On one
//     connection, no write is applied after a lost one.
//
// The data of a client's sequential creates must be unique, and the client must not write to such a znode again.
// Unanswered requests must be ones that would succeed.
func CheckWrites(logs map[string]clients.RequestLog, tree clients.Tree) (violations []string) {
	for _, root := range slices.Sorted(maps.Keys(logs)) {
		j := &logChecker{log: logs[root], unexplained: tree.Subtree(root), outcomes: make([]outcome, len(logs[root]))}
		j.checkZnodes()
		j.checkOrder()
		for _, path := range slices.Sorted(maps.Keys(j.unexplained)) {
			j.report("%s exists, but no request created it: %s", path, formatZnode(j.unexplained[path], true))
		}
		violations = append(violations, j.violations...)
	}
	return violations
}

// logChecker checks one client's request log against a tree.
type logChecker struct {
	log         clients.RequestLog
	unexplained clients.Tree // the znodes that no write has explained yet
	outcomes    []outcome    // outcome of each log entry
	violations  []string
}

// outcome is what the tree shows about a request.
type outcome struct {
	happened, missing bool
	zxid              wire.Zxid // 0 if the tree does not reveal the request's zxid
}

// write is a create, setData or delete, on its own or as part of a multi.
type write struct {
	entry int
	req   wire.Request
	reply wire.Body
}

func (j *logChecker) report(format string, args ...any) {
	j.violations = append(j.violations, fmt.Sprintf(format, args...))
}

// writes returns the writes of all requests that were not refused.
func (j *logChecker) writes() (all []write) {
	for i, e := range j.log {
		multi, isMulti := e.Request.(*wire.Multi)
		switch {
		case e.Code != wire.OK:
		case !isMulti:
			all = append(all, write{i, e.Request, e.Body})
		default:
			for k, req := range multi.Ops {
				w := write{entry: i, req: req}
				if reply, ok := e.Body.(*wire.MultiReply); ok && k < len(reply.Results) {
					w.reply = reply.Results[k].Body
				}
				all = append(all, w)
			}
		}
	}
	return all
}

// checkZnodes compares each znode that the client wrote with the writes in its request log.
func (j *logChecker) checkZnodes() {
	byData, byPath := map[string][]string{}, map[string][]write{}
	for _, path := range slices.Sorted(maps.Keys(j.unexplained)) {
		byData[j.unexplained[path].Data] = append(byData[j.unexplained[path].Data], path)
	}
	for _, w := range j.writes() {
		switch r := w.req.(type) {
		case *wire.Create:
			if r.Mode.Sequential() {
				j.checkSequential(w, slices.DeleteFunc(byData[string(r.Data)], func(p string) bool { return !strings.HasPrefix(p, r.Path) }))
			} else {
				byPath[r.Path] = append(byPath[r.Path], w)
			}
		case *wire.SetData:
			byPath[r.Path] = append(byPath[r.Path], w)
		case *wire.Delete:
			byPath[r.Path] = append(byPath[r.Path], w)
		}
	}
	for _, path := range slices.Sorted(maps.Keys(byPath)) {
		j.checkZnode(path, byPath[path])
	}
}

// checkSequential checks a sequential create by finding the znodes that have its data.
func (j *logChecker) checkSequential(w write, found []string) {
	path := w.req.(*wire.Create).Path // placeholder path that no znode has
	switch reply := w.reply.(type) {
	case *wire.PathReply:
		path = reply.Path
	case *wire.PathStatReply:
		path = reply.Path
	default:
		if len(found) > 0 {
			path = found[0]
		}
	}
	if len(found) > 1 {
		j.report("%s was applied more than once: %q", clients.FormatRequest(w.req), found)
	}
	j.checkZnode(path, []write{w})
}

// checkZnode checks one path against the writes to it. The znode must reflect the last acknowledged write or a later one.
func (j *logChecker) checkZnode(path string, writes []write) {
	n, there := j.unexplained[path]
	delete(j.unexplained, path)
	sure := -1 // index of the last acknowledged write; -1 if there is none
	for k, w := range writes {
		if j.log[w.entry].Answered {
			sure = k
		}
	}
	var fitting []int
	for k := sure; k < len(writes); k++ {
		if k < 0 && !there || k >= 0 && j.matchesWrite(writes[k], n, there) {
			fitting = append(fitting, k)
		}
	}
	switch {
	case len(fitting) == 0 && sure < 0:
		j.report("%s is %s, which no write explains", path, formatZnode(n, there))
		return
	case len(fitting) == 0:
		j.report("%s was acknowledged at %v, and %s is %s",
			clients.FormatRequest(writes[sure].req), j.log[writes[sure].entry].Zxid, path, formatZnode(n, there))
		return
	case len(fitting) == 1 && fitting[0] >= 0:
		f := &j.outcomes[writes[fitting[0]].entry]
		f.happened, f.zxid = true, max(f.zxid, n.Stat.Mzxid)
	}
	for _, w := range writes[fitting[len(fitting)-1]+1:] {
		j.outcomes[w.entry].missing = true
	}
}

// matchesWrite reports whether a znode is in the state that a write produces.
func (j *logChecker) matchesWrite(w write, n clients.Node, there bool) bool {
	e := j.log[w.entry]
	at := there && (!e.Answered || n.Stat.Mzxid == e.Zxid)
	switch r := w.req.(type) {
	case *wire.Create:
		var owner wire.SessionID
		if r.IsEphemeral() {
			owner = e.Session
		}
		return at && n.Data == string(r.Data) && n.Stat.Version == 0 && n.Stat.Czxid == n.Stat.Mzxid && n.Stat.EphemeralOwner == owner
	case *wire.SetData:
		return at && n.Data == string(r.Data) && (r.Version < 0 || n.Stat.Version == r.Version+1)
	}
	return !there
}

// checkOrder checks the order of the writes, and that each request is atomic.
func (j *logChecker) checkOrder() {
	var last, lost *clients.LoggedRequest
	var lastZxid wire.Zxid
	for i, f := range j.outcomes {
		e := &j.log[i]
		if e.Code != wire.OK || !e.Request.Op().IsWrite() {
			continue
		}
		if f.happened && f.missing {
			j.report("%v was applied only in part", e)
		}
		if (f.happened || e.Answered) && lost != nil && lost.ConnIndex == e.ConnIndex {
			j.report("%v was applied, but the earlier request %v was not", e, lost)
		}
		if f.missing {
			lost = e
		}
		zxid := max(e.Zxid, f.zxid)
		if zxid == 0 {
			continue
		}
		if zxid <= lastZxid {
			j.report("%v (connection %d) was applied at %v, but %v (connection %d), sent before it, at %v",
				e, e.ConnIndex, zxid, last, last.ConnIndex, lastZxid)
		}
		last, lastZxid = e, zxid
	}
}
