// Package metrics has all counters of a server, for mntr, stat, cons and Prometheus. They are atomic, so any goroutine
// may use them. No server logic depends on them: what it does depend on is in package state.
package metrics

import (
	"maps"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"troupe/actors/state"
	"troupe/actors/telemetry/expiries"
	"troupe/actors/telemetry/requesttrace"
	"troupe/cluster/health"
)

// Registry contains the counters of a server.
type Registry struct {
	State *state.Server // what the gauges read

	Started         time.Time
	PacketsReceived atomic.Int64   // packets from clients
	PacketsSent     atomic.Int64   // packets to clients, watch events included
	Latency         RequestLatency // latency from reading a request until writing its reply

	Proposals           atomic.Int64 // records that this server has proposed as the leader
	RecordsApplied      atomic.Int64 // records applied
	SessionsExpired     atomic.Int64
	RejectedConnections atomic.Int64 // connections rejected by a connection limit
	SlowReadersClosed   atomic.Int64 // connections closed because the client did not read
	BadFrames           atomic.Int64 // connections closed because of a malformed frame
	AuthFailed          atomic.Int64
	OldPasswordAuths    atomic.Int64 // SASL authentications with a password that is being rotated out
	ReplicaStarts       atomic.Int64 // starts of the replica's actors, the first included
	LargeReplies        atomic.Int64 // replies over jute.maxbuffer
	ResponseSizes       SizeStats    // sizes of replies, in bytes
	Checkpoint          Checkpoint
	Disk                Disk
	CommitLatency       Timer // on the leader: from proposing a write until applying it
	WriteStages         WriteStages
	SlowRequests        SlowRequests
	TraceSampler        TraceSampler
	Failures            Failures
	Traces              requesttrace.Hub
	Expiries            *expiries.Log
	Traffic             Traffic
	Snapshots           SnapshotOps
	Restores            SnapshotOps
	ApplyTime           ApplyTime
	// Mailboxes returns mailbox statistics by kind of actor; nil if they are unavailable.
	Mailboxes atomic.Pointer[func() map[string]Mailboxes]

	Ensemble Ensemble

	mu    sync.Mutex
	conns map[uint64]*Connection
}

// NewRegistry returns the Registry of a server that has not started.
func NewRegistry() *Registry { return NewRegistryOf(state.New()) }

// NewRegistryOf returns a Registry whose counters are 0. It becomes the Listener of s, to time the elections.
func NewRegistryOf(s *state.Server) *Registry {
	r := &Registry{State: s, Started: time.Now(), conns: make(map[uint64]*Connection)}
	r.Expiries = expiries.NewLog(&r.Traces)
	s.Listener = &r.Ensemble
	for _, t := range []*Timer{&r.Latency.Reads, &r.Latency.Updates, &r.CommitLatency, &r.Disk.SyncTime, &r.Disk.QueueTime,
		&r.Disk.QueueAndSyncTime, &r.Disk.SnapshotTime,
		&r.ApplyTime.Writes} {
		t.EnableQuantiles()
	}
	return r
}

// Role returns r.State.Role(). Like Status and StatusText, it is for programs that get a Registry from actors.Options.Words.
func (r *Registry) Role() string { return string(r.State.Role()) }

// Status returns r.State.Status().
func (r *Registry) Status() health.Reason { return r.State.Status() }

// StatusText returns r.State.StatusText().
func (r *Registry) StatusText() string { return r.State.StatusText() }

// Latency measures durations.
type Latency struct{ count, total, min, max, last atomic.Int64 } // in microseconds; min is stored plus 1, so that 0 means no value

// Observe records n requests, each with the latency d.
func (l *Latency) Observe(d time.Duration, n int) {
	us := d.Microseconds()
	l.count.Add(int64(n))
	l.total.Add(us * int64(n))
	l.last.Store(us)
	for old := l.min.Load(); (old == 0 || us+1 < old) && !l.min.CompareAndSwap(old, us+1); old = l.min.Load() {
	}
	for old := l.max.Load(); us > old && !l.max.CompareAndSwap(old, us); old = l.max.Load() {
	}
}

// LatencyStats is a snapshot of a Latency.
type LatencyStats struct {
	Min, Max, Last time.Duration
	Avg            float64 // milliseconds
	Count          int64
}

// Stats returns a snapshot of l.
func (l *Latency) Stats() LatencyStats {
	f := LatencyStats{Count: l.count.Load(), Max: time.Duration(l.max.Load()) * time.Microsecond,
		Last: time.Duration(l.last.Load()) * time.Microsecond}
	if m := l.min.Load(); m > 0 {
		f.Min = time.Duration(m-1) * time.Microsecond
	}
	if f.Count > 0 {
		f.Avg = float64(l.total.Load()) / float64(f.Count) / 1000
	}
	return f
}

// Reset resets all statistics.
func (l *Latency) Reset() {
	for _, v := range []*atomic.Int64{&l.count, &l.total, &l.min, &l.max, &l.last} {
		v.Store(0)
	}
}

// Connection has the statistics of one client connection.
type Connection struct {
	Remote      netip.AddrPort
	Established time.Time
	TLS         atomic.Bool
	Received    atomic.Int64
	Sent        atomic.Int64
	Outstanding atomic.Int64
	Session     atomic.Int64
	Timeout     atomic.Int32 // session timeout, in milliseconds
	LastOp      atomic.Int32
	LastXid     atomic.Int32
	LastZxid    atomic.Uint64
	LastReply   atomic.Int64 // time of the last reply, in Unix milliseconds
	Latency     Latency
}

// Client returns the client's address. An IPv4-mapped IPv6 address is converted to plain IPv4.
func (c *Connection) Client() netip.AddrPort {
	return netip.AddrPortFrom(c.Remote.Addr().Unmap(), c.Remote.Port())
}

// AddConnection registers a new client connection, and returns its statistics for the caller to update.
func (r *Registry) AddConnection(id uint64, remote netip.AddrPort) *Connection {
	c := &Connection{Remote: remote, Established: time.Now()}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.conns[id] = c
	return c
}

// RemoveConnection forgets the statistics of a closed client connection.
func (r *Registry) RemoveConnection(id uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.conns, id)
}

// Connections lists the open connections, the oldest first.
func (r *Registry) Connections() []*Connection {
	r.mu.Lock()
	conns := maps.Clone(r.conns)
	r.mu.Unlock()
	list := make([]*Connection, 0, len(conns))
	for _, id := range slices.Sorted(maps.Keys(conns)) {
		list = append(list, conns[id])
	}
	return list
}

// OpenConnections returns the number of open connections.
func (r *Registry) OpenConnections() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.conns)
}

// Outstanding returns the number of requests that have no reply yet.
func (r *Registry) Outstanding() (n int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, c := range r.conns {
		n += c.Outstanding.Load()
	}
	return n
}

// ResetServer resets the server's counters, for srst.
func (r *Registry) ResetServer() {
	r.PacketsReceived.Store(0)
	r.PacketsSent.Store(0)
	r.Latency.Reset()
	r.ResponseSizes.Reset()
	r.Ensemble.ProposalSize.Reset()
}

// ResetConnections resets the counters of all connections, for crst.
func (r *Registry) ResetConnections() {
	for _, c := range r.Connections() {
		c.Received.Store(0)
		c.Sent.Store(0)
		c.Latency.Reset()
	}
}
