package replay

import (
	"fmt"
	"slices"
	"strings"

	"troupe/bench/clients"
	"troupe/wire"
)

// After a kill, the replies to a worker's last requests are missing. These requests are called unknown. The server handles
// a worker's requests in order, so it has applied the first k unknown ones, for some k. The checker finds k by trial: it
// carries out the first k requests on a model of the worker's part of the tree, and compares that with the tree that was read
// after the restart. For example, the unknown requests are
//
//	0: create /w0/a
//	1: set /w0/a to "x"
//	2: delete /w0/b
//
// and the restarted server has /w0/a with "x", and also /w0/b. Then k is 2. With k = 1, /w0/a would have no "x", and with
// k = 3, there would be no /w0/b.
//
// The zxids of these requests are missing, too. The model has placeholders for them. In the example, the model's /w0/a has
// the placeholder of request 0 as czxid and that of request 1 as mzxid, and the server's /w0/a shows which zxids they stand
// for. Wherever the model has the same placeholder, the tree must have the same zxid, and the zxids must grow from request to
// request.

// unknownZxid is the first placeholder zxid. The model gives a worker's nth unanswered request the zxid unknownZxid +
// n, because the real one is not known. No server reaches such zxids.
const unknownZxid wire.Zxid = 1 << 63

// resolve determines how many (k) of a worker's unanswered requests the server applied, and returns the worker's
// subtree. It picks the smallest k that matches the tree. A larger k can match too, if the additional requests only set
// the shared znode and were overwritten; those requests count as possibly applied.
func (j *checker) resolve(h *WorkerHistory) (found *Model) {
	s := h.InitialState.clone()
	unknown := j.applyAcknowledged(h, s)
	var least []difference   // the differences from the tree for the closest match so far
	var hidden []sharedWrite // shared writes that may have been applied and then overwritten
	for k := 0; ; k++ {
		t := &hypothesis{checker: j, WorkerHistory: h, model: s, unanswered: unknown, appliedCount: k}
		switch differences := t.compare(); {
		case len(differences) == 0 && found == nil:
			found = t.adopt()
		case len(differences) == 0:
			j.sharedWrites = append(j.sharedWrites, hidden...)
			hidden = nil
		case least == nil || len(differences) < len(least):
			least = differences
		}
		if k == len(unknown) {
			break
		}
		o := &unknown[k]
		o.Body, o.Code = s.apply(o.Request, unknownZxid+wire.Zxid(k), o.Session)
		if found != nil && succeeded(o.Body, o.Code) {
			hidden = append(hidden, sharedWrites(o)...)
		}
	}
	if found == nil {
		j.reportUnexplained(h, unknown, least)
	}
	return found
}

// reportUnexplained reports the violation that no prefix of a worker's unanswered requests explains the tree. least holds the
// differences of the closest match.
func (j *checker) reportUnexplained(h *WorkerHistory, unknown clients.RequestLog, least []difference) {
	const most = 10
	var lines strings.Builder
	for _, d := range least[:min(most, len(least))] {
		fmt.Fprintf(&lines, "\t"+d.format+"\n", d.args...)
	}
	j.report("%s: no prefix of the %d unanswered requests explains the tree. The closest has %d differences:\n%s%s", h.Root, len(unknown),
		len(least), &lines, h.formatLastRequests())
}

// formatLastRequests formats a worker's last requests and their outcomes, for violation messages.
func (h *WorkerHistory) formatLastRequests() string {
	const most = 40
	var b strings.Builder
	for _, o := range h.RequestLog[max(0, len(h.RequestLog)-most):] {
		outcome := "unknown"
		if o.Answered {
			outcome = fmt.Sprintf("%v %v", o.Zxid, o.Code)
		}
		fmt.Fprintf(&b, "\t%-16s %v\n", outcome, &o)
	}
	return b.String()
}

// applyAcknowledged applies the acknowledged requests to the model, compares the replies, and returns the unknown
// requests.
func (j *checker) applyAcknowledged(h *WorkerHistory, s *Model) (unknown clients.RequestLog) {
	for i := range h.RequestLog {
		o := &h.RequestLog[i]
		if !o.Answered {
			return slices.Clone(h.RequestLog[i:]) // cloned, because resolve stores the model's replies in these entries
		}
		body, code := s.apply(o.Request, o.Zxid, o.Session)
		if code != o.Code || (code == wire.OK && o.DecodeErr == nil && !sameReply(body, o.Body)) {
			j.report("%s: the reply to %v at %v is %v %s, want %v %s", h.Root, o, o.Zxid, o.Code, formatReply(o.Body), code, formatReply(body))
		}
		if succeeded(o.Body, o.Code) {
			j.sharedWrites = append(j.sharedWrites, sharedWrites(o)...)
		}
	}
	return nil
}

// formatReply formats a reply for violation messages.
func formatReply(body wire.Body) string {
	multi, ok := body.(*wire.MultiReply)
	if !ok {
		return fmt.Sprintf("%+v", body)
	}
	var all []string
	for _, r := range multi.Results {
		all = append(all, fmt.Sprintf("%v %v %s", r.Op, r.Err, formatReply(r.Body)))
	}
	return fmt.Sprint(all)
}

// hypothesis is a hypothesis: the server applied the first k of a worker's unanswered requests, and no others.
type hypothesis struct {
	*checker
	*WorkerHistory
	model        *Model // model of the worker's subtree after the first k unanswered requests
	unanswered   clients.RequestLog
	appliedCount int
	zxids        []wire.Zxid // zxids of the first k unanswered requests, as found in the tree; 0 if not found yet
	differences  []difference
}

// difference is a mismatch between the server's tree and the model. It is formatted lazily, because most mismatches
// belong to hypotheses that are discarded.
type difference struct {
	format string
	args   []any
}

func (t *hypothesis) addDifference(format string, args ...any) {
	t.differences = append(t.differences, difference{format, args})
}

// compare returns the differences between the server's tree and the model. If there are none, the server may
// have applied exactly the first k unanswered requests.
func (t *hypothesis) compare() []difference {
	t.zxids = make([]wire.Zxid, t.appliedCount)
	there := t.TreeAfter.Tree.Subtree(t.Root)
	for path, want := range t.model.nodes {
		got, found := there[path]
		if !found {
			t.addDifference("%s is missing, want %+v", path, want.Stat)
			continue
		}
		if got.Data != want.Data || got.DataIsNull != want.DataIsNull || got.ACL != want.ACL {
			t.addDifference("%s is %+v, want %+v", path, got, want)
		}
		stat := withoutTimes(got.Stat)
		t.resolveZxid(path, want.Stat.Czxid, &stat.Czxid)
		t.resolveZxid(path, want.Stat.Mzxid, &stat.Mzxid)
		t.resolveZxid(path, want.Stat.Pzxid, &stat.Pzxid)
		if stat != want.Stat {
			t.addDifference("%s has stat %+v, want %+v", path, stat, want.Stat)
		}
	}
	for path, got := range there {
		if _, wanted := t.model.nodes[path]; !wanted {
			t.addDifference("%s should not exist: %+v", path, got.Stat)
		}
	}
	if alive := t.Session != 0 && t.model.sessionClosed != t.Session; alive != t.SessionResumed {
		t.addDifference("session %v: want alive %v, but resumable is %v", t.Session, alive, t.SessionResumed)
	}
	t.checkShared()
	t.checkZxids()
	return t.differences
}

// resolveZxid resolves a placeholder zxid, which the model uses for an unanswered request, to the real zxid in the tree. want
// is the model's zxid and *got is the tree's. Every occurrence of a placeholder must resolve to the same zxid. bind
// then sets *got to the placeholder, so that the caller can compare whole stats.
func (t *hypothesis) resolveZxid(path string, want wire.Zxid, got *wire.Zxid) {
	if want < unknownZxid {
		return
	}
	i := want - unknownZxid
	if t.zxids[i] == 0 {
		t.zxids[i] = *got
	}
	if t.zxids[i] != *got {
		t.addDifference("%s: %v has zxid %v here and %v elsewhere", path, &t.unanswered[i], *got, t.zxids[i])
	}
	*got = want
}

// checkShared checks that the znodes shared by all workers reflect the first k unanswered requests, and none of the
// later ones. Each write is recognized by its unique data.
func (t *hypothesis) checkShared() {
	children := map[string]wire.Zxid{} // czxid of each shared sequential znode, by its data
	for path, n := range t.TreeAfter.Tree.Subtree(t.SequentialZnodeParent) {
		if path != t.SequentialZnodeParent {
			children[n.Data] = n.Stat.Czxid
		}
	}
	last := t.TreeAfter.Tree[SharedSetDataPath]
	for i := range t.unanswered {
		o := &t.unanswered[i]
		done := i < t.appliedCount && succeeded(o.Body, o.Code)
		for _, m := range sharedWrites(o) {
			zxid, there := children[m.data], t.visible[m.data]
			if m.set {
				zxid = last.Stat.Mzxid
			}
			switch {
			case there && !done:
				t.addDifference("%v was not applied, but its write is in the tree", o)
			case !there && done && !m.set:
				t.addDifference("%v was applied, but its write is missing", o)
			case there:
				t.resolveZxid(m.data, unknownZxid+wire.Zxid(i), &zxid)
			}
		}
	}
}

// checkZxids checks that the first k unanswered requests have unique, increasing zxids.
func (t *hypothesis) checkZxids() {
	last := t.TreeBefore.Zxid
	for _, o := range t.RequestLog {
		if o.Answered && o.Request.Op().IsWrite() {
			last = max(last, o.Zxid)
		}
	}
	for i, zxid := range t.zxids {
		if zxid == 0 {
			continue
		}
		if zxid <= last || zxid > t.TreeAfter.Zxid {
			t.addDifference("%v has zxid %v, want one after %v and up to the server's %v", &t.unanswered[i], zxid, last, t.TreeAfter.Zxid)
		}
		if other := t.requestByZxid[zxid]; other != nil && other != &t.unanswered[i] {
			t.addDifference("%v has zxid %v, which belongs to %v", &t.unanswered[i], zxid, other)
		}
		last = zxid
	}
}

// adopt accepts the hypothesis that the server applied exactly the first k unanswered requests. It records their zxids
// and their writes to shared znodes, and returns the worker's resulting subtree.
func (t *hypothesis) adopt() *Model {
	for i := range t.appliedCount {
		o := &t.unanswered[i]
		t.UnansweredWritesApplied++
		if t.zxids[i] != 0 {
			t.claimZxid(t.WorkerHistory, t.zxids[i], o)
		}
		if !succeeded(o.Body, o.Code) {
			continue
		}
		for _, m := range sharedWrites(o) {
			m.zxid, m.path, m.version = t.zxids[i], "", 0
			t.sharedWrites = append(t.sharedWrites, m)
		}
	}
	return t.withZxids()
}

// withZxids returns a copy of the model in which the real zxids of unanswered requests replace their placeholders.
func (t *hypothesis) withZxids() *Model {
	resolved := t.model.clone()
	for path, n := range t.model.nodes {
		for _, zxid := range []*wire.Zxid{&n.Stat.Czxid, &n.Stat.Mzxid, &n.Stat.Pzxid} {
			if *zxid >= unknownZxid {
				*zxid = t.zxids[*zxid-unknownZxid]
			}
		}
		resolved.nodes[path] = n
	}
	return resolved
}
