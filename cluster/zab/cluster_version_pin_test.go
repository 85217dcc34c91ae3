package zab

import (
	"testing"

	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// pinningInfo returns the FollowerInfo of a voter that runs this release with upgrade.autoFinalize=false.
func pinningInfo(id wire.ServerID, p Position) *peermsg.FollowerInfo {
	m := infoWithVersion(id, p, true, schema.MaxClusterVersion)
	m.BlocksAutoFinalize = true
	return m
}

func (r *leaderFixture) finalizes() uint8 {
	r.t.Helper()
	r.step(Submit{Requests: []schema.Record{FinalizeUpgradeRequest(false)}})
	a := firstEffect[Append](r.step(Flush{}).out)
	if a == nil {
		r.t.Fatalf("effects = %v, want an Append", r.out)
	}
	r.logged()
	return a.Batch.clusterVersion()
}

func TestClusterVersion_IsPinnedUntilFinalizedIfAnyMemberDisablesAutoFinalize(t *testing.T) {
	for _, holder := range []string{"leader", "follower"} {
		for _, from := range []uint8{schema.ClusterVersionFirst, schema.ClusterVersionOfPreviousRelease} {
			p := history(5, 5)
			p.ClusterVersion = from
			r := lead(t, 3, p)
			r.l.o.PinClusterVersion = holder == "leader"
			r.joins(infoWithVersion(2, p, true, schema.MaxClusterVersion), p)
			third := pinningInfo(3, p)
			third.BlocksAutoFinalize = holder == "follower"
			r.joins(third, p)
			if got := r.proposes(); got != from {
				t.Errorf("held by the %s: cluster version = %d, want %d", holder, got, from)
			}
			if got := r.l.version.supportedByConnected(); got != from {
				t.Errorf("held by the %s: cluster version for a reconfig = %d, want %d", holder, got, from)
			}
			r.logged()
			if got := r.finalizes(); got != schema.MaxClusterVersion {
				t.Errorf("held by the %s: cluster version after finalize = %d, want %d", holder, got, schema.MaxClusterVersion)
			}
		}
	}
}

func TestHold_FinalizeHasNoEffectUnlessAllMembersAreUpgraded(t *testing.T) {
	p := history(5, 5)
	r := lead(t, 3, p)
	r.joins(pinningInfo(2, p), p)
	if got := r.finalizes(); got != schema.ClusterVersionFirst {
		t.Errorf("server 3 is down: cluster version = %d, want %d", got, schema.ClusterVersionFirst)
	}
	r.joins(infoWithVersion(3, p, true, schema.ClusterVersionOfPreviousRelease), p)
	if got := r.finalizes(); got != schema.ClusterVersionFirst {
		t.Errorf("server 3 runs the previous release: cluster version = %d, want %d", got, schema.ClusterVersionFirst)
	}
	r.step(PeerDisconnected{3})
	r.joins(pinningInfo(3, p), p)
	if got := r.proposes(); got != schema.ClusterVersionFirst {
		t.Errorf("a refused finalize took effect later: cluster version = %d, want %d", got, schema.ClusterVersionFirst)
	}
}

func TestHold_NewEnsembleStartsAtThePreviousReleasesVersion(t *testing.T) {
	l := NewLeader(Options{Self: 1, PinClusterVersion: true}, Position{Config: lead(t, 1, history(5, 5)).l.config})
	l.version.raise()
	if l.version.active != schema.ClusterVersionOfPreviousRelease {
		t.Errorf("cluster version = %d, want %d", l.version.active, schema.ClusterVersionOfPreviousRelease)
	}
}

// Server 3 has never started, so the records have the first version, and the first leader has been replaced.
func TestHold_NewEnsembleIsNotPinnedAtTheFirstVersion(t *testing.T) {
	for lastZxid, want := range map[wire.Zxid]uint8{0: schema.ClusterVersionOfPreviousRelease, 5: schema.ClusterVersionFirst} {
		first := lead(t, 3, Position{LastZxid: lastZxid})
		first.l.discovery.chooseClusterID()
		p := history(5, 5)
		p.ClusterID = first.l.pos.ClusterID
		r := lead(t, 3, p)
		r.joins(pinningInfo(2, p), p)
		if got := r.l.version.supportedByConnected(); got != want {
			t.Errorf("the id was assigned at zxid %v: cluster version for a reconfig = %d, want %d", lastZxid, got, want)
		}
	}
}

// Imported records have the first version. Server 2 is too old for the ensemble to get the bootstrap mark.
func TestHold_ImportedEnsembleIsNotPinnedAtTheFirstVersion(t *testing.T) {
	const older = schema.ClusterVersionOfNewEnsembles - 1
	p := history(5, 5)
	p.LogIntact = false
	p.Imported = true
	r := bootstrapWith(t, p, older, func(l *Leader) { l.o.PinClusterVersion = true })
	wantEqual(t, "cluster version", r.proposes(), older)
}

func TestHold_RestoredEnsembleIsNotPinnedAtTheFirstVersion(t *testing.T) {
	for from, want := range map[uint8]uint8{schema.ClusterVersionFirst: schema.ClusterVersionOfPreviousRelease, 6: 6} {
		p := history(5, 5)
		p.ClusterVersion = from
		p.ClusterID = "without the bootstrap mark"
		r := lead(t, 3, p)
		r.l.o.PostdatesFirstRelease = true
		r.joins(pinningInfo(2, p), p)
		if got := r.l.version.supportedByConnected(); got != want {
			t.Errorf("data of version %d, and server 3 is lost: cluster version for a reconfig = %d, want %d", from, got, want)
		}
		r.joins(pinningInfo(3, p), p)
		if got := r.proposes(); got != want {
			t.Errorf("data of version %d: cluster version = %d, want %d", from, got, want)
		}
	}
}

func TestTransferLeadership_OnlyToAServingVoter(t *testing.T) {
	p := history(5, 5)
	r := lead(t, 3, p)
	r.joins(infoWithVersion(2, p, true, schema.MaxClusterVersion), p)
	for to, want := range map[wire.ServerID]bool{1: false, 2: true, 3: false, 9: false} {
		if got := firstEffect[StepDown](r.step(TransferLeadership{To: to}).out) != nil; got != want {
			t.Errorf("transfer to server %d started = %t, want %t", to, got, want)
		}
	}
}

func TestProgress_IsSentAtOnceWhenALearnerIsLost(t *testing.T) {
	p := history(5, 5)
	r := lead(t, 3, p)
	r.joins(infoWithVersion(2, p, true, schema.MaxClusterVersion), p)
	r.joins(infoWithVersion(3, p, true, schema.MaxClusterVersion), p)
	r.step(PeerDisconnected{3})
	if m, sent := told[*peermsg.ProgressReport](r.step(Flush{}).out, 2); !sent || len(m.Learners) != 1 {
		t.Errorf("effects = %v, want a progress report without server 3", r.out)
	}
}

func TestClusterVersion_IsNotPinnedByAServerOutsideTheMembership(t *testing.T) {
	p := history(5, 5)
	wantEqual(t, "pinned", lead(t, 3, p).heard(9, pinningInfo(9, p)).l.ClusterVersionPinned(), false)
}

func TestHold_ImportedEnsembleIsMarkedInAClusterIDOfTheUsualLength(t *testing.T) {
	p := importedHistory(5)
	r := lead(t, 3, p)
	r.l.o.ClusterID = "0123456789abcdef0123456789abcdef"
	r.heard(2, infoWithVersion(2, p, true, schema.MaxClusterVersion)).step(AcceptedEpochStored{2}).accepts(2, 2)
	wantEqual(t, "cluster id", wantSent[*peermsg.NewLeader](t, r.out, 2, true).ClusterID, "0123456789abcdef01234567b007b007")
}
