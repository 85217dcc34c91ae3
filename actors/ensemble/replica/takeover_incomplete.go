package replica

import (
	"context"
	"errors"

	"github.com/rs/zerolog"

	"troupe/actors/config"
	"troupe/actors/ensemble/apache"
	"troupe/actors/ensemble/recovery"
	"troupe/persistence"
	"troupe/persistence/metadata"
	"troupe/persistence/zookeeper"
)

// A server that has replicated a running Apache ZooKeeper ensemble, but has not seen the cutover, must not lead after
// follow= is removed. The old ensemble may still be running, which would be a split brain.

// isUnfinishedMigration reports whether the data was replicated from a running ensemble without a cutover. Other imports look
// different: an offline import has Apache's files beside it, and a restored backup is marked as unverified.
func isUnfinishedMigration(r *recovery.Data, cfg *config.Config) bool {
	copied, unverified := r.Log().ImportStatus()
	if !copied || unverified || apache.HasCutoverMarker(r.Tree) {
		return false
	}
	files, err := zookeeper.FindFiles(cfg.DataDir, cfg.DataLogDir)
	return files == nil || err != nil
}

// checkHasCopiedData returns an error if trustCopiedData is set on a server without data, which would serve an empty tree.
func checkHasCopiedData(cfg *config.Config, o persistence.Options) error {
	if !cfg.TrustCopied || len(cfg.Follow) > 0 {
		return nil
	}
	info, err := persistence.InspectDataDirs(cfg.DataDir, cfg.DataLogDir, o)
	if err != nil || info.HasData {
		return err
	}
	if files, err := zookeeper.FindFiles(cfg.DataDir, cfg.DataLogDir); files != nil || err != nil {
		return err
	}
	return errors.New("trustCopiedData=true is set, but this server has not copied any data, and would serve an empty tree: " +
		"remove trustCopiedData. If the old ensemble still serves, restore the 'follow' setting. Otherwise start the new servers " +
		"that have the data first, and this server copies the data from them")
}

// recoverWithoutFollow recovers a replica that has no follow= setting. If its data is from an unfinished migration, it waits
// until another server has taken over.
func (r *Replica) recoverWithoutFollow(ctx context.Context) (*recovery.Data, error) {
	cfg := r.o.Config
	if err := checkHasCopiedData(cfg, r.o.Persistence); err != nil {
		return nil, err
	}
	known, err := metadata.LoadMigrationState(cfg.DataDir, r.o.Persistence.Files)
	// By removing follow= after a split brain, the operator has chosen to keep this ensemble.
	if err == nil && known.SplitBrainReport != "" {
		known.SplitBrainReport = ""
		err = metadata.SaveMigrationState(cfg.DataDir, r.o.Persistence.Files, known)
	}
	if err != nil {
		return nil, err
	}
	m, err := recovery.OpenOrImport(cfg, r.o.Persistence, r.o.Events, r.o.Log)
	if err != nil || cfg.TrustCopied || !isUnfinishedMigration(m, cfg) {
		return m, err
	}
	r.known = known
	r.former = r.migration.Follow(nil)
	return (&migrationStart{r}).join(ctx, m)
}

// CheckTakeoverIncomplete reports whether a server would wait with reason.TakeoverIncomplete. It returns an error if
// the settings of a migration would prevent the start. It writes nothing if o is read-only.
func CheckTakeoverIncomplete(cfg *config.Config, o persistence.Options) (bool, error) {
	if err := errors.Join(apache.CheckServerIDs(cfg), checkHasCopiedData(cfg, o)); err != nil {
		return false, err
	}
	info, err := persistence.InspectDataDirs(cfg.DataDir, cfg.DataLogDir, o)
	if err != nil || info.ImportedZxid == 0 || len(cfg.Follow) > 0 || cfg.TrustCopied {
		return false, err
	}
	state, log, _, err := persistence.Open(cfg.DataDir, cfg.DataLogDir, o)
	if err != nil {
		return false, err
	}
	copied, _ := log.ImportStatus()
	if err := errors.Join(log.Close(), state.Close()); !copied || err != nil {
		return false, err
	}
	m, err := recovery.Open(cfg, o, nil, zerolog.Nop())
	if err != nil {
		return false, err
	}
	return isUnfinishedMigration(m, cfg), m.Close()
}
