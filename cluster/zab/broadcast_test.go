package zab

import (
	"math"
	"testing"

	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// TestLeader_Sync_WaitsForEarlierRequests: a sync waits even behind stalled requests. A leader that is stepping down
// leaves both to the next leader.
func TestLeader_Sync_WaitsForEarlierRequests(t *testing.T) {
	last := wire.MakeZxid(1, math.MaxUint32-3)
	r := lead(t, 1, Position{CurrentEpoch: 1, LastZxid: last, CommittedZxid: last, LogIntact: true})
	if p := firstEffect[SyncPoint](r.step(Sync{}).out); p == nil || p.Zxid != last {
		t.Fatalf("the sync was not answered at once: %v", r.out)
	}
	r.step(submit(1)).step(submit(9))
	r.step(Sync{})
	if firstEffect[SyncPoint](r.out) != nil {
		t.Fatalf("the sync was answered before the stalled requests had their zxids: %v", r.out)
	}
	if p := firstEffect[SyncPoint](r.step(AcceptedEpochStored{2}).out); p == nil || p.Zxid != wire.MakeZxid(2, 9) {
		t.Fatalf("effects = %v, want a sync point at 0x200000009", r.out)
	}
	r.step(Shutdown{}).step(submit(1))
	r.step(Sync{})
	if firstEffect[SyncPoint](r.out) != nil {
		t.Errorf("the sync was answered although an earlier request was not proposed: %v", r.out)
	}
}

// TestLeader_KeepsRequestOrderDuringEpochRollover: during an epoch rollover, a request must not take the epoch's last
// zxids ahead of queued requests.
func TestLeader_KeepsRequestOrderDuringEpochRollover(t *testing.T) {
	last := wire.MakeZxid(1, math.MaxUint32-4)
	r := lead(t, 1, Position{CurrentEpoch: 1, LastZxid: last, CommittedZxid: last, LogIntact: true})
	r.step(submit(1)).step(submit(9)).step(submit(1))
	if r.l.pipeline.proposed != last+1 {
		t.Fatalf("%v is proposed before the nine requests that came earlier", r.l.pipeline.proposed)
	}
	r.step(AcceptedEpochStored{2})
	if r.l.pipeline.proposed != wire.MakeZxid(2, 10) {
		t.Errorf("proposed up to %v in the next epoch, want 0x20000000a", r.l.pipeline.proposed)
	}
}

func TestLeader_Ack_CommitsWithoutItsOwnDisk(t *testing.T) {
	p := history(5, 5)
	r := lead(t, 3, p).heard(3, info(3, p)).follow(2, p)
	r.follow(3, p).step(submit(1)).step(Flush{})
	z := wire.MakeZxid(2, 1)
	r.heard(2, &peermsg.Ack{JoinAttemptID: 2, Zxid: z}).heard(3, &peermsg.Ack{JoinAttemptID: 3, Zxid: z})
	if firstEffect[Commit](r.out) == nil || r.l.LastCommitted() != z {
		t.Fatalf("committed %v with effects %v, want %v committed and applied", r.l.LastCommitted(), r.out, z)
	}
	r.step(Flush{})
	if func() bool { c, ok := told[*peermsg.Commit](r.out, 2); return !ok || c.Zxid != z }() {
		t.Fatalf("the follower was sent no Commit: %v", r.out)
	}
	r.step(Logged{z})
	if firstEffect[Commit](r.out) != nil {
		t.Fatalf("the record was committed twice: %v", r.out)
	}
}

// TestLeader_SendsCommitEarlyIfOnlyThatFollowersAckIsMissing: a learner is told that a record is committed once only
// its own copy is missing from a quorum, and not earlier.
func TestLeader_SendsCommitEarlyIfOnlyThatFollowersAckIsMissing(t *testing.T) {
	p, z := history(5, 5), wire.MakeZxid(2, 1)
	for _, voters := range []int{3, 5} {
		r := lead(t, voters, p)
		for round := range 3 {
			for id := wire.ServerID(2); id <= wire.ServerID(voters); id++ {
				r.heard(id, []peermsg.PeerMessage{info(id, p),
					&peermsg.AckEpoch{JoinAttemptID: peermsg.JoinAttemptID(id), Epoch: 2, NewlyAccepted: true, LogPosition: p.LogPosition()},
					&peermsg.AckNewLeader{JoinAttemptID: peermsg.JoinAttemptID(id), Zxid: p.LastZxid, LogIntact: true}}[round])
			}
			r.step([]Event{AcceptedEpochStored{2}, CurrentEpochStored{2}, Flush{}}[round])
		}
		r.step(submit(1)).step(Flush{})
		knows := func(id wire.ServerID) bool {
			m, ok := told[*peermsg.Commit](r.step(Flush{}).out, id)
			return ok && m.Zxid == z
		}
		r.step(Logged{z})
		if knows(2) != (voters == 3) {
			t.Fatalf("%d voters, record logged only by the leader: %v; want an early Commit only with 3 voters", voters, r.out)
		}
		if voters == 5 {
			r.heard(3, &peermsg.Ack{JoinAttemptID: 3, Zxid: z}).step(Flush{})
			if _, ok := told[*peermsg.Commit](r.out, 2); !ok {
				t.Fatalf("two of five have the record, but a third server got no early Commit: %v", r.out)
			}
			if _, ok := told[*peermsg.Commit](r.out, 3); ok {
				t.Fatalf("two of five have the record, and one of the two got a Commit: %v", r.out)
			}
		}
		if r.l.LastCommitted() >= z {
			t.Fatal("the leader committed the record without a quorum")
		}
	}
}

// TestLeader_BatchesRequestsWhileTheLogIsBusy: a lone request is proposed at once. Later ones go together in the next batch,
// once the leader's log or a quorum has the first.
func TestLeader_BatchesRequestsWhileTheLogIsBusy(t *testing.T) {
	p := history(5, 5)
	r := lead(t, 3, p).follow(2, p).follow(3, p)
	proposed := func() int {
		r.step(Flush{})
		if m, ok := told[*peermsg.Propose](r.out, 2); ok {
			return len(m.Entries)
		}
		return 0
	}
	r.step(submit(1))
	if proposed() != 1 {
		t.Fatal("a request at an idle leader was not proposed at once")
	}
	for range 3 {
		r.step(submit(2))
		if proposed() != 0 {
			t.Fatal("a batch did not wait for the log")
		}
	}
	r.step(Logged{wire.MakeZxid(2, 1)})
	if n := proposed(); n != 6 {
		t.Fatalf("%d records were proposed once the log was free, want 6", n)
	}
	r.step(submit(2)).acks(wire.MakeZxid(2, 7), 2, 3)
	if n := proposed(); n != 2 {
		t.Fatalf("%d records were proposed after a commit without the leader's log, want 2", n)
	}
	r.step(submit(1)).step(Shutdown{})
	z := r.l.LastProposed()
	r.step(Logged{z}).heard(2, &peermsg.Ack{JoinAttemptID: 2, Zxid: z - 1})
	r.step(Flush{})
	if firstEffect[Append](r.out) == nil {
		t.Fatal("the pending batch was not proposed before the leader shut down")
	}
	r.acks(z, 2, 3).step(Flush{})
	if firstEffect[RoleEnded](r.out) == nil {
		t.Fatalf("the role did not end: %v", r.out)
	}
}

func TestLeader_SyncAsksARejoinedLearnerToConfirmLeadership(t *testing.T) {
	p := history(5, 5)
	r := lead(t, 3, p).follow(2, p).step(Sync{Token: "ticket"})
	if firstEffect[SyncPoint](r.out) != nil {
		t.Fatal("the sync was answered without a VerifyLeader round")
	}
	p.AcceptedEpoch, p.CurrentEpoch = 2, 2
	r.heard(2, info(2, p)).heard(2, &peermsg.AckEpoch{JoinAttemptID: 2, Epoch: 2}).
		heard(2, &peermsg.AckNewLeader{JoinAttemptID: 2, Zxid: r.l.pipeline.proposed})
	c, ok := told[*peermsg.VerifyLeader](r.out, 2)
	if !ok {
		t.Fatalf("no new VerifyLeader was sent: %v", r.out)
	}
	r.heard(2, &peermsg.VerifyLeaderAck{JoinAttemptID: 2, Round: c.Round})
	if firstEffect[SyncPoint](r.out) == nil {
		t.Fatalf("the sync was not answered after a quorum confirmed the leader: %v", r.out)
	}
}

func TestLeader_ShutdownCompletesOnceProposalsAreCommitted(t *testing.T) {
	p := history(5, 5)
	r := lead(t, 3, p).heard(3, info(3, p)).follow(2, p)
	r.follow(3, p).step(submit(1)).step(Shutdown{}).heard(2, info(2, p)) // server 3 rejoins
	r.step(Flush{})
	z := wire.MakeZxid(2, 1)
	r.step(Logged{z}).heard(3, &peermsg.Ack{JoinAttemptID: 3, Zxid: z}).step(Flush{})
	if firstEffect[RoleEnded](r.out) == nil {
		t.Fatalf("the role did not end after all proposals were committed: %v", r.out)
	}
	if _, ok := told[*peermsg.Leave](r.out, 3); !ok {
		t.Fatalf("server 3 was sent no Leave: %v", r.out)
	}
}

func TestLeader_DigestMismatchIsDecidedByAQuorum(t *testing.T) {
	p := history(5, 5)
	for name, c := range map[string]struct {
		second, third uint64
		over, halt    bool
		expelled      wire.ServerID
	}{"all equal": {7, 7, false, false, 0}, "one differs": {7, 8, false, false, 3}, "the leader differs": {8, 8, true, false, 0},
		"all differ": {8, 9, true, true, 0}} {
		t.Run(name, func(t *testing.T) {
			r := lead(t, 3, p).heard(3, info(3, p)).follow(2, p)
			r.follow(3, p).step(OwnDigest{p.LastZxid, 7})
			out := append([]Effect(nil), r.heard(2, &peermsg.Digest{JoinAttemptID: 2, Zxid: p.LastZxid, Value: c.second}).out...)
			out = append(out, r.heard(3, &peermsg.Digest{JoinAttemptID: 3, Zxid: p.LastZxid, Value: c.third}).out...)
			over := firstEffect[RoleEnded](out)
			if (over != nil) != c.over || over != nil && (over.Halt != c.halt || over.NeedSnapshot == c.halt) {
				t.Fatalf("RoleEnded = %+v, want ended = %t, halt = %t", over, c.over, c.halt)
			}
			if _, ok := told[*peermsg.DigestMismatch](out, c.expelled); c.expelled != 0 && !ok {
				t.Fatalf("effects = %v, want a DigestMismatch for server %v", out, c.expelled)
			}
		})
	}
}

func TestLeader_ChangedRecordFlagsApplyToLaterProposals(t *testing.T) {
	r := lead(t, 3, history(5, 5)).follow(2, history(5, 5))
	r.step(submit(1)).step(SetRecordFlags{Flags: schema.FlagSkipACL}).step(submit(1)).step(Flush{})
	if got := firstEffect[Append](r.out).Batch.Records; got[0].Flags != 0 || got[1].Flags != schema.FlagSkipACL {
		t.Errorf("flags = %v and %v, want 0 and %v", got[0].Flags, got[1].Flags, schema.FlagSkipACL)
	}
}

func TestLeader_StandaloneRefusesOnlyTheReconfigOfABatch(t *testing.T) {
	r := lead(t, 1, history(5, 5))
	r.l.o.Standalone = true
	r.step(Submit{Requests: []schema.Record{{Op: wire.OpReconfig}, {Op: wire.OpCloseSession}}, NowMillis: 77}).step(Flush{})
	got := firstEffect[Append](r.out).Batch.Records
	wantEqual(t, "operations", []wire.OpCode{got[0].Op, got[1].Op}, []wire.OpCode{wire.OpError, wire.OpCloseSession})
	wantEqual(t, "error", got[0].Body, schema.FailedWrite{Codes: []wire.ErrorCode{wire.Unimplemented}}.Bytes())
	wantEqual(t, "time", got[1].Time, 77)
}
