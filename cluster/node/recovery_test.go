package node

import (
	"reflect"
	"testing"
	"time"

	"troupe/cluster/origin"
	"troupe/cluster/quorum"
	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
)

func votersUpTo(last wire.ServerID) (c quorum.Config) {
	for id := range last {
		c.Voters = append(c.Voters, id+1)
	}
	return c
}

var recoveredDisk = zab.DiskState{LogIntact: true, LastZxid: z(1, 5), Imported: true, Recovered: true}

// pendingOf describes the recovered disk of one of three former voters.
func pendingOf(formerID wire.ServerID, last wire.Zxid) *peermsg.Recovery {
	return &peermsg.Recovery{Pending: true, FormerID: formerID, Zxid: last, FormerRules: votersUpTo(3).Rules()}
}

func TestRecovery_WinnerReportsOnceWhetherTheDisksWereAQuorum(t *testing.T) {
	last := z(1, 5)
	own := pendingOf(1, last)
	lossless := []Effect{ReportRecovery{Zxid: last, Disks: ids{1, 2}}}
	lossy := []Effect{ReportRecovery{Zxid: last, Disks: ids{1}, MayHaveLostWrites: true}}
	standalone := func(last wire.Zxid) *peermsg.Recovery {
		return &peermsg.Recovery{Pending: true, FormerID: 1, Zxid: last, FormerRules: votersUpTo(1).Rules()}
	}
	for name, c := range map[string]struct {
		own, peer                  *peermsg.Recovery
		unlinked, loses, hasServed bool
		want                       []Effect
	}{
		"two of three disks":     {own: own, peer: pendingOf(2, last-1), want: lossless},
		"an empty peer":          {own: own, want: lossy},
		"two copies of one disk": {own: own, peer: own, want: lossy},
		"an incomplete log":      {own: own, peer: pendingOf(wire.Nobody, last), want: lossy},
		"an unlinked disk":       {own: own, peer: pendingOf(2, last), unlinked: true, want: lossy},
		"equal clones":           {own: standalone(5), peer: standalone(5), want: []Effect{ReportRecovery{Zxid: 5, Disks: ids{1}}}},
		"unequal clones":         {own: standalone(5), peer: standalone(4), want: []Effect{ReportRecovery{Zxid: 5, Disks: ids{1}, MayHaveLostWrites: true}}},
		"another disk wins":      {own: own, loses: true},
		"a later election":       {own: own, hasServed: true},
		"a restore":              {},
	} {
		t.Run(name, func(t *testing.T) {
			s := server{New(Options{Self: 1, ProbeInterval: time.Second}), t}
			f := LocalState{Config: votersUpTo(3), Recovery: c.own}
			s.Start(f)
			s.OnPeerLineage(f, peermsg.SplitBrainInfo{Server: 1}, true) // the old machine with this id
			s.OnPeerLineage(f, peermsg.SplitBrainInfo{Server: 2, Recovery: c.peer}, true)
			if !c.unlinked {
				s.Received(2, &peermsg.Notification{State: peermsg.Looking})
			}
			disk := recoveredDisk
			disk.Imported = !c.hasServed
			role := StartRole{Leader: 1}
			if c.loses {
				role.Leader = 2
			}
			for _, want := range [][]Effect{c.want, nil} {
				s.OnLogFlushed(disk)
				s.does(s.Elected(s.lastElectionID, role.Leader), append(want, role)...)
				s.RoleEnded(zab.RoleEnded{})
			}
		})
	}
}

// Another disk may be newer, so clients could see the data roll back.
func TestRecovery_PendingDiskServesNoReads(t *testing.T) {
	m := New(Options{Self: 1})
	if m.OnLogFlushed(recoveredDisk); m.readable {
		t.Error("the disk is readable before its first election")
	}
}

func TestDiagnose_SaysWhatARecoveryWaitsFor(t *testing.T) {
	recovered := withDisk(recoveredDisk)
	empty := withDisk(zab.DiskState{})
	follows := (*outage).follow
	leads := peerIn(1, peermsg.Leading, 1)
	observed := withConfig(quorum.Config{Voters: ids{1, self}, Observers: ids{4}})
	pendingPeer := func(id wire.ServerID, last wire.Zxid) func(*outage) {
		return func(o *outage) {
			o.OnPeerLineage(o.state, peermsg.SplitBrainInfo{Server: id, Recovery: pendingOf(id, last)}, true)
			o.Received(id, &peermsg.Notification{State: peermsg.Looking, LastZxid: last})
		}
	}
	older := pendingPeer(1, z(1, 4))
	electing := outageSteps{intactPeer(1), intactPeer(2)}.diagnose()
	waiting := Diagnosis{UnavailableCause: RecoveryAwaitsVoters, QuorumSize: 3, Leader: wire.Nobody}
	syncing := Diagnosis{UnavailableCause: Syncing, QuorumSize: 2, Leader: 1}
	for name, c := range map[string]struct {
		steps outageSteps
		want  Diagnosis
	}{
		"a voter is missing":        {outageSteps{recovered, older, waits(origin.RecoveryNeedsAll, 2)}, waiting},
		"an empty server waits too": {outageSteps{empty, older, waits(origin.RecoveryNeedsAll, 2)}, waiting},
		"empty voters count":        {outageSteps{recovered, emptyPeer(1), emptyPeer(2), allVotesCount}, electing},
		"a disk copies the winner":  {outageSteps{recovered, leads, follows}, syncing},
		"an empty server copies it": {outageSteps{empty, older, leads, follows}, syncing},
		"an observer is ahead": {outageSteps{observed, recovered, older, pendingPeer(4, z(1, 6)), waits(origin.NewestCannotLead, 4)},
			Diagnosis{UnavailableCause: RecoveredDiskCannotLead, QuorumSize: 2, Leader: wire.Nobody, Peer: 4}},
	} {
		got := c.steps.diagnose()
		got.Unreachable = nil
		got.EmptyVoters = nil
		if !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: %+v, want %+v", name, got, c.want)
		}
	}
}

// The successor has no quorum, and both sides list each other, so no other rule reports these.
func TestCompareLineage_FormerEnsembleBesideItsSuccessorIsASplitBrain(t *testing.T) {
	type info = peermsg.SplitBrainInfo
	former := grownLineage()
	recovered := func(origin string, r peermsg.Recovery) func(*info) {
		r.Origins = []string{origin}
		return func(l *info) {
			l.ClusterID = "zookeeper-" + r.Rule
			l.Recovery = &r
		}
	}
	waiting := info{Server: 1, Address: "a", Members: former.Members, LastZxid: z(9, 1)}
	successor := with(waiting, recovered("e", peermsg.Recovery{}))
	exported := with(waiting, func(l *info) { l.EpochHistory = peermsg.EpochHistory{{Number: 7}, {First: 9, Number: 7}} })
	for name, c := range map[string]struct {
		a, b    info
		isSplit bool
	}{
		"recovered":                 {a: successor, b: former, isSplit: true},
		"neither serves":            {a: successor, b: with(former, func(l *info) { l.Serving = false })},
		"pending":                   {a: with(waiting, recovered("e", peermsg.Recovery{Pending: true})), b: former},
		"a copy":                    {a: with(waiting, recovered("e", peermsg.Recovery{Copy: true})), b: former},
		"another origin":            {a: with(waiting, recovered("x", peermsg.Recovery{})), b: former},
		"two recoveries":            {a: successor, b: with(former, recovered("e", peermsg.Recovery{Rule: "2"})), isSplit: true},
		"the second is pending":     {a: successor, b: with(former, recovered("e", peermsg.Recovery{Rule: "2", Pending: true}))},
		"unrelated recoveries":      {a: successor, b: with(former, recovered("x", peermsg.Recovery{Rule: "2"}))},
		"one recovery":              {a: with(successor, func(l *info) { l.ClusterID = "" }), b: with(former, recovered("e", peermsg.Recovery{}))},
		"exported":                  {a: exported, b: former, isSplit: true},
		"grown from an export":      {a: with(exported, func(l *info) { l.LastZxid = z(1, 1) }), b: former},
		"an export that has joined": {a: with(exported, func(l *info) { l.ClusterID = "x" }), b: former},
		"two ordinary tenures":      {a: with(exported, func(l *info) { l.EpochHistory = peermsg.EpochHistory{{Number: 7}, {First: 9, Number: 8}} }), b: former},
		"a joiner without an id":    {a: with(waiting, recovered("", peermsg.Recovery{})), b: with(former, func(l *info) { l.ClusterID = "" })},
		"an unlisted export":        {a: with(exported, func(l *info) { l.Address = "x" }), b: former},
	} {
		for _, got := range []LineageVerdict{CompareLineage(c.a, c.b), CompareLineage(c.b, c.a)} {
			if (got == SplitBrain) != c.isSplit || got == MustYield {
				t.Errorf("%s: verdict %v, want a split brain: %t", name, got, c.isSplit)
			}
		}
	}
}

func TestRecovery_BothSidesReportASplitBrainButOnlyTheFormerDials(t *testing.T) {
	successor := &peermsg.Recovery{Origins: []string{"e"}}
	for name, c := range map[string]struct {
		own, peer         *peermsg.Recovery
		peerIsIdle, dials bool
	}{
		"the successor":            {own: successor},
		"the former has no quorum": {own: successor, peerIsIdle: true},
		"another recovery":         {own: successor, peer: &peermsg.Recovery{Origins: successor.Origins, Rule: "2"}},
		"the former":               {peer: successor, dials: true},
	} {
		m := startMember(false)
		m.serving = true
		m.state.Recovery = c.own
		if c.own != nil {
			m.state.StoredClusterID = "zookeeper-a"
		}
		peer := grownLineage()
		peer.Serving = !c.peerIsIdle
		peer.Recovery = c.peer
		if c.peer != nil {
			peer.ClusterID = "zookeeper-b"
		}
		degrades := false
		for _, e := range m.OnPeerLineage(m.state, peer, true) {
			if r, is := e.(ReportSplitBrain); is {
				degrades = r.SameClusterServes
			}
		}
		if dials := len(m.suspects) > 0; degrades != peer.Serving || dials != c.dials {
			t.Errorf("%s: degrades health: %t, dials: %t; want %t and %t", name, degrades, dials, peer.Serving, c.dials)
		}
	}
}

func TestLineage_RestoredAndRecoveredDataAreExemptFromYielding(t *testing.T) {
	for _, f := range []LocalState{{Restored: true}, {Recovery: &peermsg.Recovery{}}} {
		if !New(Options{}).Status().Lineage(f).Restored {
			t.Errorf("%+v does not count as restored", f)
		}
	}
}

// While the winner of a recovery is copied, too few voters have their data, and that needs no operator.
func TestDiagnose_OnlyARecoveryIsSyncingWithoutAQuorumOfIntactLogs(t *testing.T) {
	five := withConfig(quorum.Config{Voters: ids{1, 2, 3, 4, self}})
	empty := withDisk(zab.DiskState{})
	recovered := withDisk(zab.DiskState{LastZxid: z(1, 5), LogIntact: true, Imported: true, Recovered: true})
	leaderWasRecovered := func(o *outage) {
		o.OnPeerLineage(o.state, peermsg.SplitBrainInfo{Server: 1, Recovery: pendingOf(1, z(1, 6))}, true)
	}
	for name, c := range map[string]struct {
		steps outageSteps
		want  UnavailableCause
	}{
		"a recovered disk":               {outageSteps{recovered}, Syncing},
		"an empty server in a recovery":  {outageSteps{empty, leaderWasRecovered}, Syncing},
		"an empty server under a member": {outageSteps{empty}, QuorumDataLost},
	} {
		steps := append(c.steps, five, peerIn(1, peermsg.Leading, 1), emptyPeer(2), emptyPeer(3), emptyPeer(4), (*outage).follow)
		if got := steps.diagnose().UnavailableCause; got != c.want {
			t.Errorf("%s: cause = %d, want %d", name, got, c.want)
		}
	}
}

func TestWasRecoveredBefore_HoldsOnTheWinnerAfterItsPeersWereEmptied(t *testing.T) {
	m := New(Options{Self: 1, ProbeInterval: time.Second})
	f := LocalState{Config: votersUpTo(3), Recovery: pendingOf(1, z(1, 5))}
	m.Start(f)
	m.OnPeerLineage(f, peermsg.SplitBrainInfo{Server: 2, Recovery: pendingOf(2, z(1, 4))}, true)
	if m.WasRecoveredBefore(f) {
		t.Error("a first recovery that is pending counts as an earlier one")
	}
	f.Recovery = f.Recovery.WithPending(false)
	m.OnPeerLineage(f, peermsg.SplitBrainInfo{Server: 2}, true)
	if !m.WasRecoveredBefore(f) {
		t.Error("the completed recovery of this server's own disk does not count")
	}
}
