package backup

import (
	"errors"
	"io/fs"
	"slices"
	"strconv"
	"time"

	"troupe/actors/data/tree/znode"
	"troupe/cmd/troupe/internal/cmdutil/progress"
	"troupe/wire"
	"troupe/wire/schema"
)

// RestorePoint identifies a state in a backup by zxid and time.
type RestorePoint struct {
	Zxid Zxid      `json:"zxid"`
	Time time.Time `json:"time"`
}

// ZxidRange is a span of a backup's history between two zxids. It describes either restorable states (Report.RestorableRanges) or a
// gap (Report.Gaps).
type ZxidRange struct {
	From      RestorePoint `json:"from"`
	To        RestorePoint `json:"to"`
	GapReason string       `json:"why,omitempty"` // for a gap: why it cannot be restored
	Timeline  int          `json:"timeline"`
}

// Report says what can be restored from a backup.
type Report struct {
	Location         string            `json:"location"`
	Format           int               `json:"format"`
	Snapshots        int               `json:"snapshots"`
	Logs             int               `json:"logs"`
	Bytes            int64             `json:"bytes"`
	Timelines        []TimelineSummary `json:"timelines"`
	RestorableRanges []ZxidRange       `json:"ranges"`
	Gaps             []ZxidRange       `json:"gaps"`
	DamagedFiles     []string          `json:"damage"`
	// DoubtfulPeriods are the periods around steps of the leader's clock; only Verify looks for them.
	DoubtfulPeriods []DoubtfulPeriod `json:"clock_steps,omitempty"`
	// Replay holds the results of replaying the backup; only Verify sets it.
	Replay *ReplayStats `json:"replay,omitempty"`
}

// ReplayStats summarizes the replay that Verify has performed.
type ReplayStats struct {
	Transactions int `json:"transactions"`
	// MatchedDigests is the number of digests that the servers have recorded and the replay has reproduced.
	MatchedDigests int `json:"digests_matched"`
	// FilesWithoutDigest is the number of files without a digest, because an earlier release has written or served them.
	FilesWithoutDigest int `json:"files_without_digest"`
	// Zxid, Znodes and Digest are those of the newest state that was rebuilt.
	Zxid   Zxid   `json:"zxid"`
	Znodes int    `json:"znodes"`
	Digest string `json:"digest"`
}

// damagedFiles maps the name of each unusable backup file to the reason.
type damagedFiles map[string]string

// listTimeline is ListRanges for one timeline.
func (s *Store) listTimeline() (*Report, error) {
	m, bad, err := s.survey()
	if err != nil {
		return nil, err
	}
	return m.report(s, bad), nil
}

// survey returns the manifest, and the files that are missing or have the wrong size.
func (s *Store) survey() (m *Manifest, bad damagedFiles, err error) {
	for range 5 {
		m, err = read(s)
		if err != nil {
			return nil, nil, err
		}
		bad = make(damagedFiles)
		for _, p := range m.files() {
			err := p.checkSize(s)
			if _, failed := errors.AsType[*fs.PathError](err); failed {
				return nil, nil, err
			}
			if err != nil {
				bad[p.File] = err.Error()
			}
		}
		for _, l := range m.Logs {
			if l.Damaged && bad[l.File] == "" {
				bad[l.File] = l.File + " does not match its checksum"
			}
		}
		if len(bad) == 0 || !m.isSuperseded(s) { // otherwise retry: a concurrent backup may have merged and removed the missing files
			break
		}
	}
	return m, bad, nil
}

func (m *Manifest) report(dir storage, bad damagedFiles) *Report {
	r := &Report{Location: dir.String(), Format: m.Format, Snapshots: len(m.Snapshots), Logs: len(m.Logs), Bytes: m.bytes(0, m.Zxid),
		RestorableRanges: []ZxidRange{}, Gaps: []ZxidRange{}, DamagedFiles: []string{}}
	if m.rebuiltBecause != "" {
		r.DamagedFiles = append(r.DamagedFiles, m.rebuiltBecause+"; this report comes from the other files, and the next backup rewrites it")
	}
	for _, p := range m.files() {
		if why := bad[p.File]; why != "" {
			r.DamagedFiles = append(r.DamagedFiles, why)
		}
	}
	usable := &Manifest{Zxid: m.Zxid, Time: m.Time,
		Snapshots: slices.DeleteFunc(slices.Clone(m.Snapshots), func(s SnapshotFile) bool { return bad[s.File] != "" }),
		Logs:      slices.DeleteFunc(slices.Clone(m.Logs), func(l LogFile) bool { return bad[l.File] != "" })}
	at := RestorePoint{m.Snapshots[0].Zxid, m.Snapshots[0].lastWriteTime().UTC()}
	gap := func(to RestorePoint) {
		if to.Zxid > at.Zxid {
			r.Gaps = append(r.Gaps, ZxidRange{From: at, To: to, GapReason: m.gapCause(at.Zxid, to.Zxid, bad)})
		}
	}
	for _, s := range usable.restorableRanges() {
		from := RestorePoint{s.Zxid, s.lastWriteTime().UTC()}
		gap(from)
		at = RestorePoint{s.end, slices.MaxFunc([]time.Time{s.until, from.Time}, time.Time.Compare).UTC()}
		r.RestorableRanges = append(r.RestorableRanges, ZxidRange{From: from, To: at})
	}
	gap(RestorePoint{m.Zxid, m.Time})
	return r
}

func (m *Manifest) gapCause(after, before Zxid, bad damagedFiles) string {
	for _, s := range m.Snapshots {
		if bad[s.File] != "" && after == s.Zxid {
			return bad[s.File]
		}
	}
	for _, l := range m.Logs {
		if bad[l.File] != "" && l.LastZxid > after && l.AfterZxid < before {
			return bad[l.File]
		}
	}
	return "the log was not copied: the servers no longer had it, or the ensemble was restored"
}

// verifyTimeline is Verify for one timeline.
func (s *Store) verifyTimeline() (*Report, error) {
	const maxAttempts = 5
	for attempt := 1; ; attempt++ {
		m, bad, err := s.survey()
		if err != nil {
			return nil, err
		}
		if r, err := s.verify(m, bad); err != nil || attempt == maxAttempts || !bad.outdated(s) {
			return r, err
		}
	}
}

// outdated reports whether the current manifest no longer lists one of the files. That happens when a concurrent
// backup's retention removes a file during the replay, which is not damage.
func (d damagedFiles) outdated(dir storage) bool {
	if len(d) == 0 {
		return false
	}
	now, err := read(dir)
	return err == nil && len(slices.DeleteFunc(now.files(), func(p *FileEntry) bool { return d[p.File] == "" })) < len(d)
}

// verify replays the files of one manifest, and adds the damaged ones to bad.
func (s *Store) verify(m *Manifest, bad damagedFiles) (*Report, error) {
	s.Progress.Start("Verifying", m.bytes(0, m.Zxid), progress.UnitBytes)
	defer s.Progress.Stop()
	v := &verifier{dir: s, damaged: bad}
	for i := range m.Snapshots {
		upto := m.Zxid
		if i+1 < len(m.Snapshots) {
			upto = m.Snapshots[i+1].Zxid
		}
		if err := v.snapshot(&m.Snapshots[i]); err != nil {
			return nil, err
		}
		for j := range m.Logs {
			if l := &m.Logs[j]; l.LastZxid > m.Snapshots[i].Zxid && l.AfterZxid < upto {
				if err := v.log(l, upto); err != nil {
					return nil, err
				}
			}
		}
	}
	r := m.report(s, bad)
	r.Replay = &v.ReplayStats
	s.Progress.Start("Checking the timestamps", 0, progress.UnitBytes)
	var err error
	r.DoubtfulPeriods, err = m.doubtfulPeriods(s)
	return r, err
}

type verifier struct {
	ReplayStats
	dir     storage
	damaged damagedFiles
	tree    *znode.Tree // nil after damage, until the next snapshot
}

// snapshot verifies a snapshot, and continues the replay from its tree. If the snapshot is damaged, the replay
// continues from the tree built from the preceding logs.
func (v *verifier) snapshot(s *SnapshotFile) error {
	if v.tree != nil && Zxid(v.tree.AppliedZxid()) != s.Zxid {
		v.tree = nil
	}
	r, err := s.load(v.dir)
	if err == nil {
		tree := r.TreeAt(wire.Zxid(s.Zxid))
		if err = v.compare(tree, s.File, s.Digest); err == nil {
			v.tree = tree
		}
	}
	return v.recordDamage(s.File, err)
}

func (v *verifier) log(l *LogFile, upto Zxid) error {
	if v.tree == nil || Zxid(v.tree.AppliedZxid()) < l.AfterZxid {
		return v.recordDamage(l.File, l.forEachRecord(v.dir, 0, func(*schema.Record) error { return nil }))
	}
	err := l.forEachRecord(v.dir, v.tree.AppliedZxid(), func(r *schema.Record) error {
		if Zxid(r.Zxid) > upto {
			return errStopReading
		}
		applyRecord(v.tree, r)
		v.Transactions++
		return nil
	})
	if err == nil && l.LastZxid <= upto {
		err = v.compare(v.tree, l.File, l.Digest)
	}
	if err != nil {
		v.tree = nil
	}
	return v.recordDamage(l.File, err)
}

func (v *verifier) compare(tree *znode.Tree, file, recorded string) error {
	got := digestOf(tree)
	switch recorded {
	case "":
		v.FilesWithoutDigest++
	case got:
		v.MatchedDigests++
	default:
		return errDigest(v.dir, tree, file, recorded)
	}
	v.Zxid, v.Znodes, v.Digest = Zxid(tree.AppliedZxid()), tree.Counts().Nodes, got
	return nil
}

// recordDamage records a file as damaged if err is a damageError, and returns any other error.
func (v *verifier) recordDamage(file string, err error) error {
	d, ok := errors.AsType[*damageError](err)
	if !ok {
		return err
	}
	v.damaged[file] = d.detail
	return nil
}

func digestOf(tree *znode.Tree) string { return strconv.FormatUint(tree.DataDigest(), 16) }

func errDigest(dir storage, tree *znode.Tree, file, recorded string) error {
	return damagedError(dir, "replaying %s gives the digest %s at zxid %v, but the server had %s", file, digestOf(tree), tree.AppliedZxid(), recorded)
}

// checkDigest compares a tree with the digest that was recorded for its zxid, and reports whether there is one.
func (m *Manifest) checkDigest(dir storage, tree *znode.Tree) (verified bool, err error) {
	file, recorded := "", ""
	for _, s := range m.Snapshots {
		if s.Zxid == Zxid(tree.AppliedZxid()) {
			file, recorded = s.File, s.Digest
		}
	}
	for _, l := range m.Logs {
		if l.LastZxid == Zxid(tree.AppliedZxid()) && l.Digest != "" {
			file, recorded = l.File, l.Digest
		}
	}
	if recorded == "" || recorded == digestOf(tree) {
		return recorded != "", nil
	}
	return false, errDigest(dir, tree, file, recorded)
}

func applyRecord(tree *znode.Tree, r *schema.Record) {
	txn, _ := znode.Evaluate(tree, r)
	tree.ApplyTxn(r, &txn, nil)
}
