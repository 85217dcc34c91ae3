package replica

import (
	"errors"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"troupe/actors/config"
	"troupe/actors/data/tree/znode"
	"troupe/actors/ensemble/importer"
	"troupe/actors/ensemble/logreplay"
	"troupe/actors/ensemble/members"
	"troupe/actors/internal/ensemble/link"
	"troupe/actors/state"
	"troupe/actors/supervise"
	"troupe/actors/telemetry/metrics"
	"troupe/cluster/handshake"
	"troupe/cluster/membership"
	"troupe/persistence"
	"troupe/persistence/zookeeper"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// TestClusterID_StaysCompatibleAfterReplicatingARestore: an empty server receives restored data and the cluster id that
// the first leader chose. If that leader fails at once, the others may choose another id. The server must remain
// compatible with them until a record follows the restored data.
func TestClusterID_StaysCompatibleAfterReplicatingARestore(t *testing.T) {
	at, o := wire.MakeZxid(1, 5), persistence.Options{}
	from, cfg := config.Default(), config.Default()
	for _, c := range []*config.Config{&from, &cfg} {
		c.DataDir = t.TempDir()
		c.DataLogDir = c.DataDir
		c.Servers = []membership.Server{{ID: 1}, {ID: 2}, {ID: 3}}
	}
	restored := importer.RestoredTree{Restorer: znode.NewRestorer(zookeeper.SessionPassword), Zxid: at, MaxClientSeenZxid: at, AcceptedEpoch: 6}
	if _, err := restored.Store(&from, o); err != nil {
		t.Fatal(err)
	}
	source, err := logreplay.Open(&from, o, nil, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	defer source.Close()
	copyState(t, source, &cfg)
	r, err := logreplay.Open(&cfg, o, nil, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	const first = importedID + "-first"
	if err := r.Log().EnterEpoch(7, first); err != nil {
		t.Fatal(err)
	}
	e, err := members.Load(members.Options{Config: &cfg, State: state.New(), Metrics: metrics.NewRegistry(), Network: listen(t)}, r)
	if err != nil {
		t.Fatal(err)
	}
	if got := handshake.CheckClusterID(e.ClusterID(), peermsg.Hello{Server: 2, ClusterID: importedID + "-second"}); got != nil {
		t.Errorf("CheckClusterID = %v, want another imported cluster id to be accepted", got)
	}
	record := schema.Record{Zxid: wire.MakeZxid(7, 1), Op: wire.OpCloseSession}
	if err := r.Log().Append([]schema.Entry{{Zxid: record.Zxid, Data: schema.NewPacker().PackRecord(nil, &record)}}, 0); err != nil {
		t.Fatal(err)
	}
	if got := e.ClusterID(); got != first {
		t.Errorf("cluster id after the first new record = %q, want the first leader's id", got)
	}
}

// listen returns a network on a free loopback port.
func listen(t *testing.T) *link.Network {
	t.Helper()
	system := actor.NewActorSystem(actor.WithLoggerFactory(supervise.LoggerFactory(zerolog.Nop())))
	network, err := link.Listen(link.NetworkOptions{System: system, Self: 1, Bind: "127.0.0.1:0"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(network.Close)
	return network
}

// copyState transfers a snapshot from one server to an empty one, as a leader does.
func copyState(t *testing.T, from *logreplay.Data, to *config.Config) {
	t.Helper()
	state, err := from.Snapshot().Export()
	if err != nil {
		t.Fatal(err)
	}
	defer state.Close()
	empty, err := logreplay.Open(to, persistence.Options{}, nil, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	in, err := persistence.ReceiveSnapshot(to.DataDir, to.DataLogDir, persistence.Options{}, state.Zxid(), state.Digest())
	if err != nil {
		t.Fatal(err)
	}
	chunk, done, err := state.NextChunk(1 << 20)
	if err := errors.Join(err, in.PutChunk(chunk), incoming{in, empty.Store, state.Zxid()}.Finish(), empty.Close()); err != nil || !done {
		t.Fatalf("snapshot transfer: done = %v, error = %v; want it to complete", done, err)
	}
}
