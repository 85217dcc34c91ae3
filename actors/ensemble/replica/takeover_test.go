package replica

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors/actortest/require"
	"troupe/actors/config"
	"troupe/actors/data/tree/znode"
	"troupe/actors/ensemble/importer"
	"troupe/actors/ensemble/logreplay"
	"troupe/actors/state"
	"troupe/actors/telemetry/metrics"
	protocol "troupe/cluster/apache"
	"troupe/cluster/startup"
	"troupe/persistence"
	"troupe/persistence/metadata"
	"troupe/persistence/zookeeper"
	"troupe/wire"
	"troupe/wire/schema"
)

// TestConfigZnode_ShowsImportedVersion: /zookeeper/config shows the version that an import has left in the tree, or 0 if there was none.
func TestConfigZnode_ShowsImportedVersion(t *testing.T) {
	const list = "server.1=a:1:2:participant\nversion=0"
	if got := listed(list, znode.New()); got != list {
		t.Errorf("membership = %q, want %q", got, list)
	}
	r := znode.NewRestorer(func(wire.SessionID) []byte { return nil })
	tree := r.Tree(5, []byte("version=500000001"))
	if got, want := listed(list, tree), "server.1=a:1:2:participant\nversion=500000001"; got != want {
		t.Errorf("membership = %q, want %q", got, want)
	}
	if got := listed(strings.Replace(list, "version=0", "version=100000000", 1), tree); !strings.HasSuffix(got, "\nversion=500000001") {
		t.Errorf("membership with reconfig enabled = %q, want the imported version 500000001", got)
	}
	if got := listed("", tree); got != "" {
		t.Errorf("membership of a standalone server = %q, want none", got)
	}
}

// TestImport_RestartsAgeOfUnusedContainers: the age of a container that never had a child counts from the import, not
// from its creation on the old server. Otherwise the first sweep would delete all such containers.
func TestImport_RestartsAgeOfUnusedContainers(t *testing.T) {
	old := znode.NewRestorer(zookeeper.SessionPassword)
	old.Insert("/c", &schema.Znode{Kind: wire.Container, ACL: &wire.OpenACL, Ctime: 1, Mtime: 1})
	dir, before := t.TempDir(), time.Now().UnixMilli()
	if _, err := zookeeper.WriteFiles(dir, 1, 1, &zookeeper.SnapshotContent{Zxid: wire.MakeZxid(1, 5), Nodes: old.Tree(5, nil).All()}); err != nil {
		t.Fatal(err)
	}
	cfg := config.Default()
	cfg.DataDir, cfg.DataLogDir = dir, dir
	r, err := logreplay.OpenOrImport(&cfg, persistence.Options{}, nil, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	if at := r.Tree.AppliedZxid(); r.ContainerAgeBase < before || at.Epoch() < 2 || at.Counter() != 0 {
		t.Errorf("container age base = %d, zxid = %v; want the time of the import and the start of a new epoch", r.ContainerAgeBase, r.Tree.AppliedZxid())
	}
}

// TestRecover_RemembersThatDataWasImported: a server remembers that its data was imported, even if a leader's snapshot
// replaced the data before the ensemble had a cluster id. The cluster id must have the import prefix, or servers that
// are restored later would be refused.
func TestRecover_RemembersThatDataWasImported(t *testing.T) {
	tree := znode.NewRestorer(zookeeper.SessionPassword).Tree(5, nil)
	dir, o := t.TempDir(), persistence.Options{}
	if _, err := zookeeper.WriteFiles(dir, 1, 1, &zookeeper.SnapshotContent{Zxid: wire.MakeZxid(1, 5), Nodes: tree.All()}); err != nil {
		t.Fatal(err)
	}
	cfg := config.Default()
	cfg.DataDir, cfg.DataLogDir = dir, dir
	r, err := logreplay.OpenOrImport(&cfg, o, nil, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	if !r.Imported {
		t.Error("takenOver = false after the import, want true")
	}
	in, err := persistence.ReceiveSnapshot(dir, dir, o, 0, 0)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(in.PutChunk(stateAt(t, r.Tree.AppliedZxid())), incoming{in, r.Store, r.Tree.AppliedZxid()}.Finish(), r.Close()); err != nil {
		t.Fatal(err)
	}
	r, err = logreplay.Open(&cfg, o, nil, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	if taken, _ := r.Log().ImportStatus(); taken || !r.Imported || r.Log().ClusterID() != "" {
		t.Errorf("log imported = %v, takenOver = %v, cluster id = %q; want false, true and no id", taken, r.Imported, r.Log().ClusterID())
	}
}

// TestRecover_SnapshotOfImportedDataCountsAsImported: an empty server receives a snapshot of imported data. If it later
// chooses the cluster id, that id must be compatible with the server that did the import.
func TestRecover_SnapshotOfImportedDataCountsAsImported(t *testing.T) {
	at, o := wire.MakeZxid(1, 5), persistence.Options{}
	from, cfg := config.Default(), config.Default()
	from.DataDir, cfg.DataDir = t.TempDir(), t.TempDir()
	from.DataLogDir, cfg.DataLogDir = from.DataDir, cfg.DataDir
	if _, err := zookeeper.WriteFiles(from.DataDir, 1, 1, &zookeeper.SnapshotContent{Zxid: at, Nodes: znode.New().All()}); err != nil {
		t.Fatal(err)
	}
	imports, err := logreplay.OpenOrImport(&from, o, nil, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	defer imports.Close()
	state, err := imports.Snapshot().Export()
	if err != nil {
		t.Fatal(err)
	}
	defer state.Close()
	r, err := logreplay.Open(&cfg, o, nil, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	if r.Imported {
		t.Error("an empty server has imported data")
	}
	in, err := persistence.ReceiveSnapshot(cfg.DataDir, cfg.DataDir, o, state.Zxid(), state.Digest())
	if err != nil {
		t.Fatal(err)
	}
	chunk, done, err := state.NextChunk(1 << 20)
	if err := errors.Join(err, in.PutChunk(chunk), incoming{in, r.Store, state.Zxid()}.Finish(), r.Close()); err != nil || !done {
		t.Fatalf("snapshot transfer: done = %v, error = %v; want it to complete", done, err)
	}
	r, err = logreplay.Open(&cfg, o, nil, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	if !r.Imported {
		t.Error("takenOver = false: the server would choose a cluster id that servers with imported data reject")
	}
}

// TestTakeover_ServerKilledDuringCopyJoinsEmpty: a server is killed while it copies the old ensemble's snapshot, and
// the others complete the cutover in the meantime. It then joins them as an empty server.
func TestTakeover_ServerKilledDuringCopyJoinsEmpty(t *testing.T) {
	cfg, o := config.Default(), persistence.Options{}
	cfg.DataDir = t.TempDir()
	cfg.DataLogDir = cfg.DataDir
	if err := importer.StoreReplicatedTree(&cfg, o, znode.New(), 1); err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(os.WriteFile(filepath.Join(cfg.StateDir(), "adopting"), nil, 0o600),
		os.Remove(filepath.Join(cfg.StateDir(), "current"))); err != nil {
		t.Fatal(err)
	}
	cfg.Follow = []string{"127.0.0.1:1"}
	s := &starter{Replica: New(Options{Config: &cfg, Persistence: o, Log: zerolog.Nop(), State: state.New(), Metrics: &metrics.Registry{}})}
	s.facts = startup.Facts{Config: startupConfig(&cfg), NoOldLeader: true}
	for plan := startup.Begin(s.facts); plan.Then != nil; plan = plan.Then(s.facts) {
		for _, step := range plan.Steps {
			if _, asksPeers := step.(startup.FindOldLeader); !asksPeers {
				require.NoError(t, s.perform(t.Context(), step))
			}
		}
	}
	m := s.data
	defer m.Close()
	if n := m.Tree.AppliedZxid(); n != 0 {
		t.Errorf("applied zxid = %v, want an empty tree", n)
	}
}

// TestTakeover_ServerKilledAfterCutoverRecovers: a server persisted the cutover, and crashed before its log recorded the marker as committed.
// It must recover without asking anyone, since all other servers may be in the same state.
func TestTakeover_ServerKilledAfterCutoverRecovers(t *testing.T) {
	for _, follow := range [][]string{{"127.0.0.1:1"}, nil} {
		cfg, o := config.Default(), persistence.Options{}
		cfg.DataDir, cfg.Follow = t.TempDir(), follow
		cfg.DataLogDir = cfg.DataDir
		if err := importer.StoreReplicatedTree(&cfg, o, znode.New(), 1); err != nil {
			t.Fatal(err)
		}
		snap, log, _, err := persistence.Open(cfg.DataDir, cfg.DataDir, o)
		if err != nil {
			t.Fatal(err)
		}
		var body wire.Encoder
		body.EncodeRequest(&wire.CreateSession{Timeout: protocol.MarkerSessionTimeoutMillis})
		last := schema.Record{Zxid: wire.MakeZxid(1, 1), Session: protocol.MarkerSessionID(1, protocol.MarkerCutover), Op: wire.OpCreateSession,
			Body: body.Bytes()}
		err = log.Append([]schema.Entry{{Zxid: last.Zxid, Data: schema.NewPacker().PackRecord(nil, &last)}}, 0)
		if err := errors.Join(err, log.Close(), snap.Close(),
			metadata.SaveMigrationState(cfg.DataDir, o.Files, metadata.MigrationState{CutoverZxid: last.Zxid})); err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		r := New(Options{Config: &cfg, Persistence: o, Log: zerolog.Nop(), State: state.New(), Metrics: &metrics.Registry{}})
		s, err := r.recover(ctx, func() {})
		if err != nil {
			t.Fatalf("with follow=%q: %v", follow, err)
		}
		m := s.data
		_, epoch := m.Log().Epochs()
		if at := m.Tree.AppliedZxid(); !r.takenOver || at != last.Zxid || epoch != 2 {
			t.Errorf("with follow=%q: takenOver = %t at zxid %v in epoch %d, want true at %v in epoch 2", follow, r.takenOver, at, epoch, last.Zxid)
		}
		if err := m.Close(); err != nil {
			t.Error(err)
		}
	}
}
