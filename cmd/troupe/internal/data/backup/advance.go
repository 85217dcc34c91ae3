package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
)

var (
	// errBranched means that the chosen timeline has transactions that the ensemble never had.
	errBranched = errors.New("the ensemble does not have the last transactions of the backup")
	// errGapPostponed means that another writer may still be able to copy a log that this one cannot.
	errGapPostponed = errors.New("waiting for another backup process to copy the missing transactions")
)

// addIncrement adds the transactions since the last backup to the timeline, and a snapshot if one is needed. It ends with
// publish, whose results it returns.
func (t *run) addIncrement(ctx context.Context) (mergeSuffix string, err error) {
	if err := t.reviewSnapshot(); err != nil {
		return "", err
	}
	if t.manifest.State == statePending {
		return t.start(ctx)
	}
	damage := t.manifest.checkSizes(t.dir, t.manifest.Zxid)
	switch {
	case isStoreUnreachable(t.dir, damage):
		return "", damage
	case damage != nil && t.manifest.isSuperseded(t.dir):
		return "", errConflict // the files were merged meanwhile
	}
	due := t.snapshotDue(t.retentionTime()) && (t.snapshot != nil || !t.manifest.isReserved(workSnapshot))
	needsSnapshot := t.firstBarrier.Unconfirmed == "" && (t.ForceSnapshot || damage != nil || due)
	// A directory keeps no snapshot from one attempt to the next, so each attempt of the grace period would copy one in vain.
	awaitsMissingLog := t.dir.exclusive() && !t.gapSeen.IsZero()
	if needsSnapshot && t.snapshot == nil && !awaitsMissingLog { // before the log, so that the log includes the snapshot's zxid
		if err := t.reserveAndCopySnapshot(ctx); err != nil {
			return "", err
		}
	}
	err = t.extend(ctx)
	gap, hasGap := errors.AsType[*logGapError](err)
	if hasGap {
		needsSnapshot, err = true, t.bridgeGap(ctx, gap, err)
	}
	if err != nil {
		return "", err
	}
	if needsSnapshot && t.snapshot == nil { // the missing log has turned up: start again, with the snapshot first
		t.gapSeen = time.Time{}
		return "", errConflict
	}
	if needsSnapshot {
		t.addSnapshot()
	} else if t.reservationSuffix != "" { // another writer has copied the snapshot that was needed
		t.manifest.release(t.reservationSuffix)
	}
	if damage != nil && t.done.CopiedSnapshot {
		t.done.LogGapReason = fmt.Sprintf("%v, so some earlier states cannot be restored", damage)
	}
	return t.publish()
}

// start copies the first snapshot of a timeline.
func (t *run) start(ctx context.Context) (mergeSuffix string, err error) {
	if t.manifest.Generation == 0 { // claim the timeline before any file is uploaded to it
		t.manifest.Time = t.firstBarrier.coveredUntil(nil)
		t.manifest.recordEnsemble(t.firstBarrier)
		if t.dir.exclusive() && t.timelineNumber > 1 {
			if err := t.manifest.store(t.dir); err != nil {
				return "", err
			}
		}
	}
	if t.snapshot == nil {
		if err := t.reserveAndCopySnapshot(ctx); err != nil {
			return "", err
		}
	}
	t.manifest.State, t.manifest.Began = stateActive, t.snapshot.Time
	if t.timelineNumber == 1 { // an earlier attempt may have come from another ensemble
		t.manifest.ClusterID, t.manifest.Ancestors = "", nil
	} else {
		t.done.StartedTimeline = true
	}
	t.addSnapshot()
	return t.publish()
}

// bridgeGap makes sure that there is a snapshot from which the backup can continue, because no server has sent the log since
// its end.
func (t *run) bridgeGap(ctx context.Context, gap *logGapError, serverErrs error) error {
	switch {
	case t.firstBarrier.Unconfirmed != "":
		return t.firstBarrier.errUnconfirmed()
	case gap.diverged && !t.diverged[t.timelineNumber]:
		t.diverged[t.timelineNumber] = true
		return errBranched
	case !allLackLog(serverErrs) && t.gapGrace() > 0:
		if t.gapSeen.IsZero() {
			t.gapSeen = time.Now()
		}
		if time.Since(t.gapSeen) < t.gapGrace() {
			return errGapPostponed
		}
	}
	if t.manifest.ClusterID == "" || t.manifest.ClusterID != t.firstBarrier.ClusterID {
		related, err := t.sharesZnodesWith(ctx, timeline{t.timelineNumber, t.Store.timelineStore(t.timelineNumber), t.manifest})
		if err != nil || !related {
			return cmp.Or(err, t.errOtherEnsemble(t.manifest))
		}
	}
	if t.snapshot == nil || t.snapshot.Zxid < t.manifest.Zxid {
		if err := t.reserveAndCopySnapshot(ctx); err != nil {
			return err
		}
	}
	if !t.snapshot.exists {
		t.done.LogGapReason = serverErrs.Error()
	}
	return nil
}

// gapGrace returns how long a writer waits before it publishes a gap, if it cannot reach every server. The continuous
// backups on the unreachable servers, which may still have the log, have two turns in that time.
func (t *run) gapGrace() time.Duration {
	const margin, longest = 10 * time.Second, 5 * time.Minute
	interval := max(t.Interval, time.Duration(t.manifest.IntervalMillis)*time.Millisecond)
	if interval <= 0 {
		return 0
	}
	return min(2*interval+margin, longest)
}

// copiedSnapshot is a snapshot that the manifest does not list yet.
type copiedSnapshot struct {
	SnapshotFile
	lastTxn   *TxnID // nil if it is unknown
	voters    map[string]string
	clusterID string
	exists    bool // the backup already has an intact snapshot at this zxid, so nothing was uploaded
}

// reserveAndCopySnapshot copies a snapshot. In a bucket it first publishes a reservation, so that the other writers
// can go on copying logs without removing the upload.
func (t *run) reserveAndCopySnapshot(ctx context.Context) error {
	if t.snapshotsCopied == maxSnapshots {
		return fmt.Errorf("other backups to %s kept this one from publishing its snapshot: try again", t.Store)
	}
	if !t.dir.exclusive() {
		if t.reservationSuffix != "" {
			t.manifest.release(t.reservationSuffix)
		}
		t.snapshot, t.reservedIn = nil, timeline{t.timelineNumber, t.Store.timelineStore(t.timelineNumber), nil}
		t.reservationSuffix = t.manifest.reserve(workSnapshot, t.firstBarrier.leaderNow(), t.leaseDuration(workSnapshot))
		if err := t.manifest.store(t.dir); err != nil {
			return err
		}
		t.done.CleanupErr = t.manifest.removeUnlisted(t.dir) // the reservation may have replaced that of a killed backup
	}
	t.snapshotsCopied++
	return t.tryEachServer(ctx, t.copySnapshot)
}

// reviewSnapshot decides, at the start of an attempt, whether the snapshot of an earlier attempt can still be published.
func (t *run) reviewSnapshot() error {
	switch s := t.snapshot; {
	case t.reservationSuffix == "":
		t.snapshot = nil
	case t.reservedIn.number != t.timelineNumber || s != nil && s.clusterID != t.firstBarrier.ClusterID:
		return cmp.Or(t.dropSnapshot(), errConflict)
	case s != nil && t.manifest.fileNames()[s.File]: // the publication succeeded, and only its response was lost
		t.snapshot, t.reservationSuffix, t.ForceSnapshot = nil, "", false
		t.done.CopiedSnapshot = true
	case !t.manifest.protects(t.reservationSuffix):
		t.snapshot, t.reservationSuffix = nil, ""
	}
	return nil
}

// dropSnapshot gives up a snapshot that was reserved and not published.
func (t *run) dropSnapshot() error {
	suffix := t.reservationSuffix
	t.snapshot, t.reservationSuffix = nil, ""
	if suffix == "" {
		return nil
	}
	return abandonReservation(t.reservedIn.dir, suffix)
}

// addSnapshot lists the copied snapshot in the manifest. Other writers may have added later logs meanwhile.
func (t *run) addSnapshot() {
	m, s := t.manifest, t.snapshot
	if t.reservationSuffix != "" {
		m.complete(workSnapshot, t.reservationSuffix)
	}
	if len(m.Snapshots) == 0 || s.Zxid > m.lastZxid() {
		m.Time, m.LastTxn = s.Time, s.lastTxn
	} else if s.Zxid == m.lastZxid() && s.Time.After(m.Time) {
		m.markIdleUntil(s.Time)
	}
	if s.exists {
		return
	}
	if m.LastTxn == nil && len(m.Snapshots) > 0 && s.Zxid == m.lastZxid() {
		m.LastTxn = s.lastTxn
	}
	i, replaces := slices.BinarySearchFunc(m.Snapshots, s.Zxid, func(s SnapshotFile, z Zxid) int { return cmp.Compare(s.Zxid, z) })
	if replaces {
		m.Snapshots[i] = s.SnapshotFile
	} else {
		m.Snapshots = slices.Insert(m.Snapshots, i, s.SnapshotFile)
	}
	m.Voters = s.voters
	t.done.CopiedSnapshot, t.done.Bytes = true, t.done.Bytes+s.Bytes
}
