package node

import (
	"reflect"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/cluster/election"
	"troupe/cluster/origin"
	"troupe/cluster/quorum"
	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
)

type ids []wire.ServerID

// outage is a server without a leader. It begins as one of three voters, with data and without links.
type outage struct {
	*Machine
	state  LocalState
	stored zab.DiskState
}

type outageSteps []func(*outage)

func (steps outageSteps) diagnose() Diagnosis {
	o := &outage{state: startMember(false).state, stored: whole}
	withOptions(Options{})(o)
	for _, step := range steps {
		step(o)
	}
	o.OnLogFlushed(o.stored)
	var p zab.Position
	p.RestoreRetainedState(zab.RetainedState{Config: o.state.Config})
	p.Load(o.stored)
	return o.Diagnose(&p)
}

func withOptions(options Options) func(*outage) {
	options.Self = self
	options.ProcessID = ownProcess
	options.ProbeInterval = time.Second
	return func(o *outage) { o.Machine = New(options) }
}

func withConfig(c quorum.Config) func(*outage) { return func(o *outage) { o.state.Config = c } }
func withDisk(d zab.DiskState) func(*outage)   { return func(o *outage) { o.stored = d } }

func peerIn(id wire.ServerID, state peermsg.PeerState, leader wire.ServerID) func(*outage) {
	return func(o *outage) { o.Received(id, &peermsg.Notification{State: state, Leader: leader}) }
}

func intactPeer(id wire.ServerID) func(*outage) { return peerIn(id, peermsg.Looking, wire.Nobody) }

func emptyPeer(id wire.ServerID) func(*outage) {
	return func(o *outage) {
		o.Received(id, &peermsg.Notification{State: peermsg.Looking, LostLog: true})
	}
}

func (o *outage) follow() {
	o.OnLogFlushed(o.stored)
	o.Elected(o.lastElectionID, 1)
}

func failsToFollow(times int, end zab.RoleEnded) func(*outage) {
	return func(o *outage) {
		for range times {
			o.follow()
			o.RoleEnded(end)
		}
	}
}

// probesReach makes an unlinked server answer the probes for linkTimeout.
func probesReach(peer peermsg.SplitBrainInfo, trusted bool) func(*outage) {
	return func(o *outage) {
		for range linkTimeout / time.Second {
			o.OnPeerLineage(o.state, peer, trusted)
			o.Tick(o.state)
		}
	}
}

func TestDiagnose_NamesTheVotersThatAQuorumLacks(t *testing.T) {
	edited := func(file ids, stored ...ids) func(*outage) {
		var rules []string
		for _, voters := range stored {
			rules = append(rules, quorum.Config{Voters: voters}.QuorumRuleText())
		}
		c, err := quorum.Config{Voters: file}.WithStoredRules(rules)
		require.NoError(t, err)
		return withConfig(c)
	}
	three := ids{1, 2, self}
	five := ids{1, 2, 3, 4, self}
	grouped := quorum.Config{Voters: three}
	require.NoError(t, grouped.Groups.Set("group.1", "1:2:9"))
	emptied := withDisk(zab.DiskState{})
	removed := withConfig(quorum.Config{Voters: ids{1}})
	for name, c := range map[string]struct {
		steps              outageSteps
		cause              UnavailableCause
		size               int
		unreachable, empty ids
	}{
		"alone":               {nil, NoQuorum, 2, ids{1, 2}, nil},
		"alone, with groups":  {outageSteps{withConfig(grouped)}, NoQuorum, 0, ids{1, 2}, nil},
		"alone, in a change":  {outageSteps{edited(five, three, five)}, NoQuorum, 0, ids{1, 2, 3, 4}, nil},
		"a quorum":            {outageSteps{intactPeer(1)}, Electing, 2, ids{2}, nil},
		"an empty peer":       {outageSteps{emptyPeer(1)}, QuorumDataLost, 2, ids{2}, ids{1}},
		"an empty disk":       {outageSteps{emptied, intactPeer(1)}, QuorumDataLost, 2, ids{2}, ids{self}},
		"a bootstrap":         {outageSteps{emptied, emptyPeer(1)}, Electing, 2, ids{2}, ids{1, self}},
		"removed":             {outageSteps{removed}, NotMember, 1, ids{1}, nil},
		"removed, but linked": {outageSteps{removed, intactPeer(1)}, Electing, 1, nil, nil},
		"a sole voter grows":  {outageSteps{edited(three, ids{self})}, NoQuorum, 2, ids{1, 2}, nil},
		"shrunk, and alone":   {outageSteps{edited(three, five)}, NoQuorum, 3, ids{1, 2, 3, 4}, nil},
		"shrunk too early":    {outageSteps{edited(three, five), intactPeer(1)}, FormerQuorumLost, 3, ids{2, 3, 4}, nil},
		"shrunk, one empty":   {outageSteps{edited(three, five), intactPeer(1), emptyPeer(2)}, FormerQuorumLost, 3, ids{3, 4}, ids{2}},
		"shrunk, all running": {outageSteps{edited(three, five), intactPeer(1), intactPeer(2)}, Electing, 3, ids{3, 4}, nil},
	} {
		want := Diagnosis{UnavailableCause: c.cause, QuorumSize: c.size, Unreachable: c.unreachable, EmptyVoters: c.empty,
			Leader: wire.Nobody}
		if got := c.steps.diagnose(); !reflect.DeepEqual(got, want) {
			t.Errorf("%s:\n got %+v\nwant %+v", name, got, want)
		}
	}
}

func TestDiagnose_SaysWhyAServerThatReachesAQuorumDoesNotServe(t *testing.T) {
	linked := intactPeer(1)
	follows := (*outage).follow
	rejected := failsToFollow(maxRejections, zab.RoleEnded{})
	diverges := failsToFollow(1, zab.RoleEnded{SuspendCandidacy: true})
	serves := func(o *outage) { o.OnRoleServing(); o.RoleEnded(zab.RoleEnded{}) }
	leads := peerIn(1, peermsg.Leading, 1)
	starts := func(o *outage) { o.Start(o.state) }
	twin := func(o *outage) { o.OnProbeResult(o.state, "b", new(with(grownLineage(), linkedToTwin))) }
	fenced := func(o *outage) { o.Fence(Fence{}) }
	stale := func(o *outage) { o.OnPeerLineage(o.state, with(grownLineage(), reconfiguredLater), true) }
	otherData := func(o *outage) {
		o.OnPeerLineage(standaloneState(), peermsg.SplitBrainInfo{Server: 2, StandaloneLog: peermsg.LogFingerprint{Zxid: 3, FirstRecordHash: 7}}, true)
	}
	standalone := withDisk(zab.DiskState{CountsByFile: true, LogIntact: true, LastZxid: 5})
	imported := withDisk(zab.DiskState{LogIntact: true, LastZxid: 5, Imported: true})
	const nobody = wire.Nobody
	for name, c := range map[string]struct {
		steps        outageSteps
		cause        UnavailableCause
		leader, peer wire.ServerID
		address      string
	}{
		"it has a leader":               {outageSteps{leads, follows}, Syncing, 1, 0, ""},
		"its leader does not lead":      {outageSteps{linked, follows}, LeaderStillLooking, 1, 0, ""},
		"no link to the leader":         {outageSteps{peerIn(1, peermsg.Following, 2)}, LeaderUnreachable, 2, 0, ""},
		"an unlisted leader":            {outageSteps{peerIn(1, peermsg.Following, 7), peerIn(2, peermsg.Observing, nobody)}, Removed, 7, 0, ""},
		"a linked leader":               {outageSteps{peerIn(1, peermsg.Leading, 1)}, Electing, nobody, 0, ""},
		"no link to a candidate":        {outageSteps{peerIn(1, peermsg.Looking, 2)}, Electing, nobody, 0, ""},
		"a peer still follows it":       {outageSteps{peerIn(1, peermsg.Following, self)}, Electing, nobody, 0, ""},
		"a peer has only just linked":   {outageSteps{linked, func(o *outage) { o.PeerConnected(2, 2, false) }}, Electing, nobody, 0, ""},
		"a member fails to follow":      {outageSteps{linked, rejected}, Electing, nobody, 0, ""},
		"likewise, beside an empty one": {outageSteps{linked, emptyPeer(2), rejected}, Electing, nobody, 0, ""},
		"standalone data are rejected":  {outageSteps{standalone, peerIn(1, peermsg.Following, 2), rejected}, StandaloneDataRejected, nobody, 1, ""},
		"they were accepted later":      {outageSteps{standalone, linked, rejected, follows, serves}, Electing, nobody, 0, ""},
		"other standalone data":         {outageSteps{linked, otherData}, StandaloneDataDiffers, nobody, 2, ""},
		"likewise, but with a leader":   {outageSteps{leads, otherData, follows}, Syncing, 1, 2, ""},
		"an import":                     {outageSteps{imported, linked}, Electing, nobody, 0, ""},
		"an import and an empty voter":  {outageSteps{imported, linked, emptyPeer(2)}, Electing, nobody, 0, ""},
		"rejected import, absent voter": {outageSteps{imported, linked, rejected}, NoQuorum, nobody, 0, ""},
		"rejected import, empty voter":  {outageSteps{imported, linked, emptyPeer(2), rejected}, QuorumDataLost, nobody, 0, ""},
		"rejected import, all voters":   {outageSteps{imported, linked, intactPeer(2), rejected}, Electing, nobody, 0, ""},
		"the logs have diverged":        {outageSteps{peerIn(1, peermsg.Following, 2), diverges}, LogsDiverged, nobody, 0, ""},
		"it has served since":           {outageSteps{linked, diverges, follows, serves}, Electing, nobody, 0, ""},
		"the trees differ":              {outageSteps{linked, failsToFollow(1, zab.RoleEnded{Halt: true})}, DigestMismatch, nobody, 0, ""},
		"another process has its id":    {outageSteps{linked, twin}, DuplicateID, nobody, 0, "twin"},
		"it is fenced as well":          {outageSteps{linked, twin, fenced}, Fenced, nobody, 0, ""},
		"its membership is stale":       {outageSteps{linked, stale}, StaleConfig, nobody, 0, "b"},
		"it has caught up since":        {outageSteps{linked, stale, follows, serves}, Electing, nobody, 0, ""},
		"it has just started":           {outageSteps{linked, starts}, ProbingForEnsemble, nobody, 0, ""},
		"a sole voter has just started": {outageSteps{withOptions(Options{Reconfig: true}), withConfig(quorum.Config{Voters: ids{self}}), starts},
			ProbingForEnsemble, nobody, 0, ""},
		"it must not bootstrap": {outageSteps{withOptions(Options{JoinOnly: true}), withDisk(zab.DiskState{}), emptyPeer(1)}, JoinOnly, nobody, 0, ""},
	} {
		if got := c.steps.diagnose(); got.UnavailableCause != c.cause || got.Leader != c.leader || got.Peer != c.peer || got.Address != c.address {
			t.Errorf("%s: got %+v, want cause %d, leader %d, peer %d and address %q", name, got, c.cause, c.leader, c.peer, c.address)
		}
	}
}

// The remedy for a removed server discards its data.
func TestDiagnose_CallsAServerRemovedOnlyIfAnEnsembleServesWithoutIt(t *testing.T) {
	empty := func(o *outage) { o.state = facts(1, 2, self) }
	reaches := func(changes ...func(*peermsg.SplitBrainInfo)) func(*outage) {
		return probesReach(with(grownLineage(), changes...), true)
	}
	listsIt := func(l *peermsg.SplitBrainInfo) { l.Members = []string{"b", "self"} }
	once := func(o *outage) { o.OnPeerLineage(o.state, grownLineage(), true) }
	for name, c := range map[string]struct {
		steps outageSteps
		want  bool
	}{
		"an empty server":            {outageSteps{empty, reaches()}, true},
		"an imported one":            {outageSteps{func(o *outage) { o.state.Imported = true }, reaches()}, true},
		"a stale member":             {outageSteps{reaches(reconfiguredLater)}, true},
		"a current member":           {outageSteps{reaches()}, false},
		"its address is listed":      {outageSteps{empty, reaches(listsIt)}, false},
		"perhaps for another member": {outageSteps{withOptions(Options{SelfManaged: true}), empty, reaches(listsIt)}, true},
		"the peer is not trusted":    {outageSteps{empty, probesReach(grownLineage(), false)}, false},
		"the peer does not serve":    {outageSteps{empty, reaches(notServing)}, false},
		"it has only just begun to":  {outageSteps{empty, reaches(notServing), once}, false},
		"the server has a leader":    {outageSteps{empty, (*outage).follow, reaches()}, false},
		"it has found one since":     {outageSteps{empty, reaches(), (*outage).follow}, false},
	} {
		if got := c.steps.diagnose().UnavailableCause; (got == Removed) != c.want {
			t.Errorf("%s: cause = %d, want removed = %t", name, got, c.want)
		}
	}
}

func ranAlone(id wire.ServerID, hash uint64) func(*outage) {
	return func(o *outage) {
		o.OnPeerLineage(o.state, peermsg.SplitBrainInfo{Server: id, StandaloneLog: peermsg.LogFingerprint{Zxid: 5, FirstRecordHash: hash, LastRecordHash: hash}}, false)
		intactPeer(id)(o)
	}
}

func waits(cause origin.Cause, servers ...wire.ServerID) func(*outage) {
	return func(o *outage) { o.OnWaiting(election.Waiting{Cause: cause, Servers: servers}) }
}

func sawOtherVoters(o *outage) {
	o.OnWaiting(election.Waiting{Cause: origin.MustJoin, SawOtherVoters: true})
}

func allVotesCount(o *outage) { o.OnWaiting(election.Waiting{AllVotesCount: true}) }

// While an ensemble serves, no side is left to choose: the advice must not make the operator empty its members.
func TestDiagnose_AsksForAChoiceOnlyWhileNoEnsembleServes(t *testing.T) {
	for serves, want := range map[bool]UnavailableCause{false: StandaloneDataDiffers, true: StandaloneDataRejected} {
		m := New(Options{Self: self})
		f := standaloneState()
		m.OnPeerLineage(f, peermsg.SplitBrainInfo{Server: 2, StandaloneLog: peermsg.LogFingerprint{Zxid: 3, FirstRecordHash: 7}}, true)
		m.OnPeerLineage(f, peermsg.SplitBrainInfo{Server: 1, ClusterID: "e", Serving: serves}, true)
		if got := m.Diagnose(&zab.Position{Config: f.Config, LastZxid: 3}).UnavailableCause; got != want {
			t.Errorf("the member serves: %t: the cause is %d, want %d", serves, got, want)
		}
	}
}

func TestDiagnose_UsesTheElectorsVerdict(t *testing.T) {
	empty := withDisk(zab.DiskState{})
	partial := withDisk(zab.DiskState{LastZxid: 5})
	trusted := withDisk(zab.DiskState{TrustEmptyServers: true})
	partialPeer := func(o *outage) {
		o.Received(1, &peermsg.Notification{State: peermsg.Looking, LostLog: true, LastZxid: 5})
	}
	for name, c := range map[string]struct {
		steps outageSteps
		want  UnavailableCause
	}{
		"the empty voters count":  {outageSteps{emptyPeer(1), allVotesCount}, Electing},
		"an import needs all":     {outageSteps{emptyPeer(1), waits(origin.ImportNeedsAll, 2)}, FirstElectionWaits},
		"a voter with data":       {outageSteps{empty, emptyPeer(1), waits(origin.SilentWithData, 2)}, FirstElectionWaits},
		"this copy is partial":    {outageSteps{partial, emptyPeer(1)}, QuorumDataLost},
		"that copy is partial":    {outageSteps{empty, partialPeer}, QuorumDataLost},
		"two have different data": {outageSteps{empty, ranAlone(1, 7), ranAlone(2, 8)}, PeersDataDiffer},
		"two have the same data":  {outageSteps{empty, ranAlone(1, 7), ranAlone(2, 7)}, Electing},
		"it starts as a follower": {outageSteps{withOptions(Options{JoinOnly: true}), empty, emptyPeer(1), waits(origin.OtherElection, 1)}, JoinOnly},
		"a repair has emptied it": {outageSteps{withOptions(Options{WasEmptied: true}), empty, emptyPeer(1), waits(origin.MustJoin)}, JoinOnly},
		"a peer has other voters": {outageSteps{withOptions(Options{WasEmptied: true}), empty, emptyPeer(1), sawOtherVoters}, PeerHasOtherVoters},
		"trust overrides that":    {outageSteps{withOptions(Options{WasEmptied: true}), trusted, intactPeer(1)}, Electing},
		"but not a recovery":      {outageSteps{withOptions(Options{AwaitsRecovery: true}), trusted, intactPeer(1)}, JoinOnly},
		"which the status names":  {outageSteps{withOptions(Options{AwaitsRecovery: true}), empty, emptyPeer(1), waits(origin.MustJoin)}, FirstElectionWaits},
	} {
		if got := c.steps.diagnose().UnavailableCause; got != c.want {
			t.Errorf("%s: cause = %d, want %d", name, got, c.want)
		}
	}
}

func TestDiagnose_NamesVotersWithDifferentDataOnlyOnAnEmptyServerWithoutALeader(t *testing.T) {
	empty := withDisk(zab.DiskState{})
	for name, c := range map[string]struct {
		steps outageSteps
		want  []wire.ServerID
	}{
		"it is empty":     {outageSteps{empty}, ids{1, 2}},
		"it has data":     {nil, nil},
		"it has a leader": {outageSteps{empty, peerIn(1, peermsg.Leading, 1), (*outage).follow}, nil},
	} {
		if got := append(outageSteps{ranAlone(1, 7), ranAlone(2, 8)}, c.steps...).diagnose(); !reflect.DeepEqual(got.DifferingVoters, c.want) {
			t.Errorf("%s: got %+v, want the differing voters %v", name, got, c.want)
		}
	}
}

func TestDiagnose_NamesTheServersForWhichAFirstElectionWaits(t *testing.T) {
	empty := withDisk(zab.DiskState{})
	for name, c := range map[string]struct {
		steps outageSteps
		cause origin.Cause
	}{
		"a silent voter":            {outageSteps{empty, emptyPeer(1), waits(origin.SilentVoters, 2)}, origin.SilentVoters},
		"an original cannot lead":   {outageSteps{intactPeer(1), intactPeer(2), waits(origin.NewestCannotLead, 2)}, origin.NewestCannotLead},
		"a repair has emptied it":   {outageSteps{withOptions(Options{WasEmptied: true}), empty, emptyPeer(1), waits(origin.SilentWithData, 2)}, origin.SilentWithData},
		"a recovery found it empty": {outageSteps{withOptions(Options{AwaitsRecovery: true}), empty, emptyPeer(1), waits(origin.MustJoin)}, origin.MustJoin},
	} {
		want := origin.Wait{Cause: c.cause, Servers: ids{2}}
		if got := c.steps.diagnose(); got.UnavailableCause != FirstElectionWaits || !reflect.DeepEqual(got.Wait, want) {
			t.Errorf("%s: %+v, want the wait %+v", name, got, want)
		}
	}
}

// The sole voter was rolled back to before its first write, and yields to server 2, an observer, after each election. Server 1
// was rolled back too, to a configuration in which it votes.
func TestDiagnose_OnlyObserverHasDataBesideAVoterThatCannotLead(t *testing.T) {
	linked := func(id wire.ServerID, config wire.Zxid, n peermsg.Notification) func(*outage) {
		return func(o *outage) {
			o.PeerConnected(id, uint64(id), false)
			o.OnLinkLineage(o.state, id, peermsg.SplitBrainInfo{Server: id, ConfigVersion: config})
			n.LastZxid = z(1, 9)
			o.Received(id, &n)
		}
	}
	for name, c := range map[string]struct {
		config      wire.Zxid
		isElectable bool
		want        origin.Cause
	}{
		"its configuration is stale": {want: origin.OnlyObserver},
		"it may still lead":          {isElectable: true, want: origin.NoWait},
		"it only lacks a quorum":     {config: z(1, 6), want: origin.NoWait},
	} {
		d := outageSteps{
			withConfig(quorum.Config{Voters: ids{self}}),
			withDisk(zab.DiskState{LogIntact: true}),
			linked(1, c.config, peermsg.Notification{Voter: true, Electable: c.isElectable}),
			linked(2, z(1, 6), peermsg.Notification{}),
			failsToFollow(maxRejections, zab.RoleEnded{}),
		}.diagnose()
		if d.Wait.Cause != c.want {
			t.Errorf("%s: got %+v, want the wait %d", name, d, c.want)
		}
	}
}
