package zab

import (
	"math"
	"testing"
	"time"

	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// leaderFixture is a leader under test, with the effects of its last step.
type leaderFixture struct {
	t   *testing.T
	l   *Leader
	out []Effect
}

// history returns a position with a log of n records of epoch 1, k of them committed.
func history(n, k uint32) Position {
	p := Position{AcceptedEpoch: 1, CurrentEpoch: 1, LogIntact: true, LastZxid: wire.MakeZxid(1, n),
		CommittedZxid: wire.MakeZxid(1, k), EpochEnds: []wire.Zxid{wire.MakeZxid(1, n)}}
	if k == 0 {
		p.CommittedZxid = 0
	}
	if n > k {
		p.UnappliedBatches = []*Batch{records(wire.MakeZxid(1, k+1), int(n-k))}
	}
	return p
}

// records returns a batch of n consecutive records.
func records(first wire.Zxid, n int) *Batch {
	b := &Batch{}
	for i := range n {
		r := schema.Record{Zxid: first + wire.Zxid(i), Op: wire.OpCloseSession}
		b.Records = append(b.Records, r)
		b.Entries = append(b.Entries, schema.Entry{Zxid: r.Zxid, Data: schema.NewPacker().PackRecord(nil, &r)})
	}
	return b
}

func lead(t *testing.T, voters int, p Position) *leaderFixture {
	o := Options{Self: 1, InitTimeout: time.Second, QuorumTimeout: time.Second, SyncTimeout: time.Second, WindowBytes: 1 << 20,
		CacheBytes: 1 << 20, ClusterID: "e"}
	for id := range voters {
		p.Config.Voters = append(p.Config.Voters, wire.ServerID(id+1))
	}
	r := &leaderFixture{t: t, l: NewLeader(o, p)}
	r.step(Start{})
	return r
}

func (r *leaderFixture) step(e Event) *leaderFixture {
	r.out = r.l.Step(e, nil)
	return r
}

func (r *leaderFixture) heard(from wire.ServerID, m peermsg.PeerMessage) *leaderFixture {
	if _, joins := m.(*peermsg.FollowerInfo); joins {
		delete(r.l.joinAttempts, from) // in these tests, a rejoining server reuses its JoinID
	}
	return r.step(Received{From: from, Message: m})
}

// info returns a server's FollowerInfo. The server id doubles as the JoinID.
func info(id wire.ServerID, p Position) *peermsg.FollowerInfo {
	return &peermsg.FollowerInfo{JoinAttemptID: peermsg.JoinAttemptID(id), Voter: true, NeedSnapshot: p.NeedSnapshot,
		AcceptedEpoch: p.AcceptedEpoch, LogPosition: p.LogPosition(),
		CommittedZxid: p.CommittedZxid, LastZxidPerEpoch: p.EpochEnds}
}

// TestLeader_IgnoresEarlierJoinAttempts: a message of an earlier attempt may arrive after the server has rejoined or
// left.
func TestLeader_IgnoresEarlierJoinAttempts(t *testing.T) {
	p := history(5, 0)
	r := lead(t, 3, p).heard(3, info(3, p))
	hears := func(m peermsg.PeerMessage, want peermsg.JoinAttemptID) {
		t.Helper()
		r.step(Received{From: 2, Message: m})
		got := peermsg.JoinAttemptID(0)
		if n := r.l.learners[2]; n != nil {
			got = n.joinAttempt
		}
		if got != want {
			t.Errorf("after %T, server 2 follows in attempt %d, want %d", m, got, want)
		}
	}
	joins := func(n peermsg.JoinAttemptID) peermsg.PeerMessage {
		m := info(2, p)
		m.JoinAttemptID = peermsg.NewJoinAttemptID(2, r.l.o.Self, n<<8)
		return m
	}
	leaves := func(n peermsg.JoinAttemptID) peermsg.PeerMessage {
		return &peermsg.Leave{JoinAttemptID: peermsg.NewJoinAttemptID(2, r.l.o.Self, n<<8)}
	}
	at := func(n peermsg.JoinAttemptID) peermsg.JoinAttemptID {
		return peermsg.NewJoinAttemptID(2, r.l.o.Self, n<<8)
	}
	hears(joins(2), at(2))
	hears(joins(1), at(2))
	hears(leaves(1), at(2))
	hears(joins(3), at(3))
	hears(leaves(3), 0)
	hears(joins(3), 0)
	hears(leaves(5), 0)
	hears(joins(4), 0)
	// This Leave refers to the leader's own earlier attempt to join server 2.
	hears(&peermsg.Leave{JoinAttemptID: peermsg.NewJoinAttemptID(r.l.o.Self, 2, 9<<8)}, 0)
	hears(joins(6), at(6))
	r.step(PeerDisconnected{2})
	hears(joins(1), at(1)) // server 2's clock has been set back
}

// follow makes a server join the leader and go through discovery and synchronization until it serves.
func (r *leaderFixture) follow(id wire.ServerID, p Position) *leaderFixture {
	return r.joins(info(id, p), p)
}

func (r *leaderFixture) joins(m *peermsg.FollowerInfo, p Position) *leaderFixture {
	id := wire.ServerID(m.JoinAttemptID)
	r.heard(id, m)
	r.step(AcceptedEpochStored{r.l.Epoch()})
	r.heard(id, &peermsg.AckEpoch{JoinAttemptID: peermsg.JoinAttemptID(id), Epoch: r.l.discovery.epochToAccept(), NewlyAccepted: true,
		LogPosition: p.LogPosition()})
	r.step(CurrentEpochStored{r.l.Epoch()})
	return r.heard(id, &peermsg.AckNewLeader{JoinAttemptID: peermsg.JoinAttemptID(id), Zxid: r.l.pipeline.proposed, LogIntact: p.LogIntact})
}

// confirm makes a server acknowledge every VerifyLeader that it is sent.
func (r *leaderFixture) confirm(id wire.ServerID) *leaderFixture {
	for len(r.l.readIndex.waiting) > 0 {
		r.step(Flush{})
		r.heard(id, &peermsg.VerifyLeaderAck{JoinAttemptID: peermsg.JoinAttemptID(id), Round: r.l.readIndex.round})
	}
	return r
}

// firstEffect returns the first effect of a type, or nil if there is none.
func firstEffect[E Effect](out []Effect) *E {
	for _, f := range out {
		if f, ok := f.(E); ok {
			return &f
		}
	}
	return nil
}

// told returns the first message of a type to a server.
func told[M peermsg.PeerMessage](out []Effect, to wire.ServerID) (m M, ok bool) {
	for _, f := range out {
		if s, is := f.(Send); is && s.To == to {
			if m, ok := s.Message.(M); ok {
				return m, true
			}
		}
	}
	return m, false
}

func submit(n int) Submit {
	s := Submit{NowMillis: 1}
	for range n {
		s.Requests = append(s.Requests, schema.Record{Op: wire.OpCloseSession})
	}
	return s
}

// TestLeader_StepsDownWhenOutvoted: a leader that is still waiting for learners steps down as soon as a quorum follows
// another server.
func TestLeader_StepsDownWhenOutvoted(t *testing.T) {
	// A disconnect with the leader's own id means that a quorum follows another leader.
	outvoted := PeerDisconnected{Peer: 1}
	if r := lead(t, 3, Position{}).step(outvoted); firstEffect[RoleEnded](r.out) == nil {
		t.Fatalf("the leader kept waiting for learners: %v", r.out)
	}
	if r := lead(t, 3, Position{}).follow(2, Position{}).step(outvoted); len(r.out) != 0 {
		t.Fatalf("the leader stepped down although it has a quorum: %v", r.out)
	}
}

func TestLeader_StandaloneServesAtOnceAndRollsOverTheEpoch(t *testing.T) {
	last := wire.MakeZxid(1, math.MaxUint32-3)
	r := lead(t, 1, Position{CurrentEpoch: 1, LastZxid: last, CommittedZxid: last, LogIntact: true})
	if firstEffect[Serve](r.out) == nil {
		t.Fatalf("the leader is not serving: %v", r.out)
	}
	r.step(submit(1))
	if firstEffect[SetAcceptedEpoch](r.out) == nil {
		t.Fatalf("no rollover started although the zxid counter is nearly exhausted: %v", r.out)
	}
	r.step(submit(9)) // epoch 1 has too few zxids left for these
	if r.l.pipeline.proposed != last+1 {
		t.Fatalf("last proposed zxid = %v, want %v", r.l.pipeline.proposed, last+1)
	}
	r.step(AcceptedEpochStored{2})
	if want := wire.MakeZxid(2, 9); r.l.pipeline.proposed != want || firstEffect[Serve](r.out) == nil {
		t.Fatalf("proposed %v, want %v: %v", r.l.pipeline.proposed, want, r.out)
	}
	r.step(Logged{last + 1}).step(Flush{})
	if r.l.pipeline.pendingBatch != nil || firstEffect[Append](r.out).Batch.Records[0].Op != wire.OpNewEpoch {
		t.Fatalf("the new epoch does not begin with OpNewEpoch: %v", r.out)
	}
}

func TestLeader_ZxidCounterStartsAtOneInEachEpoch(t *testing.T) {
	r := lead(t, 3, history(5, 5)).follow(2, history(5, 5))
	r.step(submit(2)).step(Flush{})
	p, ok := told[*peermsg.Propose](r.out, 2)
	if !ok || p.Entries[0].Zxid != wire.MakeZxid(2, 1) || len(p.Entries) != 2 {
		t.Fatalf("got %v, want a proposal of 2 records from 0x200000001", r.out)
	}
}

func TestLeader_AckEpochCountsOnlyIfNewlyAccepted(t *testing.T) {
	r := lead(t, 3, history(5, 5)).heard(2, info(2, history(5, 5))).step(AcceptedEpochStored{2})
	r.heard(2, &peermsg.AckEpoch{JoinAttemptID: 2, Epoch: 2, CurrentEpoch: 1, LastZxid: wire.MakeZxid(1, 5)})
	if r.l.phase != discovering {
		t.Fatal("the leader counted an epoch acceptance that may have been for another leader")
	}
}

// TestLeader_DoesNotCountLearnerWithLongerLog: a learner with a longer log does not count towards the leader's quorum.
func TestLeader_DoesNotCountLearnerWithLongerLog(t *testing.T) {
	for name, c := range map[string]struct {
		voters int
		others []wire.ServerID
		has    peermsg.LogPosition
		over   bool
	}{
		"is needed":                           {3, []wire.ServerID{2}, peermsg.LogPosition{CurrentEpoch: 1, LastZxid: wire.MakeZxid(1, 6)}, true},
		"is not needed":                       {5, []wire.ServerID{2, 3, 4}, peermsg.LogPosition{CurrentEpoch: 1, LastZxid: wire.MakeZxid(1, 6)}, false},
		"a later epoch, and another log":      {3, []wire.ServerID{2}, peermsg.LogPosition{CurrentEpoch: 2, LastZxid: wire.MakeZxid(1, 4)}, true},
		"a later epoch, in which it is equal": {3, []wire.ServerID{2}, peermsg.LogPosition{CurrentEpoch: 2, LastZxid: wire.MakeZxid(1, 5)}, false},
	} {
		t.Run(name, func(t *testing.T) {
			r := lead(t, c.voters, history(5, 5))
			for _, id := range c.others {
				r.heard(id, info(id, history(5, 5)))
			}
			r.heard(2, &peermsg.AckEpoch{JoinAttemptID: 2, Epoch: 2, NewlyAccepted: true, LogPosition: c.has})
			if over := firstEffect[RoleEnded](r.out) != nil; over != c.over {
				t.Fatalf("role ended = %v, want %v", over, c.over)
			}
		})
	}
}

// TestLeader_StepsDownIfLearnerWithLongerLogIsNeeded: the leader gives up at once if it loses the quorum without that
// learner.
func TestLeader_StepsDownIfLearnerWithLongerLogIsNeeded(t *testing.T) {
	p := history(5, 5)
	r := lead(t, 3, p).heard(2, info(2, p)).heard(3, info(3, p))
	r.heard(2, &peermsg.AckEpoch{JoinAttemptID: 2, Epoch: 2, NewlyAccepted: true,
		CurrentEpoch: 1, LastZxid: wire.MakeZxid(1, 6)})
	r.step(PeerDisconnected{Peer: 3})
	if firstEffect[RoleEnded](r.out) == nil {
		t.Fatalf("the leader did not step down for server 2: %v", r.out)
	}
}

// TestLeader_StepsDownWhenItsDiskHangs: the leader steps down if its disk hangs, and the records that wait for the
// disk have filled the memory.
func TestLeader_StepsDownWhenItsDiskHangs(t *testing.T) {
	p := history(5, 5)
	r := lead(t, 3, p).heard(3, info(3, p)).follow(2, p).follow(3, p)
	for now, z := time.Duration(0), wire.MakeZxid(2, 1); now <= 3*time.Second; now, z = now+500*time.Millisecond, z+1 {
		r.step(submit(1)).step(Flush{Now: now}).acks(r.l.pipeline.lastSealed(), 2, 3)
		if now <= time.Second {
			r.step(Logged{z - 1}) // the disk makes progress, so it is slow but not hung
		}
		if now == 2*time.Second {
			r.withoutMemory()
		}
		r.step(Tick{Now: now})
		if over := firstEffect[RoleEnded](r.out) != nil; over != (now > 2*time.Second) {
			t.Fatalf("after %v: role ended = %v, want that only after 2s", now, over)
		} else if over {
			return
		}
	}
}

// TestLeader_ToleratesItsSlowDisk: the followers commit without the leader's slow disk, and its backlog stays bounded.
func TestLeader_ToleratesItsSlowDisk(t *testing.T) {
	p := history(5, 5)
	r := lead(t, 3, p).heard(3, info(3, p)).follow(2, p).follow(3, p)
	r.l.o.CacheBytes, r.l.o.WindowBytes = 2000, 2000
	own, most := wire.MakeZxid(2, 0), 0
	for range 500 {
		if r.l.pipeline.proposed == r.l.pipeline.committed { // the followers' clients got replies and write again
			r.step(submit(5)).step(Flush{})
		}
		r.heard(2, &peermsg.Ack{JoinAttemptID: 2, Zxid: r.l.pipeline.lastSealed()}).heard(3, &peermsg.Ack{JoinAttemptID: 3, Zxid: r.l.pipeline.lastSealed()})
		own++
		r.step(Logged{own}).step(Flush{})
		most = max(most, r.l.pipeline.window.bytes)
	}
	if most > 6000 {
		t.Errorf("%d bytes wait for the leader's disk, want at most 6000", most)
	}
	for r.l.pipeline.applied < r.l.pipeline.proposed {
		before := r.l.pipeline.applied
		r.step(Logged{r.l.pipeline.lastSealed()}).step(Flush{})
		r.heard(2, &peermsg.Ack{JoinAttemptID: 2, Zxid: r.l.pipeline.lastSealed()}).step(Flush{})
		if r.l.pipeline.applied == before {
			t.Fatalf("applied zxid stays at %v with %v proposed, want it to advance", before, r.l.pipeline.proposed)
		}
	}
}

// TestLeader_StepsDownIfAVoterHasAcceptedALaterEpoch: the leader steps down if a voter has accepted a later epoch.
func TestLeader_StepsDownIfAVoterHasAcceptedALaterEpoch(t *testing.T) {
	p := history(5, 5)
	r := lead(t, 5, p).heard(2, info(2, p)).follow(3, p)
	r.follow(2, p).heard(3, &peermsg.AckNewLeader{JoinAttemptID: 3, Zxid: p.LastZxid, LogIntact: true})
	r.l.o.RolloverCounter = 1
	r.step(submit(1))
	if firstEffect[SetAcceptedEpoch](r.out) == nil {
		t.Fatalf("no rollover to epoch 3 started: %v", r.out)
	}
	p.AcceptedEpoch = 3
	observer := info(9, p)
	observer.Voter = false
	r.heard(9, observer)
	if firstEffect[RoleEnded](r.out) != nil {
		t.Fatalf("the role ended because observer 9 had accepted the rollover epoch: %v", r.out)
	}
	r.heard(4, info(4, p))
	if firstEffect[RoleEnded](r.out) == nil {
		t.Fatalf("the role continued although server 4 may have accepted epoch 3 from another leader: %v", r.out)
	}
}

// TestLeader_StepsDownForLearnerOfLaterEpoch: the leader steps down if any learner has a later current epoch.
func TestLeader_StepsDownForLearnerOfLaterEpoch(t *testing.T) {
	p := history(5, 5)
	r := lead(t, 3, p).follow(3, p)
	r.l.o.RolloverCounter = 1
	r.step(submit(1)) // rolls over to epoch 3
	p.AcceptedEpoch, p.CurrentEpoch = 3, 3
	observer := info(9, p)
	observer.Voter = false
	r.heard(9, observer)
	if firstEffect[RoleEnded](r.out) == nil {
		t.Fatalf("the role continued although observer 9 had entered epoch 3 with another leader: %v", r.out)
	}
}

func TestLeader_IgnoresAckNewLeaderBeforeTheSyncPoint(t *testing.T) {
	r := lead(t, 3, history(5, 3)).heard(2, info(2, history(3, 3))).step(AcceptedEpochStored{2})
	r.heard(2, &peermsg.AckEpoch{JoinAttemptID: 2, Epoch: 2, NewlyAccepted: true}).step(CurrentEpochStored{2})
	r.heard(2, &peermsg.AckNewLeader{JoinAttemptID: 2, Zxid: wire.MakeZxid(1, 3)})
	if r.l.Serving() {
		t.Fatal("the leader is serving before a quorum has its history")
	}
	r.heard(2, &peermsg.AckNewLeader{JoinAttemptID: 2, Zxid: wire.MakeZxid(1, 5)})
	if !r.l.Serving() {
		t.Fatal("the leader is not serving")
	}
}

// TestLeader_KeepsLoggedButUnappliedRecordsAfterSteppingDown: the next role gets the logged records, but not the
// pending batch.
func TestLeader_KeepsLoggedButUnappliedRecordsAfterSteppingDown(t *testing.T) {
	r := lead(t, 3, history(5, 5)).follow(2, history(5, 5)).step(submit(1)).step(Flush{}).step(submit(1))
	if tail := r.l.RetainedState().UnappliedBatches; len(tail) != 1 || tail[0].Last() != wire.MakeZxid(2, 1) {
		t.Fatalf("carried-over batches = %v, want one that ends at 0x200000001", tail)
	}
}
