package sessions

import (
	"slices"
	"testing"
	"time"

	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// moveFixture is leader 1 and its serving learners, whose join attempts are their ids.
type moveFixture struct {
	Learners
	*testing.T
	leader   *Leader
	servers  map[wire.ServerID]*Forwarder
	silent   map[wire.ServerID]bool // these echo nothing
	attached []Attach
	notified []wire.ServerID // the servers whose trees were told that the session has moved
	session  wire.SessionID
}

func (f *moveFixture) IsServing(id wire.ServerID, _ peermsg.JoinAttemptID) bool {
	return f.servers[id] != nil
}

func (f *moveFixture) Each(do func(wire.ServerID, peermsg.JoinAttemptID)) {
	for id := range f.servers {
		if id != 1 {
			do(id, peermsg.JoinAttemptID(id))
		}
	}
}

// newMoveFixture returns an ensemble with a session on server 2. Server 4 runs an earlier release.
func newMoveFixture(t *testing.T) *moveFixture {
	f := &moveFixture{T: t, servers: map[wire.ServerID]*Forwarder{1: NewForwarder(0)}, silent: map[wire.ServerID]bool{1: true, 4: true}}
	f.leader = NewLeader(1, f)
	f.leader.Initialize(SessionList{Epoch: 1, TickInterval: time.Second}, 0, nil)
	for id := wire.ServerID(2); id <= 4; id++ {
		f.servers[id] = NewForwarder(peermsg.JoinAttemptID(id))
		f.perform(f.leader.OnLearnerJoined(zab.LearnerJoined{Peer: id, JoinID: peermsg.JoinAttemptID(id)}, 0, nil))
	}
	f.connect(2)
	f.session = f.attached[0].Session
	f.attached = nil
	return f
}

func (f *moveFixture) connect(at wire.ServerID) {
	f.perform(f.leader.Received(at, f.servers[at].Admit(&Admit{Session: f.session, TimeoutMillis: 8000}), 0, nil))
}

func (f *moveFixture) perform(effects []Effect) {
	for _, e := range effects {
		switch e := e.(type) {
		case VerifyLeader:
			f.perform(f.leader.OnLeaderVerified(e.PendingRequest, 0, 0, nil))
		case Send:
			switch a := f.servers[e.To].Received(e.Message).(type) {
			case Attach:
				f.attached = append(f.attached, a)
			case SessionMoved:
				f.notified = append(f.notified, e.To)
			}
			if notice, ok := e.Message.(*peermsg.SessionMovedNotice); ok && !f.silent[e.To] {
				f.perform(f.leader.Received(e.To, f.servers[e.To].Echo(notice), 0, nil))
			}
		}
	}
}

// expect checks the replies since its last call, by whether each needs no claim.
func (f *moveFixture) expect(areSole ...bool) {
	f.Helper()
	if len(f.attached) != len(areSole) {
		f.Fatalf("got the replies %+v, want %d", f.attached, len(areSole))
	}
	for i, a := range f.attached {
		if a.IsSole != areSole[i] {
			f.Errorf("reply %d: IsSole = %t, want %t", i, a.IsSole, areSole[i])
		}
	}
	f.attached = nil
}

func TestMove_NeedsNoClaimInAHealthyEnsemble(t *testing.T) {
	f := newMoveFixture(t)
	for _, to := range []wire.ServerID{2, 3, 1, 1, 2, 4} {
		f.connect(to)
		f.expect(true)
	}
	f.connect(2) // an earlier release confirms nothing, and is not waited for
	f.expect(false)
}

func TestMove_DoesNotTellTheNewServerThatTheSessionHasLeftIt(t *testing.T) {
	f := newMoveFixture(t)
	f.connect(2)
	f.expect(true)
	slices.Sort(f.notified)
	if want := []wire.ServerID{1, 3, 4}; !slices.Equal(f.notified, want) {
		t.Errorf("the notified servers are %v, want %v", f.notified, want)
	}
}

func TestMove_NeedsAClaimUntilOneWasProposed(t *testing.T) {
	f := newMoveFixture(t)
	delete(f.servers, 2)
	f.connect(3)
	f.expect(false)
	f.connect(3)
	claim := schema.NewSessionClaim(f.session, f.attached[0].Generation)
	f.expect(false)
	f.leader.Received(3, &peermsg.SubmitRequest{JoinAttemptID: 3, Requests: []schema.Record{claim}}, 0, nil)
	f.connect(1)
	f.expect(true)
}

func TestMove_WaitsForAnEchoOnlyWhileOneMayCome(t *testing.T) {
	for name, end := range map[string]func(*moveFixture){
		"the time is up": func(f *moveFixture) {
			f.perform(f.leader.ReleaseOverdueResumptions(250 * time.Millisecond))
			f.expect(false)
		},
		"the server has left": func(f *moveFixture) {
			delete(f.servers, 2)
			f.perform(f.leader.ReleaseOverdueResumptions(0))
			f.expect(false)
		},
		"the client moves on": func(f *moveFixture) {
			f.connect(1)
			f.expect(false, false)
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := newMoveFixture(t)
			f.silent[2] = true
			f.connect(3)
			f.perform(f.leader.ReleaseOverdueResumptions(250*time.Millisecond - 1))
			f.expect()
			end(f)
		})
	}
}

func TestMove_TakesOnlyItsOwnEchoForAProof(t *testing.T) {
	f := newMoveFixture(t)
	f.silent[2] = true
	f.connect(3)
	generation := f.leader.held[0].reply.Generation
	echo := func(from wire.ServerID, session wire.SessionID, g schema.SessionGeneration) {
		notice := &peermsg.SessionMovedNotice{JoinAttemptID: peermsg.JoinAttemptID(from), Session: session, Generation: g}
		f.perform(f.leader.Received(from, notice, 0, nil))
	}
	echo(3, f.session, generation)
	echo(2, f.session+1, generation)
	echo(2, f.session, generation-1)
	f.expect()
	echo(2, f.session, generation)
	f.expect(true)
}

func TestMaxHold_GrowsWithThePeerTimeoutWithinTheSessionTimeout(t *testing.T) {
	for _, c := range []struct {
		peerTimeout   time.Duration
		sessionMillis int32
		want          time.Duration
	}{
		{peerTimeout: 100 * time.Millisecond, sessionMillis: 40_000, want: 250 * time.Millisecond},
		{peerTimeout: 10 * time.Second, sessionMillis: 40_000, want: 2500 * time.Millisecond},
		{peerTimeout: 10 * time.Second, sessionMillis: 4000, want: 500 * time.Millisecond},
	} {
		if got := (&Leader{PeerTimeout: c.peerTimeout}).maxHold(c.sessionMillis); got != c.want {
			t.Errorf("%+v: the hold is %v", c, got)
		}
	}
}
