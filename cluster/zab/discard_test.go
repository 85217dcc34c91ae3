package zab

import (
	"testing"

	"troupe/cluster/quorum"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

func TestFollower_KeepsAndReportsWhatASnapshotWouldLose(t *testing.T) {
	z := wire.MakeZxid
	grown := peermsg.EpochHistory{}.AppendAfter(9, peermsg.LeaderTenure{First: 1, Number: 1})
	leaders := grown.AppendAfter(z(1, 5), peermsg.LeaderTenure{First: 2, Number: 2})
	member := func(committed, last wire.Zxid) Position {
		p := Position{ClusterID: "e", LogIntact: true, History: grown, CommittedZxid: committed, LastZxid: last, EpochEnds: []wire.Zxid{last}}
		for at := committed + 1; at <= last; at++ {
			p.UnappliedBatches = append(p.UnappliedBatches, &Batch{Records: []schema.Record{{Zxid: at}}, Entries: []schema.Entry{{Zxid: at}}})
		}
		return p
	}
	wrongTree := member(z(1, 5), z(1, 5))
	wrongTree.NeedSnapshot = true
	standalone := func(last wire.Zxid, runs peermsg.StandaloneRuns) Position {
		return Position{LogIntact: true, CountsByFile: true, LastZxid: last, CommittedZxid: last - 1, EpochEnds: []wire.Zxid{last}, Runs: runs}
	}
	imported := func(last wire.Zxid) Position { return Position{Imported: true, LastZxid: last, CommittedZxid: last} }
	original := peermsg.StandaloneRuns{}.Begin(0, 7)
	for name, c := range map[string]struct {
		own     Position
		leaders peermsg.EpochHistory
		copy    bool
		reports bool
		saved   int
	}{
		"it is empty":                      {own: Position{}, leaders: leaders},
		"it lags":                          {own: member(z(1, 3), z(1, 5)), leaders: leaders},
		"it has an uncommitted tail":       {own: member(z(1, 4), z(1, 7)), leaders: leaders, saved: 2},
		"it has committed more":            {own: member(z(1, 6), z(1, 6)), leaders: leaders, copy: true, reports: true},
		"it is older than the history":     {own: member(z(1, 3), z(1, 3)), leaders: peermsg.EpochHistory{{First: 99, Number: 3}}, copy: true},
		"the leader has no history":        {own: member(z(1, 3), z(1, 3))},
		"its tree is wrong":                {own: wrongTree, leaders: leaders, copy: true},
		"a clone that has never run":       {own: standalone(5, original), leaders: leaders},
		"a clone of an earlier release":    {own: standalone(5, nil), leaders: leaders, copy: true},
		"a clone that has written once":    {own: standalone(5, original.Begin(4, 8)), leaders: leaders, copy: true, reports: true},
		"an older standalone ZooKeeper":    {own: imported(9), leaders: leaders},
		"a later standalone ZooKeeper":     {own: imported(10), leaders: leaders, copy: true, reports: true},
		"an unfinished copy of other data": {own: Position{LostLog: true, LastZxid: 20, CommittedZxid: 20}, leaders: leaders},
	} {
		t.Run(name, func(t *testing.T) {
			c.own.Config = quorum.Config{Voters: serverIDs("123")}
			f := NewFollower(FollowerOptions{Self: 1, Leader: 2}, c.own, nil)
			var out []Effect
			for _, m := range []peermsg.PeerMessage{
				&peermsg.RunHistory{Runs: original}, &peermsg.TenureHistory{EpochHistory: c.leaders}, &peermsg.SnapshotBegin{Zxid: z(2, 1)},
			} {
				out = f.Step(Received{From: 2, Message: m}, out)
			}
			wantEqual(t, "the copy", f.ReplacedData().Cause != "", c.copy)
			wantEffect[LogDiverged](t, out, c.reports)
			wantEffect[SaveTail](t, out, c.saved > 0)
			if c.saved > 0 {
				wantEqual(t, "saved records", len(firstEffect[SaveTail](out).Records), c.saved)
			}
		})
	}
}

func TestFollower_SavesATailBeforeItTruncatesIt(t *testing.T) {
	tail := &Batch{Records: []schema.Record{{Zxid: 2}, {Zxid: 3}}, Entries: []schema.Entry{{Zxid: 2}, {Zxid: 3}}}
	f := NewFollower(FollowerOptions{Self: 1, Leader: 2}, Position{CommittedZxid: 1, LastZxid: 3, UnappliedBatches: []*Batch{tail}}, nil)
	wantEqual(t, "effects", f.Step(Received{From: 2, Message: &peermsg.Truncate{After: 2}}, nil), []Effect{SaveTail{tail.Records[1:]}, TruncateLog{2}})
}

func TestLeader_StandaloneRunStoresItsTenureBeforeItServes(t *testing.T) {
	p := Position{Config: quorum.Config{Voters: serverIDs("1")}, LogIntact: true, LastZxid: 5, CommittedZxid: 5}
	l := NewLeader(Options{Self: 1, TenureID: 7}, p)
	earlier := peermsg.StandaloneRun{First: 1, ID: peermsg.UnnamedRun}
	wantEqual(t, "the first effect", l.Step(Start{}, nil)[0], Effect(SetStandaloneRuns{peermsg.StandaloneRuns{earlier, {First: 6, ID: 7}}}))
}

// A release that sends no runs may have continued this server's last run with records of another.
func TestFollower_StoresOnlyItsLeadersRuns(t *testing.T) {
	own := peermsg.StandaloneRuns{}.Begin(0, 7)
	for _, leaders := range []peermsg.StandaloneRuns{nil, own, own.Begin(5, 8)} {
		f := NewFollower(FollowerOptions{Self: 1, Leader: 2}, Position{LastZxid: 5, CommittedZxid: 5, Runs: own}, nil)
		f.Step(Received{From: 2, Message: &peermsg.RunHistory{Runs: leaders}}, nil)
		f.Step(Received{From: 2, Message: &peermsg.TenureHistory{}}, nil)
		stored := own
		if e := firstEffect[SetStandaloneRuns](f.Step(Received{From: 2, Message: &peermsg.NewLeader{}}, nil)); e != nil {
			stored = e.Runs
		}
		wantEqual(t, "the runs", stored, leaders)
	}
}

func TestLeader_SendsItsHistoryAndItsRunsToALearner(t *testing.T) {
	p := Position{Config: quorum.Config{Voters: serverIDs("123")}, ClusterID: "e", LogIntact: true, LastZxid: 5, CommittedZxid: 5,
		EpochEnds: []wire.Zxid{5}, Runs: peermsg.StandaloneRuns{}.Begin(0, 7)}
	l := NewLeader(Options{Self: 1, TenureID: 8}, p)
	m := info(2, p)
	var out []Effect
	for _, e := range []Event{Start{}, Received{From: 2, Message: m}, AcceptedEpochStored{1},
		Received{From: 2, Message: &peermsg.AckEpoch{JoinAttemptID: 2, Epoch: 1, NewlyAccepted: true, LogPosition: m.LogPosition}}} {
		out = l.Step(e, out)
	}
	wantSent[*peermsg.TenureHistory](t, out, 2, true)
	wantSent[*peermsg.RunHistory](t, out, 2, true)
}

func TestFollower_VotesOnlyForTheSoleVoterThatItHasStored(t *testing.T) {
	config, err := quorum.Config{Voters: serverIDs("123")}.WithStoredRules(quorum.Config{Voters: serverIDs("2")}.Rules())
	mustBeValidRules(err)
	for leader, want := range map[wire.ServerID]bool{2: true, 3: false} {
		f := NewFollower(FollowerOptions{Self: 1, Leader: leader}, Position{Config: config, LostLog: true}, nil)
		info := firstEffect[Send](f.Step(Start{}, nil)).Message.(*peermsg.FollowerInfo)
		wantEqual(t, "it votes", info.Voter, want)
	}
}
