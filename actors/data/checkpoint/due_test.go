package checkpoint

import (
	"fmt"
	"testing"

	"troupe/actors/data/tree/znode"
	"troupe/wire"
	"troupe/wire/schema"
)

// load describes records that are all alike.
type load struct {
	keys       int // the updates cycle through that many znodes; 0 for creates
	valueBytes int
	ops        int // changes in a record
	snapCount  int
	memoryMiB  int64
}

// recordsUntilDue counts as the tree does.
func (l load) recordsUntilDue() int {
	var r Replay
	var dirty znode.DirtyStats
	record := &schema.Record{Body: make([]byte, l.ops*(30+l.valueBytes))}
	policy := Policy{SnapCount: l.snapCount, MemoryLimit: l.memoryMiB << 20}
	for !policy.IsDue(r, dirty) {
		r.Add(record)
		dirty.Changes += l.ops
		dirty.ChangedBytes += int64(l.ops * l.valueBytes)
		dirty.Nodes = min(dirty.Changes, l.keys)
		if l.keys == 0 {
			dirty.Nodes = dirty.Changes
			dirty.CreatedOrDeleted = dirty.Changes
		}
		dirty.Bytes = int64(dirty.Nodes * (20 + l.valueBytes))
	}
	return r.Records
}

func TestIsDue(t *testing.T) {
	for name, c := range map[string]struct {
		load        load
		least, most int
	}{
		"a few znodes are checkpointed often":   {load: load{keys: 10, valueBytes: 100, ops: 1}, least: 20_000, most: 60_000},
		"many znodes are bounded by the replay": {load: load{keys: 100_000, valueBytes: 100, ops: 1}, least: 140_000, most: 160_000},
		"a huge tree is bounded by memory":      {load: load{keys: 10_000_000, ops: 1}, least: 100_000, most: 200_000},
		"a small memory limit":                  {load: load{keys: 100_000, valueBytes: 100, ops: 1, memoryMiB: 116}, least: 25_000, most: 30_000},
		"an ample memory limit":                 {load: load{keys: 100_000, valueBytes: 100, ops: 1, memoryMiB: 460}, least: 140_000, most: 160_000},
		"multis count by their changes":         {load: load{keys: 100_000, ops: 1000}, least: 240, most: 800},
		"creates gain nothing from waiting":     {load: load{valueBytes: 100, ops: 1}, least: 40_000, most: 40_000},
		"overwritten large values fill the log": {load: load{keys: 20, valueBytes: 1 << 20, ops: 1}, least: 96, most: 96},
		"new large values fill the memory":      {load: load{keys: 1000, valueBytes: 1 << 20, ops: 1}, least: 32, most: 32},
		"a low snapCount":                       {load: load{keys: 100_000, ops: 1, snapCount: 2}, least: 2, most: 2},
		"a high snapCount":                      {load: load{keys: 10, ops: 1, snapCount: 700_000}, least: 700_000, most: 700_000},
		"a snapCount beyond the log's bound":    {load: load{keys: 10, valueBytes: 914, ops: 1, snapCount: 1 << 30}, least: 96 << 10, most: 96 << 10},
		"multis under a snapCount":              {load: load{keys: 100_000, ops: 1000, snapCount: 100_000}, least: 240, most: 800},
	} {
		if got := c.load.recordsUntilDue(); got < c.least || got > c.most {
			t.Errorf("%s: due after %d records, want %d to %d", name, got, c.least, c.most)
		}
	}
	if !(Policy{}).IsDue(Replay{Records: 25_000}, znode.DirtyStats{Sessions: 25_000}) {
		t.Error("no checkpoint is due after 25,000 new sessions")
	}
}

func TestDirtyStats_MatchTheSnapshot(t *testing.T) {
	tree := znode.New()
	apply := func(q wire.Request) {
		r := &schema.Record{Zxid: tree.AppliedZxid() + 1, ClusterVersion: schema.MaxClusterVersion, Op: q.Op(), Flags: schema.FlagLocalSession, Request: q}
		txn, out := znode.Evaluate(tree, r)
		if out.Err != wire.OK {
			t.Fatal(out.Err)
		}
		tree.ApplyTxn(r, &txn, nil)
	}
	for round := range 2 {
		for i := range 10 {
			apply(&wire.Create{Kind: wire.OpCreate, Path: fmt.Sprintf("/%d%d", round, i), Data: make([]byte, 50), ACL: wire.OpenACL})
			apply(&wire.SetData{Path: "/00", Data: make([]byte, 100*i), Version: -1})
		}
		apply(&wire.Delete{Path: fmt.Sprintf("/%d5", round), Version: -1})
		apply(&wire.CreateSession{Timeout: 4000})
		got := tree.DirtyStats()
		want := znode.DirtyStats{Changes: 11*2 + 10, ChangedBytes: 10*50 + 4500, CreatedOrDeleted: 11, Sessions: 1} // a parent changes, too
		tree.BeginSnapshot()
		for path, z := range tree.ContinueSnapshot(100).Nodes {
			want.Nodes++
			if want.Bytes += int64(len(path)); z != nil {
				want.Bytes += int64(len(z.Data))
			}
		}
		if got != want {
			t.Errorf("round %d: %+v, want %+v", round, got, want)
		}
	}
}
