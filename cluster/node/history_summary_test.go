package node

import (
	"testing"

	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
)

func notServing(l *peermsg.SplitBrainInfo) { l.Serving = false }

func hasFencedItself(l *peermsg.SplitBrainInfo) {
	l.Serving = false
	l.Fenced = true
}

// reconfiguredLater continues grownLineage up to a new membership at zxid (1, 60).
func reconfiguredLater(l *peermsg.SplitBrainInfo) {
	l.ConfigVersion = z(1, 60)
	l.AppliedZxid = z(1, 60)
	l.LastZxid = z(1, 60)
}

// forked makes a server commit records of its own, after zxid (1, 40) of grownLineage.
func forked(l *peermsg.SplitBrainInfo) {
	l.EpochHistory = l.EpochHistory.AppendAfter(z(1, 40), peermsg.LeaderTenure{First: 2, Number: 22})
	l.AppliedZxid = z(2, 9)
	l.LastZxid = z(2, 9)
}

// standaloneState is a voter that has logged three records as a standalone server.
func standaloneState() LocalState {
	f := facts(1, 2, self)
	f.LastZxid = 3
	f.StandaloneLog = peermsg.LogFingerprint{Zxid: 3, FirstRecordHash: 1, LastRecordHash: 2}
	return f
}

// Peers refuse another cluster id, so a provisional one would keep a server out of its own ensemble.
func TestLineage_AnnouncesAClusterIDOnlyOnceAQuorumHasIt(t *testing.T) {
	waits := func(server) {}
	serves := func(s server) { s.elect(other); s.OnRoleServing() }
	for name, c := range map[string]struct {
		do    func(server)
		state LocalState
		want  string
	}{
		"an empty log":       {waits, LocalState{LogIntact: true}, ""},
		"a record":           {waits, LocalState{CurrentEpoch: 1, LastZxid: z(1, 1)}, "e"},
		"it serves":          {serves, LocalState{LogIntact: true}, "e"},
		"it is fenced":       {func(s server) { s.Fence(Fence{}) }, LocalState{LogIntact: true}, "e"},
		"a sole voter":       {waits, LocalState{LogIntact: true, Config: facts(self).Config}, "e"},
		"a new sole voter":   {waits, facts(self), ""},
		"only imported data": {serves, LocalState{LogIntact: true, Imported: true}, ""},
	} {
		s := start(t, 0)
		c.do(s)
		c.state.StoredClusterID = "e"
		if got := s.Status().Lineage(c.state).ClusterID; got != c.want {
			t.Errorf("%s: cluster id = %q, want %q", name, got, c.want)
		}
	}
}

func TestLineage_ClaimsATenureOnlyWhileTheServerServes(t *testing.T) {
	f := startMember(false).state
	s := start(t, 0)
	s.elect(self)
	s.OnRoleServing()
	if l := s.Status().Lineage(f); !l.Leading || l.ConfirmedTenure != 11 || s.Status().FollowsAnotherThan(2) {
		t.Errorf("a leader announces %+v", l)
	}
	stalled := f
	stalled.RoleMayBeStale = true
	if l := s.Status().Lineage(stalled); l.ConfirmedTenure != 0 {
		t.Errorf("a stalled leader announces %+v", l)
	}
	s.Fence(Fence{})
	if l := s.Status().Lineage(f); l.Leading || l.Serving || l.Duplicate {
		t.Errorf("a fenced leader announces %+v", l)
	}
	m := newFollower()
	if m.Status().FollowsAnotherThan(1) || !m.Status().FollowsAnotherThan(2) {
		t.Error("a follower of server 1 does not say so")
	}
	m.RoleEnded(zab.RoleEnded{})
	if l := m.Status().Lineage(f); l.ConfirmedTenure != 0 || m.Status().FollowsAnotherThan(2) {
		t.Errorf("a former follower announces %+v", l)
	}
}

func TestStandaloneData_AreKeptOrRefusedOnlyWithProof(t *testing.T) {
	own := standaloneState().StandaloneLog
	unrelated := peermsg.LogFingerprint{Zxid: 3, FirstRecordHash: 7}
	for name, c := range map[string]struct {
		own, peer        peermsg.LogFingerprint
		clusterID        string
		refuses, replace bool
	}{
		"a copy":                       {own: own, peer: own},
		"a longer log without a proof": {own: own, peer: peermsg.LogFingerprint{Zxid: 4, FirstRecordHash: 1, LastRecordHash: 9}, refuses: true, replace: true},
		"other data":                   {own: own, peer: unrelated, refuses: true, replace: true},
		"the peer has no fingerprint":  {own: own, replace: true},
		"neither has one":              {replace: true},
		"this log has grown since":     {own: peermsg.LogFingerprint{Zxid: 2, FirstRecordHash: 1}, peer: unrelated, replace: true},
		"this server has joined":       {own: own, peer: unrelated, clusterID: "e"},
	} {
		f := standaloneState()
		f.StandaloneLog = c.own
		f.StoredClusterID = c.clusterID
		peer := peermsg.SplitBrainInfo{Server: other, StandaloneLog: c.peer}
		s := start(t, 0)
		refuses := CompareLineage(s.Status().Lineage(f), peer).ForbidsConnection()
		s.OnLinkLineage(f, other, peer)
		s.OnLogFlushed(zab.DiskState{CountsByFile: true, LastZxid: 3, LogIntact: true, ClusterID: c.clusterID})
		s.Elected(1, other)
		if refuses != c.refuses || s.NeedSnapshot() != c.replace {
			t.Errorf("%s: refuses = %t, needs a snapshot = %t; want %t, %t", name, refuses, s.NeedSnapshot(), c.refuses, c.replace)
		}
	}
}

func TestCompareLineage_LetsMembersLinkUnlessBothHistoriesAreInUse(t *testing.T) {
	serving := grownLineage()
	idle := with(serving, notServing)
	later := with(serving, reconfiguredLater)
	moved := func(l *peermsg.SplitBrainInfo) {
		l.Members = []string{"x", "y"}
		l.ConnectedMembers = l.Members
	}
	soleVoter := func(l *peermsg.SplitBrainInfo) { l.IsSoleVoter = true }
	leads := func(l *peermsg.SplitBrainInfo) { l.Leading = true }
	foreign := func(l *peermsg.SplitBrainInfo) { l.ClusterID = "other" }
	history := func(h ...peermsg.LeaderTenure) func(*peermsg.SplitBrainInfo) {
		return func(l *peermsg.SplitBrainInfo) { l.EpochHistory = h }
	}
	addresses := func(all map[wire.ServerID]string) func(*peermsg.SplitBrainInfo) {
		return func(l *peermsg.SplitBrainInfo) { l.CommittedAddresses = all }
	}
	staticOfOne := with(serving, func(l *peermsg.SplitBrainInfo) { l.ClusterID = ""; l.Members = []string{"b"} })
	for name, c := range map[string]struct {
		a, b         peermsg.SplitBrainInfo
		wantA, wantB LineageVerdict
	}{
		"two members in an election":     {idle, idle, Compatible, Compatible},
		"releases without a history":     {with(serving, history(), leads), with(idle, history()), Compatible, Compatible},
		"a sole voter and its observer":  {with(serving, soleVoter), serving, Compatible, Compatible},
		"a sole voter that is growing":   {with(serving, soleVoter, leads), later, Compatible, Compatible},
		"a sole voter and its successor": {with(idle, soleVoter), with(later, soleVoter), ConfigSuperseded, Compatible},
		"a stale member":                 {idle, later, ConfigSuperseded, Compatible},
		"a removed member":               {with(idle, func(l *peermsg.SplitBrainInfo) { l.Address = "gone" }), later, ConfigSuperseded, Compatible},
		"a member and moved clones":      {idle, with(later, moved), Compatible, Compatible},
		"a sole voter and moved clones":  {with(serving, soleVoter), with(later, moved), Compatible, Compatible},
		"a membership from a backup":     {idle, with(serving, func(l *peermsg.SplitBrainInfo) { l.ConfigVersion = z(9, 9) }), Compatible, Compatible},
		"equal zxids of two leaders":     {serving, with(serving, history(peermsg.LeaderTenure{First: 1, Number: 99})), SplitBrain, SplitBrain},
		"a diverged member returns":      {with(idle, forked), serving, Compatible, Compatible},
		"it is stale too":                {with(idle, forked), later, Compatible, Compatible},
		"its membership is static":       {with(idle, forked, addresses(map[wire.ServerID]string{2: ""})), serving, Compatible, Compatible},
		"it does not list the peer":      {with(idle, forked, addresses(nil)), serving, SplitBrain, Compatible},
		"it is fenced":                   {with(idle, forked, hasFencedItself), serving, SplitBrain, SplitBrain},
		"a fenced ensemble of one":       {with(staticOfOne, hasFencedItself), serving, SplitBrain, SplitBrain},
		"an ensemble with the same alias": {with(serving, soleVoter, foreign, func(l *peermsg.SplitBrainInfo) { l.Members = []string{"b"} }),
			serving, SplitBrain, SplitBrain},
		"an unused server has yielded": {with(snapshotLineage(), foreign, hasFencedItself, func(l *peermsg.SplitBrainInfo) { l.Znodes = 0 }),
			serving, SplitBrain, SplitBrain},
	} {
		if a, b := CompareLineage(c.a, c.b), CompareLineage(c.b, c.a); a != c.wantA || b != c.wantB {
			t.Errorf("%s: verdicts = %d and %d, want %d and %d", name, a, b, c.wantA, c.wantB)
		}
	}
}
