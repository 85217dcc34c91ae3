package link

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/sys/coalesce"
	"troupe/cluster/silence"
)

// minProgressBytes is how much of a frame must arrive to show that the peer is alive. A proxy's keepalives are smaller.
const minProgressBytes = 1 << 10

// stallFreeClock counts only the time in which this process was running, so that a local stall does not look like a peer's
// timeout. If a tick is more than one interval late, only one interval is counted.
type stallFreeClock struct {
	tick time.Duration // expected interval between two calls of advance
	last time.Time     // time of the last call to advance
	now  time.Duration // running time since start, excluding stalls
}

func (c *stallFreeClock) start(tick time.Duration) {
	c.tick = tick
	c.last = time.Now()
}

func (c *stallFreeClock) advance(t time.Time) {
	d := t.Sub(c.last)
	if d > 2*c.tick {
		d = c.tick
	}
	c.now += d
	c.last = t
}

func (l *Link) scheduleTick(c actor.Context) {
	self := c.Self()
	root := c.ActorSystem().Root
	time.AfterFunc(coalesce.Next(l.clock.tick), func() { root.Send(self, &tick{}) })
}

// onTick sends a heartbeat, and breaks the link if the peer has been silent for too long.
func (l *Link) onTick(c actor.Context, at time.Time) {
	l.noteFrames()
	l.clock.advance(at)
	switch {
	case l.up:
		if err := l.checkSilence(); err != nil {
			l.fail(c, err)
			return
		}
		l.doWhatIsDue(c)
	case l.connected && !l.leaving && l.clock.now-l.stateChangedAt > l.handshakeTimeout():
		l.onHandshakeTimeout(c)
	}
}

func (l *Link) isStandby() bool { return l.o.IsStandby != nil && l.o.IsStandby() }

func (l *Link) doWhatIsDue(c actor.Context) {
	due := l.tracker.OnTick(l.clock.now, l.isStandby(), l.o.Silences.needsReplies())
	if due.Heartbeat {
		l.sendHeartbeat(due.WantsReply)
	}
	if due.Heartbeat && !l.isSilent {
		l.peerConn.measureBacklog(l.clock.now, l.clock.tick, l.tracker.Confirmed(), l.in.bytesReceived())
	}
	if due.Reconnect {
		l.reconnect(c)
	}
	if l.isClaimed && l.tracker.IsOverdue(l.clock.now) {
		l.checkClaim(c)
	}
}

// noteFrames updates the time at which the peer was last heard from, if data have arrived since the last call. On a slow
// link, one frame can take longer than PeerTimeout.
func (l *Link) noteFrames() {
	if !l.up {
		return
	}
	frames := l.in.received.Load()
	bytes := l.in.bytesReceived()
	if frames != l.framesAtLastCheck || bytes-l.bytesAtLastCheck >= minProgressBytes {
		l.framesAtLastCheck = frames
		l.bytesAtLastCheck = bytes
		l.tracker.OnHeard(l.clock.now)
		l.isClaimed = false
	}
}

// bytesReceived returns the number of bytes that the stream's sockets have received.
func (in *inboundStream) bytesReceived() uint64 {
	tcp := in.conn.tcp.Load()
	n := tcp.accepted.conn.bytesRead()
	if merged := tcp.mergedTo.Load(); merged != nil {
		n += merged.conn.bytesRead()
	}
	return n
}

// sendHeartbeat sends a heartbeat, and returns the sequence number of its frame.
func (l *Link) sendHeartbeat(answer bool) uint64 {
	h := silence.Heartbeat{Received: l.in.received.Load(), SilentMillis: uint64(l.heardAgo().Milliseconds()), WantsReply: answer,
		IsCutOff: l.o.Silences.IsCutOff()}
	return l.peerConn.sendControlFrame(kindHeartbeat, appendHeartbeat(nil, h))
}

// onHeartbeat wakes the link's actor only if a heartbeat needs a reply, or may show a fault.
func (in *inboundStream) onHeartbeat(payload []byte) error {
	h, err := readHeartbeat(payload)
	if err != nil {
		return err
	}
	showsProgress := in.confirmed < h.Received && h.Received <= in.peerConn.framesSent()
	in.confirmed = h.Received
	if showsProgress && !h.WantsReply {
		in.routine.Store(&h)
	} else {
		in.peerConn.notifyLink(&gotHeartbeat{in, h})
	}
	return nil
}

// takeRoutineHeartbeat handles the heartbeat for which the actor was not woken, if there is one.
func (l *Link) takeRoutineHeartbeat(c actor.Context) {
	if !l.up {
		return
	}
	if h := l.in.routine.Swap(nil); h != nil {
		l.onGotHeartbeat(c, &gotHeartbeat{l.in, *h})
	}
}

func (l *Link) onGotHeartbeat(c actor.Context, m *gotHeartbeat) {
	if !l.up || m.in != l.in {
		return
	}
	err := l.onHeartbeat(m.heartbeat)
	if err == nil && l.tracker.UnheardFor() > l.o.PeerTimeout {
		err = l.checkSilence()
	}
	if err != nil {
		l.fail(c, err)
	}
}

func (l *Link) onHeartbeat(h silence.Heartbeat) error {
	if h.Received > l.peerConn.framesSent() {
		return errBadFrame
	}
	l.tracker.OnHeartbeat(h)
	if h.WantsReply {
		l.sendHeartbeat(false)
	}
	return nil
}
