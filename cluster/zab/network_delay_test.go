package zab

import (
	"testing"
	"time"

	"troupe/wire/peermsg"
)

// TestLeader_BatchWaitsForThePreviousCommitOnlyIfServersAreClose also checks that the leader follows changes of the delay.
func TestLeader_BatchWaitsForThePreviousCommitOnlyIfServersAreClose(t *testing.T) {
	const fsync = 300 * time.Microsecond
	p := history(5, 5)
	r := lead(t, 3, p).heard(3, info(3, p)).follow(2, p).follow(3, p)
	now := time.Second
	proposes := func() bool { return firstEffect[Append](r.step(Flush{Now: now}).out) != nil }
	logAll := func() {
		now += fsync
		r.step(Logged{r.l.pipeline.lastSealed()})
	}
	commitAll := func(roundTrip time.Duration) {
		now += roundTrip
		r.heard(2, &peermsg.Ack{JoinAttemptID: 2, Zxid: r.l.pipeline.lastSealed()}).heard(3, &peermsg.Ack{JoinAttemptID: 3, Zxid: r.l.pipeline.lastSealed()})
		proposes()
	}
	for _, c := range []struct {
		roundTrip time.Duration
		overlaps  bool
	}{{100 * time.Microsecond, false}, {20 * time.Millisecond, true}, {time.Millisecond, true}, {100 * time.Microsecond, false}} {
		for range maxDistanceScore {
			r.step(submit(1))
			proposes()
			logAll()
			proposes()
			commitAll(c.roundTrip)
		}
		r.step(submit(1))
		if !proposes() {
			t.Fatalf("round trip %v: an idle leader does not propose", c.roundTrip)
		}
		r.step(submit(2)) // a single second writer would not wait
		if proposes() {
			t.Errorf("round trip %v: a second batch was proposed while the log was writing the first", c.roundTrip)
		}
		logAll()
		if got := proposes(); got != c.overlaps {
			t.Errorf("round trip %v: a second batch was proposed before the first was committed: %v, want %v", c.roundTrip, got, c.overlaps)
		}
		for range 2 {
			logAll()
			commitAll(c.roundTrip)
		}
	}
}

func TestLeader_SecondWriterWaitsOnlyIfThereIsAThird(t *testing.T) {
	p := history(5, 5)
	r := lead(t, 3, p).follow(2, p).follow(3, p)
	write := func() (isSent bool) { return firstEffect[Append](r.step(submit(1)).step(Flush{}).out) != nil }
	commitAll := func() {
		for range 2 {
			z := r.l.pipeline.lastSealed()
			r.step(Logged{z}).acks(z, 2, 3).step(Flush{})
		}
	}
	for range minPairStreak / 2 {
		write()
		write()
		commitAll()
	}
	if got := [...]bool{write(), write(), write()}; got != [...]bool{true, true, false} {
		t.Errorf("after two writers, sent at once: %v, want the first two writes", got)
	}
	commitAll()
	if got := [...]bool{write(), write()}; got != [...]bool{true, false} {
		t.Errorf("after three writers, sent at once: %v, want only the first write", got)
	}
}

func TestLeader_LargeRecordOverlapsOneBatchInFlight(t *testing.T) {
	p := history(5, 5)
	r := lead(t, 3, p).follow(2, p).follow(3, p)
	for i, c := range []struct {
		bytes  int
		isSent bool
	}{
		{bytes: largeRecordBytes, isSent: true},
		{bytes: largeRecordBytes - 1, isSent: false},
		{bytes: largeRecordBytes, isSent: true},
		{bytes: largeRecordBytes, isSent: false},
	} {
		s := submit(1)
		s.Requests[0].Body = make([]byte, c.bytes)
		if got := firstEffect[Append](r.step(s).step(Flush{}).out) != nil; got != c.isSent {
			t.Errorf("write %d, of %d bytes: sent at once: %v, want %v", i+1, c.bytes, got, c.isSent)
		}
	}
}
