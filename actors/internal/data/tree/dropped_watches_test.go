package tree

import (
	"fmt"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"troupe/actors/data/tree/responder"
	"troupe/actors/data/tree/watch"
	"troupe/actors/data/tree/znode"
	"troupe/actors/supervise"
	"troupe/wire"
)

func TestTree_ReclaimsTheWatchesOfAClosedConnection(t *testing.T) {
	system := actor.NewActorSystem(actor.WithLoggerFactory(supervise.LoggerFactory(zerolog.Nop())))
	defer system.Shutdown()
	pid := system.Root.Spawn(actor.PropsFromProducer(func() actor.Actor { return New(Options{Tree: znode.New(), Log: zerolog.Nop()}) }))
	const each = 10_000
	for conn := watch.ConnID(1); conn <= 2; conn++ {
		system.Root.Send(pid, &Connect{Actor: actor.NewPID(system.Address(), "a session"), Conn: conn})
		system.Root.Send(pid, &responder.Attach{Conn: conn, Session: wire.SessionID(conn), Generation: 1, TimeoutMillis: 10_000, Password: []byte("local")})
		q := &wire.SetWatches{Kind: wire.OpSetWatches}
		for i := range each {
			q.Exist = append(q.Exist, fmt.Sprintf("/%d/%d", conn, i))
		}
		system.Root.Send(pid, &responder.Requests{Conn: conn, Items: []responder.QueuedRequest{{Xid: wire.XidSetWatches, Request: q}}})
	}
	system.Root.Send(pid, &Detach{Conn: 1})
	// Watches are freed in batches, and one batch runs before each stats query, so a bounded number of queries is
	// enough.
	var got *responder.TreeStats
	for range 100 {
		answer, err := system.Root.RequestFuture(pid, &GetStats{}, time.Minute).Result()
		got, _ = answer.(*responder.TreeStats)
		if got == nil || got.Watches != each {
			t.Fatalf("got %+v, %v; want %d watches", answer, err, each)
		}
		if got.WatchedPaths == each {
			return
		}
	}
	t.Errorf("%d paths are watched, want %d", got.WatchedPaths, each)
}
