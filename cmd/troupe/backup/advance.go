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

// advance adds the transactions since the last backup to the timeline, and a snapshot if one is needed. It ends with
// publish, whose results it returns.
func (t *run) advance(ctx context.Context) (mergeSuffix string, err error) {
	if err := t.reviewSnapshot(); err != nil {
		return "", err
	}
	if t.m.State == statePending {
		return t.start(ctx)
	}
	damage := t.m.checkSizes(t.dir, t.m.Zxid)
	switch {
	case unreachable(t.dir, damage):
		return "", damage
	case damage != nil && t.m.superseded(t.dir):
		return "", errConflict // the files were merged meanwhile
	}
	due := t.snapshotDue(t.retentionTime()) && (t.snapshot != nil || !t.m.isReserved(workSnapshot))
	needsSnapshot := t.ensemble.Unconfirmed == "" && (t.ForceSnapshot || damage != nil || due)
	if needsSnapshot && t.snapshot == nil { // before the log, so that the log includes the snapshot's zxid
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
	if needsSnapshot {
		t.addSnapshot()
	} else if t.reserved != "" { // another writer has copied the snapshot that was needed
		t.m.release(t.reserved)
	}
	if damage != nil && t.done.CopiedSnapshot {
		t.done.LogGapReason = fmt.Sprintf("%v, so some earlier states cannot be restored", damage)
	}
	return t.publish()
}

// start copies the first snapshot of a timeline.
func (t *run) start(ctx context.Context) (mergeSuffix string, err error) {
	if t.m.Generation == 0 { // claim the timeline before any file is uploaded to it
		t.m.Time = t.ensemble.coveredUntil(nil)
		t.m.recordEnsemble(t.ensemble)
		if t.dir.exclusive() && t.number > 1 {
			if err := t.m.store(t.dir); err != nil {
				return "", err
			}
		}
	}
	if t.snapshot == nil {
		if err := t.reserveAndCopySnapshot(ctx); err != nil {
			return "", err
		}
	}
	t.m.State, t.m.Began = stateActive, t.snapshot.Time
	if t.number == 1 { // an earlier attempt may have come from another ensemble
		t.m.ClusterID, t.m.Ancestors = "", nil
	} else {
		t.done.StartedTimeline = true
		if oldest := time.UnixMilli(t.ensemble.OldestMillis).UTC(); t.ensemble.OldestMillis > 0 && oldest.Before(t.m.Began) {
			t.m.Began = oldest
		}
	}
	t.addSnapshot()
	return t.publish()
}

// bridgeGap makes sure that there is a snapshot from which the backup can continue, because no server has sent the log
// since its end. The last argument has the errors of all servers.
func (t *run) bridgeGap(ctx context.Context, gap *logGapError, tried error) error {
	switch {
	case t.ensemble.Unconfirmed != "":
		return t.ensemble.errUnconfirmed()
	case gap.diverged && !t.diverged[t.number]:
		t.diverged[t.number] = true
		return errBranched
	case !allLackLog(tried) && t.gapGrace() > 0:
		if t.gapSeen.IsZero() {
			t.gapSeen = time.Now()
		}
		if time.Since(t.gapSeen) < t.gapGrace() {
			return errGapPostponed
		}
	}
	if t.m.ClusterID == "" || t.m.ClusterID != t.ensemble.ClusterID {
		related, err := t.sharesZnodesWith(ctx, timeline{t.number, t.Store.timelineStore(t.number), t.m})
		if err != nil || !related {
			return cmp.Or(err, t.errOtherEnsemble(t.m))
		}
	}
	if t.snapshot == nil || t.snapshot.Zxid < t.m.Zxid {
		if err := t.reserveAndCopySnapshot(ctx); err != nil {
			return err
		}
	}
	if !t.snapshot.exists {
		t.done.LogGapReason = tried.Error()
	}
	return nil
}

// gapGrace returns how long a writer waits before it publishes a gap, if it cannot reach every server. The continuous
// backups on the unreachable servers, which may still have the log, have two turns in that time.
func (t *run) gapGrace() time.Duration {
	const margin, longest = 10 * time.Second, 5 * time.Minute
	interval := max(t.Interval, time.Duration(t.m.IntervalMillis)*time.Millisecond)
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
		if t.reserved != "" {
			t.m.release(t.reserved)
		}
		t.snapshot, t.reservedIn = nil, timeline{t.number, t.Store.timelineStore(t.number), nil}
		t.reserved = t.m.reserve(workSnapshot, t.ensemble.leaderNow(), t.lease(workSnapshot))
		if err := t.m.store(t.dir); err != nil {
			return err
		}
		t.done.CleanupErr = t.m.clear(t.dir) // the reservation may have replaced that of a killed backup
	}
	t.snapshotsCopied++
	return t.tryEachServer(ctx, t.copySnapshot)
}

// reviewSnapshot decides, at the start of an attempt, whether the snapshot of an earlier attempt can still be published.
func (t *run) reviewSnapshot() error {
	switch s := t.snapshot; {
	case t.reserved == "":
		t.snapshot = nil
	case t.reservedIn.number != t.number || s != nil && s.clusterID != t.ensemble.ClusterID:
		return cmp.Or(t.dropSnapshot(), errConflict)
	case s != nil && t.m.fileNames()[s.File]: // the publication succeeded, and only its response was lost
		t.snapshot, t.reserved, t.ForceSnapshot = nil, "", false
		t.done.CopiedSnapshot = true
	case !t.m.protects(t.reserved):
		t.snapshot, t.reserved = nil, ""
	}
	return nil
}

// dropSnapshot gives up a snapshot that was reserved and not published.
func (t *run) dropSnapshot() error {
	suffix := t.reserved
	t.snapshot, t.reserved = nil, ""
	if suffix == "" {
		return nil
	}
	return abandonReservation(t.reservedIn.dir, suffix)
}

// addSnapshot lists the copied snapshot in the manifest. Other writers may have added later logs meanwhile.
func (t *run) addSnapshot() {
	m, s := t.m, t.snapshot
	if t.reserved != "" {
		m.complete(workSnapshot, t.reserved)
	}
	if len(m.Snapshots) == 0 || s.Zxid > m.last() {
		m.Time, m.LastTxn = s.Time, s.lastTxn
	} else if s.Zxid == m.last() && s.Time.After(m.Time) {
		m.markIdleUntil(s.Time)
	}
	if s.exists {
		return
	}
	if m.LastTxn == nil && len(m.Snapshots) > 0 && s.Zxid == m.last() {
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
