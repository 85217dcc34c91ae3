package zab

import (
	"testing"
	"time"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// leaderWithHungDisk returns a leader of three that has proposed a record, and has not logged it. Server 2 serves, and
// server 3 waits for a read of the leader's log.
func leaderWithHungDisk(t *testing.T) *leaderFixture {
	own, lagging := history(5, 5), history(2, 2)
	r := lead(t, 3, own)
	r.l.o.SyncTimeout = time.Minute
	r.follow(2, own).heard(3, info(3, lagging))
	r.heard(3, &peermsg.AckEpoch{JoinAttemptID: 3, Epoch: r.l.Epoch(), NewlyAccepted: true, LogPosition: lagging.LogPosition()})
	wantEffect[ReadLog](t, r.out, true)
	return r.step(submit(1)).step(Flush{}).step(Tick{})
}

func TestLeader_StepsDownIfOnlyItsOwnDiskBlocksTheQuorum(t *testing.T) {
	r := leaderWithHungDisk(t).acks(wire.MakeZxid(2, 1), 2)
	wantEffect[RoleEnded](t, r.step(Tick{hungDiskTimeout / 2}).out, false)
	wantEffect[RoleEnded](t, r.step(Tick{hungDiskTimeout}).out, true)
}

func TestLeader_StaysIfAllDisksHang(t *testing.T) {
	wantEffect[RoleEnded](t, leaderWithHungDisk(t).step(Tick{10 * hungDiskTimeout}).out, false)
}

func TestLeader_StaysWithAHungDiskIfNoOtherQuorumIsConnected(t *testing.T) {
	r := leaderWithHungDisk(t).acks(wire.MakeZxid(2, 1), 2).step(PeerDisconnected{3})
	wantEffect[RoleEnded](t, r.step(Tick{10 * hungDiskTimeout}).out, false)
}

// leaderWithLaggingObserver returns a leader of three voters whose observer has asked for records from the leader's log.
func leaderWithLaggingObserver(t *testing.T) *leaderFixture {
	own, lagging := history(5, 5), history(2, 2)
	own.Config.Observers = []wire.ServerID{4}
	r := lead(t, 3, own)
	r.l.o.SyncTimeout = time.Minute
	r.l.o.InitTimeout = time.Minute
	r.follow(2, own).follow(3, own).heard(4, info(4, lagging))
	r.heard(4, &peermsg.AckEpoch{JoinAttemptID: 4, Epoch: r.l.Epoch(), NewlyAccepted: true, LogPosition: lagging.LogPosition()})
	wantEffect[ReadLog](t, r.out, true)
	return r
}

func TestLeader_TransfersLeadershipOnlyIfALearnerWaitsForItsHungDisk(t *testing.T) {
	z := wire.MakeZxid(2, 1)
	write := func(r *leaderFixture) { r.step(submit(1)).step(Flush{}) }
	hang := func(r *leaderFixture) { write(r); r.acks(z, 2, 3) }
	needSnapshot := func(r *leaderFixture) { r.step(LogRead{Peer: 4, JoinID: 4, Trimmed: true}) }
	for name, c := range map[string]struct {
		before, eachTick func(*leaderFixture)
		transfers        bool
	}{
		"it waits for the log":    {before: hang, transfers: true},
		"it waits for a snapshot": {before: func(r *leaderFixture) { hang(r); needSnapshot(r) }, transfers: true},
		"nothing is written":      {before: func(r *leaderFixture) { r.step(DiskFault{peermsg.DiskStalled}) }, transfers: true},
		"it receives a snapshot": {before: func(r *leaderFixture) { hang(r); needSnapshot(r) },
			eachTick: func(r *leaderFixture) { r.heard(4, &peermsg.SnapshotCredit{JoinAttemptID: 4}) }},
		"nobody waits":        {before: func(r *leaderFixture) { hang(r); r.step(PeerDisconnected{4}) }},
		"only a read is slow": {before: func(r *leaderFixture) { write(r); r.step(Logged{z}).acks(z, 2, 3) }},
		"all disks hang":      {before: write},
	} {
		r := leaderWithLaggingObserver(t)
		c.before(r)
		transfers := false
		for now := time.Duration(0); now < 5*hungDiskTimeout && !transfers; now += hungDiskTimeout / 4 {
			if c.eachTick != nil {
				c.eachTick(r)
			}
			transfers = firstEffect[StepDown](r.step(Tick{now}).out) != nil
			if transfers && now < hungDiskTimeout {
				t.Errorf("%s: the leader gives up after %v", name, now)
			}
		}
		if transfers != c.transfers {
			t.Errorf("%s: transfers leadership: %v, want %v", name, transfers, c.transfers)
		}
	}
}
