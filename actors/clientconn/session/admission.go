package session

import (
	"io"
	"math/rand/v2"
	"net"
	"time"

	"troupe/actors/admission"
	"troupe/actors/clientconn/session/connection"
	"troupe/actors/internal/clientconn/session/explain"
	"troupe/cluster/fair"
	"troupe/wire"
)

// admit blocks until admission control accepts the next batch of requests, which is a prefix of the given frames, and
// returns that batch as a message for the session actor. large is the memory reservation of a large request, or nil for
// ordinary requests.
func (r *reader) admit(frames []connection.Frame, large *upload, readAt time.Time) (*Frames, error) {
	w := r.window
	perReply := int(w.replyBytes.Load())
	n, extra := nextBatchLength(frames, w.BatchCostLimit()*fair.UnitBytes/(fair.UnitBytes+perReply))
	m := &Frames{ReceivedAt: readAt, Frames: frames[:n:n], ExtraOps: extra}
	if large != nil { // one credit was already taken when the large request's memory was reserved
		m.LargeBytes, m.Grants[1] = large.size, large.grant
		w.ChargeCredits(n + extra - 1)
	} else if !r.acquireCredits(n + extra) {
		return nil, net.ErrClosed
	}
	b := r.summarizeBatch(m)
	b.ReplyCost = (b.Requests - b.Writes) * perReply / fair.UnitBytes
	a, ok := w.Admit(b, readAt)
	if ok && a.Overdue {
		m.Frames, m.ExtraOps = frames[:1:1], max(wire.Cost(frames[0].Request)-1, 0)
		w.ReleaseCredits(n + extra - 1 - m.ExtraOps)
		b = r.summarizeBatch(m)
		b.Urgent = true
		_, ok = w.Admit(b, time.Now())
	}
	if !ok {
		return nil, net.ErrClosed
	}
	m.Grants[0], m.sample = a.Grant, samplePath(m.Frames, w.sharedLimits.PathSamplingInterval())
	if b.Writes > 0 {
		r.checkEphemerals(m.Frames)
	}
	r.throttled = a.ThrottledFor > 0 || a.Overdue
	if r.throttled {
		m.ReceivedAt = time.Now() // time spent in a configured rate limit must not count as server latency
	}
	r.lastAdmitted = m.ReceivedAt
	if a.QueuedFor > 0 {
		r.lastAdmitted = time.Now()
		r.onWait(r.lastAdmitted, false) // keep the session alive here too: many short waits can add up to its timeout
	}
	return m, nil
}

// summarizeBatch summarizes a batch of requests for admission control.
func (r *reader) summarizeBatch(m *Frames) admission.Batch {
	b := admission.Batch{Requests: len(m.Frames), Operations: len(m.Frames) + m.ExtraOps,
		AnsweredLocally: !r.linearizable, AlreadyRateLimited: m.LargeBytes > 0}
	for i := range m.Frames {
		f := &m.Frames[i]
		b.Bytes += len(f.Body) + frameBytes
		if f.Op.IsWrite() {
			b.Writes, b.AnsweredLocally = b.Writes+1, false
		} else {
			b.AnsweredLocally = b.AnsweredLocally && answeredAtOnce(f.Request)
		}
	}
	switch m.Frames[0].Op {
	case wire.OpPing, wire.OpAuth, wire.OpSasl, wire.OpCloseSession:
		b.IsControlRequest = len(m.Frames) == 1 && m.LargeBytes == 0
	}
	return b
}

// checkEphemerals notes the size of the requests that create ephemerals, and marks them as refused if the client is
// leaking ephemerals.
func (r *reader) checkEphemerals(frames []connection.Frame) {
	w := r.window
	for i := range frames {
		f := &frames[i]
		if !f.Op.IsWrite() || !wire.CreatesEphemeral(f.Request) {
			continue
		}
		size := int64(len(f.Body) / max(wire.Cost(f.Request), 1))
		w.ephemeralBytes.Store(max(size, (7*w.ephemeralBytes.Load()+size)/8))
		f.OverMemoryLimit = w.RefusesEphemerals()
		if f.OverMemoryLimit {
			w.CountMemoryRefusal()
		}
	}
}

// answeredAtOnce reports whether the tree actor answers a read immediately, without waiting for the leader or for a
// large transaction that is being applied.
func answeredAtOnce(q wire.Request) bool {
	switch q.(type) {
	case *wire.Sync, *wire.Auth, *wire.Sasl, *wire.SetWatches, *wire.AddWatch, *wire.Watches, *wire.ListRecursive, *wire.GetAllChildrenNumber:
		return false
	}
	return true
}

// admitSession blocks until admission control lets the client create a session. It is not called for a client that
// resumes a session, which could expire during the wait.
func (r *reader) admitSession() (admission.Grant, error) {
	if err := r.window.CheckNewSession(); err != nil {
		return admission.Grant{}, err
	}
	a, ok := r.window.Admit(admission.Batch{Requests: 1, Writes: 1, Operations: 1, NewSession: true}, time.Now())
	if !ok {
		return a.Grant, net.ErrClosed
	}
	if a.QueuedFor > 0 && hasHungUp(r.raw) {
		// The client has timed out and is trying again. In a connection storm, creating the sessions of such clients
		// would take the capacity that their next attempts need.
		r.window.Release(a.Grant)
		return admission.Grant{}, io.EOF
	}
	return a.Grant, nil
}

// pathSample is a request whose path is recorded for "troupe top" when its reply is ready.
type pathSample struct {
	path                 string
	index, stride, bytes int32 // stride is the number of requests that the sample represents; 0 if there is no sample
}

// samplePath randomly picks at most one request of a batch for the per-path statistics. On average one in every stride
// requests is picked, and the sample is weighted accordingly.
func samplePath(frames []connection.Frame, stride int) pathSample {
	stride = max(stride, len(frames))
	i := rand.IntN(stride)
	if i >= len(frames) {
		return pathSample{}
	}
	path := pathOf(frames[i].Request)
	if path == "" {
		return pathSample{}
	}
	return pathSample{path, int32(i), int32(stride), int32(len(frames[i].Body) + frameBytes)}
}

// pathOf returns a request's path, or a random one of a multi's paths.
func pathOf(q wire.Request) string {
	var parts []wire.Request
	switch q := q.(type) {
	case *wire.Multi:
		parts = q.Ops
	case *wire.MultiRead:
		parts = q.Ops
	}
	if len(parts) > 0 {
		q = parts[rand.IntN(len(parts))]
	}
	return explain.PathOf(q)
}
