package zab

import (
	"testing"
	"time"

	"troupe/cluster/origin"
	"troupe/cluster/quorum"
	"troupe/wire"
	"troupe/wire/schema"
)

func TestRecoveryIsPending_OnlyWhileRecoveredDataAreAnImport(t *testing.T) {
	for i, d := range []DiskState{{Recovered: true, Imported: true}, {Recovered: true}, {Imported: true}} {
		var p Position
		d.LastZxid = 5
		d.LogIntact = true
		p.Load(d)
		if want := i == 0; (p.Origin().Kind == origin.Recovered) != want {
			t.Errorf("%+v: pending = %t, want %t", d, !want, want)
		}
	}
}

func TestRecovery_ReplacesOnlyAnOlderDiskBeforeTheLeaderIsEstablished(t *testing.T) {
	for name, c := range map[string]struct {
		last                wire.Zxid
		recovered, snapshot bool
	}{
		"an earlier epoch": {last: wire.MakeZxid(0, 7), recovered: true, snapshot: true},
		"a newer disk":     {last: wire.MakeZxid(1, 7), recovered: true},
		"no recovery":      {last: wire.MakeZxid(0, 7)},
	} {
		t.Run(name, func(t *testing.T) {
			p := history(5, 0)
			p.Recovered = c.recovered
			r := synchronizingWith(t, p, p).step(CurrentEpochStored{2})
			m := info(3, Position{Imported: true, LastZxid: c.last, EpochEnds: []wire.Zxid{c.last}})
			m.NeedSnapshot = true
			wantEffect[SendSnapshot](t, r.heard(3, m).accepts(3, 2).out, c.snapshot)
		})
	}
}

func TestLeader_NeverCountsByAFileThatLacksAQuorumOfTheStoredVoters(t *testing.T) {
	for _, stored := range []string{"12", "123"} {
		p := history(5, 5)
		var err error
		p.Config, err = quorum.Config{Voters: serverIDs("1")}.WithStoredRules(quorum.Config{Voters: serverIDs(stored)}.Rules())
		mustBeValidRules(err)
		l := NewLeader(Options{Self: 1, InitTimeout: time.Minute, QuorumTimeout: time.Second, SyncTimeout: time.Minute}, p)
		wantEffect[SetAcceptedEpoch](t, l.Step(Tick{2 * time.Second}, l.Step(Start{}, nil)), false)
	}
}

func TestReconfig_OperatorGrowsASoleMemberThatHasAQuorumPort(t *testing.T) {
	var e wire.Encoder
	e.EncodeRequest((&wire.Reconfig{Joining: "server.2=b:1:2"}).ByOperator())
	l := lead(t, 1, history(5, 5)).l
	l.o.HasQuorumPort = true
	if !l.reconfig.startsReconfig(&schema.Record{Op: wire.OpReconfig, Auth: []wire.ID{{Scheme: "super"}}, Body: e.Bytes()}) {
		t.Error("the request is refused")
	}
}
