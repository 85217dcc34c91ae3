package repair

import (
	"context"
	"errors"
	"maps"
	"slices"
	"testing"
	"time"

	"troupe/actors/actortest/datatest"
	"troupe/actors/actortest/wait"
	"troupe/actors/state"
	"troupe/actors/telemetry/event"
	rules "troupe/cluster/repair"
	"troupe/persistence"
	"troupe/persistence/snapshot"
	"troupe/persistence/wal"
	"troupe/wire"
	"troupe/wire/peermsg"
)

func TestRepair_ChoosesTheSource(t *testing.T) {
	for name, c := range map[string]struct {
		history    steps
		lastRepair time.Duration // how long ago
		source     string
		writes     int
	}{
		"its own files":              {history: steps{member, damagedLog}, lastRepair: time.Hour, source: "files", writes: 3},
		"a relapse":                  {history: steps{member, damagedLog}, source: "peers"},
		"a relapse without a peer":   {history: steps{standalone, damagedLog}, source: "files", writes: 3},
		"the files have lost writes": {history: steps{member, lostTwoWrites}, lastRepair: time.Hour, source: "peers"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := build(t, c.history)
			r, log := newRepairer(d)
			if HasPeers(d.Config) {
				peers := newPeers(t, d)
				quorumServes(peers)
				r.Peers = peers
			}
			found := startError(t, d)
			r.State.LastRepair.Store(time.Now().Add(-c.lastRepair).Unix())
			d.Must(r.Repair(wait.WithTimeout(t, 20*time.Second), found))
			if got := readable(d); got != c.writes || !log.Contains(`"source":"`+c.source) {
				t.Errorf("got %d writes, want %d from the %s: %s", got, c.writes, c.source, log)
			}
			if log.Contains(event.DiskRepairedByOperator.Code) {
				t.Errorf("the server takes its own repair for an operator's: %s", log)
			}
			if r.State.DiskFault() != peermsg.DiskOK || r.Metrics.Disk.Repairs.Load() != 1 || log.Contains(event.QuarantineRemoved.Code) {
				t.Errorf("got the fault %v and %d repairs, want one repair that keeps its files: %s", r.State.DiskFault(), r.Metrics.Disk.Repairs.Load(), log)
			}
		})
	}
}

func TestRepair_WaitsAndTellsItsPeersWhatItCanRecover(t *testing.T) {
	for name, c := range map[string]struct {
		end    func(*testing.T, *datatest.Disk, *fakePeers, context.CancelFunc)
		want   error
		writes int
	}{
		"a quorum returns": {end: func(_ *testing.T, _ *datatest.Disk, p *fakePeers, _ context.CancelFunc) { quorumServes(p) }},
		"an operator repairs it": {writes: 3, end: func(t *testing.T, d *datatest.Disk, _ *fakePeers, _ context.CancelFunc) {
			damage, err := Inspect(d.Config, startError(t, d))
			d.Must(err)
			_, err = damage.Apply(damage.Decide(t.Context(), nil, rules.AcceptDataLoss), rules.AcceptDataLoss)
			d.Must(err)
		}},
		"it is stopped": {want: context.Canceled, end: func(_ *testing.T, _ *datatest.Disk, _ *fakePeers, stop context.CancelFunc) { stop() }},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := build(t, steps{member, lostTwoWrites})
			before := d.Files()
			r, log := newRepairer(d)
			peers := newPeers(t, d)
			r.Peers = peers
			found := startError(t, d)
			ctx, stop := context.WithCancel(t.Context())
			defer stop()
			done := make(chan error, 1)
			go func() { done <- r.Repair(ctx, found) }()
			wait.Until(t, "the repair waits", func() bool { return log.Contains(event.DiskRepairWaiting.Code) })
			if h := r.Health(nil); !h.Damaged || h.Serving || h.ClusterID != "ours" || h.RecoverableZxid == nil || *h.RecoverableZxid != d.LastZxid()-2 {
				t.Errorf("got the health %+v, want damage, and all but two writes", h)
			}
			if !maps.Equal(before, d.Files()) {
				t.Error("files have changed without a quorum")
			}
			c.end(t, d, peers, stop)
			if err := wait.Receive(t, done); !errors.Is(err, c.want) {
				t.Fatalf("got %v, want %v", err, c.want)
			}
			if c.want == nil && (readable(d) != c.writes || r.Health(nil).Damaged) {
				t.Errorf("got %d writes and %+v, want %d and no damage", readable(d), r.Health(nil), c.writes)
			}
		})
	}
}

func TestRepair_WaitsWhileAnotherProcessUsesTheFiles(t *testing.T) {
	d := build(t, steps{standalone, checkpointed, damagedLog})
	r, log := newRepairer(d)
	found := startError(t, d)
	inUse, err := persistence.OpenSnapshot(d.Dirs().Snapshot, persistence.Options{})
	d.Must(err)
	done := make(chan error, 1)
	go func() { done <- r.Repair(t.Context(), found) }()
	wait.Until(t, "the repair waits", func() bool { return log.Contains("another process") || len(done) > 0 })
	d.Must(errors.Join(inUse.Close(), wait.Receive(t, done)))
	if got := readable(d); got != 3 || !log.Contains("another process") {
		t.Errorf("got %d writes, want 3 after a wait: %s", got, log)
	}
}

// A damaged peer discards its files on the strength of this answer.
func TestHealth_ClaimsToServeOnlyWithAnIntactLogAndAQuorum(t *testing.T) {
	z := wire.MakeZxid
	for name, c := range map[string]struct {
		history        steps
		role           state.Role
		serves, intact bool
		ends           []wire.Zxid
	}{
		"a follower":      {history: steps{member}, role: state.RoleFollower, serves: true, intact: true, ends: []wire.Zxid{z(1, 4)}},
		"without a role":  {history: steps{member, member}, role: state.RoleNone, intact: true, ends: []wire.Zxid{z(2, 3), z(1, 4)}},
		"only a snapshot": {history: steps{member, func(d *datatest.Disk) { d.ReceiveSnapshot("ours") }}, role: state.RoleFollower, ends: []wire.Zxid{z(1, 4)}},
	} {
		d := build(t, c.history)
		r, _ := newRepairer(d)
		r.State.SetRole(c.role)
		d.Update(func(_ *snapshot.Snapshot, l *wal.Log) error {
			h := r.Health(l)
			if h.Serving != c.serves || h.LogIntact != c.intact || h.LogLost == c.intact || h.ClusterID != "ours" || !slices.Equal(h.LastZxidPerEpoch, c.ends) {
				t.Errorf("%s: got %+v, want %+v", name, h, c)
			}
			return nil
		})
	}
}
