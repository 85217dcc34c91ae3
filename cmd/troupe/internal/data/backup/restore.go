package backup

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors/config"
	"troupe/actors/data/datadir"
	"troupe/actors/data/tree/znode"
	"troupe/actors/ensemble/importer"
	"troupe/cmd/troupe/internal/cmdutil/progress"
	"troupe/persistence"
	"troupe/persistence/durable"
	"troupe/wire"
	"troupe/wire/schema"
)

// RestoreResult describes what Restore has done.
type RestoreResult struct {
	Zxid   wire.Zxid
	Time   time.Time // time of the last transaction or, if that is unknown, of the snapshot
	Znodes int
	// Timeline is the restored timeline of the backup; 0 if the source is no backup.
	Timeline  int
	ClusterID string // the id of the ensemble that was backed up; "" if it is unknown
	// TimeUncertainty is by how much the restore point may miss the requested time, because the leader's clock has stepped.
	TimeUncertainty time.Duration
	// Discarded counts the writes that the server's previous data have, and the restored state lacks.
	Discarded DiscardedWrites
	// PreviousDataDirs lists the directories to which the server's previous data were moved.
	PreviousDataDirs []string
	// DamagedFileErr names a damaged backup file that this state did not need; nil if there is none.
	DamagedFileErr error
	Digest         string // the data digest of the restored znodes; "" if the source is no backup
	// DigestVerified means that the restored tree has the digest that a server reported for this zxid. Digests are
	// recorded only for the last zxid of each backup file.
	DigestVerified bool
	// DigestMismatch is set if the tree's digest differs from the recorded one. That needs Store.AcceptDigestMismatch.
	DigestMismatch error
	// UndoDir is the directory from which another Restore brings the previous data back; "" if there is none.
	UndoDir string
	// Membership compares the restored membership with the zoo.cfg.
	Membership MembershipDiff
	// ServerID is the server id that a member of a self-managed ensemble keeps; 0 if it has to bootstrap or join.
	ServerID wire.ServerID
	// FormerSize is the size of the self-managed ensemble that the server has left, or 0. It bootstraps no smaller one.
	FormerSize int
	// RevertedEarlierRestore means that this restore has reverted an earlier one whose data were never served, so the server's files
	// are exactly as they were before.
	RevertedEarlierRestore bool
}

// restoreRun holds the state of one call of Restore.
type restoreRun struct {
	cfg          *config.Config
	staged       config.Config // a copy of the configuration that points to the staging directories
	from         *Store
	dir          string // the source's directory or URL
	existingData *existingData
	movedData    *quarantinedData // the source, if it is data that an earlier restore moved aside; nil for a backup
	lineage      []string         // cluster ids of the ensemble that the restored data come from, and of its ancestors
	lastTxn      *TxnID           // the last transaction of the backup; nil if it is unknown
	log          zerolog.Logger
	done         RestoreResult
}

// Restore creates a stopped server's data directories from a backup, or from data that an earlier Restore has moved
// aside. If the server already has data, Restore moves them aside when the replace argument is true, and fails
// otherwise.
func Restore(cfg *config.Config, from *Store, at RecoveryTarget, replace bool, log zerolog.Logger) (_ *RestoreResult, err error) {
	defer from.Progress.Stop()
	defer func() {
		if errors.Is(err, errDamaged) {
			err = fmt.Errorf("%w. The backup is damaged, so nothing was restored", err)
		}
	}()
	if _, err := datadir.FinishRestoreActivation(cfg); err != nil {
		return nil, err
	}
	target, acceptsMismatch := identityOnDisk(cfg), from.AcceptDigestMismatch
	from, err = from.selectSource(target)
	if err != nil { // fail fast: reading the existing data may take long
		return nil, err
	}
	r := &restoreRun{cfg: cfg, staged: *cfg, from: from, dir: from.String(), log: log}
	r.staged.DataDir, r.staged.DataLogDir = filepath.Join(cfg.DataDir, datadir.StagingDir), filepath.Join(cfg.DataLogDir, datadir.StagingDir)
	from.Progress.Start("Reading the server's data", 0, "")
	r.existingData, err = readExisting(cfg, target, log)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, datadir.RemoveStagedRestore(cfg)) }()
	if err := datadir.RemoveStagedRestore(cfg); err != nil { // a restore that was killed may have left files
		return nil, err
	}
	rebuilt, err := r.read(at)
	if err != nil {
		return nil, err
	}
	if err := r.refuseDigestMismatch(acceptsMismatch); err != nil {
		return nil, err
	}
	rebuilt.Time = r.done.Time
	r.done.Discarded = r.countDiscarded(rebuilt.Zxid)
	if err := r.checkReplaceable(rebuilt, replace); err != nil {
		return nil, err
	}
	if err := errors.Join(durable.MkdirAll(r.staged.DataDir, 0o700), durable.MkdirAll(r.staged.DataLogDir, 0o700)); err != nil {
		return nil, err
	}
	from.Progress.Start("Writing the data directory", 0, "")
	suffix := persistence.NewReplacedDataSuffix(time.Now(), datadir.Dirs(cfg)...)
	r.done.RevertedEarlierRestore = r.undoesUnserved()
	if r.done.RevertedEarlierRestore {
		err = r.stageCopy(rebuilt)
	} else {
		err = r.stage(rebuilt, "troupe"+suffix)
	}
	if err != nil {
		return nil, err
	}
	r.done.Zxid = rebuilt.Zxid
	r.done.PreviousDataDirs, err = datadir.ActivateStagedRestore(cfg, suffix)
	r.done.UndoDir = r.undoDir()
	return &r.done, err
}

// DryRunRestore rebuilds the state that Restore would store, and writes nothing. The server may run. If cfg is not nil and its data can
// be read, a backup of another ensemble is refused.
func DryRunRestore(cfg *config.Config, from *Store, at RecoveryTarget, log zerolog.Logger) (_ *RestoreResult, err error) {
	defer from.Progress.Stop()
	acceptsMismatch := from.AcceptDigestMismatch
	var target *targetIdentity
	if cfg != nil {
		target = identityOnDisk(cfg)
	}
	from, err = from.selectSource(target)
	if err != nil {
		return nil, err
	}
	r := &restoreRun{cfg: cfg, from: from, dir: from.String(), existingData: new(existingData), log: log}
	if cfg == nil {
		r.cfg = new(config.Config)
	} else {
		r.existingData, err = readExisting(cfg, target, zerolog.Nop())
		if err != nil {
			return nil, err
		}
	}
	rebuilt, err := r.read(at)
	if err != nil {
		return nil, err
	}
	r.done.Zxid, r.done.Znodes = rebuilt.Zxid, rebuilt.Restorer.TreeAt(rebuilt.Zxid).Counts().Nodes
	r.done.Discarded = r.countDiscarded(rebuilt.Zxid)
	return &r.done, errors.Join(r.refuseDigestMismatch(acceptsMismatch), r.checkReplaceable(rebuilt, true))
}

func (r *restoreRun) refuseDigestMismatch(isAccepted bool) error {
	if r.done.DigestMismatch == nil || isAccepted {
		return nil
	}
	return fmt.Errorf("%w. 'troupe backup verify' finds the last state that matches: restore that with --zxid, "+
		"or add --accept-data-loss to restore this one all the same", r.done.DigestMismatch)
}

// selectSource returns the timeline to restore, or s itself if it holds a server's data.
func (s *Store) selectSource(target *targetIdentity) (*Store, error) {
	if HasServerFiles(s.String()) && !IsBackupDir(s.String()) {
		return s, nil
	}
	return s.selectTimeline(target)
}

// read rebuilds the state to restore, from a backup or from data that an earlier restore has moved aside.
func (r *restoreRun) read(at RecoveryTarget) (rebuilt *importer.RestoredTree, err error) {
	if !IsBackupDir(r.dir) && HasServerFiles(r.dir) {
		if at != (RecoveryTarget{}) {
			return nil, fmt.Errorf("--zxid and --time do not apply to %s: it is a server's data directory, and point-in-time restore needs a backup", r.dir)
		}
		r.movedData, err = readQuarantined(r.cfg, r.dir, r.log)
		if err != nil {
			return nil, err
		}
		rebuilt, r.done.Time, r.lineage = r.movedData.RestoredTree, r.movedData.lastWriteAt, r.movedData.lineage
		// MaxClientSeenZxid ignores the existing data's last zxid, which differs between servers: all servers that restore
		// the same data must get identical trees.
		rebuilt.AcceptedEpoch, rebuilt.MaxClientSeenZxid = max(rebuilt.AcceptedEpoch, r.existingData.epoch),
			max(rebuilt.MaxClientSeenZxid, r.existingData.configVersion)
		return rebuilt, nil
	}
	from := r.from
	m, err := read(from)
	if err != nil {
		return nil, err
	}
	r.lineage, r.lastTxn = m.lineage(), m.LastTxn
	r.done.Timeline, r.done.ClusterID = from.selected, m.ClusterID
	if m.rebuiltBecause != "" {
		r.done.DamagedFileErr = fmt.Errorf("%s, and was rebuilt from the other files", m.rebuiltBecause)
	} else if torn := m.checkSizes(from, 0); torn != nil && !isStoreUnreachable(from, torn) && !m.isSuperseded(from) {
		r.done.DamagedFileErr = torn
	}
	wanted, err := m.resolveTarget(from, at)
	if err != nil {
		return nil, err
	}
	if wanted.afterEnd {
		return nil, m.errBeyondEnd(at.Time)
	}
	r.done.TimeUncertainty = wanted.uncertainty
	if base, err := m.baseSnapshot(wanted.zxid); err == nil {
		from.Progress.Start("Reading the backup", m.bytes(base.Zxid, wanted.zxid), progress.UnitBytes)
	}
	rebuilt, r.done.Time, err = m.rebuild(from, wanted.zxid)
	if err != nil {
		return nil, err
	}
	if r.done.DamagedFileErr == nil {
		r.done.DamagedFileErr = m.fallbackErr
	}
	tree := rebuilt.Restorer.TreeAt(rebuilt.Zxid)
	r.done.Digest = digestOf(tree)
	r.done.DigestVerified, _ = m.checkDigest(from, tree)
	r.done.DigestMismatch = m.digestErr
	rebuilt.MaxClientSeenZxid = wire.Zxid(max(m.Zxid, from.newestZxid)) // clients may come from any timeline
	rebuilt.AcceptedEpoch = r.epoch(m)
	return rebuilt, nil
}

// fromOwnData reports whether the source is data that were moved aside in this server's dataDir.
func (r *restoreRun) fromOwnData() bool {
	dir, err := filepath.Abs(r.dir)
	return err == nil && r.movedData != nil && filepath.Dir(dir) == filepath.Clean(r.cfg.DataDir)
}

// rebuild builds the tree as it was after a zxid, and returns the time of its last transaction.
func (m *Manifest) rebuild(dir storage, z Zxid) (done *importer.RestoredTree, made time.Time, err error) {
	s, restorer, err := m.loadBase(dir, z)
	if err != nil {
		return nil, made, err
	}
	tree := restorer.TreeAt(wire.Zxid(s.Zxid))
	made = s.lastWriteTime()
	m.digestErr = nil
	m.noteDigest(dir, tree)
	for i := range m.Logs {
		l := &m.Logs[i]
		if !l.overlaps(Zxid(tree.AppliedZxid()), z) {
			continue
		}
		err := l.forEachRecord(dir, tree.AppliedZxid(), func(r *schema.Record) error {
			if Zxid(r.Zxid) > z {
				return errStopReading
			}
			if r.Time > 0 {
				made = time.UnixMilli(r.Time)
			}
			applyRecord(tree, r)
			return nil
		})
		if err != nil {
			return nil, made, err
		}
		m.noteDigest(dir, tree)
	}
	done = &importer.RestoredTree{Restorer: restorer, Zxid: tree.AppliedZxid(), MaxClientSeenZxid: wire.Zxid(m.Zxid),
		MembershipVersion: znode.MembershipVersion(m.Membership)}
	done.Membership, _, _ = strings.Cut(m.Membership, "version=")
	if list, version := tree.Membership(); list != "" && version > done.MembershipVersion { // older backups have the membership only in their log
		done.Membership, done.MembershipVersion = list, version
	}
	return done, made, nil
}

// noteDigest keeps the result of the latest comparison. A point within a file has no digest, and is as good as the file's start.
func (m *Manifest) noteDigest(dir storage, tree *znode.Tree) {
	if matches, err := m.checkDigest(dir, tree); matches || err != nil {
		m.digestErr = err
	}
}

// loadBase loads the latest snapshot from which the logs reach a zxid. If that snapshot is damaged, it falls back to an
// earlier one.
func (m *Manifest) loadBase(dir storage, z Zxid) (s *SnapshotFile, r *znode.Restorer, err error) {
	s, err = m.baseSnapshot(z)
	if err != nil {
		return nil, nil, err
	}
	r, err = s.load(dir)
	if err == nil {
		return s, r, nil
	}
	if isStoreUnreachable(dir, err) {
		return nil, nil, err
	}
	for i := len(m.Snapshots) - 1; i >= 0; i-- {
		earlier := &m.Snapshots[i]
		if end, _ := m.contiguousEnd(earlier); earlier.Zxid >= s.Zxid || end < z {
			continue
		}
		if found, bad := earlier.load(dir); bad == nil {
			m.fallbackErr = fmt.Errorf("the snapshot %s cannot be read", s.File)
			return earlier, found, nil
		}
	}
	return nil, nil, err
}

// epoch returns an epoch at least as high as any that the ensemble has used. If all data were lost, the epochs since
// the backup are unknown, so it adds one per second since the backup: elections are rarer than that. The restored zxid
// remains that of the backup, so a server with newer data still wins an election.
func (r *restoreRun) epoch(m *Manifest) wire.Epoch {
	since := max(0, int64(time.Since(m.Time)/time.Second))
	return max(wire.Zxid(max(m.Zxid, r.from.newestZxid)).Epoch()+wire.Epoch(since)+epochMargin, r.existingData.epoch)
}

// epochMargin outruns a few recoveries since the backup: see restore.EpochAfterRecovery. A client that has seen a later
// epoch than the restored one would be refused, instead of learning that its session has ended.
const epochMargin = 1 << 15
