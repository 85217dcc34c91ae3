package logreplay

import (
	"errors"
	"fmt"

	"github.com/rs/zerolog"

	"troupe/actors/config"
	"troupe/actors/data/tree/znode"
	"troupe/actors/ensemble/importer"
	"troupe/actors/inject"
	"troupe/actors/telemetry/event"
	"troupe/persistence"
)

// OpenOrImport is like Open. If the data directory has only Apache ZooKeeper's files, it imports them, and uses the
// resulting tree without reading it back from disk.
func OpenOrImport(cfg *config.Config, o persistence.Options, events *event.Bus, log zerolog.Logger) (*Data, error) {
	tree, err := importer.Import(cfg, o, events, log)
	if err != nil {
		return nil, err
	}
	if tree == nil {
		return openOwn(cfg, o, events, log)
	}
	store, _, err := persistence.OpenStore(cfg.DataDir, cfg.DataLogDir, o)
	if err != nil {
		return nil, err
	}
	r := &Data{Store: store, Tree: tree, CheckpointZxid: tree.AppliedZxid(), Imported: true, ImportedZxid: tree.AppliedZxid(),
		OwnImportZxid: tree.AppliedZxid()}
	r.ContainerAgeBase, err = r.Log().ContainerReapBaseTime(inject.Wall().UnixMilli())
	if err != nil {
		return nil, errors.Join(err, r.Close())
	}
	if err := r.checkImported(tree); err != nil {
		return nil, errors.Join(err, r.Close())
	}
	return r, nil
}

// openOwn is Open for a server that has found nothing to import.
func openOwn(cfg *config.Config, o persistence.Options, events *event.Bus, log zerolog.Logger) (*Data, error) {
	d, err := Open(cfg, o, events, log)
	if err != nil {
		return nil, err
	}
	if err := importer.CheckHasExport(cfg, o, max(LogEnd(d.Log()), d.Tree.AppliedZxid())); err != nil {
		return nil, errors.Join(err, d.Close())
	}
	return d, nil
}

// checkImported verifies that an imported tree matches the checkpoint that was written from it.
func (d *Data) checkImported(tree *znode.Tree) error {
	zxid, digest := d.Snapshot().ZxidAndDigest()
	if err := d.Log().CheckSnapshotZxid(zxid); err != nil {
		return err
	}
	if zxid != tree.AppliedZxid() || digest != tree.Digest() {
		return fmt.Errorf("%w: the stored snapshot is at zxid %v with digest %x, but the imported tree is at zxid %v with digest %x", persistence.ErrDamaged,
			zxid, digest, tree.AppliedZxid(), tree.Digest())
	}
	return nil
}
