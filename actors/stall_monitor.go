package actors

import (
	"runtime/metrics"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors/clientconn/gateway"
	"troupe/actors/ensemble/reason"
	"troupe/actors/state"
	"troupe/actors/sys/coalesce"
	"troupe/actors/telemetry/event"
	"troupe/cluster/health"
	"troupe/cluster/stall"
)

// stallMonitor drives a stall.Detector, and enforces the sessions' leases. It is a goroutine that waits for no actor and no file, since those may be what is
// stuck.
type stallMonitor struct {
	server      *instance
	connections gateway.Connections
	state       *state.Server
	events      *event.Bus
	log         zerolog.Logger

	// Set by the replica and its peer.
	othersAreQuorum atomic.Pointer[func() bool]
	leftBehind      atomic.Bool               // this server does not serve, and another one leads a quorum
	onlyCopy        atomic.Bool               // the files are damaged or gone
	failedAt        atomic.Pointer[time.Time] // when an actor of the replica has failed; nil once the replica can start again

	verdict atomic.Pointer[stall.Verdict]
}

func newStallMonitor(server *instance, published *state.Server, o Options) *stallMonitor {
	m := &stallMonitor{server: server, state: published, events: o.Events, log: o.Log}
	m.verdict.Store(new(stall.Verdict))
	return m
}

// run samples the actors until the server has stopped.
func (m *stallMonitor) run() {
	cfg := m.server.config
	detector := stall.NewDetector(stall.Options{Timeout: stall.Timeout(cfg.PeerTimeout), MinSessionTimeout: cfg.MinSessionTimeout,
		Standalone: !cfg.Ensemble() && len(cfg.Follow) == 0, ApplyWaitsForDisk: cfg.Secure.Audit.Complete})
	began := time.Now()
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		select {
		case <-m.server.done:
			return
		case <-timer.C:
		}
		v := detector.Step(m.sample(time.Since(began)))
		m.perform(v)
		m.server.actors.Tick()
		timer.Reset(coalesce.Next(v.NextSample))
	}
}

func (m *stallMonitor) sample(now time.Duration) stall.Sample {
	s := stall.Sample{Now: now}
	if period, busy := m.connections.Sessions.Busy(); busy {
		s.AddBusy("session", 0, period)
	}
	m.server.actors.EachBusy(s.AddBusy)
	if len(s.Busy) == 0 {
		return s
	}
	s.ProcessIdle = isProcessIdle()
	if ask := m.othersAreQuorum.Load(); ask != nil {
		s.OthersAreQuorum = (*ask)()
	}
	return s
}

// isProcessIdle reports whether the caller is the only goroutine that needs a CPU.
func isProcessIdle() bool {
	samples := []metrics.Sample{{Name: "/sched/goroutines/running:goroutines"}, {Name: "/sched/goroutines/runnable:goroutines"}}
	metrics.Read(samples)
	return samples[0].Value.Uint64()+samples[1].Value.Uint64() <= 1
}

func (m *stallMonitor) perform(v stall.Verdict) {
	before := m.verdict.Swap(&v)
	if m.server.network != nil {
		m.server.network.Isolate(v.Isolate)
	}
	m.connections.Refuse(v.Unavailable)
	if v.DisconnectUpTo > 0 && v.DisconnectUpTo >= m.server.config.MinSessionTimeout {
		m.connections.Disconnect(m.server.system.Root, v.DisconnectUpTo)
	}
	m.connections.DisconnectExpired(m.server.system.Root, time.Now(), m.server.config.MinSessionTimeout)
	if v.Stuck != "" || before.Stuck != "" {
		m.report(before, &v)
	}
}

// report comes after the actions, because the log of an embedded server may block.
func (m *stallMonitor) report(before, v *stall.Verdict) {
	var why health.Reason
	if v.Stuck != "" {
		why = reason.Stuck.New(v.Stuck, v.StuckFor.Round(time.Second))
	}
	if v.Stuck != "" && m.server.auditLog.Blocks() {
		why = reason.AuditLogBlocked.New()
	}
	m.state.SetStuck(why, v.Unavailable)
	switch {
	case before.Stuck == "":
		e := event.Event{Type: event.ActorStuck, Detail: v.Stuck}
		go func() {
			e.Emit(m.events, m.log).Str("actor", v.Stuck).Dur("for_ms", v.StuckFor).Bool("serves_clients", !v.Unavailable).
				Msg("an actor of this server is stuck; send SIGQUIT to log the goroutines' stacks")
		}()
	case v.Stuck == "":
		e := event.Event{Type: event.ActorResumed, Detail: before.Stuck}
		go func() {
			e.Emit(m.events, m.log).Str("actor", before.Stuck).Dur("for_ms", before.StuckFor).Msg("the stuck actor has resumed")
		}()
	}
}

// storageWait returns how long the WAL's actor has been handling its current message.
func (m *stallMonitor) storageWait() time.Duration { return m.verdict.Load().StorageWait }

// isUnavailable reports whether a stuck actor keeps the server from serving.
func (m *stallMonitor) isUnavailable() bool { return m.verdict.Load().Unavailable }

func (m *stallMonitor) roleMayBeStale() bool { return m.verdict.Load().RoleMayBeStale }

// maxReplicaStop is how long a failed replica may take to stop. It answers no client meanwhile, so a restart of the process costs little.
const maxReplicaStop = 10 * time.Second

func (m *stallMonitor) setStoppingAfterFailure(isStopping bool) {
	if isStopping {
		m.failedAt.Store(new(time.Now()))
	} else {
		m.failedAt.Store(nil)
	}
}

// needsRestart reports whether the server is stuck. A hung disk counts only while the ensemble goes on without this
// server: otherwise the disk may be one of several that hang, and a restart would not help.
func (m *stallMonitor) needsRestart() bool {
	if at := m.failedAt.Load(); at != nil && time.Since(*at) > maxReplicaStop {
		return true
	}
	v := m.verdict.Load()
	diskHangs := v.StorageWait > health.MaxLag
	return v.Stuck != "" || diskHangs && m.leftBehind.Load()
}
