package zab

import (
	"testing"
	"time"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// newTestFollower returns a follower under test, with server 1 as its leader and JoinID 9.
func newTestFollower(p Position, voter bool) (*Follower, func(Event) []Effect) {
	f := NewFollower(FollowerOptions{Self: 2, Leader: 1, Voter: voter, JoinID: 9, InitTimeout: time.Second}, p, nil)
	step := func(e Event) []Effect { return f.Step(e, nil) }
	step(Start{})
	return f, step
}

// fromLeader is a message from server 1.
func fromLeader(m peermsg.PeerMessage) Received { return Received{From: 1, Message: m} }

func TestFollower_AcceptsOnlyNewerEpochs(t *testing.T) {
	for name, c := range map[string]struct {
		epoch          wire.Epoch
		promise, fresh bool
		leave          bool
	}{"lower": {1, false, false, true}, "the same": {2, false, false, false}, "higher": {3, true, true, false}} {
		t.Run(name, func(t *testing.T) {
			_, step := newTestFollower(Position{AcceptedEpoch: 2, CurrentEpoch: 1, LastZxid: wire.MakeZxid(1, 5)}, true)
			out := step(fromLeader(&peermsg.NewEpoch{JoinAttemptID: 9, Epoch: c.epoch}))
			if p := firstEffect[SetAcceptedEpoch](out); (p != nil) != c.promise || (firstEffect[RoleEnded](out) != nil) != c.leave {
				t.Fatalf("effects = %v, want epoch accepted = %v and role ended = %v", out, c.promise, c.leave)
			}
			if c.promise {
				if _, early := told[*peermsg.AckEpoch](out, 1); early {
					t.Fatal("the epoch was acknowledged before it was durable")
				}
				out = step(AcceptedEpochStored{c.epoch})
			}
			if ack, ok := told[*peermsg.AckEpoch](out, 1); ok == c.leave || ok && ack.NewlyAccepted != c.fresh {
				t.Fatalf("effects = %v, want AckEpoch sent = %v, newly accepted = %v", out, !c.leave, c.fresh)
			}
		})
	}
}

// TestFollower_ResendsFollowerInfoUntilTheLeaderAnswers: the first FollowerInfo may arrive while the leader is between
// two roles.
func TestFollower_ResendsFollowerInfoUntilTheLeaderAnswers(t *testing.T) {
	_, step := newTestFollower(history(5, 5), true)
	if _, again := told[*peermsg.FollowerInfo](step(Tick{Now: joinRetryInterval}), 1); !again {
		t.Error("FollowerInfo was not resent")
	}
	step(fromLeader(&peermsg.NewEpoch{JoinAttemptID: 9, Epoch: 2}))
	if _, again := told[*peermsg.FollowerInfo](step(Tick{Now: 3 * joinRetryInterval}), 1); again {
		t.Error("FollowerInfo was resent although the leader had answered")
	}
}

func TestFollower_RefusesEpochBelowItsLog(t *testing.T) {
	_, step := newTestFollower(Position{AcceptedEpoch: 1, CurrentEpoch: 1, LastZxid: wire.MakeZxid(3, 0)}, true)
	if out := step(fromLeader(&peermsg.NewEpoch{JoinAttemptID: 9, Epoch: 2})); firstEffect[RoleEnded](out) == nil {
		t.Fatalf("effects = %v, want the role to end", out)
	}
}

func TestFollower_NewLeader_AcknowledgesWhatIsOnDisk(t *testing.T) {
	_, step := newTestFollower(history(5, 5), true)
	step(fromLeader(&peermsg.NewEpoch{JoinAttemptID: 9, Epoch: 2}))
	step(AcceptedEpochStored{2})
	step(fromLeader(&peermsg.Propose{JoinAttemptID: 9, Entries: records(wire.MakeZxid(1, 6), 2).Entries}))
	step(fromLeader(&peermsg.NewLeader{JoinAttemptID: 9, Epoch: 2}))
	// A proposal after NewLeader, which AckNewLeader must not cover.
	step(fromLeader(&peermsg.Propose{JoinAttemptID: 9, Entries: records(wire.MakeZxid(2, 1), 1).Entries}))
	if ack, ok := told[*peermsg.AckNewLeader](step(CurrentEpochStored{2}), 1); !ok || ack.Zxid != wire.MakeZxid(1, 7) {
		t.Fatalf("got ack %v, want AckNewLeader for 0x100000007", ack)
	}
}

func TestFollower_TruncatesOnlyUncommittedRecords(t *testing.T) {
	f, step := newTestFollower(history(9, 5), true)
	if out := step(fromLeader(&peermsg.Truncate{JoinAttemptID: 9, After: wire.MakeZxid(1, 7)})); firstEffect[TruncateLog](out) == nil {
		t.Fatalf("effects = %v, want TruncateLog", out)
	}
	if tail := f.RetainedState().UnappliedBatches; len(tail) != 1 || tail[0].Last() != wire.MakeZxid(1, 7) {
		t.Fatalf("unapplied batches = %v, want one that ends at 0x100000007", tail)
	}
	if out := step(fromLeader(&peermsg.Truncate{JoinAttemptID: 9, After: wire.MakeZxid(1, 4)})); firstEffect[RoleEnded](out) == nil ||
		!firstEffect[RoleEnded](out).NeedSnapshot {
		t.Fatalf("effects = %v, want the role to end with NeedSnapshot when an applied record is truncated", out)
	}
}

func TestFollower_RefusesProposalsOutOfOrder(t *testing.T) {
	for name, c := range map[string]struct {
		first wire.Zxid
		ok    bool
	}{"the next": {wire.MakeZxid(1, 6), true}, "a gap": {wire.MakeZxid(1, 7), false}, "again": {wire.MakeZxid(1, 5), false},
		"the first of an epoch": {wire.MakeZxid(4, 1), true}, "a step's": {wire.MakeZxid(2, 0), true}, "the second of an epoch": {wire.MakeZxid(2, 2), false}} {
		t.Run(name, func(t *testing.T) {
			_, step := newTestFollower(history(5, 5), true)
			out := step(fromLeader(&peermsg.Propose{JoinAttemptID: 9, Entries: records(c.first, 1).Entries}))
			if (firstEffect[Append](out) != nil) != c.ok || (firstEffect[RoleEnded](out) != nil) == c.ok {
				t.Fatalf("effects = %v, want appended = %v, and the role to end otherwise", out, c.ok)
			}
		})
	}
}

func TestFollower_Commit_WaitsForTheDisk(t *testing.T) {
	_, step := newTestFollower(history(5, 5), true)
	z := wire.MakeZxid(1, 7)
	step(fromLeader(&peermsg.Propose{JoinAttemptID: 9, Entries: records(wire.MakeZxid(1, 6), 2).Entries}))
	if out := step(fromLeader(&peermsg.Commit{JoinAttemptID: 9, Zxid: z})); firstEffect[Commit](out) != nil {
		t.Fatalf("effects = %v, want no Commit before the record is durable", out)
	}
	out := step(Logged{z - 1})
	if c := firstEffect[Commit](out); c == nil || len(c.Records) != 1 {
		t.Fatalf("effects = %v, want a Commit of one record", out)
	}
	if ack, ok := told[*peermsg.Ack](out, 1); !ok || ack.Zxid != z-1 {
		t.Fatalf("effects = %v, want an Ack of %v", out, z-1)
	}
}

func TestFollower_Observer_DoesNotAck(t *testing.T) {
	_, step := newTestFollower(history(5, 5), false)
	z := wire.MakeZxid(1, 6)
	step(fromLeader(&peermsg.Propose{JoinAttemptID: 9, Committed: z, Entries: records(z, 1).Entries}))
	out := step(Logged{z})
	if _, acks := told[*peermsg.Ack](out, 1); acks {
		t.Fatal("the observer sent an Ack")
	}
	if _, ok := told[*peermsg.ObserverAck](out, 1); !ok || firstEffect[Commit](out) == nil {
		t.Fatalf("effects = %v, want an ObserverAck and a Commit", out)
	}
}

func TestFollower_AcceptsRolloverEpochOnce(t *testing.T) {
	_, step := newTestFollower(history(5, 5), true)
	step(fromLeader(&peermsg.NewEpoch{JoinAttemptID: 9, Epoch: 2}))
	step(AcceptedEpochStored{2})
	step(fromLeader(&peermsg.NewLeader{JoinAttemptID: 9, Epoch: 2}))
	step(CurrentEpochStored{2})
	if out := step(fromLeader(&peermsg.UpToDate{JoinAttemptID: 9})); firstEffect[Serve](out) == nil || firstEffect[Serve](out).Epoch != 2 {
		t.Fatalf("effects = %v, want Serve in epoch 2", out)
	}
	if out := step(fromLeader(&peermsg.EpochRollover{JoinAttemptID: 9, Epoch: 3})); firstEffect[SetAcceptedEpoch](out) == nil {
		t.Fatalf("effects = %v, want the rollover epoch to be accepted", out)
	}
	if ack, ok := told[*peermsg.AckEpochRollover](step(AcceptedEpochStored{3}), 1); !ok || !ack.OK {
		t.Fatal("the rollover epoch was not accepted")
	}
	if ack, ok := told[*peermsg.AckEpochRollover](step(fromLeader(&peermsg.EpochRollover{JoinAttemptID: 9, Epoch: 3})), 1); !ok || ack.OK {
		t.Fatal("the rollover epoch was accepted twice")
	}
}

// TestFollower_MarksLogIntactWhenUpToDate: on joining its first quorum, a follower reports its log as intact once that
// flag is durable.
func TestFollower_MarksLogIntactWhenUpToDate(t *testing.T) {
	_, step := newTestFollower(Position{}, true)
	step(fromLeader(&peermsg.NewEpoch{JoinAttemptID: 9, Epoch: 1}))
	step(AcceptedEpochStored{1})
	step(fromLeader(&peermsg.NewLeader{JoinAttemptID: 9, Epoch: 1}))
	if m, ok := told[*peermsg.AckNewLeader](step(CurrentEpochStored{1}), 1); !ok || m.LogIntact {
		t.Fatalf("AckNewLeader before UpToDate = %+v, want LogIntact to be false", m)
	}
	if e := firstEffect[SetCurrentEpoch](step(fromLeader(&peermsg.UpToDate{JoinAttemptID: 9}))); e == nil || !e.LogIntact {
		t.Fatalf("effect after UpToDate = %v, want the log to be marked intact", e)
	}
	if m, ok := told[*peermsg.AckNewLeader](step(CurrentEpochStored{1}), 1); !ok || !m.LogIntact {
		t.Fatalf("acknowledgement = %+v, want it to report an intact log", m)
	}
}

func TestFollower_IgnoresMessagesFromOtherServersOrJoinAttempts(t *testing.T) {
	_, step := newTestFollower(history(5, 5), true)
	if out := step(fromLeader(&peermsg.Leave{JoinAttemptID: 8})); len(out) != 0 {
		t.Fatalf("a message for another join attempt was handled: %v", out)
	}
	if out := step(Received{From: 3, Message: &peermsg.Leave{JoinAttemptID: 9}}); len(out) != 0 {
		t.Fatalf("a message from a server other than the leader was handled: %v", out)
	}
	if out := step(Tick{2 * time.Second}); firstEffect[RoleEnded](out) == nil {
		t.Fatalf("ignored messages postponed the timeout: %v", out)
	}
}

func TestFollower_RejectsServersThatTryToFollowIt(t *testing.T) {
	f := NewFollower(FollowerOptions{Self: 2, Leader: 1, JoinID: 9}, Position{}, nil)
	for _, from := range []wire.ServerID{1, 3} {
		out := f.Step(Received{From: from, Message: &peermsg.FollowerInfo{JoinAttemptID: 7}}, nil)
		if no, told := told[*peermsg.Leave](out, from); !told || no.JoinAttemptID != 7 {
			t.Errorf("want a Leave with join id 7 for server %d, got %+v", from, out)
		}
	}
}

// A promoted observer keeps its role, so only the leader knows whether it votes.
func TestFollower_ThatJoinedAsAnObserverCanAskForTheLeadership(t *testing.T) {
	f, step := newTestFollower(history(5, 5), false)
	f.serving = true
	if m, sent := told[*peermsg.TransferLeadership](step(RequestLeadership{}), 1); !sent || m.Server != 2 {
		t.Errorf("the leader gets %+v, want a request for a transfer to server 2", m)
	}
}
