package repair

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/ensemble/reason"
	"troupe/actors/state"
	"troupe/actors/sys/coalesce"
	"troupe/actors/telemetry/event"
	"troupe/cluster/health"
	"troupe/persistence"
	"troupe/wire/ctxtime"
	"troupe/wire/peermsg"
)

const (
	// watchInterval is how often the presence of the files is checked, and their condition published.
	watchInterval = 500 * time.Millisecond
	// probeInterval is how often the disks get a test write.
	probeInterval = 5 * time.Second
	// stallTimeout is how long a write may take before the disk counts as hung.
	stallTimeout = health.MaxLag
	// lostDelay is how long files must have been gone before they are rewritten. Whatever removes them may not be done.
	lostDelay = 2 * time.Second
	// A rewrite that has failed, or whose files are damaged again, is repeated with exponential backoff.
	minRewriteBackoff, maxRewriteBackoff = time.Second, 10 * time.Minute
	// quarantineInterval is how often expired quarantine directories are removed.
	quarantineInterval = time.Minute
)

// Replica is the running replica whose files a Repairer watches.
type Replica struct {
	Store *persistence.Store
	Tree  *actor.PID
	Root  *actor.RootContext
}

// diskWatcher watches one incarnation of the replica. All that touches the disk runs in goroutines of its own, so that the
// watcher can report a disk that hangs.
type diskWatcher struct {
	*Repairer
	Replica
	probing          persistence.Stopwatch // times the check of the disk that is in progress
	probeError       atomic.Pointer[error] // the error of the last test write
	rewriteRequested atomic.Bool           // 'troupe repair' has asked for a rewrite
	dataDirTest      *allocationTest
	logDirTest       *allocationTest

	running                  chan rewriteResult // not nil while a rewrite is in progress
	notBefore                time.Time          // the earliest time of the next rewrite
	backoff                  time.Duration
	lastRewriteErr           error // why the last rewrite failed
	lossLogged, damageLogged bool  // whether these faults have been logged
	stalled                  bool
}

type rewriteResult struct {
	cause      error
	switched   bool
	quarantine string
	took       time.Duration
	err        error
}

// Watch looks after the files of a running replica until ctx or the replica ends. It scrubs them, publishes their
// condition for the ensemble's health, and rewrites them from memory if they are damaged or gone.
func (r *Repairer) Watch(ctx context.Context, replica Replica) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	w := &diskWatcher{Repairer: r, Replica: replica, backoff: minRewriteBackoff}
	w.dataDirTest = newAllocationTest(r.Config.StateDir())
	w.logDirTest = newAllocationTest(r.Config.LogDir())
	r.State.SetDirCheck(w.dirErrors)
	go r.scrub(ctx, replica.Store)
	go w.probe(ctx)
	go w.expireQuarantine(ctx)
	go w.reclaimSpace(ctx)
	for {
		changed := w.Store.Changed()
		c := w.Store.Condition()
		w.FilesUnusable.Store(c.Lost != nil || c.Damage != nil)
		w.logFaults(c)
		w.startRewriteIfDue(c)
		w.publish(w.describeFault(c))
		select {
		case <-ctx.Done():
			return
		case <-w.Store.Interrupted():
			return
		case result := <-w.running:
			w.onRewritten(result)
		case <-changed:
		case <-time.After(coalesce.Next(watchInterval)):
		}
	}
}

// probe does the periodic checks that wait for the disk. All of them are timed: on a hung network mount, the first stat
// blocks, and the test write is never reached.
func (w *diskWatcher) probe(ctx context.Context) {
	nextProbe := time.Now().Add(probeInterval)
	for ctxtime.Sleep(ctx, coalesce.Next(watchInterval)) == nil {
		w.probing.Start()
		w.Store.CheckPresence()
		if damage := persistence.TakeRewriteRequest(w.Config.DataDir); damage != nil {
			w.rewriteRequested.Store(true)
			w.Store.ReportDamage(damage)
		}
		if time.Now().After(nextProbe) {
			w.probing.Start() // CheckPresence may have waited for a slow write to the log
			err := w.Store.ProbeDisks()
			w.probeError.Store(&err)
			nextProbe = time.Now().Add(probeInterval)
		}
		w.probing.Stop()
	}
}

// expireQuarantine periodically removes expired quarantine directories. That may take long on a healthy disk, so it is
// no part of probe.
func (w *diskWatcher) expireQuarantine(ctx context.Context) {
	for delay := watchInterval; ctxtime.Sleep(ctx, coalesce.Next(delay)) == nil; {
		delay = watchInterval
		if log := w.Store.Log(); log.IsIntact() {
			w.trimQuarantine(log.ClusterID())
			delay = quarantineInterval
		}
	}
}

// reclaimSpace notices when another program fills the disk. Like expireQuarantine, it is no part of probe.
func (w *diskWatcher) reclaimSpace(ctx context.Context) {
	for ctxtime.Sleep(ctx, coalesce.Next(watchInterval)) == nil {
		w.Store.ReclaimSpace()
	}
}

// stall returns for how long a write or a probe has been waiting: for the disk, or for the WAL's actor.
func (w *diskWatcher) stall(c persistence.Condition) time.Duration {
	onDisk := max(w.Store.Stall(), w.probing.Elapsed())
	if c.Lost != nil || c.Damage != nil { // the actor may be waiting for a rewrite
		return onDisk
	}
	return max(onDisk, w.LogWait())
}

// logHangs reports whether a stall is known to be in the log's directory. A probe uses both directories.
func (w *diskWatcher) logHangs() bool { return max(w.Store.Stall(), w.LogWait()) > stallTimeout }

// stalledDir names the directory that hangs.
func (w *diskWatcher) stalledDir() string {
	if w.logHangs() || w.Config.StateDir() == w.Config.LogDir() {
		return w.Config.LogDir()
	}
	return w.Config.StateDir() + " or " + w.Config.LogDir()
}

func (w *diskWatcher) logFaults(c persistence.Condition) {
	if c.Lost != nil && !w.lossLogged {
		w.notBefore = time.Now().Add(lostDelay)
		event.DiskLost.Emit(w.Events, w.Log).Err(c.Lost).
			Msg("data files are gone; this server acknowledges no write until they are back, so do not restart it")
	}
	if c.Damage != nil && !w.damageLogged {
		event.LatentDamage.Emit(w.Events, w.Log).Str("damage", DescribeDamage(c.Damage)).
			Msg("data files are damaged; this server keeps serving from memory, so do not restart it until they are repaired")
	}
	stall := w.stall(c)
	if stall > stallTimeout && !w.stalled {
		event.DiskStalled.Emit(w.Events, w.Log).Dur("waited_ms", stall).
			Msg("a write to the disk hangs; this server does not count as healthy until it completes")
	}
	w.lossLogged = c.Lost != nil
	w.damageLogged = c.Damage != nil
	w.stalled = stall > stallTimeout
}

func (w *diskWatcher) startRewriteIfDue(c persistence.Condition) {
	cause := c.Lost
	if cause == nil {
		cause = c.Damage
	}
	if cause == nil || w.running != nil {
		return
	}
	requested := w.rewriteRequested.Swap(false)
	automatic := w.Config.AutoRepair && !time.Now().Before(w.notBefore)
	if !requested && !automatic {
		return
	}
	done := make(chan rewriteResult, 1)
	w.running = done
	if !errors.Is(w.lastRewriteErr, persistence.ErrNoDirectory) {
		w.lastRewriteErr = nil
	}
	go func() {
		result := rewriteResult{cause: cause, err: w.Store.CheckRewritable()}
		began := time.Now()
		if result.err == nil {
			w.Store.ExpectRewrite(true)
			result.switched, result.quarantine, result.err = w.Rewrite()
			w.Store.ExpectRewrite(result.switched && w.Config.AutoRepair)
			w.LoadRepairHistory()
		}
		if requested && !result.switched && !errors.Is(result.err, persistence.ErrClosed) {
			result.err = errors.Join(result.err, persistence.ReportRewriteFailed(w.Config.DataDir))
		}
		result.took = time.Since(began)
		done <- result
	}()
}

func (w *diskWatcher) onRewritten(r rewriteResult) {
	w.running = nil
	w.lastRewriteErr = nil
	if errors.Is(r.err, persistence.ErrNoDirectory) { // nothing was written, so there is no need to back off
		w.lastRewriteErr = r.err
		w.notBefore = time.Now().Add(watchInterval)
		return
	}
	if time.Since(w.notBefore) > maxRewriteBackoff {
		w.backoff = minRewriteBackoff
	}
	w.notBefore = time.Now().Add(w.backoff)
	w.backoff = min(2*w.backoff, maxRewriteBackoff)
	switch {
	case r.switched:
		w.lossLogged = false
		w.damageLogged = false
		event.Event{Type: event.DiskRepair, Detail: "from memory"}.Emit(w.Events, w.Log).
			Str("damage", DescribeDamage(r.cause)).Str("source", "memory").Str("quarantine", r.quarantine).
			AnErr("quarantine_error", r.err).Int64("repairs", w.Metrics.Disk.Repairs.Load()).Dur("took_ms", r.took).
			Msg("automatic repair: the data files are rewritten from memory, and no write is lost; check this server's disk")
	case !errors.Is(r.err, persistence.ErrClosed):
		w.lastRewriteErr = r.err
		event.DiskRepairFailed.Emit(w.Events, w.Log).Err(r.err).Dur("retry_ms", time.Until(w.notBefore)).
			Msg("cannot rewrite the data files from memory; this server keeps running")
	}
}

// describeFault returns the disk's fault for the ensemble's health, and the warning for operators.
func (w *diskWatcher) describeFault(c persistence.Condition) (peermsg.DiskFault, health.Reason) {
	next := "they are being rewritten from memory"
	switch {
	case errors.Is(w.lastRewriteErr, persistence.ErrNoDirectory):
		next = w.lastRewriteErr.Error() + ", and the server rewrites its files from memory"
	case w.lastRewriteErr != nil:
		next = fmt.Sprintf("rewriting them from memory has failed: %v", w.lastRewriteErr)
	case !w.Config.AutoRepair && w.running == nil:
		next = fmt.Sprintf("to rewrite them from memory, run '%s'", RepairCommand(w.Config))
	}
	stall := w.stall(c)
	failed := w.probeError.Load()
	unstored := w.State.MetadataError()
	switch {
	case c.Lost != nil:
		return peermsg.DiskLost, reason.DiskLost.New(c.Lost.Error(), next)
	case stall > stallTimeout:
		return peermsg.DiskStalled, reason.DiskStalled.New(w.stalledDir(), stall.Round(time.Second))
	case failed != nil && *failed != nil:
		return peermsg.DiskStalled, health.Reason{Code: reason.DiskStalled.Code(), Text: (*failed).Error()}.WithMessages(reason.FromError(*failed).Messages()...)
	case c.Damage != nil:
		return peermsg.DiskDamaged, reason.LatentCorruption.New(DescribeDamage(c.Damage), next)
	case unstored != nil:
		return peermsg.DiskStalled, health.Reason{Code: reason.DiskStalled.Code(), Text: unstored.Error()}
	}
	return peermsg.DiskOK, health.Reason{}
}

// publish shows the disk's fault in the ensemble's health, the metrics, and the server's status.
func (r *Repairer) publish(fault peermsg.DiskFault, warning health.Reason) {
	r.State.SetDiskFault(fault)
	r.State.Warnings.Set(state.DiskWarningKey, warning)
}
