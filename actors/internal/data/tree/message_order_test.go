package tree

import (
	"fmt"
	"math"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"troupe/actors/actortest/wait"
	"troupe/actors/data/tree/responder"
	"troupe/actors/data/tree/watch"
	"troupe/actors/data/tree/znode"
	"troupe/actors/internal/actortest"
	"troupe/actors/supervise"
	"troupe/wire"
	"troupe/wire/schema"
)

// TestTree_ReadsDoNotWaitForALargeTransaction: a read is answered while a transaction that deletes many ephemerals is
// still being applied. The next write and session listings wait for that transaction, in order.
func TestTree_ReadsDoNotWaitForALargeTransaction(t *testing.T) {
	const ephemerals = 20 * changesPerChunk
	system := actor.NewActorSystem(actor.WithLoggerFactory(supervise.LoggerFactory(zerolog.Nop())))
	defer system.Shutdown()
	var zxid wire.Zxid
	record := func(session wire.SessionID, q wire.Request) schema.Record {
		zxid++
		return schema.Record{Zxid: zxid, ClusterVersion: schema.MaxClusterVersion, Op: q.Op(), Session: session, Request: q}
	}
	content := znode.New()
	apply := func(r schema.Record) {
		txn, _ := znode.Evaluate(content, &r)
		content.ApplyTxn(&r, &txn, nil)
	}
	apply(record(1, &wire.CreateSession{Timeout: 4000}))
	apply(record(2, &wire.CreateSession{Timeout: 4000}))
	for i := range ephemerals {
		apply(record(2, &wire.Create{Kind: wire.OpCreate, Path: fmt.Sprintf("/e%d", i), ACL: wire.OpenACL, Mode: wire.ModeEphemeral}))
	}
	pid := system.Root.Spawn(supervise.Props(zerolog.Nop(), "tree", func() actor.Actor {
		return New(Options{Tree: content, Log: zerolog.Nop()})
	}))
	got := make(chan any, 100)
	client := system.Root.Spawn(actortest.PropsFromFunc(func(c actor.Context) {
		switch m := c.Message().(type) {
		case *responder.Attached, *responder.Deliver, *responder.SessionList:
			got <- m
		}
	}))
	system.Root.Send(pid, &Connect{Actor: client, Conn: 1})
	system.Root.Send(pid, &responder.Attach{Conn: 1, Session: 1, Generation: 1})
	if _, ok := wait.Receive(t, got).(*responder.Attached); !ok {
		t.Fatal("the client is not attached")
	}
	before := zxid
	write := record(1, &wire.Create{Kind: wire.OpCreate, Path: "/after", ACL: wire.OpenACL})
	write.Zxid, write.SessionGeneration, write.Cxid = before+2, 1, 7
	system.Root.Send(pid,
		&Commit{Records: []schema.Record{{Zxid: before + 1, ClusterVersion: schema.MaxClusterVersion, Op: wire.OpCloseSession, Session: 2}, write}})
	system.Root.RequestWithCustomSender(pid, &ListSessions{}, client)
	system.Root.Send(pid, &responder.Requests{Conn: 1, Items: []responder.QueuedRequest{{Xid: 5, Request: &wire.Exists{Path: "/"}}}})

	reply := func(xid wire.Xid, z wire.Zxid) wire.Reply {
		t.Helper()
		m, ok := wait.Receive(t, got).(*responder.Deliver)
		if !ok || len(m.Replies) != 1 || m.Replies[0].Xid != xid || m.Replies[0].Zxid != z {
			t.Fatalf("got %+v, want the reply to %d at %v", m, xid, z)
		}
		return m.Replies[0]
	}
	if n := reply(5, before).Body.(*wire.StatReply).Stat.NumChildren; n != ephemerals+1 {
		t.Errorf("read %d children while the ephemerals are being deleted, want all %d", n, ephemerals+1)
	}
	reply(7, before+2)
	if p, ok := wait.Receive(t, got).(*responder.SessionList); !ok || len(p.Sessions) != 1 {
		t.Errorf("got %+v; want one session", p)
	}
}

// TestTree_LongReadsDoNotStarveWrites: a write waits for the recursive lists that have come before it, but not for
// later ones. Each connection gets its replies in order.
func TestTree_LongReadsDoNotStarveWrites(t *testing.T) {
	system := actor.NewActorSystem(actor.WithLoggerFactory(supervise.LoggerFactory(zerolog.Nop())))
	defer system.Shutdown()
	content := znode.New()
	create := func(i int) schema.Record {
		q := &wire.Create{Kind: wire.OpCreate, Path: fmt.Sprint("/", i), ACL: wire.OpenACL}
		return schema.Record{Zxid: wire.Zxid(i), ClusterVersion: schema.MaxClusterVersion, Op: q.Op(), Request: q}
	}
	const znodes, lists = 40 * changesPerChunk, 10
	for i := range znodes {
		r := create(1 + i)
		txn, _ := znode.Evaluate(content, &r)
		content.ApplyTxn(&r, &txn, nil)
	}
	pid := system.Root.Spawn(supervise.Props(zerolog.Nop(), "tree", func() actor.Actor {
		return New(Options{Tree: content, Log: zerolog.Nop()})
	}))
	replies := make(chan wire.Reply, 2*lists)
	client := system.Root.Spawn(actortest.PropsFromFunc(func(c actor.Context) {
		if m, ok := c.Message().(*responder.Deliver); ok {
			for _, r := range m.Replies {
				replies <- r
			}
		}
	}))
	system.Root.Send(pid, &Connect{Actor: client, Conn: 1})
	system.Root.Send(pid, &responder.Attach{Conn: 1, Session: 1, Generation: 1, Password: []byte("local")})
	for i := range lists {
		for j, q := range []wire.Request{&wire.ListRecursive{Path: "/", Limit: math.MaxInt32}, &wire.Exists{Path: "/"}} {
			system.Root.Send(pid, &responder.Requests{Conn: 1, Items: []responder.QueuedRequest{{Xid: wire.Xid(2*i + j), Request: q}}})
		}
		system.Root.Send(pid, &Commit{Records: []schema.Record{create(znodes + 1 + i)}})
	}
	for i := range 2 * lists {
		if r := wait.Receive(t, replies); r.Xid != wire.Xid(i) || int(r.Zxid) != znodes+i/2 {
			t.Fatalf("reply %d has xid %d and shows %d writes, want xid %d and %d writes", i, r.Xid, int(r.Zxid)-znodes, i, i/2)
		}
	}
}

// TestTree_ReadsDoNotWaitForALargeDryRun: reads do not wait for the dry run of a large multi.
func TestTree_ReadsDoNotWaitForALargeDryRun(t *testing.T) {
	system := actor.NewActorSystem(actor.WithLoggerFactory(supervise.LoggerFactory(zerolog.Nop())))
	defer system.Shutdown()
	pid := system.Root.Spawn(supervise.Props(zerolog.Nop(), "tree", func() actor.Actor {
		return New(Options{Tree: znode.New(), Log: zerolog.Nop()})
	}))
	replies := make(chan wire.Reply, 100)
	client := system.Root.Spawn(actortest.PropsFromFunc(func(c actor.Context) {
		if m, ok := c.Message().(*responder.Deliver); ok {
			for _, r := range m.Replies {
				replies <- r
			}
		}
	}))
	for conn, session := range map[watch.ConnID]wire.SessionID{1: 1, 2: 2} {
		system.Root.Send(pid, &Connect{Actor: client, Conn: conn})
		system.Root.Send(pid, &responder.Attach{Conn: conn, Session: session, Generation: 1, Password: []byte("local")})
	}
	m := &wire.Multi{}
	for range 20 * changesPerChunk {
		m.Ops = append(m.Ops, &wire.Check{Path: "/", Version: -1})
	}
	m.Ops = append(m.Ops, &wire.Check{Path: "/none", Version: -1})
	var e wire.Encoder
	e.EncodeRequest(m)
	system.Root.Send(pid,
		&responder.AwaitZxid{Request: &responder.DryRun{Conn: 1,
			Record: schema.Record{Op: m.Op(), Session: 1, Cxid: 1, Flags: schema.FlagLocalSession, Request: m, Body: e.Bytes()}}})
	system.Root.Send(pid, &responder.Requests{Conn: 2, Items: []responder.QueuedRequest{{Xid: 2, Request: &wire.GetData{Path: "/"}}}})
	if first, second := wait.Receive(t, replies), wait.Receive(t, replies); first.Xid != 2 || second.Xid != 1 {
		t.Errorf("got replies with xids %d and %d, want the read (2) before the dry run (1)", first.Xid, second.Xid)
	}
}

// TestTree_DryRunIsAnsweredBeforeLeaderLossIsHandled: a dry run queued behind a large transaction is answered before
// its connection has caught up. Otherwise the next leader would repeat it, and the client would get two replies.
func TestTree_DryRunIsAnsweredBeforeLeaderLossIsHandled(t *testing.T) {
	system := actor.NewActorSystem(actor.WithLoggerFactory(supervise.LoggerFactory(zerolog.Nop())))
	defer system.Shutdown()
	pid := system.Root.Spawn(supervise.Props(zerolog.Nop(), "tree", func() actor.Actor {
		return New(Options{Tree: znode.New(), Log: zerolog.Nop()})
	}))
	got := make(chan any, 100)
	client := system.Root.Spawn(actortest.PropsFromFunc(func(c actor.Context) {
		switch m := c.Message().(type) {
		case *responder.Deliver, *responder.CaughtUp:
			got <- m
		}
	}))
	system.Root.Send(pid, &Connect{Actor: client, Conn: 1})
	system.Root.Send(pid, &responder.Attach{Conn: 1, Session: 1, Generation: 1, Password: []byte("local")})
	large := func(zxid wire.Zxid) schema.Record {
		m := &wire.Multi{}
		for range 20 * changesPerChunk {
			m.Ops = append(m.Ops, &wire.Check{Path: "/", Version: -1})
		}
		var e wire.Encoder
		e.EncodeRequest(m)
		return schema.Record{Zxid: zxid, ClusterVersion: schema.MaxClusterVersion, Op: m.Op(), Flags: schema.FlagLocalSession, Request: m, Body: e.Bytes()}
	}
	trial := large(0)
	trial.Session, trial.Cxid = 1, 1
	for _, waits := range []wire.Zxid{1, 2} { // wait for the large record itself, and for a later record in the same Commit
		first := 3*waits - 2
		system.Root.Send(pid, &responder.AwaitZxid{Request: &responder.DryRun{Conn: 1, Record: trial}, Zxid: first + waits - 1})
		system.Root.Send(pid, &Commit{Records: []schema.Record{large(first), large(first + 1), large(first + 2)}})
		system.Root.Send(pid, &responder.CatchUp{Conn: 1, Round: int(waits)})
		if m, ok := wait.Receive(t, got).(*responder.Deliver); !ok || m.AnsweredSyncs != 1 {
			t.Fatalf("the dry run that waits for record %d is not answered first", waits)
		}
		if m, ok := wait.Receive(t, got).(*responder.CaughtUp); !ok || m.Round != int(waits) {
			t.Errorf("got %+v, want CaughtUp of round %d", m, waits)
		}
	}
}
