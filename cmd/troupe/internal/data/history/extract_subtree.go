package history

import (
	"errors"
	"fmt"
	"slices"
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
	// IncludeUnverified also returns the znodes that are rebuilt from requests whose results are unknown.
	IncludeUnverified bool
}

// RecoveredSubtree is what a server's files have of a subtree.
type RecoveredSubtree struct {
	*backup.ExtractedSubtree
	// Unproven are the znodes whose state at the recovery target the files do not prove, sorted by path.
	Unproven []UnprovenZnode
	// Checkpoint is the zxid of the server's checkpoint if that is after the recovery target, and otherwise 0. If it is
	// 0, the subtree is exact.
	Checkpoint wire.Zxid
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
	if err := l.loadTree(q.Path); err != nil {
		return nil, err
	}
	result, err := l.extract(q)
	if err == nil && len(result.Nodes) == 0 && len(result.Unproven) == 0 && result.History.Fork == nil {
		return nil, fmt.Errorf("%w: the server's log has no %s at zxid %v. Run 'troupe log' to see when the znode was deleted, then choose an earlier "+
			"restore point with --zxid or --time", wire.NoNode, subtree.QuotePath(q.Path), result.Zxid)
	}
	return result, err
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
	q.Target = backup.RecoveryTarget{Zxid: target}
	result := &RecoveredSubtree{MayBeUncommitted: target > l.committed}
	if q.DivergedAt != 0 {
		if err := l.extractLostWrites(q, result); err != nil {
			return nil, err
		}
		result.Zxid, result.Time = target, at
		return result, nil
	}
	if q.LiveZxid == 0 {
		q.ChangedSince = 0
	}
	var early *earlyRequests
	if checkpoint := l.tree.AppliedZxid(); checkpoint > target {
		result.Checkpoint, early = checkpoint, newEarlyRequests(q.Path, target, l.tree)
	}
	extraction, last := backup.NewLogExtraction(q.SubtreeSelection, l.tree), wire.Zxid(0)
	err = l.scan(func(r *schema.Record) error {
		last = r.Zxid
		if r.Zxid <= result.Checkpoint {
			early.add(r)
		}
		return extraction.Step(r)
	})
	if err != nil {
		return nil, err
	}
	result.ExtractedSubtree = extraction.Subtree()
	result.Zxid, result.Time = target, at
	result.TimeUncertainty = uncertainty
	switch {
	case early != nil:
		result.Nodes, result.Unproven = early.rewind(result.Nodes, q)
		slices.SortFunc(result.Unproven, compareUnproven)
		extraction.AddGap(fmt.Sprintf("the results of the requests up to the server's checkpoint at %v are unknown", result.Checkpoint))
	case q.LiveZxid == 0 || last < q.LiveZxid:
		extraction.AddGap(fmt.Sprintf("the log ends at %v, and may lack the ensemble's latest transactions", max(last, l.trimmed)))
	}
	return result, nil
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
