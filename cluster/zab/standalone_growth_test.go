package zab

import (
	"testing"
	"time"

	"troupe/cluster/quorum"
	"troupe/wire"
	"troupe/wire/peermsg"
)

func TestLeader_OnlyAFormerStandaloneServerLeadsEmptyServersAlone(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*Position, *peermsg.FollowerInfo)
		leads  bool
	}{
		"standalone":               {func(*Position, *peermsg.FollowerInfo) {}, true},
		"a member":                 {func(p *Position, _ *peermsg.FollowerInfo) { p.ClusterID = "e" }, false},
		"a leader's snapshot":      {func(p *Position, _ *peermsg.FollowerInfo) { p.CurrentEpoch, p.LastZxid = 1, wire.MakeZxid(1, 5) }, false},
		"it has accepted an epoch": {func(p *Position, _ *peermsg.FollowerInfo) { p.AcceptedEpoch = 1 }, true},
		"the learner is ahead":     {func(_ *Position, m *peermsg.FollowerInfo) { m.LastZxid = 6 }, false},
		"the learner is a member":  {func(_ *Position, m *peermsg.FollowerInfo) { m.LastZxid, m.ClusterID = 1, "e" }, false},
		"the learner is a clone": {func(_ *Position, m *peermsg.FollowerInfo) {
			m.LogPosition = peermsg.LogPosition{LastZxid: 1, LogIntact: true}
			m.NeedSnapshot = true
		}, true},
		"an equal clone has lost its log":    {func(_ *Position, m *peermsg.FollowerInfo) { m.LastZxid = 5 }, true},
		"the learner ignores rules":          {func(_ *Position, m *peermsg.FollowerInfo) { m.Listed.SharesRules = false }, false},
		"the learner has another sole voter": {func(_ *Position, m *peermsg.FollowerInfo) { m.Voter = false }, false},
		"two of five":                        {func(p *Position, _ *peermsg.FollowerInfo) { p.Config.Voters = serverIDs("12345") }, false},
	} {
		t.Run(name, func(t *testing.T) {
			config, err := quorum.Config{Voters: serverIDs("123")}.WithStoredRules(nil)
			mustBeValidRules(err)
			p := Position{Config: config, CountsByFile: true, LogIntact: true, LastZxid: 5, CommittedZxid: 5, EpochEnds: []wire.Zxid{5}}
			m := info(2, Position{LostLog: true})
			m.Listed.SharesRules = true
			c.change(&p, m)
			l := NewLeader(Options{Self: 1, InitTimeout: time.Minute, QuorumTimeout: time.Second, SyncTimeout: time.Minute}, p)
			l.Step(Start{}, nil)
			l.Step(Received{From: 2, Message: m}, nil)
			out := l.Step(Tick{2 * time.Second}, nil)
			wantEffect[SetQuorumRules](t, out, false)
			wantEffect[SetAcceptedEpoch](t, out, c.leads)
		})
	}
}

// A sole voter needs nobody. So a quorum must know that it is one, or could choose a second behind a partition.
func TestLeader_BecomesTheSoleVoterOnlyAfterAQuorumHasStoredThat(t *testing.T) {
	lower := func(t *testing.T, voters string, learners map[wire.ServerID]bool) *Leader {
		config, err := quorum.Config{Voters: serverIDs(voters)}.WithStoredRules(nil)
		mustBeValidRules(err)
		p := Position{Config: config, CountsByFile: true, LogIntact: true, LastZxid: 5, CommittedZxid: 5, EpochEnds: []wire.Zxid{5}}
		l := NewLeader(Options{Self: 1, InitTimeout: time.Minute, QuorumTimeout: time.Second, SyncTimeout: time.Minute}, p)
		l.Step(Start{}, nil)
		for id, isFree := range learners {
			m := info(id, Position{LostLog: true})
			m.Voter = isFree
			m.Listed.SharesRules = true
			l.Step(Received{From: id, Message: m}, nil)
		}
		hasRules := make(map[wire.ServerID]bool)
		for _, e := range l.Step(Tick{2 * time.Second}, nil) {
			send, _ := e.(Send)
			switch send.Message.(type) {
			case *peermsg.QuorumRules:
				hasRules[send.To] = true
			case *peermsg.NewEpoch:
				if learners[send.To] && !hasRules[send.To] {
					t.Errorf("server %d gets the epoch before the rules", send.To)
				}
			}
		}
		wantEffect[SetQuorumRules](t, l.Step(AcceptedEpochStored{1}, nil), false)
		return l
	}
	acks := func(l *Leader, id wire.ServerID) []Effect {
		return l.Step(Received{From: id, Message: &peermsg.AckEpoch{JoinAttemptID: peermsg.JoinAttemptID(id), Epoch: 1, NewlyAccepted: true}}, nil)
	}
	t.Run("a quorum stores it", func(t *testing.T) {
		l := lower(t, "12345", map[wire.ServerID]bool{2: true, 3: true, 4: false})
		wantEffect[SetQuorumRules](t, acks(l, 2), false)
		wantEffect[SetQuorumRules](t, acks(l, 4), false)
		wantEffect[SetQuorumRules](t, acks(l, 3), true)
	})
	t.Run("a partition comes first", func(t *testing.T) {
		l := lower(t, "12345", map[wire.ServerID]bool{2: true, 3: true})
		acks(l, 2)
		wantEffect[RoleEnded](t, l.Step(PeerDisconnected{3}, nil), true)
	})
	t.Run("no other sole voter can exist", func(t *testing.T) {
		wantEffect[SetQuorumRules](t, acks(lower(t, "123", map[wire.ServerID]bool{2: false, 3: false}), 2), true)
	})
}

func TestDiscovery_OnlyACloneThatNeedsASnapshotLosesItsVote(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*Position, *peermsg.FollowerInfo)
		counts bool
	}{
		"a clone":                   {func(*Position, *peermsg.FollowerInfo) {}, false},
		"a verified clone":          {func(_ *Position, m *peermsg.FollowerInfo) { m.NeedSnapshot = false }, true},
		"it has another sole voter": {func(_ *Position, m *peermsg.FollowerInfo) { m.NeedSnapshot, m.Voter = false, false }, false},
		"imported data":             {func(_ *Position, m *peermsg.FollowerInfo) { m.LogIntact = false }, true},
		"a self-managed server":     {func(_ *Position, m *peermsg.FollowerInfo) { m.Listed.SharesRules = false }, true},
		"the leader is a member":    {func(p *Position, _ *peermsg.FollowerInfo) { p.ClusterID = "e" }, true},
	} {
		t.Run(name, func(t *testing.T) {
			config, err := quorum.Config{Voters: serverIDs("123")}.WithStoredRules(nil)
			mustBeValidRules(err)
			p := Position{Config: config, CountsByFile: true, LogIntact: true, LastZxid: 5, CommittedZxid: 5, EpochEnds: []wire.Zxid{5}}
			m := info(2, p)
			m.Listed.SharesRules = true
			m.NeedSnapshot = true
			c.change(&p, m)
			l := NewLeader(Options{Self: 1, InitTimeout: time.Minute}, p)
			l.Step(Start{}, nil)
			wantEffect[SetAcceptedEpoch](t, l.Step(Received{From: 2, Message: m}, nil), c.counts)
		})
	}
}

// An original that has accepted a clone's epoch would be overwritten, or could no longer lead empty servers.
func TestDiscovery_CloneYieldsToItsOriginalBeforeAnEpochIsProposed(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*Position, *peermsg.FollowerInfo)
		yields bool
	}{
		"the original": {func(*Position, *peermsg.FollowerInfo) {}, true},
		"an equal log": {func(_ *Position, m *peermsg.FollowerInfo) { m.LastZxid = 5 }, false},
		"an observer": {func(p *Position, _ *peermsg.FollowerInfo) {
			p.Config.Voters = serverIDs("134")
			p.Config.Observers = serverIDs("2")
		}, true},
		"imported data":          {func(_ *Position, m *peermsg.FollowerInfo) { m.LogIntact = false }, true},
		"the leader's import":    {func(p *Position, _ *peermsg.FollowerInfo) { p.LogIntact = false }, true},
		"it has had a leader":    {func(_ *Position, m *peermsg.FollowerInfo) { m.AcceptedEpoch = 1 }, true},
		"the leader is a member": {func(p *Position, _ *peermsg.FollowerInfo) { p.ClusterID = "e" }, false},
	} {
		t.Run(name, func(t *testing.T) {
			config, err := quorum.Config{Voters: serverIDs("123")}.WithStoredRules(nil)
			mustBeValidRules(err)
			p := Position{Config: config, CountsByFile: true, LogIntact: true, LastZxid: 5, CommittedZxid: 5, EpochEnds: []wire.Zxid{5}}
			m := info(2, p)
			m.LastZxid = 6
			c.change(&p, m)
			l := NewLeader(Options{Self: 1, InitTimeout: time.Minute}, p)
			l.Step(Start{}, nil)
			wantEffect[RoleEnded](t, l.Step(Received{From: 2, Message: m}, nil), c.yields)
		})
	}
}
