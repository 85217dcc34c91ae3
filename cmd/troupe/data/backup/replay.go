package backup

import (
	"errors"

	"troupe/actors/data/tree/znode"
	"troupe/cmd/troupe/cmdutil/progress"
	"troupe/wire"
	"troupe/wire/schema"
)

// LogGap is a range of zxids that a backup lacks or cannot read.
type LogGap struct {
	AfterZxid  string `json:"after"`
	BeforeZxid string `json:"before"`
	Reason     string `json:"why,omitempty"` // the damage that caused the gap; "" if this part of the log was never copied
}

// Replay passes every transaction of the backup to the callback, in order, together with the tree as it was before. The
// callback must apply the transaction to the tree. After a gap or a damaged file, Replay continues with the next
// snapshot. It covers the timeline that a restore would choose, and those before it.
func (s *Store) Replay(do func(*znode.Tree, *schema.Record) error) (gaps []LogGap, err error) {
	lines, _, err := s.restorableTimelines()
	if err != nil {
		return nil, err
	}
	if len(withoutSucceeded(lines)) > 1 {
		c := chooseComplete(lines, nil, RecoveryTarget{})
		if c.question == whyMayBeDrill { // the later timeline has every write, and to list a drill's does no harm
			c = only(c.timelines[1])
		}
		if c.question != "" {
			return nil, errAmbiguousTimeline(s, c.question, c.timelines)
		}
		lines = c.timelines[0].withAncestors(lines)
	}
	var reached Zxid
	unread := ""
	for i, l := range lines {
		if l.m.readErr != nil { // it has a successor, so it is not the last
			unread = l.m.readErr.Error()
			continue
		}
		if i > 0 {
			gaps = append(gaps, LogGap{AfterZxid: reached.String(), BeforeZxid: l.m.Snapshots[0].Zxid.String(), Reason: unread})
		}
		reached = l.m.Zxid
		unread = ""
		more, err := l.dir.replayTimeline(do)
		if err != nil {
			return nil, err
		}
		gaps = append(gaps, more...)
	}
	return gaps, nil
}

func (s *Store) replayTimeline(do func(*znode.Tree, *schema.Record) error) (gaps []LogGap, err error) {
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
		r, err := snapshot.load(s)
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
		at, harm, err = m.replayFrom(s, snapshot, r.TreeAt(wire.Zxid(snapshot.Zxid)), do)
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

// replayFrom passes the transactions after snapshot s to the callback, up to a gap or a damaged file. It returns the
// last zxid reached and, separately from other errors, the error of the damaged file.
func (m *Manifest) replayFrom(dir storage, s *SnapshotFile, tree *znode.Tree, do func(*znode.Tree, *schema.Record) error) (at Zxid, harm, err error) {
	end, _ := m.contiguousEnd(s)
	for i := range m.Logs {
		l := &m.Logs[i]
		if !l.overlaps(Zxid(tree.AppliedZxid()), end) {
			continue
		}
		err := l.forEachRecord(dir, tree.AppliedZxid(), func(r *schema.Record) error { return do(tree, r) })
		if errors.Is(err, errDamaged) {
			return Zxid(tree.AppliedZxid()), err, nil
		}
		if err != nil {
			return 0, nil, err
		}
	}
	return end, nil, nil
}
