package logreplay

import (
	"fmt"
	"testing"

	"github.com/rs/zerolog"

	"troupe/actors/config"
	"troupe/actors/data/tree/znode"
	"troupe/persistence"
	"troupe/persistence/snapshot"
	"troupe/wire"
	"troupe/wire/schema"
)

// BenchmarkRecover recovers a checkpoint of 200,000 znodes with 100 bytes each.
func BenchmarkRecover(b *testing.B) {
	cfg := config.Default()
	cfg.DataDir = b.TempDir()
	cfg.DataLogDir = cfg.DataDir
	fill(b, &cfg, 200_000)
	b.ReportAllocs()
	b.ResetTimer()
	for b.Loop() {
		r, err := Open(&cfg, persistence.Options{}, nil, zerolog.Nop())
		if err != nil {
			b.Fatal(err)
		}
		if err := r.Close(); err != nil {
			b.Fatal(err)
		}
	}
}

// fill writes a checkpoint of n znodes, and a log that ends there.
func fill(b *testing.B, cfg *config.Config, n int) {
	t, packer := znode.New(), schema.NewPacker()
	c := &snapshot.Checkpoint{}
	for i := range n {
		r := &schema.Record{Zxid: wire.Zxid(i + 1), ClusterVersion: schema.MaxClusterVersion, Op: wire.OpCreate,
			Request: &wire.Create{Kind: wire.OpCreate, Path: fmt.Sprintf("/node-%09d", i), Data: make([]byte, 100), ACL: wire.OpenACL}}
		txn, out := znode.Evaluate(t, r)
		if out.Err != wire.OK {
			b.Fatal(out.Err)
		}
		t.ApplyTxn(r, &txn, nil)
	}
	t.BeginSnapshot()
	s := t.ContinueSnapshot(n + 10)
	c.Nodes = func(yield func(string, []byte) bool) {
		for path, z := range s.Nodes {
			if !yield(path, packer.PackZnode(nil, z)) {
				return
			}
		}
	}
	c.Zxid, c.Digest = s.Zxid, s.Digest
	state, log, _, err := persistence.Open(cfg.DataDir, cfg.DataLogDir, persistence.Options{})
	if err != nil {
		b.Fatal(err)
	}
	last := &schema.Record{Zxid: s.Zxid, ClusterVersion: schema.MaxClusterVersion, Op: wire.OpCloseSession}
	for _, err := range []error{state.Commit(c),
		log.Append([]schema.Entry{{Zxid: s.Zxid, Data: packer.PackRecord(nil, last)}}, s.Zxid), state.Close(), log.Close()} {
		if err != nil {
			b.Fatal(err)
		}
	}
}
