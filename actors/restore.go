package actors

import (
	"errors"
	"fmt"
	"io"
	"time"

	"troupe/actors/data/tree/znode"
	"troupe/actors/ensemble/importer"
	"troupe/actors/internal/ensemble/peer"
	"troupe/persistence/zookeeper"
	"troupe/wire"
)

// restoreTimeout is how long a server may take to serve a restored snapshot.
const restoreTimeout = time.Minute

// Restore replaces a standalone server's data with an Apache ZooKeeper snapshot, and returns the zxid at which the
// server continues. Clients are disconnected and get new sessions. Nothing changes until the whole snapshot has been
// read.
func (s *Server) Restore(snapshot io.Reader) (wire.Zxid, error) {
	if s.current().config.Ensemble() {
		return 0, errors.New("only a standalone server can restore a snapshot online: in an ensemble, the leader would overwrite the restored data")
	}
	state, log := s.current().snapshot.Load(), s.current().wal.Load()
	if state == nil {
		return 0, ErrNotServing
	}
	r := &importer.RestoredTree{Restorer: znode.NewRestorer(zookeeper.SessionPassword)}
	found, err := zookeeper.ReadSnapshot(importer.NewMemoryLimitedReader(snapshot), r.Restorer)
	if errors.Is(err, zookeeper.ErrOutOfMemory) {
		return 0, err
	}
	if err != nil {
		return 0, fmt.Errorf("the snapshot is not complete: %w", err)
	}
	r.Zxid = found.Zxid
	for _, z := range r.Restorer.TreeAt(r.Zxid).All() {
		r.Zxid = max(r.Zxid, z.Czxid, z.Mzxid, z.Pzxid)
	}
	accepted, current := log.Epochs()
	r.MaxClientSeenZxid = max(r.Zxid, log.LastZxid(), log.TrimmedZxid())
	r.AcceptedEpoch = max(accepted, current, r.MaxClientSeenZxid.Epoch())
	at, finish, err := r.Replace(s.current().config, s.current().storageOptions)
	if err != nil {
		return 0, err
	}
	for _, pid := range s.pidsOfKind("replica") {
		s.current().system.Root.Send(pid, &peer.RestartFromSnapshot{Finish: finish})
	}
	return at, s.awaitRestored(at)
}

// awaitRestored waits until the server serves the restored data.
func (s *Server) awaitRestored(at wire.Zxid) error {
	for end := time.Now().Add(restoreTimeout); time.Now().Before(end); time.Sleep(10 * time.Millisecond) {
		d, err := s.Describe(false, time.Second) // fails while the replica restarts
		if err == nil && d != nil && d.AppliedZxid >= at {
			return nil
		}
	}
	return fmt.Errorf("the restored snapshot is on disk, but the server is still not serving its data after %v: see the server's log", restoreTimeout)
}
