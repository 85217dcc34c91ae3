package replica

import (
	"errors"
	"testing"

	"github.com/rs/zerolog"

	"troupe/actors/config"
	"troupe/actors/config/serverlist"
	"troupe/actors/data/tree/znode"
	"troupe/actors/ensemble/takeover"
	"troupe/cluster/handshake"
	"troupe/persistence"
	"troupe/persistence/zookeeper"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// TestClusterID_StaysCompatibleAfterReplicatingARestore: a server that began empty gets the data of restored servers, and the first leader's id for the ensemble. If that leader
// is lost at once, the others may choose another id. The server has to fit their ensemble until a record follows the restored data.
func TestClusterID_StaysCompatibleAfterReplicatingARestore(t *testing.T) {
	at, o := wire.MakeZxid(1, 5), persistence.Options{}
	from, cfg := config.Default(), config.Default()
	for _, c := range []*config.Config{&from, &cfg} {
		c.DataDir = t.TempDir()
		c.DataLogDir = c.DataDir
		c.Servers = []serverlist.Server{{ID: 1}, {ID: 2}, {ID: 3}}
	}
	restored := takeover.RestoredTree{Restorer: znode.NewRestorer(zookeeper.SessionPassword), Zxid: at, NewestSeenZxid: at, AcceptedEpoch: 6}
	if _, err := restored.Store(&from, o); err != nil {
		t.Fatal(err)
	}
	source, err := recoverReplica(&from, o, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	defer source.close()
	copyState(t, source, &cfg)
	r, err := recoverReplica(&cfg, o, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	defer r.close()
	const first = importedID + "-first"
	if err := r.log.EnterEpoch(7, first); err != nil {
		t.Fatal(err)
	}
	e := &ensemble{m: r}
	e.origin.Store(uint64(r.origin))
	if got := handshake.CheckClusterID(e.id(), peermsg.Hello{Server: 2, ClusterID: importedID + "-second"}); got != nil {
		t.Error(got)
	}
	record := schema.Record{Zxid: wire.MakeZxid(7, 1), Op: wire.OpCloseSession}
	if err := r.log.Append([]schema.Entry{{Zxid: record.Zxid, Data: schema.NewPacker().PackRecord(nil, &record)}}, 0); err != nil {
		t.Fatal(err)
	}
	if got := e.id(); got != first {
		t.Errorf("once a record follows, the id is %q", got)
	}
}

// copyState gives an empty server the state of another one, as a leader does.
func copyState(t *testing.T, from *recovered, to *config.Config) {
	t.Helper()
	state, err := from.state.Export()
	if err != nil {
		t.Fatal(err)
	}
	defer state.Close()
	empty, err := recoverReplica(to, persistence.Options{}, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	in, err := persistence.ReceiveSnapshot(to.DataDir, to.DataLogDir, persistence.Options{}, state.Zxid(), state.Digest())
	if err != nil {
		t.Fatal(err)
	}
	chunk, done, err := state.NextChunk(1 << 20)
	if err := errors.Join(err, in.Put(chunk), incoming{in, empty.log, state.Zxid()}.Finish(), empty.close()); err != nil || !done {
		t.Fatalf("snapshot transfer: done = %v, error = %v; want it to complete", done, err)
	}
}
