package importer

import (
	"errors"
	"fmt"
	"time"

	"troupe/actors/config"
	"troupe/actors/data/tree/znode"
	"troupe/cluster/restore"
	"troupe/persistence"
	"troupe/wire"
)

// A server rejects clients that have seen a later zxid than its own. After a restore, that lasts until the ensemble
// logs its first record in the new epoch. To get such a record without a client, the restored tree contains a dummy
// session that expires at once.
const (
	dummySession        = wire.SessionID(1)
	dummySessionTimeout = 100 // milliseconds
)

// RestoredTree is a tree that was rebuilt from a backup.
type RestoredTree struct {
	*znode.Restorer
	Zxid              wire.Zxid  // the last record in the tree
	MaxClientSeenZxid wire.Zxid  // the latest zxid that any client may have seen
	AcceptedEpoch     wire.Epoch // at least the highest accepted epoch of any server
	// Membership is the initial membership of a restored member, and MembershipVersion is its version. It is "" if the
	// membership comes from the configuration.
	Membership        string
	MembershipVersion wire.Zxid
	Time              time.Time // time of the last record in the tree
}

// finish prepares the tree for serving. All servers that restore the same backup get the same tree. It closes all
// sessions: their clients may hold locks or have seen data that the backup lacks, and session expiry tells them so.
func (r *RestoredTree) finish(cfg *config.Config) (t *znode.Tree, current wire.Epoch) {
	r.CloseAllSessions()
	r.OpenSession(dummySession, dummySessionTimeout)
	var zxid wire.Zxid
	zxid, r.AcceptedEpoch, current = initialPosition(cfg, r.Zxid, max(r.AcceptedEpoch, r.Zxid.Epoch()), r.Zxid.Epoch())
	version := max(r.MaxClientSeenZxid, r.MembershipVersion) + 1
	t = r.Tree(zxid, fmt.Appendf(nil, "version=%x", uint64(version)))
	if r.Membership != "" && cfg.Ensemble() {
		t.SetMembership(r.Membership, version, r.Time.UnixMilli())
	}
	return t, current
}

// Store stores the tree in data directories that have no data.
func (r *RestoredTree) Store(cfg *config.Config, o persistence.Options) (*znode.Tree, error) {
	t, current := r.finish(cfg)
	history := standaloneHistory(cfg, current)
	if cfg.Ensemble() {
		history = restore.History(current)
	}
	return t, persistence.Import(cfg.DataDir, cfg.DataLogDir, o,
		&persistence.ImportedData{Checkpoint: checkpoint(t), SourceZxid: r.Zxid, AcceptedEpoch: r.AcceptedEpoch, CurrentEpoch: current,
			History: history, UnverifiedImport: true})
}

// Replace stores the restored tree in new directories while a standalone server keeps serving from its current ones.
// The returned function switches to the new directories, and the server loads them when it next rebuilds its tree.
func (r *RestoredTree) Replace(cfg *config.Config, o persistence.Options) (at wire.Zxid, finish func() error, err error) {
	t, current := r.finish(cfg)
	in, err := persistence.ReceiveSnapshot(cfg.DataDir, cfg.DataLogDir, o, t.AppliedZxid(), t.Digest())
	if err != nil {
		return 0, nil, err
	}
	if err := in.StoreCheckpoint(checkpoint(t)); err != nil {
		return 0, nil, errors.Join(err, in.Abort())
	}
	in.SetHistory(standaloneHistory(cfg, current))
	return t.AppliedZxid(), func() error { return in.Finish(r.AcceptedEpoch, current, "", true) }, nil
}
