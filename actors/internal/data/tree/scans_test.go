package tree

import (
	"fmt"
	"slices"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"troupe/actors/data/tree/responder"
	"troupe/actors/data/tree/znode"
	"troupe/wire"
	"troupe/wire/schema"
)

// manyEntries is more than a scan visits without a pause.
const manyEntries = 40_000

// steppedTree is a tree actor whose test delivers its messages one by one. It is also the actor's context.
type steppedTree struct {
	actor.Context
	tree    *Tree
	self    *actor.PID
	message any
	mailbox []any // what the actor has sent to itself
	replies []any
	zxid    wire.Zxid
}

var asker = actor.NewPID("test", "asker")

func (s *steppedTree) Message() any       { return s.message }
func (s *steppedTree) Self() *actor.PID   { return s.self }
func (s *steppedTree) Sender() *actor.PID { return asker }

func (s *steppedTree) Send(to *actor.PID, m any) {
	switch to {
	case s.self:
		s.mailbox = append(s.mailbox, m)
	case asker:
		s.replies = append(s.replies, m)
	}
}

func (s *steppedTree) deliver(m any) {
	s.message = m
	s.tree.Receive(s)
}

func (s *steppedTree) commit(session wire.SessionID, q wire.Request) {
	s.zxid++
	s.deliver(&Commit{Records: []schema.Record{{Zxid: s.zxid, ClusterVersion: schema.MaxClusterVersion, Op: q.Op(), Session: session, Request: q}}})
}

// drain delivers the actor's messages to itself, with a call of between before each. It returns their number.
func (s *steppedTree) drain(between func(step int)) (steps int) {
	for ; len(s.mailbox) > 0; steps++ {
		between(steps)
		m := s.mailbox[0]
		s.mailbox = s.mailbox[1:]
		s.deliver(m)
	}
	return steps
}

func entryPath(i int) string { return fmt.Sprint("/n", i) }

// newSteppedTree returns a tree in which session 1 has created manyEntries znodes, and watches them on connection 1.
func newSteppedTree(create wire.Create) *steppedTree {
	s := &steppedTree{self: actor.NewPID("test", "tree"), tree: New(Options{Tree: znode.New(), Log: zerolog.Nop()})}
	s.commit(1, &wire.CreateSession{Timeout: 4000})
	s.deliver(&Connect{Actor: actor.NewPID("test", "session"), Conn: 1})
	s.deliver(&responder.Attach{Conn: 1, Session: 1, Generation: 1})
	for i := range manyEntries {
		q := create
		q.Path = entryPath(i)
		q.ACL = wire.OpenACL
		s.commit(1, &q)
		s.deliver(&responder.Requests{Conn: 1, Items: []responder.QueuedRequest{{Xid: 1, Request: &wire.Exists{Path: q.Path, Watch: true}}}})
	}
	return s
}

// TestScan_WritesGoOnAndNoEntryIsMissed deletes znodes, and so fires their watches, between the chunks of each scan.
func TestScan_WritesGoOnAndNoEntryIsMissed(t *testing.T) {
	ephemeral := wire.Create{Kind: wire.OpCreate, Mode: wire.ModeEphemeral}
	for name, c := range map[string]struct {
		create  wire.Create
		request any
		paths   func(reply any) []string
	}{
		"ephemerals": {ephemeral, &GetStats{Lists: responder.ListSessions},
			func(reply any) []string { return reply.(*responder.TreeStats).SessionEphemerals[1] }},
		"watches by session": {ephemeral, &GetStats{Lists: responder.ListWatchesBySession},
			func(reply any) []string { return reply.(*responder.TreeStats).WatchesBySession[1] }},
		"watches by path": {ephemeral, &GetStats{Lists: responder.ListWatchesByPath}, func(reply any) (paths []string) {
			for path := range reply.(*responder.TreeStats).WatchesByPath {
				paths = append(paths, path)
			}
			return paths
		}},
		"expired containers": {wire.Create{Kind: wire.OpCreateContainer, Mode: wire.ModeContainer},
			&responder.FindExpiredNodes{NowMillis: 100, NeverUsedMillis: 1, Max: manyEntries}, func(reply any) (paths []string) {
				for _, n := range reply.(*responder.ExpiredNodes).Nodes {
					paths = append(paths, n.Path)
				}
				return paths
			}},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSteppedTree(c.create)
			s.deliver(c.request)
			// Nine in ten are deleted early on, so that the watch set shrinks, and most of the others get a new NodeID.
			steps := s.drain(func(step int) {
				for i := range manyEntries {
					if i%10 != 0 && i%2 == step {
						s.commit(1, &wire.Delete{Path: entryPath(i), Version: -1})
					}
				}
				if applied := s.tree.o.Tree.AppliedZxid(); applied != s.zxid {
					t.Fatalf("the tree has applied %v during the scan, want %v", applied, s.zxid)
				}
			})
			if steps < 2 || len(s.replies) != 1 {
				t.Fatalf("%d replies after %d further chunks, want one reply after several", len(s.replies), steps)
			}
			got := slices.Sorted(slices.Values(c.paths(s.replies[0])))
			for i := 0; i < manyEntries; i += 10 {
				if _, found := slices.BinarySearch(got, entryPath(i)); !found {
					t.Fatalf("%s is missing", entryPath(i))
				}
			}
		})
	}
}

func TestScan_WaitingRequestsShareOneListOfWhatTheyNeed(t *testing.T) {
	s := newSteppedTree(wire.Create{Kind: wire.OpCreate, Mode: wire.ModeEphemeral})
	s.deliver(&GetStats{Lists: responder.ListSessions})
	one := s.drain(func(int) {})
	s.replies = nil
	const requests = 20
	for i := range requests {
		s.deliver(&GetStats{Lists: responder.ListSessions, SessionExpiry: map[wire.SessionID]int64{1: int64(i)}})
	}
	if steps := s.drain(func(int) {}); steps > 2*one+1 || len(s.replies) != requests {
		t.Fatalf("%d replies after %d chunks, want %d after two scans of %d", len(s.replies), steps, requests, one)
	}
	for i, reply := range s.replies {
		d := reply.(*responder.TreeStats)
		if len(d.SessionEphemerals[1]) != manyEntries || d.SessionExpiry[1] != int64(i) {
			t.Errorf("reply %d has %d ephemerals and the expiry %d", i, len(d.SessionEphemerals[1]), d.SessionExpiry[1])
		}
		if d.WatchesByPath != nil || d.WatchesBySession != nil {
			t.Errorf("reply %d lists watches, which nobody has asked for", i)
		}
	}
}

func TestScan_HidesAPathThatBecomesPrivateMeanwhile(t *testing.T) {
	s := newSteppedTree(wire.Create{Kind: wire.OpCreate})
	s.deliver(&GetStats{Lists: responder.ListWatchesByPath})
	s.commit(1, &wire.SetACL{Path: "/", ACL: []wire.ACL{{Perms: wire.PermAll, ID: wire.ID{Scheme: "ip", ID: "10.0.0.1"}}}, Version: -1})
	s.drain(func(int) {})
	if d := s.replies[0].(*responder.TreeStats); !d.HasPrivateZnodes || len(d.RestrictiveACLs) < manyEntries-changesPerChunk {
		t.Errorf("%d paths are restricted, want all that were listed after the first chunk", len(d.RestrictiveACLs))
	}
}

func TestScan_EndsWithItsActor(t *testing.T) {
	s := newSteppedTree(wire.Create{Kind: wire.OpCreate})
	s.deliver(&GetStats{Lists: responder.ListWatchesByPath})
	s.deliver(&actor.Stopping{})
	if _, more := s.tree.scans.next(); more {
		t.Error("the scan goes on")
	}
}

func TestGetEphemerals_OfALargeSessionIsALongRead(t *testing.T) {
	s := newSteppedTree(wire.Create{Kind: wire.OpCreate, Mode: wire.ModeEphemeral})
	s.deliver(&responder.Requests{Conn: 1, Items: []responder.QueuedRequest{{Xid: 2, Request: &wire.GetEphemerals{Prefix: "/"}}}})
	if steps := s.drain(func(int) {}); steps < 2 {
		t.Errorf("the read has taken %d chunks, want several", steps)
	}
}
