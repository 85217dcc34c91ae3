package leader

import (
	"slices"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"troupe/actors/actortest/wait"
	"troupe/actors/data/tree/responder"
	"troupe/actors/data/tree/watch"
	"troupe/actors/internal/actortest"
	"troupe/actors/internal/data/tree"
	"troupe/actors/internal/data/txlog"
	"troupe/actors/internal/ensemble/role"
	"troupe/actors/supervise"
	"troupe/cluster/quorum"
	"troupe/cluster/sessions"
	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/schema"
)

// receive returns the next message from a channel. The test fails unless it is a T.
func receive[T any](t *testing.T, from <-chan any) T {
	t.Helper()
	m := wait.Receive(t, from)
	v, ok := m.(T)
	if !ok {
		t.Fatalf("got %T %+v, want %T", m, m, v)
	}
	return v
}

// fixture is a leader under test, with a log and a tree that record the messages they get.
type fixture struct {
	*testing.T
	root      *actor.RootContext
	leader    *actor.PID
	log, tree chan any
	treePID   *actor.PID
}

func newBench(t *testing.T, last wire.Zxid, sessions map[wire.SessionID]int32, change func(*Options)) *fixture {
	sys := actor.NewActorSystem(actor.WithLoggerFactory(supervise.LoggerFactory(zerolog.Nop())))
	b := &fixture{T: t, root: sys.Root, log: make(chan any, 1000), tree: make(chan any, 1000)}
	record := func(to chan any) *actor.PID {
		return sys.Root.Spawn(actortest.PropsFromFunc(func(c actor.Context) {
			if _, comesWithAnyTick := c.Message().(*txlog.StoreCommitted); comesWithAnyTick || closing(c) {
				return
			}
			if _, system := c.Message().(actor.SystemMessage); !system {
				if _, auto := c.Message().(actor.AutoReceiveMessage); !auto {
					to <- c.Message()
				}
			}
			switch m := c.Message().(type) {
			case *responder.FindExpiredNodes:
				if m.Max == 7 {
					c.Respond(&responder.ExpiredNodes{Nodes: []wire.DeleteContainer{{Path: "/c", Czxid: 3, Mtime: 4}}})
				}
			case *tree.ListSessions:
				c.Respond(&responder.SessionList{Sessions: sessions})
			}
		}))
	}
	b.treePID = record(b.tree)
	o := Options{Log: record(b.log), Tree: b.treePID, Zab: zab.Options{Self: 3, Flags: schema.FlagEnforceQuota},
		Position: zab.Position{Config: quorum.Config{Voters: []wire.ServerID{3}}, LastZxid: last, CommittedZxid: last, LogIntact: true}, TickTime: time.Hour,
		OnProposed: func([]schema.Entry) {}, OnExpired: func(int) {}, OnStats: func(zab.LeaderStats) {},
		SampleMemory: func() zab.MemoryUsage { return zab.MemoryUsage{} }}
	if change != nil {
		change(&o)
	}
	serving, spawned := make(chan any, 10), make(chan any, 1)
	parent := sys.Root.Spawn(actor.PropsFromFunc(func(c actor.Context) {
		switch m := c.Message().(type) {
		case *actor.Started:
			spawned <- c.Spawn(supervise.Props(zerolog.Nop(), "leader", func() actor.Actor { return New(o) }))
		case *role.Serving:
			serving <- m
		}
	}))
	b.leader = receive[*actor.PID](t, spawned)
	receive[*role.Serving](t, serving)
	receive[*tree.ListSessions](t, b.tree)
	t.Cleanup(func() {
		_ = sys.Root.StopFuture(parent).Wait() // fails only if the actor has already stopped, or the test has failed
		sys.Shutdown()
	})
	return b
}

// closing fakes the tree actor's replies during session expiry: it limits each batch to two sessions, and swallows the
// barrier that follows a batch, so that the test decides when the batch has been applied. It reports whether it has
// handled the message.
func closing(c actor.Context) bool {
	switch m := c.Message().(type) {
	case *responder.SizeExpiryBatch:
		c.Respond(&responder.ExpiryBatch{Sessions: min(2, len(m.Sessions))})
		return true
	case *responder.AwaitZxid:
		_, drain := m.Request.(*tree.Drain)
		return drain
	}
	return false
}

func (b *fixture) send(m any) { b.root.Send(b.leader, m) }

// records returns the next records that the log is asked to append.
func (b *fixture) records() (all []*schema.Record, committed wire.Zxid) {
	b.Helper()
	m := receive[*txlog.Append](b.T, b.log)
	for _, e := range m.Entries {
		r, err := schema.UnpackRecord(e.Data)
		if err != nil || r.Zxid != e.Zxid {
			b.Fatalf("%v: got %+v, %v; want a record with the entry's zxid", e.Zxid, r, err)
		}
		all = append(all, r)
	}
	return all, m.CommittedZxid
}

// written returns the next records that the leader appends to the log. It also reports them as durable, and waits until
// they are committed.
func (b *fixture) written() (all []*schema.Record, committed wire.Zxid) {
	b.Helper()
	all, committed = b.records()
	b.send(&txlog.Durable{Zxid: all[len(all)-1].Zxid})
	receive[*tree.Commit](b.T, b.tree)
	return all, committed
}

// expectIdle checks that the messages sent so far have not made the leader send anything. It sends a sync through the same
// mailbox to find out when they have been handled.
func (b *fixture) expectIdle() {
	b.Helper()
	b.send(&responder.Sync{Conn: 99})
	if p := receive[*responder.AwaitZxid](b.T, b.tree); p.Request.(*responder.Sync).Conn != 99 || len(b.log) != 0 {
		b.Fatalf("the tree got %+v and the log got %d messages; want only the sync", p, len(b.log))
	}
}

func newRequest(session wire.SessionID, g schema.SessionGeneration, cxid wire.Xid) schema.Record {
	var e wire.Encoder
	q := &wire.Delete{Path: "/a", Version: int32(cxid)}
	e.EncodeRequest(q)
	return schema.Record{Op: q.Op(), Session: session, SessionGeneration: g, Cxid: cxid, Body: e.Bytes(), Request: q,
		Auth: []wire.ID{{Scheme: "ip", ID: "1.2.3.4"}}}
}

func TestLeader_LogsThenCommits(t *testing.T) {
	b := newBench(t, wire.MakeZxid(4, 10), nil, nil)
	before := time.Now().UnixMilli()
	b.send(&sessions.Submit{Requests: []schema.Record{newRequest(1, 9, 1), newRequest(1, 9, 2), newRequest(2, 9, 3)}})
	first, committed := b.records()
	if len(first) != 3 || committed != wire.MakeZxid(4, 10) {
		t.Fatalf("got %d records, committed %v; want 3, committed 0x40000000a", len(first), committed)
	}
	for i, r := range first {
		want := newRequest(wire.SessionID(1+i/2), 9, wire.Xid(1+i))
		if r.Zxid != wire.MakeZxid(4, uint32(11+i)) || r.Op != wire.OpDelete || r.Session != want.Session || r.SessionGeneration != 9 ||
			r.Cxid != want.Cxid || string(r.Body) != string(want.Body) || r.Flags != schema.FlagEnforceQuota || r.ClusterVersion != schema.MaxClusterVersion ||
			r.Time < before || r.Time > time.Now().UnixMilli() || len(r.Auth) != 1 {
			t.Errorf("record %d: %+v; want the request with its zxid, the current time and one identity", i, r)
		}
	}
	b.expectIdle() // nothing is committed before it is durable
	b.send(&txlog.Durable{Zxid: wire.MakeZxid(4, 12)})
	c := receive[*tree.Commit](t, b.tree)
	if len(c.Records) != 2 || c.Records[1].Zxid != wire.MakeZxid(4, 12) || c.Records[0].Request == nil {
		t.Errorf("got %+v; want two decoded records, the last with counter 12", c.Records)
	}
	b.send(&txlog.Durable{Zxid: wire.MakeZxid(4, 13)})
	if c := receive[*tree.Commit](t, b.tree); len(c.Records) != 1 {
		t.Errorf("got %+v; want one record", c.Records)
	}
	b.send(&sessions.Submit{Requests: []schema.Record{newRequest(1, 9, 4)}})
	if _, committed := b.records(); committed != wire.MakeZxid(4, 13) {
		t.Errorf("committed zxid = %v, want 0x40000000d", committed)
	}
}

// TestLeader_ReleasesRetainedWALOnceTheLearnerJoins: WAL entries retained for a learner may be trimmed once it has joined.
func TestLeader_ReleasesRetainedWALOnceTheLearnerJoins(t *testing.T) {
	l := New(Options{TickTime: time.Second, Position: zab.Position{Config: quorum.Config{Voters: []wire.ServerID{1, 2, 3}}},
		Zab: zab.Options{Self: 1}, OnStats: func(zab.LeaderStats) {}, SampleMemory: func() zab.MemoryUsage { return zab.MemoryUsage{} }})
	released := make(chan any, 10)
	for _, id := range []wire.ServerID{2, 3, 2} {
		l.onExported(nil, &snapshotSent{peer: id, release: func() { released <- id }})
	}
	for _, id := range []wire.ServerID{2, 3} {
		l.perform(nil, zab.LearnerJoined{Peer: id})
		for range 4 - id {
			if got := receive[wire.ServerID](t, released); got != id {
				t.Errorf("the WAL retained for server %d was released when server %d joined", got, id)
			}
		}
	}
}

func TestLeader_SyncWaitsForTheLastProposedZxid(t *testing.T) {
	b := newBench(t, 10, nil, nil)
	b.send(&responder.Sync{Conn: 1, Xid: 5, Path: "/s"})
	b.send(&sessions.Submit{Requests: []schema.Record{newRequest(1, 9, 1), newRequest(1, 9, 2)}})
	b.send(&responder.Sync{Conn: 1, Xid: 6, Path: "/s"})
	if p := receive[*responder.AwaitZxid](t, b.tree); *p.Request.(*responder.Sync) != (responder.Sync{Conn: 1, Xid: 5, Path: "/s"}) || p.Zxid != 10 {
		t.Errorf("got %+v; want the sync with xid 5 at zxid 10", p)
	}
	if p := receive[*responder.AwaitZxid](t, b.tree); *p.Request.(*responder.Sync) != (responder.Sync{Conn: 1, Xid: 6, Path: "/s"}) || p.Zxid != 12 {
		t.Errorf("got %+v; want the sync with xid 6 at zxid 12", p)
	}
}

// admit attaches a connection, and returns the message that the tree gets.
func (b *fixture) admit(conn watch.ConnID, session wire.SessionID) *responder.Attach {
	b.Helper()
	q := &sessions.Admit{Conn: uint64(conn), Session: session, TimeoutMillis: 4000, Auth: []wire.ID{{Scheme: "ip", ID: "x"}}}
	if q.Session == 0 {
		q.Password = []byte("secret")
	}
	b.send(q)
	return receive[*responder.Attach](b.T, b.tree)
}

func TestLeader_AdmitsNewSessions(t *testing.T) {
	b := newBench(t, wire.MakeZxid(4, 0), nil, nil)
	seen := map[wire.SessionID]bool{}
	var last schema.SessionGeneration
	for conn := watch.ConnID(1); conn <= 5; conn++ {
		a := b.admit(conn, 0)
		if a.Conn != conn || !a.IsNew || seen[a.Session] || uint64(a.Session)>>56 != 3 || a.Generation <= last ||
			a.Generation>>32 != 4 || len(a.Auth) != 1 {
			t.Errorf("got %+v; want a new session with a generation of epoch 4 and one identity", a)
		}
		seen[a.Session], last = true, a.Generation
		r, _ := b.written()
		q, err := wire.DecodeRequest(r[0].Op, r[0].Body)
		if s, ok := q.(*wire.CreateSession); !ok || err != nil || s.Timeout != 4000 || string(s.Password) != "secret" ||
			r[0].Session != a.Session || r[0].SessionGeneration != a.Generation {
			t.Errorf("got %+v, %+v, %v; want a createSession record for the attached session", r[0], q, err)
		}
	}
}

// TestLeader_IgnoresWritesFromSupersededConnections: a write from a connection that the session has left gets no zxid.
func TestLeader_IgnoresWritesFromSupersededConnections(t *testing.T) {
	b := newBench(t, 0, nil, nil)
	old := b.admit(1, 0)
	b.written()
	b.send(&sessions.Submit{Requests: []schema.Record{newRequest(old.Session, old.Generation, 1)}})
	b.written()
	moved := b.admit(2, old.Session)
	if moved.IsNew || moved.Session != old.Session || moved.Generation <= old.Generation {
		t.Fatalf("got %+v, then %+v; want the same session with a higher generation", old, moved)
	}
	b.send(&sessions.Submit{Requests: []schema.Record{newRequest(old.Session, old.Generation, 2), newRequest(77, 1, 3),
		newRequest(moved.Session, moved.Generation, 4)}})
	r, _ := b.written()
	if len(r) != 2 || r[0].Cxid != 3 || r[1].Cxid != 4 {
		t.Errorf("got %d records: %+v; want cxids 3 and 4", len(r), r)
	}
	b.send(&sessions.Submit{Requests: []schema.Record{newRequest(old.Session, old.Generation, 5)}})
	b.expectIdle()
}

// TestLeader_RefusesClosedSessions: the leader refuses to resume a closed session, since the client's server may not
// have applied the closeSession yet.
func TestLeader_RefusesClosedSessions(t *testing.T) {
	b := newBench(t, 0, map[wire.SessionID]int32{6: 3600_000}, nil)
	closing := newRequest(6, 0, 1)
	closing.Op = wire.OpCloseSession
	b.send(&sessions.Submit{Requests: []schema.Record{closing}})
	b.written()
	b.send(&sessions.Admit{Conn: 1, Session: 6, TimeoutMillis: 4000})
	if m := receive[*responder.RefuseSession](t, b.tree); m.Conn != 1 {
		t.Errorf("got %+v; want connection 1 refused", m)
	}
	b.expectIdle()
}

// TestLeader_ExpiresSilentSessions: silent sessions expire exactly once, whether they are new or from earlier epochs.
func TestLeader_ExpiresSilentSessions(t *testing.T) {
	expired, begin := make(chan int, 10), time.Now()
	b := newBench(t, 0, map[wire.SessionID]int32{5: 50, 6: 3600_000}, func(o *Options) {
		o.TickTime = 20 * time.Millisecond
		o.OnExpired = func(n int) { expired <- n }
	})
	r, _ := b.written()
	if len(r) != 1 || r[0].Op != wire.OpCloseSession || r[0].Session != 5 || r[0].SessionGeneration != 0 || <-expired != 1 {
		t.Fatalf("got %+v; want one closeSession record for session 5", r)
	}
	if d := time.Since(begin); d < 40*time.Millisecond {
		t.Errorf("after %v; want expiry no sooner than 40ms", d)
	}
	b.send(&tree.Drained{})
	b.send(&sessions.Admit{Conn: 1, Session: 0, TimeoutMillis: 50})
	a := receive[*responder.Attach](t, b.tree)
	b.written()
	if r, _ := b.written(); r[0].Op != wire.OpCloseSession || r[0].Session != a.Session {
		t.Fatalf("got %+v; want a closeSession record for the new session", r)
	}
	closing := newRequest(6, 0, 1)
	closing.Op = wire.OpCloseSession
	b.send(&sessions.Submit{Requests: []schema.Record{closing}})
	b.written()
	b.expectIdle()
}

// TestLeader_ClosesExpiredSessionsInBatches: sessions that expire together are closed in batches whose size the tree chooses.
func TestLeader_ClosesExpiredSessionsInBatches(t *testing.T) {
	b := newBench(t, 0, map[wire.SessionID]int32{1: 50, 2: 50, 3: 50, 4: 50, 5: 50}, func(o *Options) { o.TickTime = 20 * time.Millisecond })
	for _, want := range [][]wire.SessionID{{1, 2}, {3, 4}, {5}} {
		var got []wire.SessionID
		r, _ := b.written()
		for i := range r {
			got = append(got, r[i].Session)
		}
		if !slices.Equal(got, want) {
			t.Errorf("closed batch = %v, want %v", got, want)
		}
		b.send(&tree.Drained{})
	}
}

// TestLeader_SweepsExpiredContainersRepeatedly: the leader periodically proposes deleting the empty containers and expired TTL nodes that the tree
// finds.
func TestLeader_SweepsExpiredContainersRepeatedly(t *testing.T) {
	b := newBench(t, 0, nil, func(o *Options) {
		o.ContainerCheckInterval, o.MaxContainersPerCheck, o.MaxNeverUsedInterval = 10*time.Millisecond, 7, time.Minute
	})
	m := receive[*responder.FindExpiredNodes](t, b.tree)
	if m.Max != 7 || m.NeverUsedMillis != 60000 || m.NowMillis < time.Now().Add(-time.Minute).UnixMilli() {
		t.Errorf("got %+v; want Max 7, NeverUsedMillis 60000 and the current time", m)
	}
	for range 2 {
		r, _ := b.records()
		b.send(&txlog.Durable{Zxid: r[len(r)-1].Zxid})
		q, err := wire.DecodeRequest(r[0].Op, r[0].Body)
		if d, ok := q.(*wire.DeleteContainer); !ok || err != nil || *d != (wire.DeleteContainer{Path: "/c", Czxid: 3, Mtime: 4}) || r[0].Session != 0 {
			t.Errorf("got %+v, %+v; want a deleteContainer of /c without a session", r[0], q)
		}
	}
}

// TestLeader_ProposesNoEmptyBatch: the leader appends nothing to the log if there is no write.
func TestLeader_ProposesNoEmptyBatch(t *testing.T) {
	b := newBench(t, 0, nil, nil)
	b.send(&responder.ExpiredNodes{})
	b.send(&sessions.Submit{})
	b.expectIdle()
}
