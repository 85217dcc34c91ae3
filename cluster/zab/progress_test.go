package zab

import (
	"reflect"
	"slices"
	"testing"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// TestLeader_StatsReportLearnerProgress: Stats reports how many records each learner lacks, and for how long.
func TestLeader_StatsReportLearnerProgress(t *testing.T) {
	p := history(5, 5)
	r := lead(t, 3, p).heard(3, info(3, p)).follow(2, p)
	r.follow(3, p).step(submit(3)).step(Flush{})
	last := wire.MakeZxid(2, 3)
	r.heard(2, &peermsg.Ack{JoinAttemptID: 2, Zxid: last}).step(Logged{last}).heard(3, &peermsg.Ack{JoinAttemptID: 3, Zxid: wire.MakeZxid(2, 1)})
	r.step(Tick{Now: 2}).step(Tick{Now: 5})
	by := map[wire.ServerID]peermsg.LearnerProgress{}
	for _, s := range r.l.Stats().Progress {
		by[s.Server] = s
	}
	if got, want := by[2], (peermsg.LearnerProgress{Server: 2, Serving: true, AckedZxid: last}); got != want {
		t.Errorf("progress = %+v, want %+v", got, want)
	}
	if got, want := by[3], (peermsg.LearnerProgress{Server: 3, Serving: true, AckedZxid: wire.MakeZxid(2, 1), MissingRecords: 2, LagNanos: 3}); got != want {
		t.Errorf("progress = %+v, want %+v", got, want)
	}
}

// TestProgress_IsReportedToLearners: the leader sends progress reports to the learners, and
// a follower passes them to its driver.
func TestProgress_IsReportedToLearners(t *testing.T) {
	p := history(5, 5)
	r := lead(t, 3, p).joins(info(2, p), p).joins(info(3, p), p)
	r.step(Tick{Now: progressInterval})
	m, ok := told[*peermsg.ProgressReport](r.out, 2)
	if !ok || len(m.Learners) != 2 || m.Learners[0] != (peermsg.LearnerProgress{Server: 2, Serving: true, AckedZxid: p.LastZxid}) {
		t.Fatalf("progress report = %+v, want two learners, with server 2 serving and up to date", m)
	}
	if _, again := told[*peermsg.ProgressReport](r.step(Tick{Now: progressInterval + 1}).out, 2); again {
		t.Error("a progress report was sent again before progressInterval had passed")
	}
	_, step := newTestFollower(p, true)
	if s := firstEffect[ProgressReport](step(fromLeader(m))); s != nil {
		t.Error("a progress report for an earlier join attempt was accepted")
	}
	m.JoinAttemptID = 9
	if s := firstEffect[ProgressReport](step(fromLeader(m))); s == nil || len(s.Learners) != 2 {
		t.Errorf("the follower reported %+v, want two learners", s)
	}
}

// A follower leaves a server out of its health report for as long as the leader's last report calls it a non-member.
func TestProgress_IsReportedBeforeTheClientLearnsOfAnAddedServer(t *testing.T) {
	r := leaderInReconfig(t)
	reportTo2 := func() (reported bool, faults peermsg.Faults) {
		for _, f := range r.out {
			if s, ok := f.(Send); ok && s.To == 2 {
				switch m := s.Message.(type) {
				case *peermsg.FaultReport:
					faults = m.Faults
				case *peermsg.ProgressReport:
					reported = true
				}
			}
		}
		return reported, faults
	}
	r.step(Tick{r.l.now + progressInterval})
	if reported, faults := reportTo2(); !reported || len(faults.NonMembers) != 2 {
		t.Fatalf("before the change: reported %v with faults %v, want servers 4 and 5 as non-members", reported, faults)
	}
	r.step(ReconfigValidated{OldMembership: oldList, NewMembership: newList}).answers(4)
	r.step(Flush{Now: r.l.now})
	if reported, faults := reportTo2(); !reported || !faults.IsEmpty() {
		t.Errorf("with the proposal of the change: reported %v with faults %v, want a report without faults", reported, faults)
	}
}

// An operator may ask one server after another. None of them may go on showing an earlier state until the next tick.
func TestProgress_ChangeOfAMemberIsReportedWithTheNextFlush(t *testing.T) {
	p := history(5, 5)
	joining := func(id wire.ServerID) *peermsg.FollowerInfo {
		return info(id, p)
	}
	reports := func(faults peermsg.Faults) *peermsg.FaultReport {
		return &peermsg.FaultReport{JoinAttemptID: 3, Faults: faults}
	}
	for name, change := range map[string]func(*leaderFixture){
		"a learner disconnects": func(r *leaderFixture) { r.step(PeerDisconnected{Peer: 3}) },
		"a learner leaves":      func(r *leaderFixture) { r.heard(3, &peermsg.Leave{JoinAttemptID: 3}) },
		"a learner rejoins":     func(r *leaderFixture) { r.heard(3, joining(3)) },
		"a learner begins to serve": func(r *leaderFixture) {
			r.heard(3, joining(3))
			r.heard(3, &peermsg.AckEpoch{JoinAttemptID: 3, Epoch: r.l.Epoch(), NewlyAccepted: true, LogPosition: p.LogPosition()})
			r.step(Flush{})
			r.heard(3, &peermsg.AckNewLeader{JoinAttemptID: 3, Zxid: p.LastZxid, LogIntact: true})
		},
		"a learner's disk stalls": func(r *leaderFixture) {
			r.heard(3, reports(peermsg.Faults{Disks: []peermsg.ServerDiskFault{{Server: 3, Fault: peermsg.DiskStalled}}}))
		},
		"a link breaks": func(r *leaderFixture) {
			r.heard(3, reports(peermsg.Faults{Links: []peermsg.BrokenLink{{Server: 3, Peer: 2}}}))
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := lead(t, 3, p).joins(joining(2), p).joins(joining(3), p).step(Flush{})
			change(r)
			r.step(Flush{})
			want := r.l.Stats()
			for _, learner := range want.Progress {
				if !learner.Serving {
					continue
				}
				if m, ok := told[*peermsg.ProgressReport](r.out, learner.Server); !ok || !slices.Equal(m.Learners, want.Progress) {
					t.Errorf("server %d was sent %+v, want %+v", learner.Server, m, want.Progress)
				}
			}
			own := firstEffect[ProgressReport](r.out)
			if own == nil || !slices.Equal(own.Learners, want.Progress) || !reflect.DeepEqual(own.Faults, want.Faults) {
				t.Errorf("the leader's driver got %+v, want %+v", own, want)
			}
			if _, again := told[*peermsg.ProgressReport](r.step(Flush{}).out, 2); again {
				t.Error("a progress report was sent again without a change")
			}
		})
	}
}

func TestLeader_StatsCountOnlyClientsSyncsAndNoLagAcrossEpochs(t *testing.T) {
	z := wire.MakeZxid(2, 1)
	r := servingThree(t).step(submit(1)).step(Flush{}).step(Logged{z}).acks(z, 3)
	stats := r.step(Sync{}).step(ConfirmLeadership{}).l.Stats()
	wantEqual(t, "pending syncs", stats.PendingSyncs, 1)
	wantEqual(t, "records that server 2 lacks", stats.Progress[0].MissingRecords, -1)
}
