package metrics

import (
	"sync/atomic"
	"time"

	"troupe/wire"
	"troupe/wire/schema"
)

// RequestLatency measures request latency as clients see it.
type RequestLatency struct {
	Reads   Timer // latency of reads, including pings
	Updates Timer // latency of writes
}

// Observe records the latency d for n requests, including the writes.
func (r *RequestLatency) Observe(d time.Duration, n, writes int) {
	if n > writes {
		r.Reads.Observe(d, n-writes)
	}
	if writes > 0 {
		r.Updates.Observe(d, writes)
	}
}

// Stats returns the latency of reads and updates together. Last is not set.
func (r *RequestLatency) Stats() LatencyStats {
	a, b := r.Reads.Totals(), r.Updates.Totals()
	if a.Count == 0 || b.Count > 0 && b.Min < a.Min {
		a.Min = b.Min
	}
	f := LatencyStats{Count: a.Count + b.Count, Min: time.Duration(a.Min) * time.Microsecond, Max: time.Duration(max(a.Max, b.Max)) * time.Microsecond}
	if f.Count > 0 {
		f.Avg = float64(a.Sum+b.Sum) / float64(f.Count) / 1000
	}
	return f
}

// Reset resets all statistics.
func (r *RequestLatency) Reset() {
	r.Reads.Reset()
	r.Updates.Reset()
}

// Disk has the metrics of the WAL, checkpoints and recovery.
type Disk struct {
	SyncTime  Timer   // each WAL append, including fsync
	BatchSize Summary // number of records per WAL append
	SlowSyncs atomic.Int64
	// OnSync is called after each WAL append, so that slow fsyncs can be reported. It may be nil.
	OnSync           atomic.Pointer[func(z wire.Zxid, records int, took time.Duration)]
	QueueTime        Timer // on the leader: from assigning the zxid until the WAL append starts
	QueueAndSyncTime Timer // the sum of QueueTime and SyncTime
	SnapshotTime     Timer // writing a checkpoint

	LoadTime        Timer   // recovery at startup, in total
	ReplayTime      Timer   // the WAL replay within LoadTime
	ReplayedRecords Summary // number of WAL records replayed at startup

	Repairs    atomic.Int64 // automatic repairs; the count is persisted across restarts
	Scrubs     atomic.Int64 // completed scrub passes, whether or not they found corruption
	ScrubBytes atomic.Int64
	LastScrub  atomic.Int64 // end of the last clean scrub pass, in Unix seconds; 0 for none
}

// ObserveRecovery records the duration of recovery, that of its WAL replay, and the number of records replayed.
func (d *Disk) ObserveRecovery(took, log time.Duration, records int) {
	d.LoadTime.Observe(took, 1)
	d.ReplayTime.Observe(log, 1)
	d.ReplayedRecords.Add(int64(records), 1)
}

// Election measures how long an ensemble goes without a leader.
type Election struct {
	Time                  Timer        // from the start of an election until a leader is known
	UnavailableTime       Timer        // from the start of an election until clients are served again
	LeaderUnavailableTime Timer        // like UnavailableTime, if this server becomes the leader
	Enabled               atomic.Bool  // false for a server that is not in an ensemble
	startedAt             atomic.Int64 // start of the election in Unix nanoseconds; 0 if none is running
	leaderElected         atomic.Bool  // a leader is elected, but clients are not served yet
}

// Started records the start of an election.
func (e *Election) Started(now time.Time) {
	if e.Enabled.Load() && e.startedAt.CompareAndSwap(0, now.UnixNano()) {
		e.leaderElected.Store(false)
	}
}

// LeaderElected records that a leader is elected.
func (e *Election) LeaderElected(now time.Time) {
	if at := e.startedAt.Load(); at != 0 && e.leaderElected.CompareAndSwap(false, true) {
		e.Time.Observe(now.Sub(time.Unix(0, at)), 1)
	}
}

// ServingResumed records that clients are served again. leads reports whether this server is the leader.
func (e *Election) ServingResumed(now time.Time, leads bool) {
	at := e.startedAt.Swap(0)
	if at == 0 {
		return
	}
	took := now.Sub(time.Unix(0, at))
	if !e.leaderElected.Load() {
		e.Time.Observe(took, 1)
	}
	e.UnavailableTime.Observe(took, 1)
	if leads {
		e.LeaderUnavailableTime.Observe(took, 1)
	}
}

// Traffic counts client bytes, sessions, authentications, TLS handshakes and some causes of disconnects.
type Traffic struct {
	BytesIn, BytesOut      atomic.Int64 // bytes received from and sent to clients
	Connects               atomic.Int64 // sessions begun or resumed
	SessionResumes         atomic.Int64 // sessions resumed, which are also in Connects
	OversizedRequests      atomic.Int64 // requests longer than jute.maxbuffer
	SessionlessTimeouts    atomic.Int64 // connections closed because they had no session in time
	ClosedWhileUnavailable atomic.Int64 // connections closed because the server did not serve clients

	EnsembleAuthOK, EnsembleAuthFailed, EnsembleAuthSkipped atomic.Int64 // outcomes of authentications with the "ensemble" scheme
	Handshakes, HandshakesRefused, HandshakesFailed         atomic.Int64 // TLS handshakes: in progress, refused, failed
}

// SnapshotOps measures the snapshots or the restores that operators request.
type SnapshotOps struct {
	Errors, RateLimited atomic.Int64 // requests that failed, and that the rate limit refused
	Time                Timer
}

// ApplyTime measures the time that the tree actor spends applying writes.
type ApplyTime struct {
	Writes Timer // applying a batch of committed writes
}

// ObserveWALAppend records the metrics of a WAL append, which has made all records up to zxid z durable.
func (r *Registry) ObserveWALAppend(z wire.Zxid, records int, took time.Duration) {
	r.Disk.SyncTime.Observe(took, 1)
	if f := r.Disk.OnSync.Load(); f != nil {
		(*f)(z, records, took)
	}
	r.Disk.BatchSize.Add(int64(records), 1)
	now := time.Now()
	r.WriteStages.Record(StageLogged, z, now)
	if at, ok := r.WriteStages.ReachedAt(StageOrdered, z); ok {
		r.Disk.QueueTime.Observe(now.Sub(at)-took, 1)
		r.Disk.QueueAndSyncTime.Observe(now.Sub(at), 1)
	}
}

// ObserveCheckpoint notes that a checkpoint was written.
func (r *Registry) ObserveCheckpoint(z wire.Zxid, took time.Duration) {
	r.Disk.SnapshotTime.Observe(took, 1)
	r.Checkpoint.RecordWritten(z, time.Now())
}

// ObserveProposed records a batch that the leader has proposed.
func (r *Registry) ObserveProposed(entries []schema.Entry) {
	if len(entries) == 0 {
		return
	}
	r.Proposals.Add(int64(len(entries)))
	r.WriteStages.Record(StageOrdered, entries[len(entries)-1].Zxid, time.Now())
	for i := range entries {
		r.Ensemble.ProposalSize.Observe(entries[i].Size())
	}
}

// ObserveApplied notes that n records were applied, up to a zxid.
func (r *Registry) ObserveApplied(z wire.Zxid, n int) {
	r.RecordsApplied.Add(int64(n))
	if n == 0 {
		return
	}
	now := time.Now()
	r.WriteStages.Record(StageApplied, z, now)
	if at, ok := r.WriteStages.ReachedAt(StageOrdered, z); ok {
		r.CommitLatency.Observe(now.Sub(at), 1)
	}
}
