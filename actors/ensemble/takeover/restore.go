package takeover

import (
	"errors"
	"fmt"
	"time"

	"troupe/actors/config"
	"troupe/actors/data/tree/znode"
	"troupe/persistence"
	"troupe/wire"
)

// A restored ensemble rejects clients that have seen later zxids until it logs its first record. So the restored tree
// gets a dummy session that expires at once, and whose expiry is that first record.
const (
	dummySession        = wire.SessionID(1)
	dummySessionTimeout = 100 // milliseconds
)

// Restored is a tree that was rebuilt from a backup.
type Restored struct {
	*znode.Restorer
	At       wire.Zxid  // the last record in the tree
	Newest   wire.Zxid  // the latest zxid that any client may have seen
	Accepted wire.Epoch // at least the highest accepted epoch of any server
	// Servers is the initial membership of a restored member, and Version is its version. It is "" if the membership
	// comes from the configuration.
	Servers string
	Version wire.Zxid
	Time    time.Time // time of the last record in the tree
}

// finish prepares the tree for serving. All servers that restore the same backup get the same tree. It closes all
// sessions: their clients may hold locks or have seen data that the backup lacks, and session expiry tells them so.
func (r *Restored) finish(cfg *config.Config) (t *znode.Tree, current wire.Epoch) {
	r.EndSessions()
	r.Open(dummySession, dummySessionTimeout)
	var zxid wire.Zxid
	zxid, r.Accepted, current = initialPosition(cfg, r.At, max(r.Accepted, r.At.Epoch()), r.At.Epoch())
	version := max(r.Newest, r.Version) + 1
	t = r.Tree(zxid, fmt.Appendf(nil, "version=%x", uint64(version)))
	if r.Servers != "" && cfg.Ensemble() {
		t.SetMembership(r.Servers, version, r.Time.UnixMilli())
	}
	return t, current
}

// Store stores the tree in data directories that have no data.
func (r *Restored) Store(cfg *config.Config, o persistence.Options) (*znode.Tree, error) {
	t, current := r.finish(cfg)
	return t, persistence.Import(cfg.DataDir, cfg.DataLogDir, o,
		&persistence.ImportedData{Checkpoint: checkpoint(t), SourceZxid: r.At, Accepted: r.Accepted, Current: current, History: standaloneHistory(cfg, current), UnverifiedImport: true})
}

// Replace stores the tree in new directories while a standalone server still uses its current ones. finish switches to
// the new ones, so that the server loads the restored tree at its next rebuild.
func (r *Restored) Replace(cfg *config.Config, o persistence.Options) (at wire.Zxid, finish func() error, err error) {
	t, current := r.finish(cfg)
	in, err := persistence.ReceiveSnapshot(cfg.DataDir, cfg.DataLogDir, o, t.Applied(), t.Digest())
	if err != nil {
		return 0, nil, err
	}
	if err := in.Fill(checkpoint(t)); err != nil {
		return 0, nil, errors.Join(err, in.Abort())
	}
	return t.Applied(), func() error { return in.Finish(r.Accepted, current, "", true) }, nil
}
