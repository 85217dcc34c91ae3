package zab

import (
	"strings"
	"testing"

	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// bootstrapWith returns the leader of three voters after it has begun an ensemble with server 2, which supports a cluster
// version. Server 3 has never joined.
func bootstrapWith(t *testing.T, p Position, supported uint8, change func(*Leader)) *leaderFixture {
	r := lead(t, 3, p)
	change(r.l)
	r.joins(infoWithVersion(2, p, true, supported), p)
	r.step(CurrentEpochStored{r.l.Epoch()})
	return r.heard(2, &peermsg.AckNewLeader{JoinAttemptID: 2, Zxid: r.l.pipeline.proposed, LogIntact: true})
}

func unchanged(*Leader) {}

func TestInitialVersion_NeedsOnlyAQuorum(t *testing.T) {
	imported := func(version uint8) Position {
		p := history(5, 5)
		p.LogIntact = false
		p.Imported = true
		p.ClusterVersion = version
		return p
	}
	pin := func(l *Leader) { l.o.PinClusterVersion = true }
	for name, c := range map[string]struct {
		data   Position
		change func(*Leader)
		want   uint8
	}{
		"empty":                    {change: unchanged, want: 7},
		"empty and pinned":         {change: pin, want: 7},
		"imported":                 {data: imported(0), change: unchanged, want: 7},
		"imported and pinned":      {data: imported(0), change: pin, want: 7},
		"migrated live":            {data: imported(schema.ClusterVersionOfMigratedTxns), change: unchanged, want: 7},
		"recovered and pinned":     {data: imported(5), change: pin, want: 5},
		"recovered at the latest":  {data: imported(8), change: unchanged, want: 8},
		"an import's snapshot":     {data: history(5, 5), change: func(l *Leader) { l.o.PostdatesFirstRelease = true }, want: 7},
		"beside an old non-joiner": {change: func(l *Leader) { l.version.announced[3] = 1 }, want: 7},
	} {
		if got := bootstrapWith(t, c.data, schema.MaxClusterVersion, c.change).proposes(); got != c.want {
			t.Errorf("%s: cluster version = %d, want %d", name, got, c.want)
		}
	}
}

func TestInitialVersion_LateMemberIsRefusedOnlyIfItIsTooOld(t *testing.T) {
	for supported, want := range map[uint8]bool{1: true, 6: true, 7: false, 8: false} {
		r := bootstrapWith(t, Position{}, schema.MaxClusterVersion, unchanged)
		r.proposes()
		m, refused := told[*peermsg.Leave](r.heard(3, infoWithVersion(3, Position{}, true, supported)).out, 3)
		if refused != want || refused && !strings.Contains(m.Reason, "upgrade that server") {
			t.Errorf("a member that supports %d: effects = %v, want a refusal: %t", supported, r.out, want)
		}
	}
}

// The next leader knows only the cluster id, and must not lock out an initial member that is restarting.
func TestInitialVersion_FirstQuorumKeepsItsOlderMember(t *testing.T) {
	for supported, wantOfNextLeader := range map[uint8]uint8{1: 1, 6: 1, 7: 7} {
		first := bootstrapWith(t, Position{}, supported, unchanged)
		wantEqual(t, "cluster version under the first leader", first.proposes(), supported)
		p := history(5, 5)
		p.ClusterID = first.l.pos.ClusterID
		next := lead(t, 3, p).joins(infoWithVersion(3, p, true, schema.MaxClusterVersion), p)
		wantEqual(t, "cluster version under the next leader", next.proposes(), wantOfNextLeader)
	}
}

func TestInitialVersion_ExistingEnsembleAtTheFirstVersion(t *testing.T) {
	for name, c := range map[string]struct {
		clusterID string
		data      Position
		announced map[wire.ServerID]uint8
		want      uint8
	}{
		"begun by 0.12.0":                        {clusterID: "e" + bootstrapMark, data: history(5, 5), want: 7},
		"begun by 0.12.0, with a known old peer": {clusterID: "e" + bootstrapMark, data: history(5, 5), announced: map[wire.ServerID]uint8{3: 1}, want: 1},
		"begun by 0.1.0":                         {clusterID: "e", data: history(5, 5), want: 1},
		"begun by 0.1.0, without a write":        {clusterID: "e", data: Position{AcceptedEpoch: 1, CurrentEpoch: 1, LogIntact: true}, want: 1},
	} {
		p := c.data
		p.ClusterID = c.clusterID
		r := lead(t, 3, p)
		r.l.o.AnnouncedVersions = c.announced
		*r.l.version = newVersionGate(r.l.tenure)
		if got := r.joins(infoWithVersion(2, p, true, schema.MaxClusterVersion), p).proposes(); got != c.want {
			t.Errorf("%s: cluster version = %d, want %d", name, got, c.want)
		}
	}
}

func TestInitialVersion_OlderMemberThatHasJoinedMayRestart(t *testing.T) {
	p := history(5, 5)
	p.ClusterID = "e" + bootstrapMark
	r := lead(t, 3, p).step(Flush{})
	r.joins(infoWithVersion(3, p, true, 0), p).joins(infoWithVersion(2, p, true, schema.MaxClusterVersion), p)
	wantEqual(t, "cluster version", r.step(PeerDisconnected{3}).proposes(), schema.ClusterVersionFirst)
}

func TestFinalize_AllowAbsentCountsOnlyConnectedMembers(t *testing.T) {
	for supported, want := range map[uint8]uint8{7: schema.ClusterVersionFirst, schema.MaxClusterVersion: schema.MaxClusterVersion} {
		p := history(5, 5)
		r := lead(t, 3, p)
		r.l.o.PinClusterVersion = true
		r.joins(infoWithVersion(2, p, true, supported), p)
		r.step(Submit{Requests: []schema.Record{FinalizeUpgradeRequest(true)}})
		wantEqual(t, "cluster version", r.proposes(), want)
	}
}
