package responder

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"troupe/wire"
	"troupe/wire/schema"
)

// largeTree returns a harness with two connections and the given number of znodes below /p, spread over the given
// number of parents.
func largeTree(t testing.TB, znodes, parents int) *harness {
	r := newKeeper(t)
	r.connect(1, 1)
	r.connect(2, 2)
	r.commit(0, 0, create("/p", ""))
	for i := range parents {
		r.commit(0, 0, create(fmt.Sprint("/p/", i), ""))
	}
	for i := range znodes - parents {
		r.commit(0, 0, create(fmt.Sprintf("/p/%d/%d", i%parents, i), ""))
	}
	return r
}

// readBetween runs all chunks, and checks that a read of the second connection is answered after each. It returns the
// number of chunks and the most allocations in one, a machine-independent measure of work.
func (r *harness) readBetween() (slices int, most uint64) {
	var before, after runtime.MemStats
	for done := false; !done; slices++ {
		runtime.ReadMemStats(&before)
		_, done = r.RunNextChunk()
		runtime.ReadMemStats(&after)
		most = max(most, after.Mallocs-before.Mallocs)
		r.sent[2] = nil
		r.ask(2, read(1, 0, &wire.Exists{Path: "/p/0"}))
		r.collect()
		if len(r.sent[2]) != 1 || !done && strings.Contains(r.sent[2][0], "NoNode") {
			r.Fatalf("a read after chunk %d got %q", slices, r.sent[2])
		}
	}
	return slices, most
}

// TestLargeOperations_DoNotBlockReads: every traversal of a large tree, deep or flat, runs in chunks of bounded work.
func TestLargeOperations_DoNotBlockReads(t *testing.T) {
	const znodes, slice = 20_000, 100
	removal := &wire.RemoveRecursive{Path: "/p", Limit: znodes + 1}
	for _, parents := range []int{1, 100} {
		for _, write := range []wire.Request{removal, &wire.Multi{Ops: []wire.Request{removal}}} {
			r := largeTree(t, znodes, parents)
			r.SetChunkSize(slice)
			check := func(q wire.Request) {
				if slices, most := r.readBetween(); slices < znodes/slice/20 || most > znodes/4 {
					t.Errorf("%v below %d parents: %d chunks with up to %d allocations each, want at least %d chunks and at most %d allocations",
						q.Op(), parents, slices, most, znodes/slice/20, znodes/4)
				}
			}
			for _, q := range []wire.Request{&wire.ListRecursive{Path: "/p", Limit: znodes}, &wire.GetAllChildrenNumber{Path: "/p"}} {
				r.ask(1, read(1, 0, q))
				long := r.TakeLongReads()
				if len(long) != 1 {
					t.Errorf("%v ran in one step instead of in chunks", q.Op())
					continue
				}
				r.BeginRead(long[0], slice)
				check(q)
			}
			if got := r.sent[1]; len(got) != 2 || strings.Count(got[0], "/p/") != znodes || !strings.HasSuffix(got[1], fmt.Sprint(" ", znodes)) {
				t.Errorf("got %d replies, want 2: the list of all znodes, and their count", len(got))
			}
			r.BeginChunkedApply(&schema.Record{Zxid: r.zxid + 1, ClusterVersion: schema.MaxClusterVersion, Op: write.Op(), Request: write}, slice)
			check(write)
			if z, _ := r.tree.Lookup("/p"); z != nil {
				t.Errorf("%v did not remove the subtree", write.Op())
			}
		}
	}
}

// TestLargeRemoval_IsProposedAfterItsDryRun: a large recursive removal passes its dry run, and then goes to the leader
// like any other write.
func TestLargeRemoval_IsProposedAfterItsDryRun(t *testing.T) {
	r := largeTree(t, 50, 1)
	r.SetChunkSize(10)
	q := &wire.RemoveRecursive{Path: "/p", Limit: 100}
	r.AnswerWhenApplied(&AwaitZxid{Request: &DryRun{Conn: 1, Record: schema.Record{Op: q.Op(), Session: 1, Cxid: 1, Request: q}}})
	r.BeginDryRun(r.TakeDryRuns()[0], 10)
	r.readBetween()
	r.expect(1, "tried")
}
