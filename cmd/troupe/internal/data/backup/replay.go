package backup

import (
	"errors"

	"troupe/actors/data/tree/znode"
	"troupe/cmd/troupe/internal/cmdutil/progress"
	"troupe/wire"
	"troupe/wire/schema"
)

// LogGap is a range of zxids that a backup lacks or cannot read.
type LogGap struct {
	AfterZxid  string `json:"after"`
	BeforeZxid string `json:"before"`
	Reason     string `json:"why,omitempty"` // the damage that caused the gap; "" if this part of the log was never copied
}

// Replayer receives a backup's snapshots and transactions.
type Replayer interface {
	// BeginSnapshot replaces the tree with an empty one. The znodes and sessions as of the zxid follow, parents first.
	BeginSnapshot(at wire.Zxid)
	AddZnode(path string, z *schema.Znode)
	AddSession(id wire.SessionID)
	Apply(r *schema.Record)
}

// Replay passes the first snapshot and every transaction of a timeline on, in order. After a gap or a damaged file, it
// continues with the next snapshot.
func (s *Store) Replay(to Replayer) (gaps []LogGap, err error) {
	if s, err = s.selectTimeline(nil); err != nil {
		return nil, err
	}
	m, err := read(s)
	if err != nil {
		return nil, err
	}
	s.Progress.Start("Reading the backup", m.bytes(0, m.Zxid), progress.UnitBytes)
	defer s.Progress.Stop()
	var harm error            // error of the most recent damaged file
	at := m.Snapshots[0].Zxid // zxid up to which transactions have been replayed
	gap := func(before Zxid) {
		g := LogGap{AfterZxid: at.String(), BeforeZxid: before.String()}
		if harm != nil {
			g.Reason, harm = harm.Error(), nil
		}
		gaps = append(gaps, g)
	}
	begun := false
	for i := range m.Snapshots {
		snapshot := &m.Snapshots[i]
		if begun && at >= snapshot.Zxid {
			continue // the replay of the logs has already reached this snapshot's zxid
		}
		to.BeginSnapshot(wire.Zxid(snapshot.Zxid))
		err := snapshot.loadInto(s, &snapshotScanner{do: to.AddZnode, session: to.AddSession})
		if errors.Is(err, errDamaged) {
			harm = err
			continue
		}
		if err != nil {
			return nil, err
		}
		begun = true
		if snapshot.Zxid > at {
			gap(snapshot.Zxid)
		}
		at, harm, err = m.replayFrom(s, snapshot, func(r *schema.Record) error { to.Apply(r); return nil })
		if err != nil {
			return nil, err
		}
	}
	if !begun {
		return nil, harm
	}
	if harm != nil {
		gap(m.Zxid)
	}
	return gaps, nil
}

// LatestTree returns the tree at the end of a timeline. digestMismatch is set if that differs from the one that the server had.
func (s *Store) LatestTree() (tree *znode.Tree, digestMismatch, err error) {
	if s, err = s.selectTimeline(nil); err != nil {
		return nil, nil, err
	}
	m, err := read(s)
	if err != nil {
		return nil, nil, err
	}
	rebuilt, _, err := m.rebuild(s, m.Zxid)
	if err != nil {
		return nil, nil, err
	}
	return rebuilt.Restorer.TreeAt(rebuilt.Zxid), m.digestErr, nil
}

// replayFrom passes the transactions after snapshot s to the callback, up to a gap or a damaged file. It returns the
// last zxid reached and, separately from other errors, the error of the damaged file.
func (m *Manifest) replayFrom(dir storage, s *SnapshotFile, do func(*schema.Record) error) (at Zxid, harm, err error) {
	end, _ := m.contiguousEnd(s)
	at = s.Zxid
	for i := range m.Logs {
		l := &m.Logs[i]
		if !l.overlaps(at, end) {
			continue
		}
		err := l.forEachRecord(dir, wire.Zxid(at), func(r *schema.Record) error {
			at = Zxid(r.Zxid)
			return do(r)
		})
		if errors.Is(err, errDamaged) {
			return at, err, nil
		}
		if err != nil {
			return 0, nil, err
		}
	}
	return end, nil, nil
}
