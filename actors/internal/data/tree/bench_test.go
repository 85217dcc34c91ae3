package tree

import (
	"fmt"
	"math/rand"
	"sync"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"troupe/actors/data/tree/responder"
	"troupe/actors/data/tree/watch"
	"troupe/actors/data/tree/znode"
	"troupe/actors/supervise"
	"troupe/wire"
	"troupe/wire/schema"
)

// BenchmarkTree_Reads measures how many getData requests the tree actor answers, without sockets.
// They come in batches, as from one socket read. A server cannot answer reads faster than this,
// however many cores it has.
func BenchmarkTree_Reads(b *testing.B) {
	for _, batch := range []int{1, 10, 40} {
		b.Run(fmt.Sprintf("batch%d", batch), func(b *testing.B) { benchmarkReads(b, batch) })
	}
}

func benchmarkReads(b *testing.B, batch int) {
	const sessions, keys, underWay = 20, 1000, 4 // underWay is the number of batches in flight per session
	system := actor.NewActorSystem(actor.WithLoggerFactory(supervise.LoggerFactory(zerolog.Nop())))
	defer system.Shutdown()
	props := func(kind string, a actor.Actor) *actor.Props {
		return supervise.Props(zerolog.Nop(), kind, func() actor.Actor { return a })
	}
	pid := system.Root.Spawn(props("tree", New(Options{Tree: znode.New(), Log: zerolog.Nop()})))
	var records []schema.Record
	commit := func(session wire.SessionID, q wire.Request) {
		records = append(records,
			schema.Record{Zxid: wire.Zxid(len(records) + 1), ClusterVersion: schema.MaxClusterVersion, Op: q.Op(), Session: session, Request: q})
	}
	for s := range sessions {
		commit(wire.SessionID(s+1), &wire.CreateSession{Timeout: 4000})
	}
	reads := make([]responder.QueuedRequest, keys)
	for i := range reads {
		path := fmt.Sprintf("/k%04d", i)
		commit(1, &wire.Create{Kind: wire.OpCreate, Path: path, Data: make([]byte, 1024), ACL: wire.OpenACL})
		reads[i] = responder.QueuedRequest{Request: &wire.GetData{Path: path}}
	}
	system.Root.Send(pid, &Commit{Records: records})
	local := []wire.ID{{Scheme: "ip", ID: "127.0.0.1"}}
	var all sync.WaitGroup
	for s := range sessions {
		rnd := rand.New(rand.NewSource(int64(s)))
		batches := make([]*responder.Requests, 64)
		for i := range batches {
			m := &responder.Requests{Conn: watch.ConnID(s + 1), Auth: local}
			for range batch {
				m.Items = append(m.Items, reads[rnd.Intn(keys)])
			}
			batches[i] = m
		}
		all.Add(1)
		left, sent := b.N/sessions/batch+1, 0
		asking := left
		client := system.Root.Spawn(props("session", actor.ReceiveFunc(func(c actor.Context) {
			switch m := c.Message().(type) {
			case *responder.Attached:
				for ; sent < min(underWay, left); sent++ {
					c.Send(pid, batches[sent%len(batches)])
				}
			case *responder.Deliver:
				if len(m.Replies)%batch != 0 {
					b.Errorf("got %d replies to a batch, want %d", len(m.Replies), batch)
				}
				for range len(m.Replies) / batch {
					if sent < asking {
						c.Send(pid, batches[sent%len(batches)])
						sent++
					}
					left--
					if left == 0 {
						all.Done()
					}
				}
			}
		})))
		if s == 0 {
			b.ResetTimer()
		}
		system.Root.Send(pid, &Connect{Actor: client, Conn: watch.ConnID(s + 1)})
		system.Root.Send(pid, &responder.Attach{Conn: watch.ConnID(s + 1), Session: wire.SessionID(s + 1), Generation: 1, Auth: local})
	}
	all.Wait()
	b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "reads/s")
}
