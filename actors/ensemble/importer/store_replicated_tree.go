package importer

import (
	"troupe/actors/config"
	"troupe/actors/data/tree/znode"
	"troupe/persistence"
	"troupe/wire"
)

// StoreReplicatedTree stores a tree that was copied from a running Apache ZooKeeper, with its leader's epoch.
func StoreReplicatedTree(cfg *config.Config, o persistence.Options, t *znode.Tree, epoch wire.Epoch) error {
	return persistence.Import(cfg.DataDir, cfg.DataLogDir, o,
		&persistence.ImportedData{Checkpoint: checkpoint(t), SourceZxid: t.AppliedZxid(), AcceptedEpoch: epoch, CurrentEpoch: epoch})
}
