package tree

import (
	"fmt"
	"strings"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"troupe/actors/actortest/wait"
	"troupe/actors/data/checkpoint"
	"troupe/actors/data/tree/znode"
	"troupe/actors/supervise"
	"troupe/wire"
	"troupe/wire/schema"
)

// TestTree_ReplayedRecordsCountTowardsNextCheckpoint: records that were replayed at the start count for the next
// checkpoint, too. Otherwise a server that is restarted often would have more to replay each time.
func TestTree_ReplayedRecordsCountTowardsNextCheckpoint(t *testing.T) {
	system := actor.NewActorSystem(actor.WithLoggerFactory(supervise.LoggerFactory(zerolog.Nop())))
	defer system.Shutdown()
	saver := system.Root.Spawn(actor.PropsFromFunc(func(actor.Context) {}))
	records := make([]schema.Record, 10)
	for i := range records {
		records[i] = schema.Record{Zxid: wire.Zxid(i + 1), Op: wire.OpNewEpoch}
	}
	for _, c := range []struct {
		behind int
		due    bool
	}{{89, false}, {90, true}} {
		tree := New(Options{Tree: znode.New(), Replayed: checkpoint.Replay{Records: c.behind}, CheckpointWriter: saver, CheckpointPolicy: checkpoint.Policy{SnapCount: 100}, Log: zerolog.Nop()})
		pid := system.Root.Spawn(actor.PropsFromProducer(func() actor.Actor { return tree }))
		system.Root.Send(pid, &Commit{Records: records})
		if err := system.Root.PoisonFuture(pid).Wait(); err != nil { // the actor stops after it has handled the records
			t.Fatal(err)
		}
		if tree.pendingCheckpoint != c.due {
			t.Errorf("%d replayed records and 10 more: checkpoint started = %v, want %v", c.behind, tree.pendingCheckpoint, c.due)
		}
	}
}

func TestTree_ReplayedBytesCountTowardsNextCheckpoint(t *testing.T) {
	o := Options{Tree: znode.New(), Replayed: checkpoint.Replay{Records: 100, Bytes: 100 << 20}, CheckpointWriter: new(actor.PID), Log: zerolog.Nop()}
	if !New(o).checkpointDue() {
		t.Error("no checkpoint is due after a replay of 100 MiB")
	}
}

// TestTree_ManyChangedZnodesTriggerACheckpoint: a few records that change many znodes make a checkpoint due.
func TestTree_ManyChangedZnodesTriggerACheckpoint(t *testing.T) {
	content := znode.New()
	tree := New(Options{Tree: content, CheckpointWriter: new(actor.PID), CheckpointPolicy: checkpoint.Policy{SnapCount: 100}, Log: zerolog.Nop()})
	for round, due := range []bool{false, true} {
		m := &wire.Multi{}
		for i := range 21_000 {
			m.Ops = append(m.Ops, &wire.Create{Kind: wire.OpCreate, Path: fmt.Sprint("/", round, "-", i), ACL: wire.OpenACL})
		}
		r := &schema.Record{Zxid: content.AppliedZxid() + 1, ClusterVersion: schema.MaxClusterVersion, Op: m.Op(), Flags: schema.FlagLocalSession, Request: m}
		txn, out := znode.Evaluate(content, r)
		if out.Err != wire.OK {
			t.Fatal(out.Err)
		}
		content.ApplyTxn(r, &txn, nil)
		if tree.checkpointDue() != due {
			t.Errorf("after %d multis checkpoint due = %v, want the opposite", round+1, !due)
		}
	}
}

// The first record makes a checkpoint due, in the step that also begins the large multi.
func TestTree_CheckpointWaitsForTheEndOfALargeTransaction(t *testing.T) {
	system := actor.NewActorSystem(actor.WithLoggerFactory(supervise.LoggerFactory(zerolog.Nop())))
	defer system.Shutdown()
	saves := make(chan *checkpoint.Save, 1)
	saver := system.Root.Spawn(actor.PropsFromFunc(func(c actor.Context) {
		if save, ok := c.Message().(*checkpoint.Save); ok {
			saves <- save
		}
	}))
	m := &wire.Multi{}
	for i := range 5 * changesPerChunk {
		m.Ops = append(m.Ops, &wire.Create{Kind: wire.OpCreate, Path: fmt.Sprint("/new-", i), ACL: wire.OpenACL})
	}
	var e wire.Encoder
	e.EncodeRequest(m)
	tree := New(Options{Tree: znode.New(), CheckpointWriter: saver, CheckpointPolicy: checkpoint.Policy{SnapCount: 1}, Log: zerolog.Nop()})
	system.Root.Send(system.Root.Spawn(actor.PropsFromProducer(func() actor.Actor { return tree })), &Commit{Records: []schema.Record{
		{Zxid: 1, ClusterVersion: schema.MaxClusterVersion, Op: wire.OpNewEpoch},
		{Zxid: 2, ClusterVersion: schema.MaxClusterVersion, Op: m.Op(), Flags: schema.FlagLocalSession, Request: m, Body: e.Bytes()},
	}})
	snapshot := wait.Receive(t, saves).Snapshot
	created := 0
	for path := range snapshot.Nodes {
		if strings.HasPrefix(path, "/new-") {
			created++
		}
	}
	if snapshot.Zxid != 2 || created != len(m.Ops) {
		t.Errorf("the checkpoint at zxid %v has %d of the multi's znodes, want all %d at zxid 2", snapshot.Zxid, created, len(m.Ops))
	}
}
