package session

import (
	"bytes"
	"errors"
	"net"
	"os"
	"syscall"
	"time"

	"troupe/actors/admission"
	"troupe/actors/internal/sys/nonblock"
	"troupe/actors/internal/telemetry/disconnects"
	"troupe/actors/security/tlsserver"
	"troupe/actors/telemetry/metrics"
	"troupe/wire"
)

const (
	largeFrame       = 64 << 10               // frames of at least this size must be granted memory before they are read
	maxBatch         = admission.MaxBatchCost // largest number of requests that are decoded at a time
	lengthPrefixSize = 4                      // size of a four-letter word, and of a frame's length
)

// aliveInterval is the minimum interval between ClientAlive messages. The reader sends them to keep the session alive
// while requests wait for admission control or arrive slowly.
const aliveInterval = admission.WaitCallbackInterval * 9 / 10

// idleAfter is the time after which a client counts as idle if nothing has arrived from it.
const idleAfter = time.Second

// reader reads requests from a socket and sends them to the actor.
type reader struct {
	conn           net.Conn
	send           func(any)
	window         *FlowWindow
	claimSlot      func() error // see Options.ClaimSlot
	maxFrame       int
	connectTimeout time.Duration         // timeout for receiving the connect request
	raw            syscall.RawConn       // nil if the connection has no file descriptor
	tlsConn        *tlsserver.Conn       // the connection, if it has TLS
	attemptFunc    func(fd uintptr) bool // the method value r.readOnce, cached to save an allocation per read
	pooledBuffer   *buffer               // the pooled read buffer; nil while no data is buffered
	buf            []byte                // the bytes of the read buffer; buf[:filled] is read but not yet decoded
	filled         int
	ahead          []byte    // what follows the buffer in the input: see readAhead
	size           int       // size of the next buffer
	upload         *upload   // the large frame at the beginning of the buffer; nil: there is none
	lastReadErr    error     // the error of the last read attempt
	lastRequestAt  time.Time // when the last requests arrived
	aliveSentAt    time.Time // when the actor was last told that the client is alive
	frameStartedAt time.Time // when the first bytes of an incomplete frame arrived
	wasIdle        bool      // the client was idle before the last requests
	dialect        wire.Dialect
	tracer         *traceContextConn // nil unless the client sends trace contexts
	xidMapper      xidMapper
	stats          *metrics.Connection
	linearizable   bool // linearizable reads are enabled, so reads wait for the leader
	liveness
	ended bool // the connection is closed; guarded by the poller's lock
	fd    int  // the connection's descriptor, as the poller knows it
}

func newReader(o *Options, window *FlowWindow, send func(any)) *reader {
	r := &reader{conn: o.Conn, send: send, window: window, maxFrame: o.MaxFrameBytes, connectTimeout: o.ConnectTimeout, size: initialBuffer}
	r.attemptFunc = r.readOnce
	r.stats, r.linearizable, r.claimSlot = o.Stats, o.LinearizableReads, o.ClaimSlot
	if c, hasOwnLimit := o.Conn.(interface{ MaxFrameBytes(configured int) int }); hasOwnLimit {
		r.maxFrame = c.MaxFrameBytes(o.MaxFrameBytes)
	}
	socket := o.Conn
	if s, ok := o.Conn.(*tlsserver.Conn); ok {
		r.tlsConn, socket = s, s.Socket()
	}
	r.raw = nonblock.RawConn(socket)
	return r
}

// run reads the connect request, and then requests until reading fails.
func (r *reader) run() {
	err := r.handshake()
	r.wasIdle = true
	r.readLoop(err)
}

// readLoop reads requests until reading fails. For a mostly idle client it hands over to the poller and returns, since
// a goroutine's stack would be a third of an idle connection's memory.
func (r *reader) readLoop(err error) {
	for err == nil {
		if r.wasIdle && r.filled == 0 && len(r.ahead) == 0 && r.leaveToPoller() {
			return
		}
		err = r.readRequests()
	}
	r.setAhead(nil)
	if r.upload != nil {
		r.window.sharedLimits.uploads.untrack(r.upload)
		r.window.Release(r.upload.grant)
		if errors.Is(err, os.ErrDeadlineExceeded) {
			err = disconnects.NewError(reasonUploadTooSlow, "bytes", r.upload.size, "received", r.filled)
		}
	}
	r.send(&ReadFailed{err})
}

// wake resumes reading when data arrives for an idle client. The poller calls it in a new goroutine.
func (r *reader) wake() {
	r.wasIdle = false
	r.readLoop(nil)
}

// readRequests reads until the buffer has a complete frame, and sends all complete frames to the session actor.
func (r *reader) readRequests() error {
	for whole, err := r.hasFrame(); !whole; whole, err = r.hasFrame() {
		if err == nil && r.filled > 0 {
			err = r.onPartialFrame()
		}
		if err == nil {
			before := r.filled
			err = r.read()
			r.bytesRead += int64(r.filled - before)
		}
		if err != nil {
			return err
		}
	}
	large := r.upload
	if large != nil {
		if err := r.finishUpload(); err != nil {
			return err
		}
	}
	at := time.Now()
	r.wasIdle, r.lastRequestAt, r.frameStartedAt = at.Sub(r.lastRequestAt) > idleAfter, at, time.Time{}
	for whole := true; whole; whole, _ = r.hasFrame() {
		// Once it is decoded, a ping waits for the requests before it. One without any must wait for a credit.
		if r.throttled && large == nil && !bytes.HasPrefix(r.buf, pingFrame) {
			r.forwardPing(time.Now())
		}
		frames, err := r.decodeFrames(large != nil)
		for len(frames) > 0 {
			m, err := r.admit(frames, large, at)
			if err != nil {
				return err
			}
			frames, large, at = frames[len(m.Frames):], nil, m.ReceivedAt
			r.send(m)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// onPartialFrame is called while a frame is incomplete. Once a large frame's transfer rate is known, it waits for
// memory for the whole frame: partial grants could deadlock. It also reports the client alive, since its pings are
// stuck behind the frame.
func (r *reader) onPartialFrame() error {
	now := time.Now()
	if r.frameStartedAt.IsZero() {
		r.frameStartedAt = now
	}
	if now.Sub(r.aliveSentAt) >= aliveInterval {
		r.aliveSentAt = now
		r.send(&ClientAlive{At: now})
	}
	if r.upload != nil {
		r.window.sharedLimits.uploads.progress(r.upload, r.filled, now)
		return nil
	}
	if r.filled < rateSampleBytes || lengthPrefixSize+r.declaredLength() < largeFrame {
		return nil
	}
	return r.reserveUpload(lengthPrefixSize+r.declaredLength(), now.Sub(r.frameStartedAt))
}

// reserveUpload blocks until memory is reserved for receiving a large frame. The duration is how long the frame's first 16 KiB
// took to arrive, and decides whether the memory budget for fast or for slow uploads is used. expect first takes a
// per-connection credit, so that a client that does not read its replies cannot hold shared memory.
func (r *reader) reserveUpload(size int, took time.Duration) error {
	w, coming := r.window, r.window.sharedLimits.uploads
	if !r.acquireCredits(1) || !w.Throttle(size) {
		return net.ErrClosed
	}
	p := coming.poolFor(took)
	grant, ok := w.Acquire(p.lane, size, func(now time.Time) { coming.reclaimMemory(p, now) })
	if !ok {
		return net.ErrClosed
	}
	cut := func() { _ = r.conn.SetReadDeadline(time.Unix(1, 0)) } // interrupts the pending read; if setting the deadline fails, the read fails too
	r.upload = coming.track(p, &upload{conn: w.Conn, grant: grant, size: size, disconnect: cut}, time.Now())
	return nil
}

// finishUpload is called when a large frame has been received completely. It blocks until the budget for large requests in
// flight (admission.LaneLargeRequests) has room, and then releases the memory that was reserved for receiving the
// frame.
func (r *reader) finishUpload() error {
	a := r.upload
	r.upload = nil
	r.window.sharedLimits.uploads.untrack(a)
	grant, ok := r.window.Acquire(admission.LaneLargeRequests, a.size, nil)
	r.window.Release(a.grant)
	a.grant = grant
	if !ok {
		return net.ErrClosed
	}
	return r.conn.SetReadDeadline(time.Time{}) // clear the expired deadline in case the upload was aborted just as it completed
}
