package session

import (
	"slices"
	"time"

	"troupe/actors/admission"
	"troupe/actors/clientconn/session/connection"
	"troupe/actors/data/tree/responder"
	"troupe/wire"
)

// requestBatch tracks a batch of requests that were read from the socket together, until all are answered.
type requestBatch struct {
	unanswered       int                // number of requests without a reply
	unansweredWrites int                // number of writes without a reply
	frames           []connection.Frame // the requests, which end with the unanswered ones; nil for a large request, unless it is traced
	op               wire.OpCode        // the first request's operation
	arrivedAt        time.Time          // when the requests arrived
	isLoneCreate     bool               // see failedCreates
	extraOperations  int                // operations beyond one per request, as in multis
	grants           [2]admission.Grant
	sample           pathSample
	trace            *wire.TraceParent
}

// frameBytes is the size of a request's length, xid and operation, which come before its body.
const frameBytes = 12

// count adds received requests to the metrics and to the list of outstanding requests.
func (s *Session) count(m *Frames) {
	n := len(m.Frames)
	m.Frames[0].NeedsDryRun = m.LargeBytes > 0 && !s.skipsDryRun // a large request is always alone in its message
	updates, bytes := 0, 0
	for i := range m.Frames {
		bytes += len(m.Frames[i].Body) + frameBytes
		if m.Frames[i].Op.IsWrite() {
			updates++
		}
	}
	s.o.Metrics.Traffic.BytesIn.Add(int64(bytes))
	_, isCreate := m.Frames[0].Request.(*wire.Create)
	isLoneCreate := isCreate && n == 1 && len(s.outstanding) == 0
	if updates > 0 {
		m.Frames[0].IsLikelyToFail = s.failedCreates.onWrites(isLoneCreate)
	}
	g := requestBatch{unanswered: n, unansweredWrites: updates, frames: m.Frames, op: m.Frames[0].Op, isLoneCreate: isLoneCreate,
		arrivedAt: m.ReceivedAt, extraOperations: m.ExtraOps, grants: m.Grants, sample: m.sample}
	if m.LargeBytes > 0 && !s.o.Metrics.Traces.IsActive() {
		g.frames = nil // do not retain a large request until its reply
	}
	if slices.ContainsFunc(m.Frames, func(f connection.Frame) bool { return f.Trace != nil }) {
		s.outstanding = append(s.outstanding, g.split(m.Frames)...)
	} else {
		s.outstanding = append(s.outstanding, g)
	}
	s.countReceived(n)
	s.o.Stats.Outstanding.Add(int64(n))
	last := &m.Frames[n-1]
	s.o.Stats.LastOp.Store(int32(last.Op))
	if last.Xid >= 0 {
		s.o.Stats.LastXid.Store(int32(last.Xid))
	}
}

// split returns one group per request, so that each request can be exported as its own trace span.
func (g requestBatch) split(all []connection.Frame) []requestBatch {
	each := make([]requestBatch, len(all))
	for i := range all {
		f := &all[i]
		each[i] = requestBatch{unanswered: 1, frames: all[i : i+1], op: f.Op, arrivedAt: g.arrivedAt, trace: f.Trace}
		if f.Op.IsWrite() {
			each[i].unansweredWrites = 1
		}
	}
	last := &each[len(each)-1]
	last.grants, last.extraOperations = g.grants, g.extraOperations
	last.isLoneCreate = g.isLoneCreate
	if g.frames == nil {
		last.frames = nil
	}
	sampled := &each[g.sample.index]
	sampled.sample, sampled.sample.index = g.sample, 0
	return each
}

// countReceived counts packets from the client, including connect requests and four-letter words.
func (s *Session) countReceived(n int) {
	s.o.Metrics.PacketsReceived.Add(int64(n))
	s.o.Stats.Received.Add(int64(n))
}

// countSent counts packets to the client.
func (s *Session) countSent(n int) {
	s.o.Metrics.PacketsSent.Add(int64(n))
	s.o.Stats.Sent.Add(int64(n))
}

// markReplied marks the first n outstanding requests as answered, and records their latency. It appends their admission
// grants to the given slice, for the caller to release. The per-connection credits are returned later, when the socket
// has accepted the replies.
func (s *Session) markReplied(m *responder.Deliver, n int, done []admission.Grant) []admission.Grant {
	if n == 0 {
		return done
	}
	now := time.Now()
	last := &m.Replies[len(m.Replies)-1]
	for i := len(m.Replies) - 2; isEvent(last); i-- {
		last = &m.Replies[i]
	}
	s.o.Stats.LastZxid.Store(uint64(last.Zxid))
	if int64(last.Zxid) > 0 { // some replies carry 0 or -1
		s.pings.zxid = last.Zxid
	}
	s.o.Stats.Outstanding.Add(int64(-n))
	s.creditsAwaitingWrite += n
	for all := n; n > 0 && len(s.outstanding) > 0; {
		g := &s.outstanding[0]
		if g.arrivedAt.After(now) { // the arrival time is in the future if excludeDelay has shifted it
			g.arrivedAt = now
		}
		k := min(n, g.unanswered)
		// estimate how many of these k requests are writes; the estimates add up to the exact total
		updates := (g.unansweredWrites*k + g.unanswered - 1) / g.unanswered
		s.observeLatency(now, g.arrivedAt, k, updates)
		if p := &g.sample; p.stride > 0 && p.index >= 0 && int(p.index) < k {
			s.window.RecordPath(p.path, int(p.stride), int(p.bytes)+replySize(nthReply(m.Replies, all-n+int(p.index))), now.Sub(g.arrivedAt))
		}
		if g.grants[1] != (admission.Grant{}) && isErrorReply(nthReply(m.Replies, all-n)) { // after a large write has failed, the next one gets a dry run again
			s.skipsDryRun = false
		}
		if g.isLoneCreate {
			s.failedCreates.onReply(nthReply(m.Replies, all-n).Err)
		}
		g.sample.index -= int32(k)
		slow := s.o.Metrics.SlowRequests.IsSlow(now.Sub(g.arrivedAt))
		if slow {
			s.logSlow(now, g, last.Zxid)
		}
		if g.trace != nil && s.o.Metrics.TraceSampler.ShouldExportClientTrace(now, g.trace) ||
			g.trace == nil && s.o.Metrics.TraceSampler.ShouldExport(now, slow) {
			s.o.Metrics.TraceSampler.Export(s.traceOf(now, g, last.Zxid))
		}
		n, g.unanswered, g.unansweredWrites = n-k, g.unanswered-k, g.unansweredWrites-updates
		if g.unanswered == 0 {
			done, s.creditsAwaitingWrite = append(done, g.grants[:]...), s.creditsAwaitingWrite+g.extraOperations
			s.outstanding = s.outstanding[1:]
		}
	}
	if len(s.outstanding) == 0 {
		s.outstanding, s.mayHaveWriteInFlight = nil, false
	}
	return done
}

// nthReply returns the reply at an index, skipping watch events.
func nthReply(all []wire.Reply, index int) *wire.Reply {
	for i := 0; ; i++ {
		if isEvent(&all[i]) {
			continue
		}
		index--
		if index < 0 {
			return &all[i]
		}
	}
}

// replySize returns the approximate size of a reply.
func replySize(r *wire.Reply) int {
	if p, ok := r.Body.(wire.ChunkedBody); ok {
		return wire.ReplyHeaderSize + p.Size()
	}
	return wire.ReplyHeaderSize + wire.StatSize
}

// isErrorReply reports whether a reply is that of a failed request. A failed multi has its errors in the body.
func isErrorReply(r *wire.Reply) bool {
	m, multi := r.Body.(*wire.MultiReply)
	return r.Err != wire.OK || multi && len(m.Results) > 0 && m.Results[0].Op == wire.OpError
}

// excludeDelay keeps the deliberate delay after a failed authentication out of the latency metrics.
func (s *Session) excludeDelay(wait time.Duration) {
	for i := range s.outstanding {
		s.outstanding[i].arrivedAt = s.outstanding[i].arrivedAt.Add(wait)
	}
}

// dropOutstanding discards the last n outstanding requests, which will get no reply.
func (s *Session) dropOutstanding(n int) {
	s.o.Stats.Outstanding.Add(int64(-n))
	for n > 0 && len(s.outstanding) > 0 {
		g := &s.outstanding[len(s.outstanding)-1]
		k := min(n, g.unanswered)
		n, g.unanswered, g.unansweredWrites = n-k, g.unanswered-k, min(g.unansweredWrites, g.unanswered-k)
		if g.frames != nil {
			g.frames = g.frames[:len(g.frames)-k]
		}
		if g.unanswered == 0 {
			s.window.ChargeBytesAndRelease(0, g.grants[:]...)
			s.outstanding = s.outstanding[:len(s.outstanding)-1]
		}
	}
}

// observeLatency records the latency of n requests that arrived together, including the writes.
func (s *Session) observeLatency(now, arrived time.Time, n, writes int) {
	s.o.Stats.LastReply.Store(now.UnixMilli())
	s.o.Metrics.Latency.Observe(now.Sub(arrived), n, writes)
	s.o.Stats.Latency.Observe(now.Sub(arrived), n)
}

func isEvent(r *wire.Reply) bool {
	_, ok := r.Body.(*wire.WatchEvent)
	return ok && r.Xid == wire.XidWatchEvent
}
