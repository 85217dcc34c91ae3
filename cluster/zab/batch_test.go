package zab

import (
	"math/rand"
	"slices"
	"testing"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// written is a record in a simulated log. Its id is unique, since different leaders may use the same zxid.
type written struct {
	zxid wire.Zxid
	id   int
}

// TestCommonZxid_IsTheLongestCommonLogPrefix: the last zxid of each epoch determines exactly which records two logs
// share. The logs are generated as successive leaders would leave them: a leader appends, and a follower truncates and
// then receives part of the rest.
func TestCommonZxid_IsTheLongestCommonLogPrefix(t *testing.T) {
	for seed := range 300 {
		rnd := rand.New(rand.NewSource(int64(seed)))
		logs, next := make([][]written, 4), 0
		for e := wire.Epoch(1); e < 12; e++ {
			leader := rnd.Intn(len(logs))
			for i, z := rnd.Intn(4), wire.MakeZxid(e, uint32(1-rnd.Intn(2))); i > 0; i, z = i-1, z+1 {
				logs[leader], next = append(logs[leader], written{z, next}), next+1
			}
			for f := range logs {
				if rnd.Intn(2) == 0 {
					k := shared(logs[f], logs[leader])
					k += rnd.Intn(len(logs[leader]) - k + 1)
					logs[f] = slices.Clone(logs[leader][:k])
				}
			}
			for a := range logs {
				for b := range logs {
					check(t, seed, logs[a], logs[b], rnd)
				}
			}
		}
	}
}

func check(t *testing.T, seed int, leader, learner []written, rnd *rand.Rand) {
	t.Helper()
	k := shared(leader, learner)
	committed, want := wire.Zxid(0), wire.Zxid(0)
	if k > 0 {
		want = leader[k-1].zxid
		committed = leader[rnd.Intn(k)].zxid
	}
	if got := lastCommonZxid(endsOf(leader), endsOf(learner), committed); got != want {
		t.Fatalf("seed %d: %v and %v share %v, common says %v", seed, leader, learner, want, got)
	}
}

func shared(a, b []written) (k int) {
	for k < len(a) && k < len(b) && a[k] == b[k] {
		k++
	}
	return k
}

func endsOf(log []written) (ends []wire.Zxid) {
	for _, w := range slices.Backward(log) {
		if len(ends) == 0 || ends[len(ends)-1].Epoch() != w.zxid.Epoch() {
			ends = append(ends, w.zxid)
		}
	}
	return ends
}

// TestQueue_TakesAndDropsByZxid: take and drop split the queue at any zxid, even within a batch.
func TestQueue_TakesAndDropsByZxid(t *testing.T) {
	first := wire.MakeZxid(1, 1)
	q := batchQueue{records(first, 3), records(first+3, 3)}
	if taken := q.takeUpTo(first+3, nil); len(taken) != 2 || taken[1].Last() != first+3 || q[0].Entries[0].Zxid != first+4 {
		t.Fatalf("took %v and left %v, want the queue split after its fourth record", taken, q)
	}
	q.dropAfter(first + 4)
	if len(q) != 1 || q[0].Last() != first+4 {
		t.Fatalf("queue = %v, want one batch that ends at the given zxid", q)
	}
	q.dropAfter(first)
	if len(q) != 0 {
		t.Fatalf("queue = %v, want it empty", q)
	}
}

// TestWindow_ShrinkKeepsUnappliedBatches: shrink keeps records that are not applied, since they cannot be read from the
// log yet.
func TestWindow_ShrinkKeepsUnappliedBatches(t *testing.T) {
	first := wire.MakeZxid(1, 1)
	w := recordCache{baseZxid: first - 1}
	w.add(records(first, 2))
	w.add(records(first+2, 2))
	w.shrink(0, first+2)
	if w.baseZxid != first+1 || len(w.batches) != 1 {
		t.Fatalf("window = %+v, want only the unapplied batch", w)
	}
	if s, _ := w.after(first); s != nil {
		t.Fatal("a record that was dropped is found")
	}
	if s, i := w.after(first + 2); s == nil || s.entries[i].Zxid != first+3 {
		t.Fatal("a record in the window is not found")
	}
}

// TestLeader_BatchFitsTheMaxMessageSize: no proposal exceeds the batch size limit, however much is submitted at once.
func TestLeader_BatchFitsTheMaxMessageSize(t *testing.T) {
	p := history(5, 5)
	r := lead(t, 3, p).follow(2, p)
	r.l.o.WindowBytes = 1 << 30
	s := submit(1500)
	for i := range s.Requests {
		s.Requests[i].Body = make([]byte, 60_000)
	}
	r.step(s).step(Flush{})
	n := 0
	for _, f := range r.out {
		if f, is := f.(Send); is {
			if m, is := f.Message.(*peermsg.Propose); is {
				n += len(m.Entries)
				if size := len(peermsg.NewPacker().PackMessage(nil, m)); size > batchBytes+60_000+100 {
					t.Fatalf("message size = %d bytes, want about batchBytes at most", size)
				}
			}
		}
	}
	if n != 1500 {
		t.Errorf("%d records were proposed, want 1500", n)
	}
}
