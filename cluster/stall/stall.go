// Package stall turns a server that is stuck in a part into one that has failed as a whole, which the ensemble and the
// clients already survive.
//
// A link's heartbeats and a connection's ping replies speak for the whole server, but pass through few of its actors. So
// one rule applies to all actors: while one of them does not return from a message, the server withdraws the signs of
// life that depend on it.
//
//   - It disconnects each client after half of its session timeout. A client pings every third of that timeout, so its
//     session outlasts a stall by two thirds.
//   - After Timeout, the server is stuck. It disconnects all clients, and takes its links down, like a partitioned server.
//
// A Replication or Apply actor, or the gateway, is stuck too if it blocks in every message, and never empties its mailbox. With
// 300 ms a message, that is so after 7 messages. Computing does not count for this, because it is what a busy server does.
//
// All of that ends when the actor returns. The rule needs no peer message, and a slow link cannot trigger it. What keeps a
// session from expiring under a connected client is its sessions.Lease; disconnecting sooner lets the session survive.
//
// The package does no I/O, reads no clock and starts no goroutine.
//
// The timeout is 2 s, or two peerTimeouts if that is longer. On a busy server it grows to as much as 8 s, because the actor may
// only be waiting for a CPU. A disk counts as stalled once a write has hung for 5 s.
package stall

import "time"

const (
	// saturatedSlowdown is how many times longer an actor may take while the process has no idle moment. It may then be
	// computing, collecting garbage or waiting for a CPU. In an idle process it is certainly blocked.
	saturatedSlowdown = 4
	// maxStep keeps a pause of the whole process from counting as a stall.
	maxStep = 250 * time.Millisecond
	// busyInterval is the sampling interval while an actor is handling a message.
	busyInterval = 50 * time.Millisecond
)

// Timeout returns how long a blocked actor may take for one message.
func Timeout(peerTimeout time.Duration) time.Duration { return 2 * max(peerTimeout, time.Second) }

// Options are the settings of a Detector.
type Options struct {
	Timeout           time.Duration
	MinSessionTimeout time.Duration
	// Standalone is set if no other server could take the clients or expire their sessions.
	Standalone bool
	// ApplyWaitsForDisk is set if a healthy Apply actor may block in every message, as it does for a complete audit log.
	ApplyWaitsForDisk bool
}

// Activity is an actor that is handling a message.
type Activity struct {
	Actor   uint64 // identifies the actor
	Kind    string
	Duty    Duty
	Message uint64 // identifies the message among the actor's
}

// Sample is the state of a server's actors at one moment.
type Sample struct {
	Now  time.Duration
	Busy []Activity // the oldest actor first
	// ProcessIdle says that no goroutine is running or runnable.
	ProcessIdle bool
	// OthersAreQuorum says that the servers to which this one has a link are a quorum without it.
	OthersAreQuorum bool
}

// Verdict is what a server must do until the next sample.
type Verdict struct {
	// Stuck is the kind of the actor that has been stuck for longest, and "" if none is.
	Stuck    string
	StuckFor time.Duration
	// Unavailable says that the server must refuse clients, and report that it does not serve.
	Unavailable bool
	// Isolate says that the server's links must be down.
	Isolate bool
	// RoleMayBeStale says that the server may have missed the end of its role. A saturated process is not stuck yet then.
	RoleMayBeStale bool
	// DisconnectUpTo is the longest session timeout whose clients must be disconnected.
	DisconnectUpTo time.Duration
	// StorageWait is how long a Storage actor has been handling its message.
	StorageWait time.Duration
	// NextSample is the time until the next sample.
	NextSample time.Duration
}

// allSessions is longer than any session timeout.
const allSessions = time.Duration(1<<63 - 1)

// wait is how long an actor has been handling one message, at least.
type wait struct {
	message uint64
	elapsed time.Duration
	blocked time.Duration // elapsed, with the time in a saturated process discounted
	idle    time.Duration // the part of elapsed in an idle process
	earlier time.Duration // idle, summed over the unbroken run of slow messages before this one
}

// Detector finds the actors of one server that are stuck.
type Detector struct {
	o        Options
	now      time.Duration
	waits    map[uint64]wait // by actor
	isolated bool
}

// NewDetector returns a Detector.
func NewDetector(o Options) *Detector { return &Detector{o: o} }

// Step handles a sample.
func (d *Detector) Step(s Sample) Verdict {
	d.advance(s)
	v := Verdict{NextSample: min(maxStep, max(d.o.MinSessionTimeout/8, busyInterval))}
	for _, a := range s.Busy {
		v.NextSample = busyInterval
		w := d.waits[a.Actor]
		if a.Duty == Storage {
			v.StorageWait = max(v.StorageWait, w.elapsed)
			continue
		}
		if a.Duty == Control || a.Duty == Replication {
			v.DisconnectUpTo = max(v.DisconnectUpTo, 2*w.elapsed)
			v.RoleMayBeStale = v.RoleMayBeStale || w.elapsed >= d.o.Timeout
		}
		if w.earlier+w.blocked < d.o.Timeout {
			continue
		}
		if w.earlier+w.elapsed >= v.StuckFor { // of actors that run one inside the other, the innermost is the youngest
			v.Stuck = a.Kind
			v.StuckFor = w.earlier + w.elapsed
		}
		if a.Duty == Background {
			continue
		}
		v.Unavailable = true
		v.DisconnectUpTo = allSessions
		// Once the links are down, they no longer show whether the others are a quorum.
		v.Isolate = v.Isolate || a.Duty != Control || s.OthersAreQuorum || d.isolated
	}
	if d.o.Standalone {
		v.Isolate = false
		v.DisconnectUpTo = 0
	}
	d.isolated = v.Isolate
	return v
}

// neverBlocks reports whether an actor is on the path of every write or of every new client, and has nothing to wait for.
func (d *Detector) neverBlocks(a Activity) bool {
	if a.Duty == Apply {
		return !d.o.ApplyWaitsForDisk
	}
	return a.Duty == Replication || a.Kind == "gateway"
}

// advance updates the waits of the busy actors, and forgets all others.
func (d *Detector) advance(s Sample) {
	step := min(s.Now-d.now, maxStep)
	d.now = s.Now
	before := d.waits
	d.waits = nil
	if len(s.Busy) > 0 {
		d.waits = make(map[uint64]wait, len(s.Busy))
	}
	for _, a := range s.Busy {
		w, known := before[a.Actor]
		switch {
		case known && w.message != a.Message && d.neverBlocks(a) && w.idle > 0:
			w = wait{message: a.Message, earlier: w.earlier + w.idle}
		case !known || w.message != a.Message:
			w = wait{message: a.Message}
		case s.ProcessIdle:
			w.elapsed += step
			w.blocked += step
			w.idle += step
		default:
			w.elapsed += step
			w.blocked += step / saturatedSlowdown
		}
		d.waits[a.Actor] = w
	}
}
