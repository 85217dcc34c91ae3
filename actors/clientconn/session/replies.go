package session

import (
	"errors"
	"os"
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/admission"
	"troupe/actors/data/tree/responder"
	"troupe/actors/internal/telemetry/disconnects"
	"troupe/cluster/fair"
	"troupe/wire"
)

var encoders = sync.Pool{New: func() any { return new(wire.Encoder) }}

// bytesPerCredit is the number of reply bytes that count as one more outstanding request for flow control. With a limit
// of 512 requests, the server stops reading from a client that has 4 MiB of unread replies.
const bytesPerCredit = 8 << 10

// writeQuantumBytes is how many bytes a connection may write each time that the fair scheduler selects it.
const writeQuantumBytes = admission.MaxBatchCost * fair.UnitBytes

// deliver sends the client its replies and events, in the tree's order. Flow control bounds the replies that wait
// for the client. The events are charged to it, and admission control evicts it if they fill the memory.
func (s *Session) deliver(c actor.Context, m *responder.Deliver) {
	replies, bytes, extra := 0, 0, 0
	anyFailed := false
	for i := range m.Replies {
		if !isEvent(&m.Replies[i]) {
			replies++
			anyFailed = anyFailed || mayHaveFailed(&m.Replies[i])
		}
		if p, ok := m.Replies[i].Body.(wire.ChunkedBody); ok {
			weight := p.Weight()
			bytes, extra = bytes+weight, extra+weight/bytesPerCredit
		}
	}
	s.countSent(len(m.Replies))
	if anyFailed {
		s.countFailures(m.Replies)
	}
	if traces := s.selectingTraces(); len(traces) > 0 {
		now := time.Now()
		for _, t := range traces {
			s.traceDelivery(t, m, now)
		}
	}
	var room [8]admission.Grant
	done := s.markReplied(m, replies, room[:0])
	if replies > 0 { // update the estimated reply size, which rises at once and decays slowly
		s.window.replyBytes.Store(max(int64(min(bytes/replies, writeQuantumBytes)), s.window.replyBytes.Load()/2))
	}
	if extra > 0 {
		s.window.ChargeCredits(extra)
		s.creditsAwaitingWrite += extra
	}
	s.updateTreeUsage(m.ResourceUsage)
	s.enqueue(s.pings.withoutAnswered(m.Replies))
	budget := maxPooledBuffer // bytes that may be written without waiting for the fair scheduler
	for _, g := range done {
		budget += g.PrepaidBytes()
	}
	if m.FanOut && !s.awaitsTurn {
		if g, ok := s.window.TryAcquireEventWrite(); ok {
			done = append(done, g)
		} else {
			s.requestWriteTurn(false)
		}
	}
	if s.awaitsTurn {
		budget = 0
	}
	s.send(c, budget, done...)
}

// requestWriteTurn asks the fair scheduler for permission to write if the server is under contention, and reports whether the
// connection must wait for the writeTurn message. Writes are scheduled because large replies, and watch events for
// thousands of connections, take CPU time that was not charged when the requests were admitted.
func (s *Session) requestWriteTurn(bulk bool) bool {
	if s.state != open { // a closing connection writes without waiting, or its last replies would be lost
		return false
	}
	if !s.awaitsTurn && s.o.SharedLimits.IsContended() {
		s.awaitsTurn = s.window.RequestSocketWrite(bulk, func(g admission.Grant) { s.out.send(&writeTurn{g}) })
	}
	return s.awaitsTurn
}

// onTurn writes queued replies when the fair scheduler allows it. It reports whether the client has shown that it is
// alive, by reading large replies.
func (s *Session) onTurn(c actor.Context, m *writeTurn) (alive bool) {
	s.awaitsTurn = false
	budget := max(m.grant.PrepaidBytes(), maxPooledBuffer)
	s.send(c, budget, m.grant)
	return budget > maxPooledBuffer && !s.out.draining
}

// send encodes and writes queued replies and watch events while the output buffer has room. The rest is encoded later,
// since the replies to one small packet may be larger than memory. Once it has written its budget of bytes, it waits
// for the fair scheduler. Finally it releases the given admission grants, and charges the client for the bytes written.
func (s *Session) send(c actor.Context, budget int, done ...admission.Grant) {
	e := encoders.Get().(*wire.Encoder)
	e.Xid64 = s.xidWidener()
	written, ok := 0, true
	for ok && len(s.queue) > 0 && s.canWrite() && (written < budget || !s.requestWriteTurn(true)) {
		var n int
		n, ok = s.writeNext(c, e)
		written += n
	}
	if !ok {
		return // the connection has ended, which releases all grants
	}
	if len(s.queue) == 0 {
		s.queue = nil
	}
	s.window.ChargeBytesAndRelease(written, done...)
	s.returnCredits()
	s.reportMemoryUsage()
	e.Xid64 = nil
	if cap(e.Bytes()) <= 2*maxPooledBuffer {
		encoders.Put(e)
	}
}

// canWrite reports whether the output buffer can take more bytes of the first queued reply.
func (s *Session) canWrite() bool {
	return !s.out.draining || s.out.hasRoom() && !s.isShared(&s.queue[0])
}

// writeNext makes one write from the queue, and returns its size. It returns false if that closed the connection.
func (s *Session) writeNext(c actor.Context, e *wire.Encoder) (n int, ok bool) {
	e.Reset()
	ends := make([]int, 0, 64)
	for len(s.queue) > 0 && e.Len() < maxPooledBuffer && !s.isShared(&s.queue[0]) {
		if s.encode(e, &s.queue[0]) {
			s.dequeue()
			if !s.out.isPlain() {
				ends = append(ends, e.Len())
			}
		}
	}
	if len(s.queue) == 0 || e.Len() >= maxPooledBuffer || s.out.draining {
		return e.Len(), s.write(c, e.Bytes(), ends...)
	}
	parts := s.nextShared(e)
	for _, p := range parts {
		n += len(p)
	}
	return n, s.transmit(c, n, func() error { return s.out.writeShared(parts) })
}

// encode appends a reply, or the next piece of a large one. It returns whether the reply is complete.
func (s *Session) encode(e *wire.Encoder, r *wire.Reply) (whole bool) {
	if s.chunkProgress > 0 {
		s.chunkProgress = r.Body.(wire.ChunkedBody).EncodeChunk(e, s.chunkProgress)
		return s.isLastChunk()
	}
	if p, ok := r.Body.(wire.ChunkedBody); ok && r.Err == wire.OK {
		if size := p.Size(); size > maxPooledBuffer {
			s.recordReplySize(wire.ReplyHeaderSize + size)
			e.BeginReply(&r.ReplyHeader, size)
			s.chunkProgress = p.EncodeChunk(e, 0)
			return s.isLastChunk()
		}
	}
	from := e.Len()
	e.ReplyFrame(r)
	s.recordReplySize(e.Len() - from - lengthPrefixSize)
	return true
}

// isLastChunk reports whether the chunk just encoded completes its reply.
func (s *Session) isLastChunk() bool {
	s.chunkProgress = max(s.chunkProgress, 0)
	return s.chunkProgress == 0
}

func (s *Session) recordReplySize(size int) {
	s.o.Metrics.ResponseSizes.Observe(size)
	if size > s.o.MaxFrameBytes && !s.conn.UsesKeeperProtocol() { // ClickHouse accepts replies of any size
		s.o.Metrics.LargeReplies.Add(1)
		s.o.DisconnectLog.Add(s.o.Stats.Remote, disconnects.NewError(largeReply, "session", s.conn.Session().String(), "bytes", size+lengthPrefixSize,
			"jute.maxbuffer", s.o.MaxFrameBytes))
	}
}

// write sends bytes to the client, as outbox.write does. It returns false if that failed and closed the connection.
func (s *Session) write(c actor.Context, b []byte, ends ...int) bool {
	return s.transmit(c, len(b), func() error { return s.out.write(b, ends...) })
}

// transmit is the only way to the client's socket, so nothing reaches a client past its lease. Any byte, also of a watch
// event, would tell the client's library that its session is alive. transmit returns false if it has closed the connection.
func (s *Session) transmit(c actor.Context, bytes int, write func() error) (ok bool) {
	if s.readErr != nil || s.isSocketClosed {
		return true // discard the output: the client is gone
	}
	do, allowed := s.conn.BeforeSend(time.Now(), nil)
	s.performActions(c, do)
	if !allowed {
		return false
	}
	s.o.Metrics.Traffic.BytesOut.Add(int64(bytes))
	if err := write(); err != nil {
		s.stop(c, err)
		return false
	}
	return true
}

// returnCredits returns the flow-control credits of answered requests once the socket has accepted all replies, so that
// the reader may read further requests.
func (s *Session) returnCredits() {
	if !s.out.draining && len(s.queue) == 0 && s.creditsAwaitingWrite > 0 {
		s.window.ReleaseCredits(s.creditsAwaitingWrite)
		s.creditsAwaitingWrite = 0
	}
}

// onSocketWritten continues with the queued replies after the background writer has finished. It returns false if the
// connection has ended.
func (s *Session) onSocketWritten(c actor.Context, m *SocketWritten) bool {
	err := s.out.onDrained(m.Err)
	if err != nil {
		if errors.Is(err, os.ErrDeadlineExceeded) {
			s.o.Metrics.SlowReadersClosed.Add(1)
			err = disconnects.NewError(reasonRepliesUnread)
		}
		s.stop(c, err)
		return false
	}
	if len(s.unsentAnswer) > 0 {
		s.sendWordAnswer(c)
		return false
	}
	s.send(c, 0)
	if s.state == phaseFlushing && !s.out.draining {
		s.stop(c, s.closeReason)
	}
	return s.state < phaseAwaitingLeader
}
