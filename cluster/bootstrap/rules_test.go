package bootstrap

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"troupe/wire"
	"troupe/wire/peermsg"
)

func lineAt(host string) string { return host + ":2888:3888;2181" }

// clusterOf returns an initial cluster with a server for each letter, which names both its host and its disk.
func clusterOf(hosts string) InitialCluster {
	var members []initialMember
	for host := range strings.SplitSeq(hosts, "") {
		members = append(members, initialMember{host, lineAt(host)})
	}
	return newInitialCluster(members)
}

// parseServer reads a host, and the ways in which its server differs from an empty one that expects and sees a, b and c.
func parseServer(t *testing.T, text string) (ProbeResult, Options) {
	t.Helper()
	words := strings.Fields(text)
	host := words[0]
	info := peermsg.NodeInfo{ProcessID: uint64(host[0]), DiskID: host, ServerLine: lineAt(host), EnsembleSize: 3, DiscoveredDiskIDs: []string{"a", "b", "c"}}
	answer := ProbeResult{Address: host, NodeInfo: &info}
	var o Options
	for _, word := range words[1:] {
		switch key, value, _ := strings.Cut(word, "="); key {
		case "down":
			answer.NodeInfo = nil
			answer.Error = "timeout"
		case "caller":
			answer.LearnedFromProbe = true
		case "no-address":
			info.ServerLine = ""
		case "size":
			info.EnsembleSize = int(value[0] - '0')
		case "sees":
			info.DiscoveredDiskIDs = strings.Split(value, "")
		case "promised":
			o.PromisedInitialCluster = clusterOf(value)
			info.InitialCluster = string(o.PromisedInitialCluster)
		case "id":
			info.ID = wire.ServerID(value[0] - '0')
		case "of":
			info.IsMember = true
			info.Membership = clusterOf(value).Membership()
		case "two-voters":
			info.Membership = strings.ReplaceAll(info.Membership, "observer", "participant")
		case "leader":
			info.Leader = value
		case "cluster":
			info.ClusterID = value
		case "data":
			info.HasData = true
		case "backup":
			info.Restore.ID = value
			info.DataImported = true
		case "emptied":
			info.DataImported = true
			info.IsEmptied = true
		case "knows-ensemble":
			o.EnsembleExists = true
		case "trust":
			o.TrustEmptyServers = true
		case "starting": // a property of the round
		default:
			t.Fatalf("unknown word %q", word)
		}
	}
	o.NodeInfo = info
	return answer, o
}

// rule is what the first of some servers decides, given the answers of the others.
type rule struct {
	name, servers string
	want          any // a Step, the cause of a wait, or the id with which the server becomes a member
}

func checkRules(t *testing.T, rules []rule) {
	t.Helper()
	for _, r := range rules {
		servers := strings.Split(r.servers, ",")
		_, self := parseServer(t, servers[0])
		round := DiscoveryRound{ServerLine: self.NodeInfo.ServerLine, InStartupGrace: strings.Contains(servers[0], "starting")}
		for _, text := range servers[1:] {
			answer, _ := parseServer(t, text)
			round.Answers = append(round.Answers, answer)
		}
		b := New(self)
		step := b.Step(round)
		if step == (PersistEnsembleExists{}) {
			step = b.Step(round)
		}
		var got any = step
		switch s := step.(type) {
		case Wait:
			got = s.Cause
		case BecomeMember:
			got = int(s.ID)
		}
		if got != r.want {
			t.Errorf("%s: got %#v, want %T %[3]v", r.name, step, r.want)
		}
	}
}

func TestBootstrapper_FormsAnEnsembleOnlyIfNoOtherCanExist(t *testing.T) {
	promise := PromiseInitialCluster{clusterOf("abc")}
	checkRules(t, []rule{
		{"all agree", "a, b, c", promise},
		{"all were emptied beside ZooKeeper's files", "a emptied, b emptied, c emptied", promise},
		{"a backup outranks those files", "a emptied, b emptied, c backup=x", PromiseInitialCluster{clusterOf("c")}},
		{"standalone data outrank those files", "a data, b emptied, c emptied", 1},
		{"a server answers at two addresses", "a, b, b, c", promise},
		{"an ensemble was seen before", "a knows-ensemble, b, c", MembersUnreachable},
		{"an ensemble may still call", "a starting, b, c", AwaitingProbes},
		{"a further address is silent", "a, b, c, d down", PeersUnreachable},
		{"the silent address may be its own", "a no-address, b, c down", PeersUnreachable},
		{"no address is its own", "a no-address, b, c", OwnAddressUnknown},
		{"a peer has no address", "a, b no-address, c", AwaitingAgreement},
		{"a peer sees other servers", "a, b sees=abd, c", AwaitingAgreement},
		{"too many servers", "a size=2, b size=2, c size=2", UnexpectedServerCount},
		{"all have promised", "b promised=abc, a promised=abc, c promised=abc", 2},
		{"one has not promised", "b promised=abc, a promised=abc, c", AwaitingAgreement},
		{"a minority of the promised disks is gone", "a promised=abx, b, c", promise},
		{"a majority of the promised disks is gone", "a promised=axy, b, c", PromisedPeersMissing},
		{"the operator accepts that loss", "a promised=axy trust, b, c", promise},
		{"standalone data become the first member", "c data, a, b", 1},
		{"standalone data wait for all servers", "c data, a", UnexpectedServerCount},
		{"standalone data wait for callers", "c data starting, a, b", AwaitingProbes},
		{"standalone data without ensemble.size", "c data size=0", MembersUnreachable},
		{"two servers have standalone data", "c data, a data, b", PeerHasData},
		{"a peer has standalone data", "a, b, c data", PeerHasData},
	})
}

func TestBootstrapper_RestoredServersReplaceTheirFormerEnsemble(t *testing.T) {
	const peers = ", b backup=r, c backup=r"
	const leftover = ", d caller id=4 of=abcd cluster=x"
	promise := PromiseInitialCluster{clusterOf("abc")}
	checkRules(t, []rule{
		{"a leftover member calls", "a backup=r" + peers + leftover, promise},
		{"a leftover member has stopped", "a backup=r" + peers + ", d caller down", promise},
		{"without a restore, a caller counts", "a, b, c" + leftover + " backup=r", Leaderless},
		{"one restored server replaces nothing", "a backup=r size=1" + leftover, RestoreConflict},
		{"a seed has live data", "a backup=r, b id=2 of=abc cluster=x leader=b", RestoreConflict},
		{"a caller has the same backup", "a backup=r, b caller backup=r id=2 of=abc", 1},
		{"ensemble.size predates the growth", "a backup=r size=0, b backup=r size=1, c backup=r size=0", promise},
		{"different backups", "a backup=s size=1" + peers, EnsembleSizeMismatch},
	})
}

func TestBootstrapper_JoinsTheEnsembleThatItsConfigurationNames(t *testing.T) {
	const caller = ", d caller id=3 of=abd cluster=y leader=d"
	checkRules(t, []rule{
		{"only one member knows the leader", "a, b id=1 of=bcd leader=d, c id=2 of=bcd", RequestJoin{"d"}},
		{"a caller of another ensemble", "a, b id=2 of=abc cluster=x, c" + caller, Leaderless},
		{"a caller of the same ensemble", "a, b id=2 of=abd cluster=y" + caller, RequestJoin{"d"}},
		{"no seed is a member", "a, b, c" + caller, RequestJoin{"d"}},
		{"the others have completed the bootstrap", "c, a id=1 of=abc promised=abc", 3},
		{"it has been removed since", "c, a id=1 of=ab promised=abc leader=a", RequestJoin{"a"}},
		{"its address is now another member's", "c, a id=1 of=acd promised=abc leader=a", RequestJoin{"a"}},
	})
}

func TestBootstrapper_TakesOnlyTheIDOfALostVoter(t *testing.T) {
	checkRules(t, []rule{
		{"at its address", "a trust, b id=2 of=abc", 1},
		{"without the operator's consent", "a, b id=2 of=abc", Leaderless},
		{"a member has moved to the lost voter's address", "a trust, c id=1 of=abc, b id=2 of=abc", 3},
		{"the same, but a seed is silent", "a trust, c id=1 of=abc, b down", Leaderless},
		{"one of two voters", "x trust, a id=1 of=ab two-voters", 2},
		{"an empty server is at a lost voter's address", "a trust, x id=1 of=xyz, y", 3},
		{"an earlier address gets the last id", "y trust, a id=1 of=abc, b id=2 of=abc, x", Leaderless},
		{"it has an id", "x id=4 trust, b id=2 of=abc", Leaderless},
		{"it has no address", "x no-address trust, b id=2 of=abc", Leaderless},
		{"the sole voter is lost", "x trust, b id=2 of=ab, y", OnlyObserverHasData},
		{"the sole voter may be the silent seed", "x trust, b id=2 of=ab, y down", Leaderless},
		{"the sole voter answers", "x trust, b id=2 of=ab, a id=1 of=ab", Leaderless},
		{"the observer has the sole voter's address", "b, a id=2 of=ab", OnlyObserverHasData},
		{"the sole voter has moved too", "b, a id=2 of=ab, x id=1 of=ab", Leaderless},
		{"the sole voter still has its id", "a id=1, b id=2 of=ab", Leaderless},
		{"the sole voter was restored", "a data backup=r, b id=2 of=ab", Leaderless},
	})
}

func TestBootstrapper_WithdrawsItsAgreementWhileAPeerIsSilent(t *testing.T) {
	_, self := parseServer(t, "a")
	silent, _ := parseServer(t, "b down")
	b := New(self)
	wait, _ := b.Step(DiscoveryRound{ServerLine: lineAt("a"), Answers: []ProbeResult{silent}}).(Wait)
	if sees := b.NodeInfo().DiscoveredDiskIDs; sees != nil || !slices.Equal(wait.Addresses, []string{"b"}) || wait.Detail != "timeout" {
		t.Errorf("announces %v and reports %+v; want no disks, and the timeout of b", sees, wait)
	}
}

func TestBootstrapper_BecomesAMemberOnlyWithAnIDFromTheLeader(t *testing.T) {
	for answer, want := range map[*peermsg.NodeInfo]Step{
		nil:                       Wait{Cause: JoinPending, Addresses: []string{"b"}, Detail: "timeout"},
		{PendingReason: "paused"}: Wait{Cause: JoinPending, Addresses: []string{"b"}, Detail: "paused"},
		{AssignedID: 4, Membership: "members", HeldAddresses: "a:1"}: BecomeMember{ID: 4, Membership: "members", HeldAddresses: "a:1"},
	} {
		if got := New(Options{}).OnJoinResponse("b", answer, "timeout"); fmt.Sprint(got) != fmt.Sprint(want) {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
}
