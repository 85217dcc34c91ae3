package backup

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors/config"
	"troupe/actors/data/tree/znode"
	"troupe/actors/ensemble/recovery"
	"troupe/persistence"
	"troupe/persistence/metadata"
	"troupe/persistence/unlocked"
	"troupe/wire"
	"troupe/wire/schema"
)

// existingData describes what a server's data directories hold before a restore.
type existingData struct {
	cfg     *config.Config
	hasData bool  // the directories hold data
	readErr error // why the existing data cannot be read; nil if they are readable
	at      wire.Zxid
	epoch   wire.Epoch // the highest epoch that the server has taken part in
	znodes  fingerprints

	clusterIDs []string // cluster ids of the ensembles that the server has belonged to

	membership string // the active membership, if a reconfig has changed it
	version    wire.Zxid
	// configVersion is the version in /zookeeper/config, which an import sets even without a reconfig.
	configVersion wire.Zxid

	identity      metadata.Membership
	unusedRestore metadata.RestoreRecord // the earlier restore that created these data, if no client was served since
}

// readExisting reads the data in a server's directories, and changes nothing.
func readExisting(cfg *config.Config, log zerolog.Logger) (*existingData, error) {
	p := &existingData{cfg: cfg}
	var err error
	if p.identity, err = identityOf(cfg); err != nil {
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
		s, err := recovery.ReadOfflineData(cfg, unlocked.New().Options(), log)
		if err != nil {
			p.readErr = err
			break
		}
		p.at = s.Tree.AppliedZxid()
		p.membership, p.version = s.Tree.Membership()
		node, _ := s.Tree.Lookup(znode.ConfigPath)
		p.configVersion = znode.MembershipVersion(string(node.Data))
		p.clusterIDs, p.unusedRestore = s.ClusterIDs, s.UnservedRestore
		p.epoch = max(s.AcceptedEpoch, s.CurrentEpoch, p.at.Epoch())
		for path, z := range s.Tree.All() {
			p.znodes.add(path, z)
		}
		slices.Sort(p.znodes)
	}
	return p, nil
}

// checkReplaceable returns an error if the restore must not replace the server's data: they belong to another ensemble,
// or the user has not passed --replace. A nil tree skips the ensemble check.
func (p *existingData) checkReplaceable(zxid wire.Zxid, at time.Time, tree *znode.Tree, replace bool) error {
	if !p.hasData {
		return nil
	}
	what := fmt.Sprintf("%s has data that cannot be read (%v)", p.cfg.DataDir, p.readErr)
	if p.readErr == nil {
		other, err := p.unrelated(tree)
		if err != nil {
			return err
		}
		if other {
			return fmt.Errorf("the backup belongs to a different ensemble than the data in %s: they have no znode in common. To restore the backup anyway, move the existing data away first", p.cfg.DataDir)
		}
		what = fmt.Sprintf("%s has data, at zxid %v", p.cfg.DataDir, p.at)
		if zxid < p.at {
			what += fmt.Sprintf(", and the backup is older (zxid %v, %s)", zxid, at.Local().Format(time.RFC3339))
		}
	}
	if replace {
		return nil
	}
	return fmt.Errorf("%s. Nothing was changed; pass --replace to move the existing data aside and restore the backup", what)
}

// unrelated reports whether the backup is from another ensemble. That is so if both trees have client-created znodes
// but share none, and the server's WAL lacks the request that created the backup's newest znode.
func (p *existingData) unrelated(backup *znode.Tree) (bool, error) {
	if backup == nil {
		return false, nil
	}
	var newest *schema.Znode
	for path, z := range backup.All() {
		if !isClientZnode(path, z) {
			continue
		}
		if p.znodes.has(path, z) {
			return false, nil
		}
		if newest == nil || z.Czxid > newest.Czxid {
			newest = z
		}
	}
	if newest == nil || len(p.znodes) == 0 {
		return false, nil
	}
	logged, err := p.inLog(newest)
	return !logged, err
}

// inLog reports whether the server's WAL contains the request that created z.
func (p *existingData) inLog(z *schema.Znode) (found bool, err error) {
	state, log, _, err := persistence.Open(p.cfg.DataDir, p.cfg.DataLogDir, unlocked.New().Options())
	if err != nil {
		return false, err
	}
	defer func() { err = errors.Join(err, log.Close(), state.Close()) }()
	entries, err := log.Read(z.Czxid, 1)
	if errors.Is(err, persistence.ErrLogTrimmed) || err == nil && len(entries) == 0 {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	r, err := schema.UnpackRecord(entries[0].Data)
	return err == nil && r.Zxid == z.Czxid && r.Time == z.Ctime, err
}
