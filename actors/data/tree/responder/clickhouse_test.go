package responder

import (
	"bytes"
	"fmt"
	"testing"

	"troupe/actors/data/tree/watch"
	"troupe/actors/data/tree/znode"
	"troupe/wire"
	"troupe/wire/schema"
)

// clients returns a harness with three connections: ClickHouse, a ZooKeeper client, and one of Troupe's tools.
func clients(t *testing.T) *harness {
	r := newKeeper(t)
	r.connect(1, 1)
	r.connect(2, 2)
	r.connect(3, 3)
	r.ask(1, read(1, 0, get(znode.KeeperFeatureFlagsPath)))
	r.ask(3, read(1, 0, get(znode.KeeperFeatureFlagsPath)), read(2, 0, &wire.WhoAmI{}))
	r.collect()
	clear(r.sent)
	return r
}

func TestClickHouse_MemoryPressureReturnsOutOfMemory(t *testing.T) {
	r := clients(t)
	r.flags = schema.FlagMemoryFull
	r.commit(1, 5, create("/a", ""))
	r.commit(1, 6, &wire.Multi{Ops: []wire.Request{create("/a", "")}})
	r.commit(2, 7, create("/a", ""))
	r.commit(3, 8, create("/a", ""))
	r.expect(1, "5@4 OutOfMemory", "6@5 OutOfMemory")
	r.expect(2, "7@6 SystemError")
	r.expect(3, "8@7 SystemError")
}

func TestClickHouse_QuotaErrorUsesAKeeperErrorCode(t *testing.T) {
	r := clients(t)
	r.flags = schema.FlagEnforceQuota
	for _, q := range []wire.Request{create("/q", ""), create("/zookeeper/quota/q", ""),
		create("/zookeeper/quota/q/zookeeper_limits", "count=-1,bytes=-1=;countHardLimit=1"),
		create("/zookeeper/quota/q/zookeeper_stats", "count=1,bytes=0")} {
		r.commit(0, 0, q)
	}
	r.commit(1, 5, create("/q/a", ""))
	r.commit(1, 6, &wire.Multi{Ops: []wire.Request{create("/q/a", "")}})
	r.commit(3, 7, create("/q/a", ""))
	r.expect(1, "5@8 BadArguments", "6@9 [error BadArguments]")
	r.expect(3, "7@10 Quota has exceeded")
}

func TestClickHouse_NonBMPUnicodePathsAreValidOnlyInKeeperMode(t *testing.T) {
	r := clients(t)
	r.commit(2, 1, create("/😀", ""))
	r.expect(2, "1@4 BadArguments")
	r.flags = schema.FlagKeeperClient
	r.commit(1, 2, create("/😀", ""))
	r.commit(1, 3, set("/😀", "x"))
	r.commit(1, 4, create("/\n", ""))
	r.commit(1, 5, &wire.RemoveRecursive{Path: "/😀", Limit: 1})
	r.expect(1, "2@5 /😀", "3@6 v1", "4@7 BadArguments", "5@8")
}

func TestClickHouse_LargeChildListIsCachedAndStreamed(t *testing.T) {
	const children = 70_000
	r := clients(t)
	r.commit(0, 0, create("/p", ""))
	value := string(make([]byte, 250))
	for i := range children {
		r.commit(0, 0, create(fmt.Sprint("/p/", i), value))
	}
	q := &wire.ListChildren{Path: "/p", More: true, Stats: true, Data: true}
	list := func(q wire.Request) wire.ChunkedBody {
		t.Helper()
		reply := r.reader.read(r.table.conns[1], read(2, 0, q), local)
		if reply.Err != wire.OK {
			t.Fatalf("error = %v, want none", reply.Err)
		}
		return reply.Body.(wire.ChunkedBody)
	}
	first := list(q).(*PackedList)
	if len(first.values) != children || first.Weight() > 40*children {
		t.Errorf("%d values in %d bytes, want %d in at most 40 bytes each", len(first.values), first.Weight(), children)
	}
	if list(q) != wire.ChunkedBody(first) {
		t.Error("the list of an unchanged tree was built twice instead of being shared")
	}
	for _, body := range []wire.ChunkedBody{first, list(&wire.MultiRead{Ops: []wire.Request{q, get("/p")}})} {
		var e wire.Encoder
		total := 0
		for at := 0; at >= 0; e.Reset() {
			at = body.EncodeChunk(&e, at)
			if e.Len() > 4*wire.ChunkSize {
				t.Fatalf("%T: a piece has %d bytes, want about %d", body, e.Len(), wire.ChunkSize)
			}
			total += e.Len()
		}
		if total != body.Size() {
			t.Errorf("%T: %d bytes encoded, want %d", body, total, body.Size())
		}
	}
	r.commit(0, 0, set("/p/"+first.Names[0], "new"))
	if second := list(q).(*PackedList); string(second.value(0)) != "new" || !bytes.Equal(first.value(0), []byte(value)) {
		t.Errorf("after a write the new list has %q and the earlier one %q, want each to keep its own state", second.value(0), first.value(0))
	}
}

func TestReadBarrier_SendsNoReplyToTheClient(t *testing.T) {
	r := clients(t)
	r.AnswerWhenApplied(&AwaitZxid{&Sync{Conn: 2, Barrier: true}, r.zxid})
	var got []any
	r.Flush(func(_ watch.ConnID, m any) { got = append(got, m) })
	if d, ok := got[0].(*Deliver); len(got) != 1 || !ok || d.AnsweredSyncs != 1 || len(d.Replies) != 0 {
		t.Errorf("got %+v, want one Deliver with a sync and no reply", got)
	}
}
