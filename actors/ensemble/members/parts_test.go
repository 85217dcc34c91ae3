package members

import (
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"troupe/actors/actortest/require"
	"troupe/actors/config"
	"troupe/actors/ensemble/logreplay"
	"troupe/actors/ensemble/peerrpc"
	"troupe/actors/ensemble/reason"
	"troupe/actors/internal/ensemble/link"
	"troupe/actors/state"
	"troupe/actors/supervise"
	"troupe/cluster/health"
	"troupe/cluster/membership"
	"troupe/cluster/node"
	"troupe/persistence"
	"troupe/persistence/metadata"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

const threeVoters = "server.1=127.0.0.1:1:2\nserver.2=127.0.0.2:1:2\nserver.3=127.0.0.3:1:2\n"

func parseMembership(t *testing.T, lines string) membership.Membership {
	t.Helper()
	list, err := membership.Parse(lines)
	require.NoError(t, err)
	return list
}

// loadServer returns the parts of server 1, with an empty disk. It dials nobody, and its actors ignore their messages.
func loadServer(t *testing.T, lines string) *Ensemble {
	t.Helper()
	cfg := config.Default()
	cfg.MyID = 1
	cfg.DataDir = t.TempDir()
	cfg.DataLogDir = cfg.DataDir
	cfg.Servers = parseMembership(t, lines).Servers
	data, err := logreplay.Open(&cfg, persistence.Options{}, nil, zerolog.Nop())
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, data.Close()) })
	system := actor.NewActorSystem(actor.WithLoggerFactory(supervise.LoggerFactory(zerolog.Nop())))
	t.Cleanup(system.Shutdown)
	network, err := link.Listen(link.NetworkOptions{System: system, Self: 1, Bind: "127.0.0.1:0"})
	require.NoError(t, err)
	t.Cleanup(network.Close)
	e, err := Load(Options{Config: &cfg, State: state.New(), Network: network, ProcessID: 7, HasClientWrites: func() bool { return false }}, data)
	require.NoError(t, err)
	sink := system.Root.Spawn(actor.PropsFromFunc(func(actor.Context) {}))
	e.actorRefs = actorRefs{root: system.Root, members: sink, peer: sink, diskUsers: new(sync.WaitGroup)}
	return e
}

// logFirstRecord makes the data those of the ensemble "own".
func logFirstRecord(t *testing.T, d *dataIdentity) {
	t.Helper()
	r := schema.Record{Zxid: wire.MakeZxid(1, 1), Op: wire.OpCloseSession}
	require.NoError(t, d.data.Log().EnterEpoch(1, "own"))
	if id := d.ClusterID(); id != "" {
		t.Errorf("the cluster id %q is announced before the first record", id)
	}
	require.NoError(t, d.data.Log().Append([]schema.Entry{{Zxid: r.Zxid, Data: schema.NewPacker().PackRecord(nil, &r)}}, 0))
}

func TestActiveView_ReconfigReplacesTheFile(t *testing.T) {
	v := &loadServer(t, threeVoters).activeView
	v.ApplyMembership(parseMembership(t, strings.ReplaceAll(threeVoters, "3", "4")), 9)
	if got := v.QuorumConfig().Voters; !slices.Equal(got, []wire.ServerID{1, 2, 4}) || v.HasAddress(3) {
		t.Errorf("the voters are %v, want server 4 in place of server 3", got)
	}
	if got := v.o.Network.Address(4); got != "127.0.0.4:1" {
		t.Errorf("the new member is dialed at %q", got)
	}
}

func TestMemberFile_KeepsTheLastMembershipThatListedThisServer(t *testing.T) {
	f := &loadServer(t, threeVoters).memberFile
	listed := parseMembership(t, threeVoters)
	require.NoError(t, f.storeStaticMember(&membership.View{Self: 1, Membership: listed}, false))
	others := membership.Membership{Servers: listed.Servers[1:]}
	require.NoError(t, f.storeStaticMember(&membership.View{Self: 1, Membership: others}, false))
	require.NoError(t, f.loadMemberState())
	if f.stored.ServerID != 1 || f.stored.Config != listed.String() {
		t.Errorf("stored %+v, want server 1 of three", f.stored)
	}
}

func TestAddressBook_MovedMemberIsAnnouncedAtItsNewAddress(t *testing.T) {
	const moved = "127.0.0.9:1"
	e := loadServer(t, threeVoters)
	if e.addressBook.leaderAddress() != "" {
		t.Error("a server without a role names a leader")
	}
	e.o.Network.OverrideAddress(2, moved)
	if got := e.discoveryEndpoint.nodeInfo().ChangedPeerAddresses; !slices.Equal(got, []string{moved}) {
		t.Errorf("discovery announces the changed addresses %q, want %s", got, moved)
	}
	if got := e.lineageProber.LocalState().Addresses; got[2] != moved || got[3] != "127.0.0.3:1" {
		t.Errorf("the lineage has the addresses %v, want only server 2 to have moved", got)
	}
}

func TestAddressBook_ForgetsTheWarningAboutARemovedServer(t *testing.T) {
	b := &loadServer(t, threeVoters).addressBook
	b.warnings.WarnOfAbsentVoters([]wire.ServerID{3})
	if b.o.State.StatusText() == "" || b.warnings.DataConflict(3).Code != "" {
		t.Error("want a warning about server 3, which is no conflict of data")
	}
	b.ForgetAddress(3)
	if status := b.o.State.StatusText(); status != "" {
		t.Errorf("status = %q, want no warning about the removed server", status)
	}
}

func TestPeerWarnings_AbsentVoterIsStillAbsentAfterItHasRunStandalone(t *testing.T) {
	w := &loadServer(t, threeVoters).peerWarnings
	afterRunningStandalone := func() string {
		w.SetPeerWarning(3, reason.SplitBrain.New("server 3"))
		w.EndStandaloneWarning(3)
		return w.o.State.Warnings.Get(3).Code
	}
	w.WarnOfAbsentVoters([]wire.ServerID{3})
	if code := afterRunningStandalone(); code != reason.BootstrappedWithoutVoters.Code() {
		t.Errorf("code = %q, want the warning about the absent voter again", code)
	}
	w.SetPeerWarning(3, health.Reason{}) // it has linked
	if code := afterRunningStandalone(); code != "" {
		t.Errorf("code = %q, want no warning about a voter that has linked", code)
	}
}

func TestLinkedPeers_ObserverMissesOnlyTheVoters(t *testing.T) {
	l := &loadServer(t, strings.Replace(threeVoters, "\n", ":observer\n", 2)).linkedPeers
	if got := l.UnlinkedMembers(); !slices.Equal(got, []wire.ServerID{3}) || l.OthersAreQuorum() {
		t.Errorf("unlinked: %v; want only the voter 3, and no quorum", got)
	}
}

func TestHandshaker_RefusesAndReportsAnotherEnsemble(t *testing.T) {
	hs := &loadServer(t, threeVoters).handshaker
	logFirstRecord(t, hs.identity)
	hello := hs.LinkOptions(2).Hello()
	hello.Server = 2
	require.NoError(t, hs.checkHello(hello))
	hello.ClusterID = "other"
	if hs.checkHello(hello) == nil || hs.warnings.DataConflict(2).Code != reason.ClusterIDMismatch.Code() {
		t.Errorf("conflict = %+v, want a refusal for the cluster id", hs.warnings.DataConflict(2))
	}
}

func TestHandshaker_DialsANonMemberOnlyOnceAdmitted(t *testing.T) {
	for name, c := range map[string]struct {
		clusterID          string
		reconfig, admitted bool
	}{
		"in no file":       {},
		"reconfigEnabled":  {reconfig: true, admitted: true},
		"another ensemble": {clusterID: "other", reconfig: true},
	} {
		hs := &loadServer(t, threeVoters).handshaker
		logFirstRecord(t, hs.identity)
		hs.o.Config.Reconfig = c.reconfig
		hs.view.admission.ReconfigEnabled = c.reconfig
		err := hs.admitNonMember(peermsg.Hello{Server: 4, Address: "127.0.0.4:1", ClusterID: c.clusterID})
		if dials := hs.o.Network.Address(4) != ""; dials != c.admitted || (err == nil) != c.admitted {
			t.Errorf("%s: dials = %t, error = %v; want admitted = %t", name, dials, err, c.admitted)
		}
	}
}

func TestDiscoveryEndpoint_RefusesAJoinWithAnInvalidLine(t *testing.T) {
	d := &loadServer(t, threeVoters).discoveryEndpoint
	for _, line := range []string{"no address", "127.0.0.4:1:2\nserver.5=127.0.0.5:1:2"} {
		answer := d.answerDiscovery(t.Context(), peerrpc.Caller{Info: peermsg.NodeInfo{Request: peermsg.RequestJoin, ServerLine: line}})
		if answer.AssignedID != 0 || !strings.HasPrefix(answer.PendingReason, "the server's address") {
			t.Errorf("%q: got the id %d and the reason %q, want the address refused", line, answer.AssignedID, answer.PendingReason)
		}
	}
}

func TestDiscoveryEndpoint_ExplainsWhyAServerCannotJoinFromAHeldAddress(t *testing.T) {
	d := &loadServer(t, threeVoters).discoveryEndpoint
	members := parseMembership(t, threeVoters)
	d.view.hold.current.Store(membership.Start{Last: members, Self: 1, SelfManaged: true, File: members}.Hold())
	request := peermsg.NodeInfo{Request: peermsg.RequestJoin, ServerLine: "127.0.0.3:1:2"}
	answer := d.answerDiscovery(t.Context(), peerrpc.Caller{Info: request, Authenticated: true})
	for _, want := range []string{"old address 127.0.0.3:1", "troupe ensemble force-leave"} {
		if !strings.Contains(answer.PendingReason, want) {
			t.Errorf("got the reason %q, want %q in it", answer.PendingReason, want)
		}
	}
	if answer.AssignedID != 0 || d.view.hold.CheckDial("127.0.0.3:1") == nil {
		t.Errorf("the request has lifted the hold, or has got the id %d", answer.AssignedID)
	}
}

func TestLostWritesReports_AreStoredAndShownUntilAcknowledged(t *testing.T) {
	l := &loadServer(t, threeVoters).lostWritesReports
	reports := []peermsg.LostWrites{{Server: 2, Zxid: 5}}
	l.ReportLostWrites(reports)
	l.actors.diskUsers.Wait()
	stored, err := metadata.LostWrites(l.o.Config.DataDir, nil)
	require.NoError(t, err)
	if !slices.Equal(stored, reports) || l.o.State.StatusText() == "" {
		t.Errorf("stored %v, with the status %q; want the report in both", stored, l.o.State.StatusText())
	}
	l.mergeLostWrites(node.Acknowledge(stored))
	if added := l.mergeLostWrites(reports); len(added) > 0 || l.o.State.StatusText() != "" {
		t.Errorf("a peer's copy has revived the acknowledged report: %v", added)
	}
}
