package silence

import (
	"math"
	"time"
)

// A link is observed at every tick, which is also the interval of its heartbeats.
const (
	TicksPerTimeout = 8 // the minimum number of ticks in PeerTimeout
	// StandbyTicks is the number of ticks per heartbeat on a link that only stands by for the next election.
	StandbyTicks = 4
	overdueTicks = StandbyTicks + 1
	maxTick      = time.Second
)

// maxReconnectDoublings limits the pause between two new connections of a link that stays overdue.
const maxReconnectDoublings = 3

// Tick returns the interval of a link's ticks.
func Tick(peerTimeout time.Duration) time.Duration { return min(peerTimeout/TicksPerTimeout, maxTick) }

// Heartbeat is what one end of a link tells the other.
type Heartbeat struct {
	Received     uint64 // the sequence number of the last frame received
	SilentMillis uint64 // for how long the sender has received nothing
	WantsReply   bool   // the receiver has to answer at once
	IsCutOff     bool   // see State
}

// Tracker turns what one end of a link hears into the Monitor's observations. It also decides when that end sends a heartbeat,
// and when it tries a new connection. All times are on one monotonic clock of the link.
type Tracker struct {
	o    Options
	tick time.Duration

	ticks        int
	lastHeardAt  time.Duration
	confirmed    uint64        // the number of frames that the peer has received
	confirmedAt  uint64        // the SilentMillis with which the peer first reported that number; 0 if it never has
	unheardFor   time.Duration // for how long the peer has received nothing
	peerIsCutOff bool
	isReplaced   bool

	reconnects      int // new connections since the link was last not overdue
	nextReconnectAt time.Duration
}

// NewTracker returns the Tracker of a link that has come up, and whose first frame is due at a time.
func NewTracker(o Options, firstFrameDue time.Duration) Tracker {
	return Tracker{o: o, tick: Tick(o.PeerTimeout), lastHeardAt: firstFrameDue}
}

// OnHeard notes that data of the peer have arrived.
func (t *Tracker) OnHeard(now time.Duration) { t.lastHeardAt = now }

// OnHeartbeat works out for how long the peer has received nothing. It uses the peer's clock, because a heartbeat may have been
// queued behind many messages.
func (t *Tracker) OnHeartbeat(h Heartbeat) {
	if h.Received > t.confirmed || t.confirmedAt == 0 {
		t.confirmed = h.Received
		t.confirmedAt = max(h.SilentMillis, 1)
	}
	if h.Received == t.confirmed { // otherwise a later heartbeat has overtaken this one
		millis := max(h.SilentMillis, t.confirmedAt) - t.confirmedAt
		t.unheardFor = time.Duration(min(millis, math.MaxUint32)) * time.Millisecond
		t.peerIsCutOff = h.IsCutOff
	}
}

// OnReplaced notes that the process at the peer's address does not know this link. That counts until the link is heard again.
func (t *Tracker) OnReplaced(now time.Duration) { t.isReplaced = t.IsOverdue(now) }

// Confirmed returns the number of frames that the peer has received.
func (t *Tracker) Confirmed() uint64 { return t.confirmed }

// HeardAgo returns for how long the peer's data have been due.
func (t *Tracker) HeardAgo(now time.Duration) time.Duration { return max(now-t.lastHeardAt, 0) }

// UnheardFor returns for how long the peer has received nothing, according to its last heartbeat.
func (t *Tracker) UnheardFor() time.Duration { return t.unheardFor }

func (t *Tracker) silence(now time.Duration) time.Duration { return max(t.HeardAgo(now), t.unheardFor) }

// IsOverdue reports whether a heartbeat is missing in either direction, even if the link is on standby.
func (t *Tracker) IsOverdue(now time.Duration) bool { return t.silence(now) > overdueTicks*t.tick }

// skipped returns the time of the heartbeats that a link on standby leaves out.
func (t *Tracker) skipped(isStandby bool) time.Duration {
	if isStandby {
		return (StandbyTicks - 1) * t.tick
	}
	return 0
}

// Observe returns the input of Monitor.Observe. roundTrip is that of the link's path, or 0 if it is unknown.
//
// The timeout includes the heartbeats that a link on standby skips, so that it survives the same pauses. After a path has slowed
// down, data arrive only once per round trip for some time, so a path that is slower than PeerTimeout may be silent for two.
func (t *Tracker) Observe(now time.Duration, isStandby bool, roundTrip time.Duration) Link {
	timeout := t.o.PeerTimeout + t.skipped(isStandby)
	if roundTrip > t.o.PeerTimeout {
		timeout = max(timeout, min(2*roundTrip, t.o.MaxSilence))
	}
	return Link{
		Now:          now,
		Silence:      t.silence(now),
		Timeout:      timeout,
		Reconnects:   roundTrip < reconnectTime/2,
		PeerIsCutOff: t.peerIsCutOff,
		IsReplaced:   t.isReplaced,
	}
}

// Due is what one end of a link has to do at a tick.
type Due struct {
	Heartbeat bool
	// WantsReply is for that heartbeat. An overdue link asks too, since its peer may be on standby with a longer PeerTimeout.
	WantsReply bool
	// Reconnect asks for an attempt at a new connection, unless one is running. A success is reported with OnReconnected.
	Reconnect bool
}

// OnTick follows each observation after which the link stays up. needsReplies is the result of Monitor.NeedsReplies.
func (t *Tracker) OnTick(now time.Duration, isStandby, needsReplies bool) Due {
	t.ticks++
	isOverdue := t.IsOverdue(now)
	if !isOverdue {
		t.isReplaced = false
		t.reconnects = 0
		t.nextReconnectAt = 0
	}
	wantsReply := isOverdue || needsReplies
	isStalled := t.silence(now) > overdueTicks*t.tick+t.skipped(isStandby) // on standby, one late tick makes a link overdue
	return Due{
		Heartbeat:  wantsReply || !isStandby || t.ticks%StandbyTicks == 0,
		WantsReply: wantsReply,
		Reconnect:  isStalled && !t.isReplaced && now >= t.nextReconnectAt,
	}
}

// OnReconnected gives a new connection the time to deliver what has waited. On a slow path, that includes the heartbeats which
// report the outage, so the link stays overdue for a while, and yet another connection would only start slowly again.
func (t *Tracker) OnReconnected(now time.Duration) {
	t.nextReconnectAt = now + overdueTicks*t.tick<<t.reconnects
	t.reconnects = min(t.reconnects+1, maxReconnectDoublings)
}
