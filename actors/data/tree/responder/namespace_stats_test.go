package responder

import (
	"fmt"
	"maps"
	"testing"

	"troupe/actors/data/tree/watch"
	"troupe/wire"
	"troupe/wire/schema"
)

func TestSizeStats_AreKeptPerNamespace(t *testing.T) {
	var v namespaceStats
	for path, bytes := range map[string]int{"/": 9, "/app": 6, "/app/a": 94, "/b/c/d": 0} {
		v.add(path, bytes)
	}
	want := map[string]SizeStats{"app": {2, 110, 10, 100}, "b": {1, 6, 6, 6}}
	if got := v.snapshot(); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	for i := range 3 * maxNamespaces {
		v.add(fmt.Sprintf("/n%d/x", i), 0)
	}
	if got := v.snapshot(); len(got) != maxNamespaces+1 || got[otherNamespaces].Count != 2*maxNamespaces+2 {
		t.Errorf("got %d entries, and %+v in the shared one; want %d entries and a shared count of %d",
			len(got), got[otherNamespaces], maxNamespaces+1, 2*maxNamespaces+2)
	}
}

// TestSizeStats_DoNotAllocate: counting an operation allocates no memory.
func TestSizeStats_DoNotAllocate(t *testing.T) {
	var v namespaceStats
	v.add("/app/a", 1)
	if n := testing.AllocsPerRun(100, func() { v.add("/app/b", 2) }); n > 0 {
		t.Errorf("got %v allocations; want none", n)
	}
}

// TestQuotaRefusals_AreCountedOnceByTheClientsServer: a quota refusal is counted once per ensemble, by the client's
// server. This also holds inside a multi and for dry runs.
func TestQuotaRefusals_AreCountedOnceByTheClientsServer(t *testing.T) {
	here, elsewhere := newHarness(t), newHarness(t)
	here.SetAudit(nil)
	elsewhere.SetAudit(nil)
	here.connect(1, 0x10)
	elsewhere.zxid = here.zxid
	both := func(q wire.Request) {
		here.commitWithQuotas(1, q)
		elsewhere.commitWithQuotas(0, q)
	}
	for path, data := range map[string]string{"/zookeeper/quota/app": "", "/app": "", "/free": ""} {
		both(create(path, data))
	}
	both(create("/zookeeper/quota/app/zookeeper_limits", "count=-1,bytes=-1=;byteHardLimit=2;countHardLimit=2"))
	both(create("/zookeeper/quota/app/zookeeper_stats", ""))
	both(create("/app/a", ""))
	both(create("/app/b", ""))
	both(&wire.Multi{Ops: []wire.Request{set("/free", "x"), set("/app/a", "too long")}})
	large := set("/app", "much too long")
	here.AnswerWhenApplied(&AwaitZxid{&DryRun{Conn: 1,
		Record: schema.Record{Op: large.Op(), Session: 0x10, SessionGeneration: here.table.conns[1].generation, Cxid: 3, Request: large}},
		here.tree.AppliedZxid()})
	for r, want := range map[*harness]int64{here: 3, elsewhere: 0} {
		if got := r.Stats().Quotas["app"]; got.RefusedWrites != want {
			t.Errorf("%d, want %d: %+v", got.RefusedWrites, want, got)
		}
	}
}

// commitWithQuotas is like commit in an ensemble that enforces quotas.
func (r *harness) commitWithQuotas(id watch.ConnID, q wire.Request) {
	r.zxid++
	rec := &schema.Record{Zxid: r.zxid, ClusterVersion: schema.MaxClusterVersion, Op: q.Op(), Request: q,
		Flags: schema.FlagExtendedTypes | schema.FlagEnforceQuota}
	if cn := r.table.conns[id]; cn != nil {
		rec.Session, rec.SessionGeneration, rec.Auth = cn.session, cn.generation, cn.auth
	}
	r.Apply(rec)
}
