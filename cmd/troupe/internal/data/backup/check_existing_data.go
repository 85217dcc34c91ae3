package backup

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors/config"
	"troupe/actors/data/tree/znode"
	"troupe/actors/ensemble/importer"
	"troupe/actors/ensemble/logreplay"
	"troupe/persistence"
	"troupe/persistence/metadata"
	"troupe/persistence/unlocked"
	"troupe/wire"
)

// existingData describes what a server's data directories hold before a restore.
type existingData struct {
	cfg      *config.Config
	hasData  bool  // the directories hold data
	readErr  error // why the existing data cannot be read; nil if they are readable
	lastZxid wire.Zxid
	epoch    wire.Epoch // the highest epoch that the server has taken part in
	znodes   fingerprints
	mzxids   []wire.Zxid // of the client-created znodes, sorted and without duplicates

	importedZxid wire.Zxid // the zxid at which the data were restored or imported; 0 if they were not
	restoredFrom string    // cluster id of the ensemble that the data were restored from

	clusterIDs []string // cluster ids of the ensembles that the server has belonged to
	lineage    []string // see lineageOf

	membership string // the active membership, if a reconfig has changed it
	version    wire.Zxid
	// configVersion is the version in /zookeeper/config, which an import sets even without a reconfig.
	configVersion wire.Zxid

	identity      metadata.Membership
	unusedRestore metadata.RestoreRecord // the earlier restore that created these data, if no client was served since
}

// readExisting reads the data in a server's directories, and changes nothing.
func readExisting(cfg *config.Config, target *targetIdentity, log zerolog.Logger) (*existingData, error) {
	p := &existingData{cfg: cfg}
	if target != nil && len(target.ancestors) > 0 {
		p.restoredFrom = target.ancestors[len(target.ancestors)-1]
	}
	var err error
	p.identity, err = identityOf(cfg)
	if err != nil {
		return nil, err
	}
	foreign := persistence.CheckNoZooKeeperData(cfg.DataDir, cfg.DataLogDir)
	standing, err := persistence.InspectDataDirs(cfg.DataDir, cfg.DataLogDir, persistence.Options{})
	switch {
	case errors.Is(foreign, persistence.ErrUnimportedZooKeeperData):
		return nil, fmt.Errorf("cannot restore into %s, which contains Apache ZooKeeper data: move its version-2 directory away first", cfg.DataDir)
	case err != nil:
		p.hasData, p.readErr = true, err
	case standing.HasData:
		p.hasData = true
		p.importedZxid = standing.ImportedZxid
		s, err := logreplay.ReadOfflineData(cfg, unlocked.New().Options(), log)
		if err != nil {
			p.readErr = err
			break
		}
		p.lineage, p.readErr = lineageOf(cfg, s.ClusterIDs)
		p.lastZxid = s.Tree.AppliedZxid()
		p.membership, p.version = s.Tree.Membership()
		node, _ := s.Tree.Lookup(znode.ConfigPath)
		p.configVersion = znode.MembershipVersion(string(node.Data))
		p.clusterIDs, p.unusedRestore = s.ClusterIDs, s.UnservedRestore
		p.epoch = max(s.AcceptedEpoch, s.CurrentEpoch, p.lastZxid.Epoch())
		for path, z := range s.Tree.All() {
			p.znodes.add(path, z)
			if isClientZnode(path, z) {
				p.mzxids = append(p.mzxids, z.Mzxid)
			}
		}
		slices.Sort(p.mzxids)
		p.mzxids = slices.Compact(p.mzxids)
		slices.Sort(p.znodes)
	}
	return p, nil
}

// lineageOf returns the ids of the ensembles that a stopped server's data descend from or have replaced, followed by the id
// of the data themselves. clusterIDs are those that the server has belonged to.
func lineageOf(cfg *config.Config, clusterIDs []string) ([]string, error) {
	record, err := metadata.LoadRestoreRecord(cfg.DataDir, nil)
	if err != nil {
		return nil, err
	}
	state, log, _, err := persistence.Open(cfg.DataDir, cfg.DataLogDir, unlocked.New().Options())
	if err != nil {
		return nil, err
	}
	own, err := log.LineageID()
	return mergeIDs(record.Ancestors, clusterIDs, []string{own}), errors.Join(err, log.Close(), state.Close())
}

// checkReplaceable returns an error if the restore must not replace the server's data: they belong to another ensemble,
// or the user has not passed --replace.
func (r *restoreRun) checkReplaceable(rebuilt *importer.RestoredTree, replace bool) error {
	p, zxid, at := r.existingData, rebuilt.Zxid, r.done.Time
	if !p.hasData {
		return nil
	}
	what := fmt.Sprintf("%s has data that cannot be read (%v)", p.cfg.DataDir, p.readErr)
	if p.readErr == nil {
		other, err := r.isUnrelated(rebuilt.Restorer.TreeAt(zxid))
		if err != nil {
			return err
		}
		if other {
			return fmt.Errorf("the backup belongs to a different ensemble than the data in %s: neither descends from the other, "+
				"and they have no znode in common. To restore the backup anyway, move the existing data away first", p.cfg.DataDir)
		}
		what = fmt.Sprintf("%s has data, at zxid %v", p.cfg.DataDir, p.lastZxid)
		if zxid < p.lastZxid {
			what += fmt.Sprintf(", and the backup is older (zxid %v, %s)", zxid, at.Local().Format(time.RFC3339))
		}
		if r.done.Discarded.Count > 0 {
			what += fmt.Sprintf(". The restore would discard %v", r.done.Discarded)
		}
	}
	if replace {
		return nil
	}
	return fmt.Errorf("%s. Nothing was changed; pass --replace to move the existing data aside and restore the backup", what)
}

// isUnrelated reports whether the server has client-created znodes, and nothing shows that the restored tree comes from
// the same ensemble: neither a cluster id, nor a znode that both have, nor a transaction in the server's WAL.
func (r *restoreRun) isUnrelated(restored *znode.Tree) (bool, error) {
	p := r.existingData
	if r.fromOwnData() || len(p.znodes) == 0 || sharesID(p.lineage, r.lineage) {
		return false, nil
	}
	var newest TxnID
	for path, z := range restored.All() {
		if !isClientZnode(path, z) {
			continue
		}
		if p.znodes.has(path, z) {
			return false, nil
		}
		if Zxid(z.Czxid) > newest.Zxid {
			newest = TxnID{Zxid(z.Czxid), z.Ctime}
		}
	}
	for _, id := range []*TxnID{&newest, r.lastTxn} {
		if id == nil || id.Zxid == 0 {
			continue
		}
		if logged, err := firstTxnInLog(p.cfg, id.Zxid); err != nil || logged != nil && *logged == *id {
			return false, err
		}
	}
	return true, nil
}
