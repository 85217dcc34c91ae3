package zab

import (
	"testing"
	"time"

	"troupe/wire/peermsg"
)

// TestCommitDelay_AppliesOnlyWhileItRaisesThroughput simulates fifty clients that write for a second, with a commit
// latency of a millisecond. It compares the number of records and the batch size with and without commitDelay.
func TestCommitDelay_AppliesOnlyWhileItRaisesThroughput(t *testing.T) {
	for _, c := range []struct {
		name         string
		clients      load
		fewest, most int // expected range of the average number of records in a batch
		helps        bool
	}{
		{"they write again once they are answered", load{back: time.Millisecond}, 40, 50, true},
		{"they take their time", load{back: 10 * time.Millisecond}, 1, 15, false},
		{"they take a few commits' time", load{back: 3 * time.Millisecond}, 1, 25, false},
		{"they write at a rate", load{every: time.Millisecond}, 48, 55, false},
		{"only some of them stay", load{back: time.Millisecond / 5, stay: fewWriters}, 16, 18, true},
		{"half of them write at a rate", load{back: time.Millisecond / 10, every: 2 * time.Millisecond, steady: 25}, 45, 55, true},
	} {
		records, with := c.clients.run(&commitDelay{minWriters: fewWriters})
		before, without := c.clients.run(nil)
		if with < c.fewest || with > c.most || c.helps != (2*with > 3*without) || 10*records < 9*before {
			t.Errorf("%s: %d records in batches of %d; without the delay %d and %d; want batches of %d to %d, helps = %t, and 90%% of the records",
				c.name, records, with, before, without, c.fewest, c.most, c.helps)
		}
	}
}

// load describes how clients write: synchronously, shortly after each reply, or at a fixed rate.
type load struct {
	back, every time.Duration // maximum delay after a reply, and the interval of fixed-rate writes
	steady      int           // number of clients that write at the fixed rate; 0: all, if every is set
	stay        int           // number of clients that continue after the first tenth of the run; 0: all
}

// run returns the number of records, and the average number in a batch.
func (l load) run(wait *commitDelay) (records, size int) {
	const clients, each, step, never = 50, time.Millisecond, 20 * time.Microsecond, time.Hour
	if l.every > 0 && l.steady == 0 {
		l.steady = clients
	}
	var due [clients]time.Duration
	for i := range due { // stagger the clients' first writes, so that half arrive while the others' batch is in flight
		due[i] = time.Duration(i) * each / clients
	}
	var queued, inFlight []int
	var sent time.Duration
	batches := 0
	for now := time.Duration(0); now < time.Second; now += step {
		for i := range due {
			switch {
			case due[i] > now || l.stay > 0 && i >= l.stay && now > time.Second/10:
				continue
			case i < l.steady:
				due[i] += l.every
			default:
				due[i] = never
			}
			queued = append(queued, i)
		}
		if len(inFlight) > 0 && now >= sent+each {
			for _, i := range inFlight {
				if i >= l.steady {
					due[i] = now + l.back*time.Duration(i+1)/clients
				}
			}
			inFlight = nil
		}
		if len(inFlight) > 0 || wait != nil && wait.remainingDelay(len(queued), now) > 0 || len(queued) == 0 {
			continue
		}
		if wait != nil {
			wait.onSent(len(queued), now)
		}
		inFlight, queued, sent = queued, nil, now
		batches, records = batches+1, records+len(inFlight)
	}
	return records, records / batches
}

// TestLeader_DelaysFlushForGroupCommit: the leader delays a batch for synchronous clients, but no longer than
// FlushWithin says.
func TestLeader_DelaysFlushForGroupCommit(t *testing.T) {
	p := history(5, 5)
	r := lead(t, 3, p).follow(2, p)
	now := time.Duration(0)
	commit := func() {
		now += time.Millisecond
		z := r.l.LastProposed()
		r.step(Logged{z}).heard(2, &peermsg.Ack{JoinAttemptID: 2, Zxid: z}).step(Flush{now})
	}
	for range 8 {
		r.step(submit(fewWriters * 2)).step(Flush{now + maxCommitDelay})
		now += maxCommitDelay
		commit()
	}
	r.step(submit(1)).step(Flush{now})
	e := firstEffect[FlushWithin](r.out)
	if e == nil || firstEffect[Append](r.out) != nil {
		t.Fatalf("the first write was not delayed for the other writers: %v", r.out)
	}
	r.step(submit(1)).step(Flush{now + e.Delay/2})
	if firstEffect[FlushWithin](r.out) != nil || firstEffect[Append](r.out) != nil {
		t.Fatalf("the second write caused %v, want it to wait for the pending flush", r.out)
	}
	r.step(Flush{now + e.Delay})
	if firstEffect[Append](r.out) == nil {
		t.Fatalf("the batch was not sent when FlushWithin expired: %v", r.out)
	}
}

// Without a timer, a delayed write would wait for the next tick.
func TestLeader_SetsATimerForEveryDelayedBatch(t *testing.T) {
	r := lead(t, 1, history(5, 5)).step(submit(200)).step(Flush{})
	for _, now := range []time.Duration{time.Second, 2 * time.Second} {
		r.step(Logged{r.l.LastProposed()}).step(submit(1)).step(Flush{now})
		wantEqual(t, "effects", r.out, []Effect{FlushWithin{maxCommitDelay, CommitDelayTimer}})
		wantEffect[Append](t, r.step(Flush{now + maxCommitDelay}).out, true)
	}
}
