package sessions

import (
	"testing"
	"time"

	"troupe/cluster/zab"
	"troupe/wire/peermsg"
)

func at(seconds float64) time.Time { return time.Unix(1000, int64(seconds*float64(time.Second))) }

func startedLease(timeout time.Duration) *Lease {
	l := NewLease(Unshared{})
	l.Start(timeout, at(0))
	return l
}

func TestLease_DisconnectsAnAnsweredClientBeforeItsTimeout(t *testing.T) {
	l := startedLease(16 * time.Second)
	if !l.AllowSend(at(5)) || !l.AllowSend(at(10)) {
		t.Fatal("a reply within the lease is not allowed")
	}
	if disconnect, until := l.Check(at(14.9)); disconnect || !until.Equal(at(15)) {
		t.Errorf("Check at 14.9 s = %v, %v; want false, until 15 s", disconnect, until)
	}
	if disconnect, _ := l.Check(at(15)); !disconnect {
		t.Error("the client is still connected at 15 s")
	}
}

func TestLease_LeavesASilentClientToTheLeader(t *testing.T) {
	l := startedLease(16 * time.Second)
	l.AllowSend(at(0.4))
	if disconnect, _ := l.Check(at(60)); disconnect {
		t.Error("a client that gets no replies is disconnected")
	}
	if l.AllowSend(at(60)) {
		t.Error("a client is answered whose session may have expired")
	}
}

func TestLease_CountsFromWhenTheTouchWasSent(t *testing.T) {
	l := startedLease(16 * time.Second)
	l.Renew(at(5), at(14))
	l.Renew(at(2), at(14))
	if got := l.Remaining(at(14)); got != 6*time.Second {
		t.Errorf("the lease lasts another %v, want 6s", got)
	}
	l.Renew(at(19), at(21))
	if l.AllowSend(at(21)) {
		t.Error("a late acknowledgement has revived the lease")
	}
}

func TestForwarder_RenewsOnlyTheLeasesTouchedBeforeItsRequest(t *testing.T) {
	f := NewForwarder(9)
	short, long, later := startedLease(2*time.Second), startedLease(40*time.Second), startedLease(2*time.Second)
	if f.AwaitRenewal(&Touch{Lease: long, At: at(1)}) || f.RenewalRequest(at(1)) != nil {
		t.Error("a long lease is renewed at once, want it to wait for other touches")
	}
	if !f.AwaitRenewal(&Touch{Lease: short, At: at(1)}) {
		t.Error("the renewal of a short lease is not urgent")
	}
	q := f.RenewalRequest(at(1))
	if q == nil || !peermsg.IsUrgent(q) || !HasNoPendingWrites(q) {
		t.Fatalf("request = %+v, want one that waits behind no write", q)
	}
	if f.AwaitRenewal(&Touch{At: at(1)}) || f.RenewalRequest(at(1)) != nil {
		t.Error("another renewal is requested although no lease waits for one")
	}
	f.AwaitRenewal(&Touch{Lease: later, At: at(1.1)})
	if a := f.Received(&peermsg.SyncReply{JoinAttemptID: 8, RequestID: q.RequestID}); a != nil {
		t.Errorf("the reply of an earlier leader gives %+v", a)
	}
	f.Received(&peermsg.SyncReply{JoinAttemptID: 9, RequestID: q.RequestID}).(Renewal).Apply(at(1.2))
	if !short.Covers(at(1)) || !long.Covers(at(1)) || later.Covers(at(1.1)) {
		t.Errorf("renewed: %v, %v and %v; want the first two", short.Covers(at(1)), long.Covers(at(1)), later.Covers(at(1.1)))
	}
}

func TestLease_NeverEndsForASessionWithoutOne(t *testing.T) {
	var none *Lease
	none.Start(time.Second, at(0))
	for name, l := range map[string]*Lease{"nil": none, "not begun": NewLease(Unshared{})} {
		l.NoteActivity(at(1))
		l.Renew(at(1), at(2))
		if !l.AllowSend(at(60)) || !l.Covers(at(60)) {
			t.Errorf("%s: a reply needs a renewal", name)
		}
		if disconnect, _ := l.Check(at(60)); disconnect {
			t.Errorf("%s: the client is disconnected", name)
		}
	}
}

func TestLease_BlamesTheClientUnlessItPingedInTime(t *testing.T) {
	for ping, want := range map[float64]bool{0.1: true, 5: false, 13: false, 14.5: true, 20: true} {
		l := startedLease(16 * time.Second)
		l.NoteActivity(at(ping))
		if got := l.ClientWasSilent(); got != want {
			t.Errorf("a ping at %v s: silent = %t, want %t", ping, got, want)
		}
	}
}

// A sync waits for the writes before it, which may take longer than a lease lasts.
func TestLeader_RenewalOnlyConfirmsTheLeadership(t *testing.T) {
	f := NewForwarder(20)
	f.AwaitRenewal(&Touch{Lease: startedLease(2 * time.Second), At: at(1)})
	for q, want := range map[*peermsg.SyncRequest]bool{f.RenewalRequest(at(1)): true, f.Sync("sync"): false} {
		pending := initializedLeader(true, nil).Received(2, q, 0, nil)[0].(VerifyLeader)
		if _, confirms := pending.ZabEvent().(zab.ConfirmLeadership); confirms != want {
			t.Errorf("renewal = %t: the event is %T", want, pending.ZabEvent())
		}
		if id, _ := pending.ResumedSession(); id != 0 {
			t.Errorf("a sync resumes session %v", id)
		}
	}
}

func TestLeader_OnlyASyncCountsItsSender(t *testing.T) {
	f := NewForwarder(20)
	for q, want := range map[peermsg.PeerMessage]zab.Sync{f.Sync("sync"): {From: 2, JoinID: 20}, f.Admit(&Admit{Session: 5}): {}} {
		pending := initializedLeader(true, nil).Received(2, q, 0, nil)[0].(VerifyLeader)
		want.Token = pending.PendingRequest
		if got := pending.ZabEvent(); got != want {
			t.Errorf("%T: event = %+v, want %+v", q, got, want)
		}
	}
}

func TestForwarder_ConfirmsAContactCheckOnlyByALaterRequest(t *testing.T) {
	f := NewForwarder(9)
	f.AwaitRenewal(&Touch{Lease: startedLease(2 * time.Second), At: at(1)})
	earlier := f.RenewalRequest(at(1))
	isConfirmed := false
	f.AwaitContact(&ContactCheck{OnConfirmed: func() { isConfirmed = true }})
	later := f.RenewalRequest(at(1))
	if later == nil || f.RenewalRequest(at(1)) != nil {
		t.Fatal("a check without touches does not cause exactly one request")
	}
	for _, q := range []*peermsg.SyncRequest{earlier, later} {
		f.Received(&peermsg.SyncReply{JoinAttemptID: 9, RequestID: q.RequestID}).(Renewal).Apply(at(2))
		if want := q == later; isConfirmed != want {
			t.Errorf("confirmed = %t, want %t", isConfirmed, want)
		}
	}
}

func TestLease_HasExpiredOnlyAfterItHasBegun(t *testing.T) {
	var none *Lease
	if none.HasExpired(at(60)) || NewLease(Unshared{}).HasExpired(at(60)) {
		t.Error("a lease that has not begun has expired")
	}
	if l := startedLease(16 * time.Second); l.HasExpired(at(14.9)) || !l.HasExpired(at(15)) {
		t.Error("the lease of a session of 16 s does not expire at 15 s")
	}
}
