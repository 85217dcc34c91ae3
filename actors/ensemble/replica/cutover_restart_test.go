package replica

import (
	"errors"
	"math"
	"testing"

	"github.com/rs/zerolog"

	"troupe/actors/actortest/require"
	"troupe/actors/config"
	"troupe/actors/data/checkpoint"
	"troupe/actors/data/tree/znode"
	"troupe/actors/ensemble/importer"
	"troupe/actors/ensemble/logreplay"
	"troupe/actors/ensemble/members"
	"troupe/actors/state"
	"troupe/actors/telemetry/metrics"
	protocol "troupe/cluster/apache"
	"troupe/cluster/handshake"
	"troupe/persistence"
	"troupe/persistence/metadata"
	"troupe/persistence/zookeeper"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// atCutover returns the data of a server that has followed an old ensemble in epoch 1, up to the cutover marker.
func atCutover(t *testing.T) (*config.Config, *logreplay.Data) {
	cfg := config.Default()
	cfg.DataDir = t.TempDir()
	cfg.DataLogDir = cfg.DataDir
	tree := znode.NewRestorer(zookeeper.SessionPassword).Tree(wire.MakeZxid(1, 5), nil)
	require.NoError(t, importer.StoreReplicatedTree(&cfg, persistence.Options{}, tree, 1))
	r, err := logreplay.Open(&cfg, persistence.Options{}, nil, zerolog.Nop())
	require.NoError(t, err)
	var e wire.Encoder
	e.EncodeRequest(&wire.CreateSession{Timeout: protocol.MarkerSessionTimeoutMillis, Password: make([]byte, wire.PasswordSize)})
	appendRecord(t, r, schema.Record{Zxid: wire.MakeZxid(1, 6), ClusterVersion: schema.ClusterVersionOfMigratedTxns, Op: wire.OpCreateSession,
		Session: protocol.MarkerSessionID(1, protocol.MarkerCutover), Body: e.Bytes()})
	return &cfg, r
}

func appendRecord(t *testing.T, r *logreplay.Data, record schema.Record) {
	require.NoError(t, r.Log().Append([]schema.Entry{{Zxid: record.Zxid, Data: schema.NewPacker().PackRecord(nil, &record)}}, 0))
}

// restartAfterCutover closes the data, and starts a replica from them.
func restartAfterCutover(t *testing.T, cfg *config.Config, data *logreplay.Data) *starter {
	require.NoError(t, data.Close())
	cfg.Follow = []string{"127.0.0.1:1"}
	s, err := New(Options{Config: cfg, State: state.New(), Metrics: metrics.NewRegistry(), Log: zerolog.Nop()}).recover(t.Context(), func() {})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, s.closeData()) })
	return s
}

func TestCutover_RestartKeepsTheAcceptedEpoch(t *testing.T) {
	cfg, r := atCutover(t)
	require.NoError(t, errors.Join(r.Log().SetCommitted(logreplay.LogEnd(r.Log())), r.Log().SetAcceptedEpoch(3)))
	if accepted, current := restartAfterCutover(t, cfg, r).data.Log().Epochs(); accepted != 3 || current != 2 {
		t.Errorf("accepted epoch %d and current epoch %d, want 3 and 2", accepted, current)
	}
}

// The power fails when only the first leader has stored its cluster id, and the others choose another one.
func TestCutover_RestartedFirstLeaderAcceptsAnotherClusterID(t *testing.T) {
	t.Run("marker in the log", func(t *testing.T) {
		cfg, r := atCutover(t)
		wantProvisionalClusterID(t, cfg, r)
	})
	t.Run("marker in the checkpoint", func(t *testing.T) {
		cfg, r := atCutover(t)
		wantProvisionalClusterID(t, cfg, checkpointed(t, cfg, r))
	})
}

// checkpointed commits the whole log, and stores it in a checkpoint.
func checkpointed(t *testing.T, cfg *config.Config, r *logreplay.Data) *logreplay.Data {
	require.NoError(t, errors.Join(r.Log().SetCommitted(logreplay.LogEnd(r.Log())), r.Close()))
	r, err := logreplay.Open(cfg, persistence.Options{}, nil, zerolog.Nop())
	require.NoError(t, err)
	r.Tree.BeginSnapshot()
	require.NoError(t, r.Snapshot().Commit(checkpoint.Encode(schema.NewPacker(), r.Tree.ContinueSnapshot(math.MaxInt))))
	return r
}

func wantProvisionalClusterID(t *testing.T, cfg *config.Config, r *logreplay.Data) {
	require.NoError(t, r.Log().EnterEpoch(3, importedID+"-first"))
	require.NoError(t, r.Close())
	r, err := logreplay.Open(cfg, persistence.Options{}, nil, zerolog.Nop())
	require.NoError(t, err)
	defer r.Close()
	e, err := members.Load(members.Options{Config: cfg, State: state.New(), Metrics: metrics.NewRegistry(), Network: listen(t)}, r)
	require.NoError(t, err)
	other := peermsg.Hello{Server: 2, ClusterID: importedID + "-second"}
	require.NoError(t, handshake.CheckClusterID(e.ClusterID(), other))

	appendRecord(t, r, schema.Record{Zxid: wire.MakeZxid(3, 1), Op: wire.OpCloseSession})
	if handshake.CheckClusterID(e.ClusterID(), other) == nil {
		t.Error("another ensemble is accepted after this one has logged a write of its own")
	}
}

// The power fails while the first leader synchronizes this server. With a later epoch than the servers that have that leader's
// writes, it would win the next election.
func TestCutover_RestartDuringTheFirstSyncEntersNoLaterEpoch(t *testing.T) {
	cfg, r := atCutover(t)
	cutover := logreplay.LogEnd(r.Log())
	require.NoError(t, errors.Join(r.Log().SetCommitted(cutover), r.Log().SetAcceptedEpoch(3)))
	appendRecord(t, r, schema.Record{Zxid: wire.MakeZxid(3, 1), ClusterVersion: 1, Op: wire.OpCloseSession})
	start := restartAfterCutover(t, cfg, r)
	if accepted, current := start.data.Log().Epochs(); accepted != 3 || current != 2 || start.known.CutoverZxid != cutover {
		t.Errorf("accepted epoch %d, current epoch %d and cutover %v; want 3, 2 and %v", accepted, current, start.known.CutoverZxid, cutover)
	}
}

func TestCutover_RestartUsesTheStoredZxidOnceTheMarkerIsInACheckpoint(t *testing.T) {
	cfg, r := atCutover(t)
	cutover := logreplay.LogEnd(r.Log())
	r = checkpointed(t, cfg, r)
	require.NoError(t, metadata.SaveMigrationState(cfg.DataDir, nil, metadata.MigrationState{CutoverZxid: cutover}))
	require.NoError(t, r.Log().SetAcceptedEpoch(3))
	appendRecord(t, r, schema.Record{Zxid: wire.MakeZxid(3, 1), ClusterVersion: 1, Op: wire.OpCloseSession})
	if accepted, current := restartAfterCutover(t, cfg, r).data.Log().Epochs(); accepted != 3 || current != 2 {
		t.Errorf("accepted epoch %d and current epoch %d, want 3 and 2", accepted, current)
	}
}
