package zab

import (
	"testing"

	"troupe/actors/actortest/require"
	"troupe/cluster/quorum"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

func TestFollower_AcknowledgesOnlyTheEpochThatIsDurable(t *testing.T) {
	_, step := newTestFollower(history(5, 5), true)
	step(fromLeader(&peermsg.NewEpoch{JoinAttemptID: 9, Epoch: 2}))
	step(fromLeader(&peermsg.NewEpoch{JoinAttemptID: 9, Epoch: 3}))
	wantSent[*peermsg.AckEpoch](t, step(AcceptedEpochStored{2}), 1, false)
	wantSent[*peermsg.AckEpoch](t, step(AcceptedEpochStored{3}), 1, true)
	wantSent[*peermsg.AckNewLeader](t, step(CurrentEpochStored{2}), 1, false)
	step(fromLeader(&peermsg.NewLeader{JoinAttemptID: 9, Epoch: 3}))
	wantSent[*peermsg.AckNewLeader](t, step(CurrentEpochStored{2}), 1, false)
	wantSent[*peermsg.AckNewLeader](t, step(CurrentEpochStored{3}), 1, true)
}

// By then the server may have voted for another leader.
func TestFollower_ConfirmsNothingAfterItsRoleHasEnded(t *testing.T) {
	_, step := newTestFollower(history(5, 5), true)
	verify := fromLeader(&peermsg.VerifyLeader{JoinAttemptID: 9, Round: 1})
	step(PeerDisconnected{3})
	wantSent[*peermsg.VerifyLeaderAck](t, step(verify), 1, true)
	step(PeerDisconnected{1})
	wantSent[*peermsg.VerifyLeaderAck](t, step(verify), 1, false)
}

func TestFollower_RefusesInvalidRecords(t *testing.T) {
	next := wire.MakeZxid(1, 6)
	for name, e := range map[string]schema.Entry{
		"undecodable":            {Zxid: next, Data: []byte{0xff}},
		"another zxid inside":    {Zxid: next, Data: records(next+1, 1).Entries[0].Data},
		"its epoch starts again": records(wire.MakeZxid(1, 1), 1).Entries[0],
	} {
		t.Run(name, func(t *testing.T) {
			_, step := newTestFollower(history(5, 5), true)
			out := step(fromLeader(&peermsg.Propose{JoinAttemptID: 9, Entries: []schema.Entry{e}}))
			wantEffect[Append](t, out, false)
			wantEffect[RoleEnded](t, out, true)
		})
	}
}

func TestFollower_StoresTheTenureHistoryOnceBeforeItsRecords(t *testing.T) {
	_, step := newTestFollower(history(5, 5), true)
	step(fromLeader(&peermsg.TenureHistory{JoinAttemptID: 9, EpochHistory: peermsg.EpochHistory{{First: 2, Number: 7}}}))
	out := step(fromLeader(&peermsg.Propose{JoinAttemptID: 9, Entries: records(wire.MakeZxid(2, 1), 1).Entries}))
	wantEffect[SetEpochHistory](t, out[:1], true)
	wantEffect[SetEpochHistory](t, step(fromLeader(&peermsg.NewLeader{JoinAttemptID: 9, Epoch: 2})), false)
}

func TestFollower_SendsItsTenureHistory(t *testing.T) {
	f := NewFollower(FollowerOptions{Self: 2, Leader: 1, JoinID: 9}, history(5, 5), nil)
	wantSent[*peermsg.TenureHistory](t, f.Step(fromLeader(&peermsg.NewEpoch{JoinAttemptID: 9, Epoch: 1}), nil), 1, true)
}

func TestFollower_NewLeaderMarksTheLogIntactUnlessImported(t *testing.T) {
	for _, imported := range []bool{false, true} {
		_, step := newTestFollower(Position{LastZxid: 5, Imported: imported}, true)
		got := firstEffect[SetCurrentEpoch](step(fromLeader(&peermsg.NewLeader{JoinAttemptID: 9, Epoch: 2})))
		if got == nil || got.LogIntact == imported {
			t.Errorf("imported = %v: got %+v, want LogIntact = %v", imported, got, !imported)
		}
	}
}

func TestFollower_ReportsHowFarItsDataCanBeTrusted(t *testing.T) {
	alone := quorum.Config{Voters: []wire.ServerID{2}}
	for name, c := range map[string]struct {
		pos       Position
		committed wire.Zxid
		snapshot  bool
	}{
		"member":                      {Position{}, 3, false},
		"digest mismatch":             {Position{NeedSnapshot: true}, 3, true},
		"imported":                    {Position{Imported: true, UnverifiedImport: true}, 0, true},
		"sole voter":                  {Position{Config: alone}, 5, false},
		"sole voter that adds voters": {Position{Config: alone, UnappliedBatches: []*Batch{membershipChange(5, "server.2=b:1:2:participant\n", oldList)}}, 3, false},
	} {
		c.pos.CommittedZxid = 3
		c.pos.LastZxid = 5
		out := NewFollower(FollowerOptions{Self: 2, Leader: 1}, c.pos, nil).Step(Start{}, nil)
		if m := wantSent[*peermsg.FollowerInfo](t, out, 1, true); m.CommittedZxid != c.committed || m.NeedSnapshot != c.snapshot {
			t.Errorf("%s: got %+v, want CommittedZxid %v and NeedSnapshot %v", name, m, c.committed, c.snapshot)
		}
	}
}

// upToDate takes a follower from newTestFollower through synchronization, and returns the effects of UpToDate.
func upToDate(step func(Event) []Effect) []Effect {
	step(fromLeader(&peermsg.NewLeader{JoinAttemptID: 9, Epoch: 2}))
	step(CurrentEpochStored{2})
	return step(fromLeader(&peermsg.UpToDate{JoinAttemptID: 9}))
}

func TestFollower_AcceptsAnEpochAsNewOnlyOnce(t *testing.T) {
	_, step := newTestFollower(history(5, 5), true)
	offer := fromLeader(&peermsg.NewEpoch{JoinAttemptID: 9, Epoch: 2})
	step(offer)
	step(AcceptedEpochStored{2})
	wantEqual(t, "newly accepted", wantSent[*peermsg.AckEpoch](t, step(offer), 1, true).NewlyAccepted, false)
}

func TestFollower_DoesNotAcknowledgeASynchronizationThatALaterEpochHasReplaced(t *testing.T) {
	_, step := newTestFollower(history(5, 5), true)
	step(fromLeader(&peermsg.NewLeader{JoinAttemptID: 9, Epoch: 2}))
	step(fromLeader(&peermsg.NewEpoch{JoinAttemptID: 9, Epoch: 3}))
	wantEffect[Send](t, step(CurrentEpochStored{2}), false)
}

func TestFollower_DoesNotServeATreeThatItKnowsToBeWrong(t *testing.T) {
	for _, m := range []peermsg.PeerMessage{&peermsg.Truncate{JoinAttemptID: 9, After: wire.MakeZxid(1, 4)}, &peermsg.DigestMismatch{JoinAttemptID: 9}} {
		_, step := newTestFollower(history(5, 5), true)
		wantEffect[RoleEnded](t, step(fromLeader(m)), true)
		wantEffect[Serve](t, upToDate(step), false)
	}
}

func TestFollower_TakesAnEmptyProposalAsACommit(t *testing.T) {
	_, step := newTestFollower(history(5, 4), true)
	out := step(fromLeader(&peermsg.Propose{JoinAttemptID: 9, Committed: wire.MakeZxid(1, 5)}))
	wantEffect[Commit](t, out, true)
	wantEffect[Append](t, out, false)
}

func TestFollower_ReportsItsWholeLogAsCommittedOnlyIfItWasTheSoleVoterThroughout(t *testing.T) {
	p := history(5, 3)
	p.Config.Voters = serverIDs("123")
	p.UnappliedBatches = []*Batch{membershipChange(p.LastZxid-1, oldList, serverLines("2")), records(p.LastZxid, 1)}
	_, step := newTestFollower(p, true)
	wantEqual(t, "commit point", wantSent[*peermsg.FollowerInfo](t, step(Tick{joinRetryInterval}), 1, true).CommittedZxid, p.CommittedZxid)
}

func TestFollower_StoresTheRuleOfItsFileOnlyUnderALeaderThatSendsNone(t *testing.T) {
	stored := []string{ruleText("12345")}
	for name, c := range map[string]struct {
		stored []string
		leader peermsg.ListedRule
		want   bool
	}{
		"the leader counts by the same file": {stored, peermsg.ListedRule{Text: ruleText("123")}, true},
		"the leader counts by another file":  {stored, peermsg.ListedRule{Text: ruleText("12345")}, false},
		"no rule is stored yet":              {nil, peermsg.ListedRule{Text: ruleText("12345")}, true},
		"the leader sends rules":             {stored, peermsg.ListedRule{Text: ruleText("123"), SharesRules: true}, false},
	} {
		p := history(5, 5)
		var err error
		p.Config, err = quorum.Config{Voters: serverIDs("123")}.WithStoredRules(c.stored)
		require.NoError(t, err)
		f, step := newTestFollower(p, true)
		f.options.LeaderListed = c.leader
		wantEqual(t, name, firstEffect[SetQuorumRules](upToDate(step)) != nil, c.want)
	}
}
