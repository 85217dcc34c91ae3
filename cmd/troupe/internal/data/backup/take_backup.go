package backup

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"time"

	"troupe/actors/config"
	"troupe/cmd/troupe/internal/cmdutil/target"
)

// Options are the options of TakeBackup.
type Options struct {
	Auth        string // scheme:credential; "" to authenticate by IP address alone
	Destination string // the directory that holds the backup
	// Store, if not nil, is used instead of Destination.
	Store *Store
	// Interval is the time between continuous backups, or 0 for a one-off backup. In a continuous backup, unresponsive
	// servers time out sooner, small logs are merged, and a long log triggers a new snapshot.
	Interval      time.Duration
	ForceSnapshot bool          // copy a snapshot even if the log since the last backup would do
	Retention     time.Duration // retention period; 0 keeps everything
	// OtherServers are the configurations of other servers of the ensemble.
	OtherServers []*config.Config
	// Listed are the servers of a context, for a command without a zoo.cfg.
	Listed []target.ListedServer
	// KerberosHeader returns the Kerberos Authorization header for the admin server at the given host:port, or "" if
	// Kerberos is not configured.
	KerberosHeader func(of *config.Config, server string) (string, error)
	// TLS returns the TLS settings that present the user's certificate to the server at the given host, or nil if the
	// user has no certificate.
	TLS func(of *config.Config, host string) (*tls.Config, error)

	clock  func() time.Time // this machine's wall clock; nil for time.Now
	random *rand.Rand       // nil for the global source
}

func (o *Options) localTime() time.Time {
	if o.clock == nil {
		return time.Now().Round(0)
	}
	return o.clock()
}

func (o *Options) jitter(limit time.Duration) time.Duration {
	if o.random == nil {
		return rand.N(limit)
	}
	return time.Duration(o.random.Int64N(int64(limit)))
}

// Result is the result of TakeBackup.
type Result struct {
	Zxid              Zxid      // zxid of the last transaction in the backup
	Time              time.Time // the backup has every write acknowledged before this time, by the leader's clock
	Timeline          int
	StartedTimeline   bool // the ensemble has branched off an earlier timeline, and this is its first backup
	Bytes             int64
	AddedTransactions int    // transactions that were added
	CopiedSnapshot    bool   // a snapshot was copied
	LogGapReason      string // why the log could not be continued; "" if it could
	RebuiltBecause    string // why the manifest had to be rebuilt; "" if it was intact
	PrunedFiles       int    // files that were removed because of Options.Retention
	MergedLogs        int    // logs that were merged into one
	CleanupErr        error  // why files could not be merged or removed; the backup itself is complete

	// Source is the server that was used, and FailedSources has the errors of those tried before it. Both are "" if the
	// first one succeeded.
	Source, FailedSources string
	LocalClockAhead       time.Duration // how far this machine's clock is ahead of the leader's, if that is implausibly far
}

// writerState is what a continuous backup remembers from one backup to the next.
type writerState struct {
	coveredUntil      time.Time            // the end of the ensemble's timeline when it was last read
	lastMaintenanceAt time.Time            // when the other timelines were last looked after
	lastBarrier       *barrier             // that of the last backup that a quorum has confirmed
	unrelated         map[string]time.Time // see unrelatedRecheck
}

func (w *writerState) rememberUnrelated(pair string) {
	if w.unrelated == nil || len(w.unrelated) > maxAncestors {
		w.unrelated = make(map[string]time.Time)
	}
	w.unrelated[pair] = time.Now()
}

// run holds the state of one call of TakeBackup.
type run struct {
	Options
	servers       []*backupSource
	*backupSource              // the server from which data are being copied
	firstBarrier  *barrier     // the barrier of the first server that has responded in this attempt
	diverged      map[int]bool // the timelines whose last transaction the servers' WAL contradicts
	gapSeen       time.Time    // when this run first found that the reachable servers lack the log

	timelineNumber int       // the timeline that is being written
	dir            storage   // its files
	manifest       *Manifest // its manifest

	snapshot          *copiedSnapshot // copied but not published yet; kept from one attempt to the next
	snapshotsCopied   int
	reservationSuffix string   // suffix of this run's reservation for a snapshot; "" if it has none
	reservedIn        timeline // the timeline of that reservation
	done              Result
}

// TakeBackup backs up the ensemble of cfg or, if that is nil, of o.Listed. The first backup to a location copies a snapshot, and later ones add the
// transactions since. It succeeds only if a quorum has confirmed that the backup is current. A failure leaves the
// existing backup intact.
func TakeBackup(ctx context.Context, cfg *config.Config, o Options) (*Result, error) {
	if o.Store == nil {
		o.Store = &Store{storage: dirStorage(o.Destination)}
	}
	if d, ok := o.Store.storage.(dirStorage); ok {
		path, err := filepath.Abs(string(d))
		if err != nil {
			return nil, err
		}
		o.Store.storage = dirStorage(path)
	}
	servers, err := newSources(cfg, &o)
	if err != nil {
		return nil, err
	}
	return takeFrom(ctx, servers, o)
}

func takeFrom(ctx context.Context, servers []*backupSource, o Options) (*Result, error) {
	t := &run{Options: o, servers: servers, diverged: make(map[int]bool)}
	defer t.close()
	defer o.Store.Progress.Stop()
	err := o.Store.prepareWriting()
	if err == nil {
		err = t.retryConflicts(ctx)
	}
	if unreleased := t.dropSnapshot(); err == nil {
		t.done.CleanupErr = errors.Join(t.done.CleanupErr, unreleased)
	}
	if err != nil {
		return nil, err
	}
	return &t.done, nil
}

func (t *run) close() {
	t.firstBarrier = nil
	for _, s := range t.servers {
		s.close()
	}
}

const (
	// maxAttempts limits how often a writer starts again because another one was faster.
	maxAttempts = 10
	// maxSnapshots limits how many snapshots one backup copies.
	maxSnapshots = 3
)

// retryConflicts takes the backup. If another writer is faster, it starts again from that writer's manifest.
func (t *run) retryConflicts(ctx context.Context) error {
	for conflicts := 0; ; {
		err := t.attempt(ctx)
		var wait time.Duration
		switch {
		case errors.Is(err, errGapPostponed):
			wait = t.gapGrace() / 10
		case errors.Is(err, errBranched):
		case t.Interval > 0 && errors.Is(err, errLocked) && conflicts < maxAttempts:
			conflicts++
			wait = t.jitter(min(t.Interval, time.Minute)/2 + 1)
		case errors.Is(err, errConflict) && conflicts < maxAttempts:
			conflicts++
			wait = t.jitter(time.Duration(conflicts) * 100 * time.Millisecond)
		default:
			return err
		}
		t.close() // commit another barrier, since a competing backup may have seen later zxids
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(wait):
		}
	}
}

// attempt finds the ensemble's timeline, adds to it, and cleans up. It reads the manifests before it commits the barrier,
// so an ensemble that is behind a timeline does not continue it.
func (t *run) attempt(ctx context.Context) error {
	t.done = Result{RebuiltBecause: t.done.RebuiltBecause}
	all, err := t.Store.timelines()
	if err != nil {
		return err
	}
	if len(all) == 0 {
		if err := t.Store.checkFree(); err != nil {
			return err
		}
	}
	if err := t.tryEachServer(ctx, func(context.Context) error { return nil }); err != nil {
		return err
	}
	if len(all) == 0 && t.Store.exclusive() {
		return t.createDirectory(ctx)
	}
	line, err := t.chooseTimeline(ctx, all)
	if err != nil {
		return err
	}
	unlock, err := line.lock()
	if err != nil {
		return err
	}
	defer unlock()
	t.timelineNumber, t.dir, t.manifest = line.number, line.dir, line.m
	if t.manifest.State == stateActive {
		t.Store.writer.coveredUntil = t.manifest.Time
	}
	if err := t.prepareTimeline(); err != nil {
		return err
	}
	t.recordClockStep()
	mergeSuffix, err := t.addIncrement(ctx)
	if err != nil {
		return t.cleanUpAfter(err)
	}
	t.compactAndClean(mergeSuffix)
	if t.barrier.Unconfirmed != "" {
		return t.errIncomplete()
	}
	t.done.CleanupErr = errors.Join(t.done.CleanupErr, t.tidyOtherTimelines(all))
	return nil
}

// errIncomplete returns the error for a backup that has copied what a server without a quorum had.
func (t *run) errIncomplete() error {
	others := ""
	if t.done.FailedSources != "" {
		others = ". The servers that were tried: " + t.done.FailedSources
	}
	return fmt.Errorf("the backup is not current: %w. It has the writes until %s, zxid %v%s",
		t.barrier.errUnconfirmed(), formatTime(t.done.Time), t.done.Zxid, others)
}

// lock excludes other writers from a timeline in a directory, and returns errConflict if one has changed the manifest
// since it was read.
func (l timeline) lock() (unlock func(), err error) {
	unlock, err = l.dir.lock()
	if err != nil || !l.dir.exclusive() {
		return unlock, err
	}
	now, err := load(l.dir)
	if errors.Is(err, errNoBackup) {
		now, err = new(Manifest), nil
	}
	if err == nil && (now.Generation != l.m.Generation || now.Zxid != l.m.Zxid) {
		err = errConflict
	}
	if err != nil {
		unlock()
		return nil, err
	}
	return unlock, nil
}

// prepareTimeline publishes a rebuilt manifest, and removes what earlier backups have left behind.
func (t *run) prepareTimeline() error {
	if why := t.manifest.rebuiltBecause; why != "" {
		if err := t.manifest.store(t.dir); err != nil {
			return err
		}
		t.done.RebuiltBecause = why
	}
	if t.dir.exclusive() {
		return t.manifest.removeUnlisted(t.dir)
	}
	if t.manifest.Generation > 0 || t.manifest.State == stateActive {
		if err := t.manifest.removeLeftovers(t.dir, maxLeftovers); err != nil && !errors.Is(err, errCleanup) { // compactAndClean reports that
			return err
		}
	}
	t.manifest.expireReservations(t.firstBarrier.leaderNow(), t.reservationSuffix)
	return nil
}

// cleanUpAfter removes the files of a failed backup from a directory, and returns the backup's error.
func (t *run) cleanUpAfter(err error) error {
	if !t.dir.exclusive() {
		return err
	}
	t.snapshot = nil
	m, unread := load(t.dir)
	if unread != nil {
		return err
	}
	if m.State == stateActive {
		err = fmt.Errorf("%w; the existing backup is unchanged, and ends at zxid %v", err, m.Zxid)
	}
	return errors.Join(err, m.removeUnlisted(t.dir))
}

// maxUnmergedLogs is the number of logs from which even one-off backups to a directory are merged. Up to that, the
// earliest releases can read the backup.
const maxUnmergedLogs = 10_000

// publish applies retention, and publishes the manifest. If logs are due to be merged, it reserves that work, and
// returns the suffix for the merged file's name.
func (t *run) publish() (mergeSuffix string, err error) {
	m, b := t.manifest, t.barrier
	if b.Unconfirmed == "" {
		t.prune(t.retentionTime())
		m.LeaderAheadMillis = b.leaderAhead.Milliseconds()
	}
	m.recordEnsemble(b)
	if t.Interval > 0 || m.IntervalMillis == 0 { // a one-off backup beside continuous ones does not replace their settings
		m.IntervalMillis, m.RetentionMillis = t.Interval.Milliseconds(), t.Retention.Milliseconds()
	}
	merges := t.Interval > 0 || !t.dir.exclusive() || len(m.Logs) > maxUnmergedLogs
	if first, end := m.mergeableRun(); merges && first < end && (t.dir.exclusive() || !m.isReserved(workMerge)) {
		mergeSuffix = m.reserve(workMerge, b.leaderNow(), t.leaseDuration(workMerge))
	}
	if err := m.store(t.dir); err != nil {
		return "", err
	}
	if t.firstBarrier.Unconfirmed == "" {
		t.Store.writer.lastBarrier = t.firstBarrier
	}
	t.snapshot, t.reservationSuffix = nil, ""
	t.done.Zxid, t.done.Time, t.done.Timeline, t.done.LocalClockAhead = m.Zxid, m.Time, t.timelineNumber, -b.leaderAhead
	return mergeSuffix, nil
}

// compactAndClean merges logs, removes garbage and updates the copy of the manifest, after a manifest was published.
func (t *run) compactAndClean(mergeSuffix string) {
	var mergeErr error
	if mergeSuffix != "" {
		var current *Manifest
		current, t.done.MergedLogs, mergeErr = t.manifest.compact(t.dir, mergeSuffix)
		if current == nil { // the merged file may have been published, so t.m must not decide what is garbage
			t.done.CleanupErr = mergeErr
			return
		}
		t.manifest = current
	}
	err := errors.Join(t.manifest.storeCopy(t.dir), t.manifest.removeUnlisted(t.dir))
	if t.done.CopiedSnapshot || mergeSuffix != "" {
		err = errors.Join(err, t.dir.abortUploads(t.manifest.isGarbage(t.dir)))
	}
	t.done.CleanupErr = errors.Join(mergeErr, err)
}
