package history

import (
	"errors"
	"fmt"
	"time"

	"troupe/cmd/troupe/internal/data/backup"
	"troupe/cmd/troupe/internal/data/subtree"
	"troupe/wire"
	"troupe/wire/schema"
)

// UndoQuery selects a subtree from a server's own files.
type UndoQuery struct {
	backup.SubtreeSelection
	// LiveZxid is a recent zxid of the running ensemble, which a log must reach to count as current. It is 0 if the
	// files may be another ensemble's.
	LiveZxid wire.Zxid
	// DivergedAt, if not 0, is the last zxid that the files share with the ensemble. The result then has only what the
	// writes after it have changed.
	DivergedAt wire.Zxid
}

// RecoveredSubtree is what a server's files have of a subtree.
type RecoveredSubtree struct {
	*backup.ExtractedSubtree
	// MayBeUncommitted means that the files were set aside without knowing the recovery target to be committed.
	MayBeUncommitted bool
}

// ExtractSubtree reads a subtree, as it was at a recovery target, from a server's data directories.
func ExtractSubtree(dataDir, dataLogDir string, q UndoQuery) (result *RecoveredSubtree, err error) {
	err = withServerLog(dataDir, dataLogDir, func(log *serverLog) (err error) {
		result, err = log.extractSubtree(q)
		return err
	})
	return result, err
}

func (l *serverLog) extractSubtree(q UndoQuery) (*RecoveredSubtree, error) {
	if q.LiveZxid == 0 {
		q.ChangedSince = 0
	}
	if q.Undo.First != 0 {
		return l.extractChange(q)
	}
	result, err := l.extract(q)
	if err == nil && len(result.Nodes) == 0 && result.History.Fork == nil {
		return nil, fmt.Errorf("%w: the server's log has no %s at zxid %v. Run 'troupe log' to see when the znode was deleted, then choose an earlier "+
			"restore point with --zxid or --time", wire.NoNode, subtree.QuotePath(q.Path), result.Zxid)
	}
	return result, err
}

// extractChange returns what undoes a change. It does not ask whether the change is committed, which a server may not have
// stored yet: the plan writes only znodes that show the change.
func (l *serverLog) extractChange(q UndoQuery) (*RecoveredSubtree, error) {
	if q.Undo.First <= l.start {
		return nil, errors.Join(l.unusable,
			fmt.Errorf("the server's log can undo only the changes after zxid %v: name a backup with --from, or try another server's log", l.start))
	}
	d := newDetails(Query{}, l.start)
	d.undone = q.Undo
	tree, err := l.loadTree(d)
	if err != nil {
		return nil, err
	}
	x, err := l.replay(q, tree)
	return &RecoveredSubtree{ExtractedSubtree: x}, err
}

func (l *serverLog) extract(q UndoQuery) (*RecoveredSubtree, error) {
	var uncertainty time.Duration
	var err error
	byTime := !q.Target.Time.IsZero()
	if byTime {
		q.Target.Zxid, uncertainty, err = l.findTime(q.Target.Time)
		if err != nil {
			return nil, err
		}
	}
	target, at, err := l.resolve(q.Target.Zxid, byTime)
	if err != nil {
		return nil, err
	}
	switch {
	case q.DivergedAt != 0 && q.DivergedAt >= target:
		return nil, fmt.Errorf("--diverged-at %v is not before the restore point %v, so there are no lost writes between them", q.DivergedAt, target)
	case q.DivergedAt != 0 && target < l.start:
		return nil, fmt.Errorf("these files cannot tell the lost writes apart before their checkpoint: give --zxid %v or a later one", l.start)
	case target < l.start:
		return nil, errors.Join(l.unusable,
			fmt.Errorf("the server's oldest checkpoint, at zxid %v, is later than the restore point: restore from a backup, or from another server's log", l.start))
	}
	q.Target = backup.RecoveryTarget{Zxid: target}
	tree, err := l.loadTree(subtreeDetails(q, l.start))
	if err != nil {
		return nil, err
	}
	result := &RecoveredSubtree{MayBeUncommitted: target > l.committed}
	if q.DivergedAt != 0 {
		result.ExtractedSubtree, err = l.extractLostWrites(q, tree)
	} else {
		result.ExtractedSubtree, err = l.replay(q, tree)
	}
	if err != nil {
		return nil, err
	}
	result.Zxid, result.Time = target, at
	result.TimeUncertainty = uncertainty
	return result, nil
}

// subtreeDetails selects what the restore of a subtree reads.
func subtreeDetails(q UndoQuery, start wire.Zxid) *details {
	d := newDetails(Query{}, start)
	d.copySubtree(q.Path)
	d.add(d.subtrees, q.RestorePath)
	for up := q.Path; q.DivergedAt != 0 && up != ""; up, _ = wire.SplitPath(up) {
		d.add(d.listed, up)
	}
	return d
}

// replay extracts the selection, and follows its znodes to the end of the log.
func (l *serverLog) replay(q UndoQuery, tree *compactTree) (*backup.ExtractedSubtree, error) {
	extraction := backup.NewLogExtraction(q.SubtreeSelection, tree)
	if err := l.scanFrom(l.start+1, extraction.Step); err != nil {
		return nil, err
	}
	gap := ""
	if last := max(tree.applied, l.trimmed); q.LiveZxid == 0 || last < q.LiveZxid {
		gap = fmt.Sprintf("the log ends at %v, and may lack the ensemble's latest transactions", last)
	}
	return extraction.Subtree(gap)
}

// resolve returns the zxid and time of the last record up to a zxid, which findTime may have chosen. That record must be
// committed, unless the files are set aside: no leader will ever tell them, and release 0.12.0 has left out their commit point.
func (l *serverLog) resolve(target wire.Zxid, byTime bool) (zxid wire.Zxid, at time.Time, err error) {
	zxid, passed := l.trimmed, false
	err = l.scan(func(r *schema.Record) error {
		passed = r.Zxid > target
		if !passed {
			zxid = r.Zxid
		}
		if r.Time > 0 && (!passed || at.IsZero()) { // a new leader's first record has no timestamp
			at = time.UnixMilli(r.Time)
		}
		return nil
	})
	beginsLater := target < l.trimmed || target == 0
	endsEarlier := !passed && (byTime || zxid != target)
	switch {
	case err != nil:
	case beginsLater && zxid == 0 && at.IsZero():
		err = errors.New("the server's log is empty: restore from a backup, or from another server's log")
	case beginsLater && at.IsZero(): // as in a copy of imported data
		err = fmt.Errorf("the server's log has no write to restore by time, and none before its checkpoint: restore the checkpoint "+
			"with --zxid %v, or use a backup or another server's log", l.trimmed)
	case beginsLater:
		err = fmt.Errorf("the server's log begins after the restore point, at %s (after zxid %v): restore from a backup, or from another server's log",
			at.Local().Format(time.RFC3339), l.trimmed)
	case zxid > l.committed && !l.isSetAside, endsEarlier:
		err = fmt.Errorf("the server's log ends before the restore point: it has committed transactions up to zxid %v", l.committed)
	}
	return zxid, at, err
}

// findTime returns the last record up to a time, as backup.TimeSearch.Result does.
func (l *serverLog) findTime(t time.Time) (wire.Zxid, time.Duration, error) {
	search := backup.NewTimeSearch(t)
	err := l.scan(func(r *schema.Record) error {
		search.Add(r.Zxid, r.Time)
		return nil
	})
	if err != nil {
		return 0, 0, err
	}
	search.EndsAt(time.Now()) // this reveals a clock that is still wrong
	return search.Result()
}
