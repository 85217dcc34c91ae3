package stall

import (
	"testing"
	"time"
)

// clock feeds a Detector with samples at the intervals that it asks for.
type clock struct {
	*Detector
	now  time.Duration
	last Verdict
}

func newClock(standalone bool) *clock {
	return &clock{Detector: NewDetector(Options{Timeout: Timeout(time.Second), MinSessionTimeout: 4 * time.Second, Standalone: standalone})}
}

func (c *clock) run(d time.Duration, s Sample) Verdict {
	for end := c.now + d; c.now <= end; c.now += c.last.NextSample {
		s.Now = c.now
		c.last = c.Step(s)
	}
	return c.last
}

func blocked(duty Duty) Sample {
	return Sample{Busy: []Activity{{Actor: 1, Kind: "part", Duty: duty, Message: 7}}, ProcessIdle: true, OthersAreQuorum: true}
}

func TestDetector_WithdrawsWhatDependsOnAStuckActor(t *testing.T) {
	for _, c := range []struct {
		name                            string
		duty                            Duty
		needed, standalone              bool
		stuck, unavailable, isolate, up bool
	}{
		{name: "role", duty: Replication, stuck: true, unavailable: true, isolate: true},
		{name: "role, needed for the quorum", duty: Replication, needed: true, stuck: true, unavailable: true, isolate: true},
		{name: "tree", duty: Apply, stuck: true, unavailable: true, isolate: true},
		{name: "gateway", duty: Control, stuck: true, unavailable: true, isolate: true},
		{name: "gateway, needed for the quorum", duty: Control, needed: true, stuck: true, unavailable: true},
		{name: "background", duty: Background, stuck: true, up: true},
		{name: "disk", duty: Storage, up: true},
		{name: "standalone", duty: Replication, standalone: true, stuck: true, unavailable: true, up: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := blocked(c.duty)
			s.OthersAreQuorum = !c.needed
			server := newClock(c.standalone)
			v := server.run(3*time.Second, s)
			keepsClients := v.DisconnectUpTo == 0
			if (v.Stuck != "") != c.stuck || v.Unavailable != c.unavailable || v.Isolate != c.isolate || keepsClients != c.up {
				t.Errorf("verdict = %+v, want %+v", v, c)
			}
			if v := server.run(0, Sample{}); v != (Verdict{NextSample: maxStep}) {
				t.Errorf("verdict after the actor has returned = %+v, want none", v)
			}
		})
	}
}

func TestDetector_StaysIsolatedAlthoughItNoLongerSeesAQuorum(t *testing.T) {
	server := newClock(false)
	s := blocked(Control)
	server.run(3*time.Second, s)
	s.OthersAreQuorum = false
	if v := server.run(time.Second, s); !v.Isolate {
		t.Errorf("verdict = %+v, want the links to stay down", v)
	}
}

func TestDetector_DisconnectsShortSessionsBeforeTheyExpireUnderLoad(t *testing.T) {
	s := blocked(Replication)
	s.ProcessIdle = false
	const timeout = 4 * time.Second
	if v := newClock(false).run(timeout*2/3-2*maxStep, s); v.DisconnectUpTo < timeout || v.DisconnectUpTo > 2*timeout || v.Unavailable {
		t.Errorf("verdict = %+v, want only the sessions of about %v disconnected", v, timeout)
	}
}

func TestDetector_ActorThatBlocksInEveryMessageIsStuck(t *testing.T) {
	for _, c := range []struct {
		name           string
		duty           Duty
		audited, stuck bool
	}{
		{name: "role", duty: Replication, stuck: true},
		{name: "role, with a complete audit log", duty: Replication, audited: true, stuck: true},
		{name: "tree", duty: Apply, stuck: true},
		{name: "tree that waits for a complete audit log", duty: Apply, audited: true},
	} {
		server := newClock(false)
		server.o.ApplyWaitsForDisk = c.audited
		for s := blocked(c.duty); server.now < 3*time.Second; s.Busy[0].Message++ {
			server.run(300*time.Millisecond, s)
		}
		if v := server.last; (v.Stuck != "") != c.stuck || v.Isolate != c.stuck {
			t.Errorf("%s: verdict = %+v, want stuck and isolated: %v", c.name, v, c.stuck)
		}
	}
}

func TestDetector_GatewayThatBlocksInEveryMessageIsReported(t *testing.T) {
	for _, blocks := range []bool{true, false} { // in a connection storm, it computes
		server := newClock(false)
		s := Sample{ProcessIdle: blocks}
		for s.AddBusy("gateway", 1, 1); server.now < time.Minute; s.Busy[0].Message++ {
			server.run(300*time.Millisecond, s)
		}
		if v := server.last; v.Unavailable != blocks || v.Isolate {
			t.Errorf("verdict = %+v, want unavailable: %t, and the links kept for the quorum", v, blocks)
		}
	}
}

func TestDetector_ToleratesWorkAndPauses(t *testing.T) {
	wantNone := func(what string, v Verdict) {
		if v.Stuck != "" || v.Isolate || v.DisconnectUpTo >= time.Second {
			t.Errorf("%s: verdict = %+v, want none", what, v)
		}
	}
	computing := blocked(Apply)
	computing.ProcessIdle = false
	server := newClock(false)
	wantNone("a long computation", server.run(7*time.Second, computing))
	if v := server.run(2*time.Second, computing); !v.Isolate {
		t.Errorf("an endless loop: verdict = %+v, want isolation", v)
	}

	for _, duty := range []Duty{Replication, Apply} {
		server = newClock(false)
		working := blocked(duty)
		working.ProcessIdle = false
		for ; server.now < time.Minute; working.Busy[0].Message++ {
			wantNone("an actor that is never idle", server.run(300*time.Millisecond, working))
		}

		server = newClock(false)
		for s := blocked(duty); server.now < time.Minute; s.Busy[0].Message++ {
			wantNone("a slow actor that empties its mailbox", server.run(300*time.Millisecond, s))
			server.run(0, Sample{})
		}
	}

	server = newClock(false)
	server.run(0, blocked(Replication))
	server.now += time.Hour
	wantNone("a paused process", server.run(0, blocked(Replication)))
}

func TestDetector_MeasuresAWaitBeforeItIsAStall(t *testing.T) {
	for duty, want := range map[Duty]Verdict{Storage: {StorageWait: time.Second}, Control: {DisconnectUpTo: 2 * time.Second}, Apply: {}} {
		want.NextSample = busyInterval
		if got := newClock(false).run(time.Second, blocked(duty)); got != want {
			t.Errorf("duty %d: verdict after 1 s = %+v, want %+v", duty, got, want)
		}
	}
}

func TestDetector_NamesTheInnermostActorAndActsOnTheWorst(t *testing.T) {
	s := Sample{ProcessIdle: true}
	s.AddBusy("leader", 1, 1)
	s.AddBusy("session", 2, 1)
	if v := newClock(false).run(3*time.Second, s); v.Stuck != "session" || v.StuckFor != 3*time.Second || !v.Isolate {
		t.Errorf("verdict = %+v, want the session stuck for 3 s, and isolation", v)
	}
}

func TestDetector_SlowMessagesAmongFastOnesDoNotAddUp(t *testing.T) {
	server := newClock(false)
	for s := blocked(Replication); server.now < time.Minute; {
		for _, takes := range []time.Duration{300 * time.Millisecond, 0} {
			s.Busy[0].Message++
			if v := server.run(takes, s); v.Stuck != "" {
				t.Fatalf("verdict at %v = %+v, want none", server.now, v)
			}
		}
	}
}

func TestDetector_DoubtsTheRoleOfASaturatedServerBeforeItIsStuck(t *testing.T) {
	for duty, want := range map[Duty]bool{Control: true, Replication: true, Apply: false, Storage: false, Background: false} {
		s := blocked(duty)
		s.ProcessIdle = false
		server := newClock(false)
		if v := server.run(time.Second, s); v.RoleMayBeStale {
			t.Errorf("duty %d: the role is in doubt after 1 s", duty)
		}
		s.Busy = append(s.Busy, Activity{Actor: 2, Kind: "younger", Duty: Control})
		if v := server.run(time.Second, s); v.RoleMayBeStale != want || v.Stuck != "" {
			t.Errorf("duty %d: got %+v after 2 s, want nothing stuck, and the role in doubt: %t", duty, v, want)
		}
	}
}
