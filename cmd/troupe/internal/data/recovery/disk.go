package recovery

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors/config"
	"troupe/actors/data/datadir"
	"troupe/actors/ensemble/importer"
	"troupe/actors/ensemble/logreplay"
	"troupe/cluster/membership"
	"troupe/cluster/restore"
	"troupe/persistence"
	"troupe/persistence/durable"
	"troupe/persistence/metadata"
	"troupe/persistence/unlocked"
	"troupe/wire/peermsg"
)

// disk is a stopped server's data.
type disk struct {
	restore.Disk
	cfg      *config.Config
	record   metadata.RestoreRecord
	lastFile membership.Membership // its zoo.cfg when it last served
	// isUnservedImport says that the data are a copy of Apache ZooKeeper's, which may still be running.
	isUnservedImport bool

	data      *logreplay.OfflineData // nil before loadTree
	lastWrite time.Time              // zero if no znode was ever written
}

// readDisk reads what the command's decision needs, without the tree: a start script may run it before every start.
func readDisk(cfg *config.Config) (*disk, error) {
	d := &disk{cfg: cfg}
	held, err := persistence.InspectDataDirs(cfg.DataDir, cfg.DataLogDir, persistence.Options{})
	if err != nil {
		return nil, err
	}
	if !held.HasData {
		return d, nil
	}
	if d.record, err = metadata.LoadRestoreRecord(cfg.DataDir, nil); err != nil {
		return nil, err
	}
	d.Recovery = d.record.Recovery
	err = d.readLog()
	if errors.Is(err, persistence.ErrDamaged) && d.Recovery != nil { // a start script must let the server repair itself
		d.LastZxid = d.Recovery.Zxid
	} else if err != nil {
		return nil, err
	}
	return d, d.readMembers()
}

func (d *disk) readLog() error {
	log, err := persistence.OpenActiveLog(d.cfg.DataDir, d.cfg.DataLogDir, unlocked.New().Options())
	if err != nil {
		return err
	}
	imported, _ := log.ImportStatus()
	d.Recovery = d.Recovery.WithPending(imported)
	d.isUnservedImport = imported && d.Recovery == nil && d.record.ID == ""
	d.LastZxid = logreplay.LogEnd(log)
	d.LogIntact = log.IsIntact()
	d.Log = peermsg.RecoveredLog{EpochHistory: log.EpochHistory().Recent(), Runs: log.StandaloneRuns(), CommittedZxid: log.CommittedZxid()}
	d.ClusterID, err = log.LineageID()
	if imported { // the servers that were restored from one backup have no other id in common yet
		d.ClusterID = d.record.ID
	}
	return errors.Join(err, log.Close())
}

func (d *disk) readMembers() error {
	stored, err := metadata.MembershipOf(d.cfg.DataDir, nil)
	if err != nil && !errors.Is(err, persistence.ErrDamaged) { // a recovery is the remedy for a lost membership file
		return err
	}
	d.ServerID = stored.ServerID
	if stored.Config == "" {
		d.ServerID = max(d.cfg.MyID, 1)
	}
	if d.Recovery.IsPending() {
		stored.Config = d.record.FormerMembers
	}
	var badMembers, badFile error
	d.Members, badMembers = membership.Parse(stored.Config)
	d.lastFile, badFile = membership.Parse(stored.FileLines)
	d.Rules, err = metadata.QuorumRules(d.cfg.DataDir, nil)
	// The stored rules are more exact only during an edit. A reconfiguration leaves them behind.
	if len(d.Members.Servers) > 0 && len(d.Rules) < 2 {
		d.Rules = d.Members.QuorumConfig().Rules()
	}
	return errors.Join(err, badMembers, badFile)
}

// loadTree applies the whole log, since any of its records may have been acknowledged.
func (d *disk) loadTree() (err error) {
	if d.data, err = logreplay.ReadOfflineData(d.cfg, unlocked.New().Options(), zerolog.Nop()); err != nil {
		return err
	}
	d.Log.LastRecordHash = d.data.Fingerprint.LastRecordHash
	var newest int64
	for _, z := range d.data.Tree.All() {
		newest = max(newest, z.Mtime)
	}
	if newest > 0 {
		d.lastWrite = time.UnixMilli(newest)
	}
	text, version := d.data.Tree.Membership()
	if version == 0 {
		return nil
	}
	if d.Members, err = membership.Parse(text); err != nil {
		return fmt.Errorf("/zookeeper/config: %w", err)
	}
	if version != d.LastZxid { // otherwise the change may be uncommitted, so the previous voters count too
		d.Rules = nil
	}
	d.Rules = slices.Compact(append(d.Rules, d.Members.QuorumConfig().Rules()...))
	return nil
}

// store replaces the data by recovered ones, and returns the directories that have the previous files.
func (d *disk) store(r *peermsg.Recovery) (previous []string, err error) {
	staged := *d.cfg
	staged.DataDir = filepath.Join(d.cfg.DataDir, datadir.StagingDir)
	staged.DataLogDir = filepath.Join(d.cfg.DataLogDir, datadir.StagingDir)
	if err := errors.Join(durable.MkdirAll(staged.DataDir, 0o700), durable.MkdirAll(staged.DataLogDir, 0o700)); err != nil {
		return nil, err
	}
	highest := max(d.data.AcceptedEpoch, d.data.CurrentEpoch, d.LastZxid.Epoch())
	accepted := restore.EpochAfterRecovery(highest, time.Since(cmp.Or(d.lastWrite, time.Now())))
	if d.cfg.Observer() { // it may join late, and a higher epoch than the voters' would depose their leader
		accepted = highest
	}
	if err := importer.StoreRecovered(&staged, persistence.Options{}, d.data.Tree, r.Zxid, accepted); err != nil {
		return nil, err
	}
	suffix := d.newSuffix()
	record := metadata.RestoreRecord{ReplacedDataDir: metadata.DirName + suffix, Ancestors: d.record.Ancestors, FormerMembers: d.Members.String()}
	if d.Recovery.IsPending() { // an undo rolls back to the data that have served
		record.ReplacedDataDir = d.record.ReplacedDataDir
	}
	record.SetRecovery(r)
	if err := metadata.SaveRestoreRecord(staged.DataDir, nil, record); err != nil {
		return nil, err
	}
	if err := d.keepLostWrites(staged.DataDir, r); err != nil {
		return nil, err
	}
	return datadir.ActivateStagedRestore(d.cfg, suffix)
}

// keepLostWrites carries the reports of lost writes over to the recovered data, since those still lack the writes. A copy is
// another ensemble, whose operator has nothing to acknowledge.
func (d *disk) keepLostWrites(stagedDir string, r *peermsg.Recovery) error {
	reports, err := metadata.LostWrites(d.cfg.DataDir, nil)
	if err != nil || len(reports) == 0 || r.Copy {
		return err
	}
	return metadata.SetLostWrites(stagedDir, nil, reports)
}

// putBack replaces the data of a pending recovery by the previous files.
func (d *disk) putBack() error {
	if err := datadir.StageCopy(d.cfg, d.record.ReplacedDataDir); err != nil {
		return fmt.Errorf("cannot copy the previous data, so nothing was changed: %w", err)
	}
	_, err := datadir.ActivateStagedRestore(d.cfg, d.newSuffix())
	return err
}

// setMustJoin stores whether an empty server must not bootstrap.
func (d *disk) setMustJoin(mustJoin bool) error {
	stored, err := metadata.MembershipOf(d.cfg.DataDir, nil)
	if err != nil || stored.EnsembleExists == mustJoin {
		return err
	}
	stored.EnsembleExists = mustJoin
	return metadata.SetMembership(d.cfg.DataDir, nil, stored)
}

func (d *disk) newSuffix() string {
	return persistence.NewReplacedDataSuffix(time.Now(), datadir.Dirs(d.cfg)...)
}
