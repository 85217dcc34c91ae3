package zab

import (
	"slices"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/cluster/quorum"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

func changeTo(membership string) ReconfigValidated {
	return ReconfigValidated{OldMembership: oldList, NewMembership: membership}
}

// membershipChange returns a batch with one OpChangeServers record.
func membershipChange(z wire.Zxid, from, to string) *Batch {
	r := schema.Record{Zxid: z, Op: wire.OpChangeServers, Body: schema.MembershipChange{OldMembership: from, NewMembership: to}.Encode()}
	return &Batch{Records: []schema.Record{r}, Entries: []schema.Entry{{Zxid: z, Data: schema.NewPacker().PackRecord(nil, &r)}}}
}

func TestReconfig_IsValidatedOnceAfterEarlierWritesAreApplied(t *testing.T) {
	r := servingThree(t).step(submit(1)).step(Flush{})
	r.l.o.ReconfigEnabled = true
	z := r.l.LastProposed()
	wantEffect[ValidateReconfig](t, r.step(Submit{Requests: []schema.Record{{Op: wire.OpReconfig}}}).out, false)
	wantEffect[ValidateReconfig](t, r.step(Logged{z}).acks(z, 2).out, true)
	wantEffect[ValidateReconfig](t, r.acks(z, 3).out, false)
}

func TestReconfig_IsProposedOnceAndAppliedWithItsCommit(t *testing.T) {
	r := leaderInReconfig(t).step(changeTo(newList))
	wantSent[*peermsg.VerifyLeader](t, r.out, 4, true)
	wantEffect[Append](t, r.answers(4).out, true)
	wantEffect[Append](t, r.answers(5).out, false)
	z := r.l.LastProposed()
	wantEffect[ConfigChanged](t, r.step(Logged{z}).acks(z, 2, 4).out, true)
	if !r.l.Serving() {
		t.Error("the leader is stepping down, although it is still a voter")
	}
}

func TestReconfig_RefusesMembershipsWithoutAVoter(t *testing.T) {
	for name, c := range map[string]struct {
		membership string
		want       wire.ErrorCode
	}{
		"no voter": {"server.1=a:1:2:observer\n", wire.BadArguments},
		"groups":   {oldList + "group.1=1:2:3\n", wire.NoAuth},
		"last id":  {oldList + "last=3\n", wire.NoAuth},
		"plain":    {newList, wire.NoAuth},
	} {
		r := leaderInReconfig(t)
		e := changeTo(c.membership)
		e.Denied = true // checked last, so that a usable membership is answered at once, too
		wantEffect[Append](t, r.step(e).step(Flush{}).out, true)
		got := firstEffect[Append](r.out).Batch.Records[0]
		if got.Session != 7 || !slices.Equal(got.Body, schema.ReconfigResult{Err: c.want}.Encode()) {
			t.Errorf("%s: got %+v, want the result %v for session 7", name, got, c.want)
		}
	}
}

func TestReconfig_NewLeaderCompletesAnInheritedChange(t *testing.T) {
	const withoutLeader = "server.2=b:1:2:participant\n"
	p := history(5, 4)
	p.UnappliedBatches = []*Batch{membershipChange(p.LastZxid, oldList, withoutLeader)}
	r := lead(t, 3, p).follow(2, p)
	if r.l.isVoter(3) || r.l.phase != steppingDown {
		t.Errorf("config %+v, phase %v; want only voter 2, and the leader stepping down", r.l.config, r.l.phase)
	}
	if got := firstEffect[Append](r.step(Flush{}).out); got == nil || got.Batch.Records[0].Op != wire.OpReconfigured {
		t.Errorf("effects = %+v, want OpReconfigured to be appended", r.out)
	}
}

func TestReconfig_IfDisabledNeedsASuperUserAndTheOperatorMark(t *testing.T) {
	plain := &wire.Reconfig{Leaving: "3"}
	for name, c := range map[string]struct {
		voters  int
		scheme  string
		request *wire.Reconfig
		starts  bool
	}{
		"operator":      {2, "super", plain.ByOperator(), true},
		"no super user": {2, "digest", plain.ByOperator(), false},
		"no mark":       {2, "super", plain, false},
		"standalone":    {1, "super", plain.ByOperator(), false},
	} {
		var e wire.Encoder
		e.EncodeRequest(c.request)
		record := schema.Record{Op: wire.OpReconfig, Auth: []wire.ID{{Scheme: c.scheme}}, Body: e.Bytes()}
		if got := lead(t, c.voters, history(5, 5)).l.reconfig.startsReconfig(&record); got != c.starts {
			t.Errorf("%s: startsReconfig = %v, want %v", name, got, c.starts)
		}
	}
}

func TestReconfig_WaitsUntilTheLeadersOwnLogIsIntact(t *testing.T) {
	r := leaderInReconfig(t)
	r.l.synchronizer.logIntact = false
	wantEffect[Append](t, r.step(changeTo(newList)).answers(4).out, false)
	wantEffect[Append](t, r.step(CurrentEpochStored{2}).step(Tick{}).out, true)
}

func TestReconfig_IgnoresAValidationThatItIsNotWaitingFor(t *testing.T) {
	behindAWrite := servingThree(t)
	behindAWrite.l.o.ReconfigEnabled = true
	for name, r := range map[string]*leaderFixture{
		"no request":       servingThree(t),
		"already proposed": leaderInReconfig(t).step(changeTo(newList)).answers(4),
	} {
		wantEqual(t, name, r.step(changeTo(oldList)).out, nil)
	}
}

func TestLeader_AdmitsAServerWhoseFileSaysNothingAboutItsQuorums(t *testing.T) {
	dynamic := quorum.Config{Voters: serverIDs("123")}
	static, err := dynamic.WithStoredRules(nil)
	require.NoError(t, err)
	for listed, config := range map[string]quorum.Config{"": static, ruleText("245"): dynamic} {
		p := history(5, 5)
		p.Config = config
		m := info(2, p)
		m.Listed.Text = listed
		wantSent[*peermsg.NewEpoch](t, lead(t, 0, p).heard(2, m).out, 2, true)
	}
}
