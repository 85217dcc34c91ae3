package responder

import (
	"fmt"
	"math/rand"
	"testing"

	"troupe/wire"
	"troupe/wire/schema"
)

func TestReads_WaitForTheConnectionsOwnWrites(t *testing.T) {
	r := newHarness(t)
	r.connect(1, 0x10)
	r.connect(2, 0x20)
	// A client sends set, get, set, get, get in one packet. The reads come here before the writes are committed.
	r.commit(2, 1, create("/a", "0"))
	r.expect(2, "1@3 /a")
	r.ask(1, read(2, 1, get("/a")), read(4, 2, get("/a")), read(5, 2, get("/b")))
	r.expect(1)
	r.ask(2, read(2, 1, get("/a"))) // reads of another connection do not wait
	r.expect(2, `2@3 "0" v0`)
	r.commit(1, 1, set("/a", "1"))
	r.expect(1, "1@4 v1", `2@4 "1" v1`)
	r.commit(2, 3, set("/a", "other"))
	r.expect(1)
	r.commit(1, 3, set("/a", "3"))
	r.expect(1, "3@6 v3", `4@6 "3" v3`, "5@6 NoNode")
}

// TestReads_WaitingOnAWriteAreServedBeforeTheNextWrite: two writes are committed in one batch, but the read
// between them shows only the first.
func TestReads_WaitingOnAWriteAreServedBeforeTheNextWrite(t *testing.T) {
	r := newHarness(t)
	r.connect(1, 0x10)
	r.ask(1, read(2, 1, get("/a")), read(3, 1, &wire.Ping{}), read(5, 2, get("/a")))
	r.commit(1, 1, create("/a", "one"))
	r.commit(1, 4, set("/a", "two"))
	r.expect(1, "1@2 /a", `2@2 "one" v0`, "3@2", "4@3 v1", `5@3 "two" v1`)
}

// TestPipeline_AnyInterleavingKeepsReplyOrder: however requests are batched, and whenever they are committed, a client
// gets its answers in order, and each read shows its earlier writes.
func TestPipeline_AnyInterleavingKeepsReplyOrder(t *testing.T) {
	for seed := range 300 {
		rnd := rand.New(rand.NewSource(int64(seed)))
		r := newHarness(t)
		r.connect(1, 0x10)
		r.commit(1, 0, create("/a", "0"))
		r.table.conns[1].done = 0
		r.expect(1, "0@2 /a")
		var want []string
		var items []QueuedRequest
		var flight []func()
		forwarded, writes, zxid := uint64(0), 0, wire.Zxid(2)
		pump := func(n int) { // commits up to n of the requests in flight
			for ; n > 0 && len(flight) > 0; n-- {
				flight[0]()
				flight = flight[1:]
			}
		}
		for xid := wire.Xid(1); xid <= 40; xid++ {
			switch rnd.Intn(3) {
			case 0:
				forwarded++
				writes++
				zxid++
				data := fmt.Sprint(writes)
				// A connection sends its reads before any later write.
				r.ask(1, items...)
				items = nil
				flight = append(flight, func() { r.commit(1, xid, set("/a", data)) })
				want = append(want, fmt.Sprintf("%d@%d v%d", xid, zxid, writes))
			case 1:
				forwarded++
				r.ask(1, items...)
				items = nil
				at := zxid
				flight = append(flight, func() { r.AnswerWhenApplied(&AwaitZxid{&Sync{Conn: 1, Xid: xid, Path: "/a"}, at}) })
				want = append(want, fmt.Sprintf("%d@%d /a", xid, zxid))
			default:
				items = append(items, read(xid, forwarded, get("/a")))
				want = append(want, fmt.Sprintf("%d@%d %q v%d", xid, zxid, fmt.Sprint(writes), writes))
				if rnd.Intn(2) == 0 {
					r.ask(1, items...)
					items = nil
				}
			}
			if rnd.Intn(3) == 0 {
				pump(rnd.Intn(4))
			}
		}
		r.ask(1, items...)
		pump(len(flight))
		r.expect(1, want...)
		if t.Failed() {
			t.Fatalf("seed %d; want the replies in request order", seed)
		}
	}
}

func TestSync_IsAnsweredOnceTheLeadersZxidIsApplied(t *testing.T) {
	r := newHarness(t)
	r.connect(1, 0x10)
	r.connect(2, 0x20)
	r.connect(3, 0x30)
	r.AnswerWhenApplied(&AwaitZxid{&Sync{Conn: 1, Xid: 1, Path: "/s"}, 3}) // this zxid has been applied already
	r.expect(1, "1@3 /s")
	r.AnswerWhenApplied(&AwaitZxid{&Sync{Conn: 1, Xid: 2, Path: ""}, 5})
	r.AnswerWhenApplied(&AwaitZxid{&Sync{Conn: 3, Xid: 1, Path: "/c"}, 5})
	r.AnswerWhenApplied(&AwaitZxid{&Sync{Conn: 2, Xid: 1, Path: "/b"}, 6})
	r.ask(1, read(3, 2, get("/a")))
	r.Detach(3)
	r.commit(2, 9, create("/a", "x"))
	r.expect(1)
	r.expect(2, "9@4 /a")
	r.commit(2, 10, set("/a", "y"))
	r.expect(1, "2@5 ", `3@5 "y" v1`)
	r.expect(2, "10@5 v1")
	r.commit(2, 11, set("/a", "z"))
	r.expect(2, "11@6 v2", "1@6 /b")
	r.expect(3)
	if r.waiting != nil {
		t.Errorf("%d syncs are still waiting, want none", len(r.waiting))
	}
}

// TestDryRun_AnswersANoOpWriteAtOnce: a write whose dry run fails is answered at once.
func TestDryRun_AnswersANoOpWriteAtOnce(t *testing.T) {
	r := newHarness(t)
	r.connect(1, 0x10)
	try := func(xid wire.Xid, req wire.Request, at wire.Zxid) {
		r.AnswerWhenApplied(&AwaitZxid{&DryRun{Conn: 1, Record: schema.Record{Op: req.Op(), Session: 0x10, Cxid: xid, Request: req}}, at})
	}
	try(1, create("/a/b", "x"), 1)
	r.expect(1, "1@1 "+wire.NoNode.Error())
	try(2, create("/a/b", "x"), 2)
	r.commit(1, 3, create("/a", "x"))
	r.expect(1, "3@2 /a", "tried")
	r.flags = schema.FlagExtendedTypes // the leader's configuration enables TTL nodes
	try(4, &wire.Create{Kind: wire.OpCreateTTL, Path: "/ttl", ACL: wire.OpenACL, Mode: wire.ModeTTL, TTL: 1000}, 2)
	r.expect(1, "tried") // "tried" means that the write must be proposed; without the flag, it would have been refused
	try(5, &wire.Multi{Ops: []wire.Request{create("/a/b", "x"), create("/a", "x")}}, 2)
	r.collect()
	if len(r.sent[1]) != 1 || r.sent[1][0] == "tried" {
		t.Errorf("a failing multi got %q, want one direct reply without a proposal", r.sent[1])
	}
	if done := r.table.conns[1].done; done != 5 {
		t.Errorf("got %d answered requests, want 5", done)
	}
	if r.tree.AppliedZxid() != 2 {
		t.Errorf("a dry run has changed the tree, which is at %v", r.tree.AppliedZxid())
	}
}

// TestDryRun_ProposesWritesThatANewerClusterVersionMayAllow: a write that is refused under the flags of the last
// transaction still goes to the leader, whose flags may be newer.
func TestDryRun_ProposesWritesThatANewerClusterVersionMayAllow(t *testing.T) {
	r := newHarness(t)
	first := wire.CreateSession{Timeout: 4000}
	r.Attach(&Attach{Conn: 1, Session: 0x10, Generation: 1, IsNew: true})
	r.Apply(&schema.Record{Zxid: 1, ClusterVersion: schema.ClusterVersionFirst, Op: first.Op(), Session: 0x10, SessionGeneration: 1, Request: &first})
	r.expect(1, "welcome to 0x10, 4000 ms")
	ipv6 := &wire.Create{Kind: wire.OpCreate, Path: "/a", ACL: []wire.ACL{{Perms: wire.PermAll, ID: wire.ID{Scheme: "ip", ID: "::1"}}}}
	try := func() {
		r.AnswerWhenApplied(&AwaitZxid{&DryRun{Conn: 1, Record: schema.Record{Op: ipv6.Op(), Session: 0x10, Cxid: 2, Request: ipv6}}, r.tree.AppliedZxid()})
	}
	try()
	r.expect(1, "tried")
	r.zxid = 1
	r.commit(1, 2, ipv6)
	r.expect(1, "2@2 /a")
	try()
	r.expect(1, "2@2 "+wire.NodeExists.Error())
}

// TestDryRun_IgnoresAStaleMemoryFullFlag: a dry run does not refuse a write just because memory was full at the last
// transaction. Only the leader knows whether it still is.
func TestDryRun_IgnoresAStaleMemoryFullFlag(t *testing.T) {
	r := newHarness(t)
	r.connect(1, 0x10)
	r.flags = schema.FlagMemoryFull
	r.commit(1, 1, create("/a", ""))
	r.expect(1, "1@2 "+wire.SystemError.Error())
	large := create("/a", "x")
	r.AnswerWhenApplied(&AwaitZxid{&DryRun{Conn: 1, Record: schema.Record{Op: large.Op(), Session: 0x10, Cxid: 2, Request: large}}, r.tree.AppliedZxid()})
	r.expect(1, "tried")
}

// TestLeaderLoss_DropsUnansweredSyncs: syncs that the lost leader has not answered are forgotten, since the
// session sends them again.
func TestLeaderLoss_DropsUnansweredSyncs(t *testing.T) {
	r := newHarness(t)
	r.connect(1, 0x10)
	r.connect(2, 0x20)
	r.commit(1, 7, create("/a", "x"))
	r.expect(1, "7@3 /a")
	r.AnswerWhenApplied(&AwaitZxid{&Sync{Conn: 1, Xid: 8, Path: "/a"}, 4})
	r.AnswerWhenApplied(&AwaitZxid{&Sync{Conn: 2, Xid: 1, Path: "/a"}, 4})
	r.Sessions()
	// The clients resend their syncs to the next leader.
	r.AnswerWhenApplied(&AwaitZxid{&Sync{Conn: 2, Xid: 1, Path: "/a"}, 4})
	r.AnswerWhenApplied(&AwaitZxid{&Sync{Conn: 1, Xid: 8, Path: "/a"}, 5})
	r.commit(2, 2, set("/a", "y"))
	r.expect(1)
	r.expect(2, "2@4 v1", "1@4 /a")
	r.commit(2, 3, set("/a", "z"))
	r.expect(1, "8@5 /a")
	// A new leader is elected before zxid 9 is reached.
	r.AnswerWhenApplied(&AwaitZxid{&Sync{Conn: 1, Xid: 9, Path: "/a"}, 9})
	r.Sessions()
	r.AnswerWhenApplied(&AwaitZxid{&Sync{Conn: 2, Xid: 4, Path: "/a"}, 5})
	r.expect(2, "3@5 v2", "4@5 /a")
}

func TestPresetReply_KeepsItsPlaceAmongTheConnectionsReplies(t *testing.T) {
	r := newHarness(t)
	r.connect(1, 0x10)
	r.ask(1, QueuedRequest{Xid: 2, PrecedingWrites: 1, Precomputed: &PrecomputedReply{Zxid: UseLastAppliedZxid, Err: wire.MarshallingError}},
		QueuedRequest{Xid: 3, PrecedingWrites: 1, Precomputed: &PrecomputedReply{}},
		QueuedRequest{Xid: 4, PrecedingWrites: 1, Precomputed: &PrecomputedReply{Zxid: ^wire.Zxid(0), Err: wire.Unimplemented, Close: true}},
		read(5, 1, watched("/a")))
	r.expect(1)
	r.commit(1, 1, create("/a", ""))
	r.expect(1, "1@2 /a", "2@2 MarshallingError", "3@0", "4@-1 Unimplemented", "ended: Unimplemented")
	if _, _, n := r.table.watches.Counts(); n != 0 || len(r.table.conns) != 0 {
		t.Errorf("%d watches and %d connections are left, want none", n, len(r.table.conns))
	}
	r.connect(2, 0x10)
	r.ask(2, QueuedRequest{Xid: 1, Precomputed: &PrecomputedReply{Err: wire.AuthFailed, Close: true}}, read(2, 0, watched("/a")))
	r.expect(2, "1@0 AuthFailed", "ended: AuthFailed")
	r.commit(0, 0, set("/a", "x")) // fires no watch, because the connection was closed before its read could set one
	r.expect(2)
}

func TestDetach_ForgetsTheConnection(t *testing.T) {
	r := newHarness(t)
	r.connect(1, 0x10)
	r.commit(1, 1, create("/a", ""))
	r.ask(1, read(2, 1, watched("/a")), read(3, 2, get("/a")))
	r.expect(1, "1@2 /a", `2@2 "" v0`)
	gone := r.table.conns[1]
	r.Detach(1)
	r.Detach(1)
	r.zxid++
	r.Apply(&schema.Record{Zxid: r.zxid, Op: wire.OpSetData, Session: 0x10, SessionGeneration: gone.generation, Cxid: 4, Request: set("/a", "x")})
	r.ask(1, read(5, 0, get("/a")))
	r.expect(1)
	if _, _, n := r.table.watches.Counts(); n != 0 || len(r.table.conns) != 0 || len(r.table.connBySession) != 0 {
		t.Error("a watch or a connection was not removed")
	}
	if _, ok := r.tree.Session(0x10); !ok {
		t.Error("the session has ended with its connection")
	}
}

// TestApply_EvaluationPanicYieldsSystemError: the client of a record that cannot be evaluated gets SystemError, and
// later records are applied.
func TestApply_EvaluationPanicYieldsSystemError(t *testing.T) {
	r := newHarness(t)
	r.connect(1, 0x10)
	r.zxid++
	out := r.Apply(&schema.Record{Zxid: r.zxid, Op: wire.OpGetData, Session: 0x10, SessionGeneration: 1, Cxid: 1, Request: get("/")})
	r.expect(1, "1@2 SystemError")
	if out.Panic == nil || r.tree.AppliedZxid() != 2 {
		t.Errorf("got %+v; want a recovered panic and zxid 2 applied", out)
	}
}
