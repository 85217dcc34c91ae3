package backup

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"time"

	"troupe/persistence/wal"
	"troupe/persistence/zookeeper"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// chooseTimeline returns the timeline that the ensemble continues, or a new one if the ensemble has branched off one of
// them. It refuses an ensemble that is unrelated to all.
func (t *run) chooseTimeline(ctx context.Context, all []timeline) (timeline, error) {
	l, err := t.findOrStartTimeline(ctx, all)
	if err == nil {
		err = t.checkUnreadable(ctx, l, all)
	}
	if err != nil {
		return timeline{}, err
	}
	l.recordOrigin(all, t.firstBarrier)
	return l, nil
}

// checkUnreadable returns an error if the ensemble's own timeline may be one that a failed read has hidden, instead
// of the chosen one. The next attempt will tell.
func (t *run) checkUnreadable(ctx context.Context, chosen timeline, all []timeline) error {
	hidden := keep(all, func(l timeline) bool {
		_, storageFailed := errors.AsType[*fs.PathError](l.m.readErr)
		return storageFailed && !errors.Is(l.m.readErr, fs.ErrPermission)
	})
	if len(hidden) == 0 {
		return nil
	}
	isNewestWithOwnID := chosen.m.ClusterID == t.firstBarrier.ClusterID && chosen.number > hidden[len(hidden)-1].number
	switch {
	case chosen.m.State == statePending: // even with this cluster id, it may have been claimed by a copy of the disks
		return t.errHidden(ctx, hidden)
	case isNewestWithOwnID, chosen.m.Tenure != nil:
		return nil
	}
	if continues, err := t.continuesByLog(ctx, chosen); continues || err != nil {
		return err
	}
	if t.diverged[chosen.number] {
		return errBranched
	}
	return t.errHidden(ctx, hidden)
}

// errHidden returns the error with which an attempt ends because timelines could not be read. In a directory, the same
// errno can mean a brief NFS failure or a bad sector. The latter must not stop backups permanently, so errHidden reads
// again, and returns nil if the failure persists.
func (t *run) errHidden(ctx context.Context, hidden []timeline) error {
	if !t.Store.exclusive() {
		return hidden[0].m.readErr
	}
	const retries, pause = 5, 200 * time.Millisecond
	for range retries {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(pause):
		}
		all, err := t.Store.timelines()
		if err != nil {
			return err
		}
		for _, h := range hidden {
			if !slices.ContainsFunc(unreadable(all), func(l timeline) bool { return l.number == h.number }) {
				return h.m.readErr
			}
		}
	}
	return nil
}

func (t *run) findOrStartTimeline(ctx context.Context, all []timeline) (timeline, error) {
	if len(all) == 0 {
		return timeline{number: 1, dir: t.Store.timelineStore(1), m: &Manifest{State: statePending}}, nil
	}
	if len(all) == 1 && all[0].number == 1 && all[0].m.State == statePending {
		return all[0], nil // the location has no data yet, so any ensemble may use it
	}
	active := withData(all)
	candidates := slices.DeleteFunc(slices.Clone(active), func(l timeline) bool { return t.diverged[l.number] || t.firstBarrier.hasDivergedFrom(l.m) })
	slices.Reverse(candidates)
	sameID := func(l timeline) bool { return l.m.ClusterID == t.firstBarrier.ClusterID }
	own := slices.IndexFunc(candidates, sameID)
	if own >= 0 && slices.IndexFunc(active, func(l timeline) bool { return sameID(l) && l.number != candidates[own].number }) < 0 {
		return candidates[own], nil
	}
	// The log decides where the id cannot: copies of a disk share an id, a standalone server gets another one when it
	// becomes an ensemble, and earlier releases recorded none.
	for _, l := range candidates {
		found, err := t.continuesByLog(ctx, l)
		if isAnothersFailure := errors.Is(err, fs.ErrPermission) && !sameID(l); isAnothersFailure {
			continue
		}
		if found || err != nil {
			return l, err
		}
	}
	if own >= 0 && !t.diverged[candidates[own].number] {
		return candidates[own], nil
	}
	if t.firstBarrier.Unconfirmed != "" {
		return timeline{}, t.firstBarrier.errUnconfirmed()
	}
	if i := slices.IndexFunc(all, func(l timeline) bool { return l.m.State == statePending && sameID(l) }); i >= 0 {
		return all[i], nil
	}
	for _, l := range candidates {
		if l.m.ClusterID == "" && !t.firstBarrier.Imported && !t.diverged[l.number] {
			return l, nil // never restored, so it cannot be a branch; bridgeGap checks that it is the same ensemble
		}
	}
	parent, err := t.findParent(ctx, active)
	if lost := unreadable(all); len(lost) > 0 && parent.m == nil && ctx.Err() == nil {
		if len(t.firstBarrier.Ancestors) == 0 { // its own timeline cannot be read, or it is unrelated
			return timeline{}, lost[0].m.readErr
		}
		err = nil // a restored ensemble's backups must start, even if the timeline that it came from cannot be read
	}
	if err != nil {
		return timeline{}, err
	}
	number := all[len(all)-1].number + 1
	m := &Manifest{State: statePending, Parent: parent.number}
	if parent.m != nil {
		m.Ancestors = parent.m.lineage()
	}
	return timeline{number: number, dir: t.Store.timelineStore(number), m: m}, nil
}

// hasDivergedFrom reports whether the ensemble is known to lack transactions of a timeline.
func (b *barrier) hasDivergedFrom(m *Manifest) bool {
	if b.Unconfirmed != "" {
		return false
	}
	history := b.history()
	if t := m.Tenure; t != nil && history.DivergesAt(peermsg.EpochHistory{{First: t.Epoch, Number: t.ID}}, t.Epoch) {
		return true
	}
	return Zxid(b.Zxid) < m.Zxid || history.WasDiscardedByLaterLeader(wire.Zxid(m.Zxid))
}

// continuesByLog reports whether a server's WAL contains the last transaction of a timeline.
func (t *run) continuesByLog(ctx context.Context, l timeline) (bool, error) {
	mark, err := l.m.continuationMark(l.dir)
	if err == nil {
		err = t.tryEachServer(ctx, func(ctx context.Context) error {
			body, err := t.transactions(ctx, mark.Zxid, l.m.Zxid)
			if err != nil {
				return err
			}
			defer body.Close()
			if body.lastZxid < l.m.Zxid {
				return &logGapError{why: divergedHistory, diverged: t.barrier.Unconfirmed == ""}
			}
			return newLogReader(body, *mark, l.m.Zxid).skipKnown()
		})
	}
	if gap, ok := errors.AsType[*logGapError](err); ok {
		t.diverged[l.number] = gap.diverged
		return false, nil
	}
	return err == nil, err
}

// findParent returns the timeline from which the ensemble has branched off. If the cluster ids show no relation, as for
// data that an earlier release has restored, it compares znodes.
func (t *run) findParent(ctx context.Context, active []timeline) (timeline, error) {
	lineage := slices.DeleteFunc(append(slices.Clone(t.firstBarrier.Ancestors), t.firstBarrier.ClusterID), func(id string) bool { return id == "" })
	for _, id := range slices.Backward(lineage) {
		if found := withClusterID(active, id); len(found) > 0 {
			return t.firstBarrier.parentAmong(found), nil
		}
	}
	for _, l := range slices.Backward(active) {
		if sharesID(lineage, l.m.Ancestors) { // the common ancestor's timeline has expired
			return timeline{m: &Manifest{Ancestors: l.m.Ancestors}}, nil
		}
	}
	for _, l := range slices.Backward(active) {
		if related, err := t.sharesZnodesWith(ctx, l); related || err != nil {
			return l, err
		}
	}
	if len(active) == 0 {
		return timeline{}, nil
	}
	return timeline{}, t.errOtherEnsemble(active[len(active)-1].m)
}

// parentAmong returns the parent among timelines with one cluster id, which copies and rollbacks of disks share. If
// nothing shows which it is, the result has their ancestry and no number.
func (b *barrier) parentAmong(siblings []timeline) timeline {
	if siblings[0].m.ClusterID == b.ClusterID && !strings.HasPrefix(b.ClusterID, wal.StandaloneIDPrefix) {
		for n, tenure := range slices.Backward(b.Tenures) { // the first timeline of the last leader in common
			isMarker := n+1 < len(b.Tenures) && b.Tenures[n+1].Epoch == tenure.Epoch // see peermsg.EpochHistory
			i := slices.IndexFunc(siblings, func(l timeline) bool { return slices.Contains(l.m.Tenures, tenure) })
			if i >= 0 && !isMarker && tenure.ID != 0 {
				return siblings[i]
			}
		}
	}
	if len(siblings) == 1 {
		return siblings[0]
	}
	return timeline{m: siblings[0].m}
}

func withClusterID(all []timeline, id string) []timeline {
	return keep(all, func(l timeline) bool { return l.m.ClusterID == id })
}

func sharesID(a, b []string) bool {
	return slices.ContainsFunc(a, func(id string) bool { return id != "" && slices.Contains(b, id) })
}

func (t *run) errOtherEnsemble(m *Manifest) error {
	ids := ""
	if m.ClusterID != "" && t.firstBarrier.ClusterID != "" {
		ids = fmt.Sprintf(" (cluster id %s, and this ensemble has %s)", m.ClusterID, t.firstBarrier.ClusterID)
	}
	return fmt.Errorf("the backup in %s belongs to another ensemble%s: this ensemble was not restored from it, and has no znode in common with it. "+
		"Back up to another location", t.Store, ids)
}

// unrelatedRecheck is how long a continuous backup remembers that its ensemble shares no znode with a timeline, because
// finding that out takes a snapshot.
const unrelatedRecheck = 10 * time.Minute

// sharesZnodesWith reports whether the ensemble has a znode that is also in a timeline's newest readable snapshot, or
// that the timeline's logs have created. A timeline that has neither a cluster id nor znodes to compare is accepted.
func (t *run) sharesZnodesWith(ctx context.Context, l timeline) (related bool, err error) {
	pair := fmt.Sprint(t.firstBarrier.ClusterID, " ", l.number, " ", l.m.ClusterID)
	if at, known := t.Store.writer.unrelated[pair]; known && time.Since(at) < unrelatedRecheck {
		return false, nil
	}
	known, err := newestFingerprints(l.dir, l.m.Snapshots)
	if err != nil || len(known) == 0 && l.m.ClusterID == "" && !l.m.logsCreateZnodes(l.dir) {
		return err == nil, err
	}
	var newest TxnID // the newest transaction that has created a znode of the ensemble, and may be in the timeline's logs
	err = t.tryEachServer(ctx, func(ctx context.Context) error {
		r, err := t.getWhenFree(ctx, "snapshot")
		if err != nil {
			return err
		}
		defer r.Body.Close()
		_, err = zookeeper.ReadSnapshot(r.Body, &snapshotScanner{do: func(path string, z *schema.Znode) {
			if !isClientZnode(path, z) {
				return
			}
			related = related || known.has(path, z)
			if created := Zxid(z.Czxid); newest.Zxid < created && created <= l.m.Zxid {
				newest = TxnID{created, z.Ctime}
			}
		}})
		return err
	})
	if err == nil && !related {
		related, err = l.m.hasTxn(l.dir, newest)
	}
	if err == nil && !related && t.firstBarrier.ClusterID != "" {
		t.Store.writer.rememberUnrelated(pair)
	}
	return related, err
}

// logsCreateZnodes reports whether the readable logs of a timeline have a request that creates a znode.
func (m *Manifest) logsCreateZnodes(dir storage) (found bool) {
	creates := []wire.OpCode{wire.OpCreate, wire.OpCreate2, wire.OpCreateContainer, wire.OpCreateTTL, wire.OpMulti}
	for i := 0; i < len(m.Logs) && !found; i++ {
		err := m.Logs[i].forEachRecord(dir, 0, func(r *schema.Record) error {
			if slices.Contains(creates, r.Op) {
				found = true
				return errStopReading
			}
			return nil
		})
		found = found || err != nil && !errors.Is(err, errDamaged) // in doubt, require a znode in common
	}
	return found
}

// hasTxn reports whether an intact log file of the backup contains the transaction with this zxid and timestamp.
func (m *Manifest) hasTxn(dir storage, id TxnID) (found bool, err error) {
	i := slices.IndexFunc(m.Logs, func(l LogFile) bool { return l.AfterZxid < id.Zxid && id.Zxid <= l.LastZxid })
	if i < 0 {
		return false, nil
	}
	err = m.Logs[i].forEachRecord(dir, wire.Zxid(id.Zxid)-1, func(r *schema.Record) error {
		found = id == TxnID{Zxid(r.Zxid), r.Time}
		return errStopReading
	})
	if errors.Is(err, errDamaged) {
		return false, nil
	}
	return found, err
}

// newestFingerprints returns the fingerprints of the newest snapshot that can be read, or none.
func newestFingerprints(dir storage, all []SnapshotFile) (fingerprints, error) {
	for i := len(all) - 1; i >= 0; i-- {
		var f fingerprints
		if err := all[i].scan(dir, f.add); !errors.Is(err, errDamaged) {
			slices.Sort(f)
			return f, err
		}
	}
	return nil, nil
}

// maxAncestors is how many ancestors of an ensemble are remembered.
const maxAncestors = 100

// lineage returns the cluster ids of a timeline's ancestors, followed by its own.
func (m *Manifest) lineage() []string { return mergeIDs(m.Ancestors, []string{m.ClusterID}) }

// mergeIDs concatenates lists of cluster ids without duplicates, and keeps the newest.
func mergeIDs(lists ...[]string) (merged []string) {
	for _, id := range slices.Concat(lists...) {
		if id != "" && !slices.Contains(merged, id) {
			merged = append(merged, id)
		}
	}
	return merged[max(0, len(merged)-maxAncestors):]
}

// recordEnsemble notes in the manifest which ensemble writes the timeline.
func (m *Manifest) recordEnsemble(b *barrier) {
	if b.Membership != "" {
		m.Membership = b.Membership
	}
	if b.ClusterID == "" {
		return
	}
	m.Ancestors = slices.DeleteFunc(mergeIDs(m.lineage(), b.Ancestors), func(id string) bool { return id == b.ClusterID })
	m.ClusterID = b.ClusterID
	m.Tenure = b.currentTenure()
	m.Tenures = b.Tenures
}
