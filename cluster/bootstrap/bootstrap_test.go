package bootstrap

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"troupe/cluster/membership"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// server is a server in a simulated bootstrap, including its persistent state.
type server struct {
	name string // the server's address
	f    *Bootstrapper
	disk struct {
		mark     string
		promised InitialCluster
		met      bool
		begun    *BecomeMember
	}
	size int
}

// world is all servers of a simulated bootstrap.
type world struct {
	t       *testing.T
	rnd     *rand.Rand
	servers []*server
	names   []string // the addresses that the discovery name resolves to; nil if DNS fails
	marks   int
}

func newWorld(t *testing.T, seed uint64, n int) *world {
	w := &world{t: t, rnd: rand.New(rand.NewPCG(seed, 1))}
	for i := range n {
		s := &server{name: fmt.Sprintf("zk-%d:2888", i), size: n}
		w.servers, w.names = append(w.servers, s), append(w.names, s.name)
		w.start(s)
	}
	return w
}

// start starts a server with what is on its disk.
func (w *world) start(s *server) {
	if s.disk.mark == "" {
		w.marks++
		s.disk.mark = fmt.Sprint("disk", w.marks)
	}
	s.f = New(Options{NodeInfo: peermsg.NodeInfo{ProcessID: w.rnd.Uint64(), DiskID: s.disk.mark, EnsembleSize: s.size},
		PromisedInitialCluster: s.disk.promised, EnsembleExists: s.disk.met})
}

// wipe empties a server's disk.
func (w *world) wipe(s *server) {
	s.disk.mark, s.disk.promised, s.disk.met, s.disk.begun = "", "", false, nil
	w.start(s)
}

// info returns a server's answer to probes, or nil if it is not running.
func (s *server) info() *peermsg.NodeInfo {
	if s.f == nil {
		return nil
	}
	c := s.f.NodeInfo()
	if b := s.disk.begun; b != nil {
		c.IsMember, c.ID, c.Membership, c.InitialCluster = true, b.ID, b.Membership, string(b.InitialCluster)
	}
	return &c
}

// round runs one discovery round for a server: it collects the other servers' answers, and then performs the resulting
// step.
func (w *world) round(s *server) Step {
	if s.f == nil || s.disk.begun != nil {
		return nil
	}
	r := DiscoveryRound{ServerLine: strings.Replace(s.name, ":2888", ":2888:3888;2181", 1)}
	if w.names == nil {
		r.DiscoveryError = "SERVFAIL"
	}
	for _, name := range w.names {
		i := slices.IndexFunc(w.servers, func(o *server) bool { return o.name == name })
		a := ProbeResult{Address: name, Error: "silent"}
		if i >= 0 {
			a.NodeInfo = w.servers[i].info()
		}
		r.Answers = append(r.Answers, a)
	}
	step := s.f.Step(r)
	switch e := step.(type) {
	case PromiseInitialCluster:
		s.disk.promised = e.InitialCluster
	case PersistEnsembleExists:
		s.disk.met = true
	case BecomeMember:
		s.disk.begun = &e
	}
	return step
}

func (w *world) rounds(n int) {
	for range n {
		w.round(w.servers[w.rnd.IntN(len(w.servers))])
	}
}

// bootstrapped returns the initial clusters for which a majority of the voters has completed the bootstrap.
func (w *world) bootstrapped() (all []InitialCluster) {
	count := map[InitialCluster]int{}
	for _, s := range w.servers {
		if b := s.disk.begun; b != nil && int(b.ID) <= membership.TargetVoterCount(len(b.InitialCluster.members())) {
			count[b.InitialCluster]++
		}
	}
	for f, n := range count {
		if n > membership.TargetVoterCount(len(f.members()))/2 {
			all = append(all, f)
		}
	}
	return all
}

// TestBootstrapper_AllServersAgreeOnOneCluster: all servers get ids in the order of their names, and the same
// membership. With an even number of servers, one is an observer.
func TestBootstrapper_AllServersAgreeOnOneCluster(t *testing.T) {
	for n := 1; n <= 12; n++ {
		w := newWorld(t, uint64(n), n)
		w.rounds(60 * n)
		for i, s := range w.servers {
			if s.disk.begun == nil || s.disk.begun.ID != wire.ServerID(i+1) || s.disk.begun.Membership != w.servers[0].disk.begun.Membership {
				t.Fatalf("%d servers: %s bootstrapped with the wrong id or membership: %+v", n, s.name, s.disk.begun)
			}
		}
		voters := strings.Count(w.servers[0].disk.begun.Membership, ":participant;")
		if want := min(n-1+n%2, membership.MaxVoters); voters != want {
			t.Errorf("%d of %d servers vote, want %d", voters, n, want)
		}
	}
}

// TestBootstrapper_ReportsWhyItWaits: servers wait while DNS fails, or returns unexpected servers.
func TestBootstrapper_ReportsWhyItWaits(t *testing.T) {
	w := newWorld(t, 1, 4)
	all := w.names
	for _, names := range [][]string{nil, {}, all[:2], all[2:], all[:3], {all[0], all[1], all[2], "zk-9:2888"}} {
		w.names = names
		w.rounds(100)
		for _, s := range w.servers {
			if _, waits := w.round(s).(Wait); !waits || s.disk.promised != "" {
				t.Fatalf("with addresses %v, %s proceeds, want it to wait without promising a cluster", names, s.name)
			}
		}
	}
	w.names = all
	w.servers[3].size = 3 // this server still has an outdated ensemble.size
	w.start(w.servers[3])
	w.rounds(100)
	if got := w.round(w.servers[0]); got.(Wait).Cause != EnsembleSizeMismatch || got.(Wait).Count != 3 {
		t.Errorf("step = %+v, want to wait for EnsembleSizeMismatch among 3", got)
	}
	w.servers[3].size = 4
	w.start(w.servers[3])
	w.rounds(300)
	if len(w.bootstrapped()) != 1 {
		t.Error("the servers did not bootstrap exactly one ensemble")
	}
}

// TestBootstrapper_SurvivesCrashesAndLostAnswers: servers are killed and lose their disks, while DNS returns only some
// of them. Two initial clusters never both get a majority, unless a majority of one loses its disks.
func TestBootstrapper_SurvivesCrashesAndLostAnswers(t *testing.T) {
	for seed := range uint64(1000) {
		w := newWorld(t, seed, 3+int(seed%2)*2)
		all := w.names
		lost := map[string]bool{}
		for range 40 {
			w.rounds(w.rnd.IntN(8))
			s := w.servers[w.rnd.IntN(len(w.servers))]
			switch w.rnd.IntN(6) {
			case 0:
				s.f = nil
			case 1, 2:
				w.start(s)
			case 3:
				if len(lost) < len(all)/2 { // only a minority may lose its disks
					lost[s.disk.mark] = true
					w.wipe(s)
				}
			case 4:
				w.names = slices.DeleteFunc(slices.Clone(all), func(string) bool { return w.rnd.IntN(4) == 0 })
			case 5:
				w.names = all
			}
			if len(w.bootstrapped()) > 1 {
				t.Fatalf("seed %d: two ensembles were bootstrapped:\n%s", seed, w.bootstrapped())
			}
		}
		w.names = all
		for _, s := range w.servers {
			if s.f == nil {
				w.start(s)
			}
		}
		w.rounds(500)
		for _, s := range w.servers {
			if s.disk.begun == nil {
				if _, asks := w.round(s).(Wait); !asks {
					t.Fatalf("seed %d: %s is stuck in %+v", seed, s.name, w.round(s))
				}
			}
		}
	}
}

// TestInitialCluster_SortsNamesNumerically: zk-10 sorts after zk-9, and IP addresses sort numerically.
func TestInitialCluster_SortsNamesNumerically(t *testing.T) {
	names := []string{"10.0.0.2:1", "10.0.0.10:1", "zk-1", "zk-9", "zk-10", "zk-10a"}
	shuffled := slices.Clone(names)
	rand.Shuffle(len(names), func(i, j int) { shuffled[i], shuffled[j] = shuffled[j], shuffled[i] })
	slices.SortFunc(shuffled, compareNames)
	if !slices.Equal(shuffled, names) {
		t.Errorf("sorted names = %v, want %v", shuffled, names)
	}
}

// TestBootstrapper_DepartedServerAsksToJoin: a server that has left asks to join, although the first member that
// answers still lists it.
func TestBootstrapper_DepartedServerAsksToJoin(t *testing.T) {
	f := newInitialCluster([]initialMember{{"a", lineOf(1)}, {"b", lineOf(2)}, {"c", lineOf(3)}})
	left := MemberState{DiskID: "b", ServerID: 2, InitialCluster: string(f), HasLeft: true}
	stale := &peermsg.NodeInfo{ProcessID: 3, IsMember: true, InitialCluster: string(f), Membership: f.Membership()}
	step := left.Bootstrapper(peermsg.NodeInfo{ProcessID: 2, EnsembleSize: 3}, false).
		Step(DiscoveryRound{ServerLine: lineOf(2), Answers: []ProbeResult{{Address: "zk-3:2888", NodeInfo: stale}}})
	if wait, ok := step.(Wait); !ok || wait.Cause != Leaderless {
		t.Errorf("step = %+v, want to wait because there is no leader", step)
	}
}

// TestBootstrapper_StandaloneDataStayOutOfAnotherEnsemble: a formerly standalone server does not join another ensemble,
// whose data would replace its own. Imported data have a cluster id, so the link handshake decides about them.
func TestBootstrapper_StandaloneDataStayOutOfAnotherEnsemble(t *testing.T) {
	f := newInitialCluster([]initialMember{{"a", lineOf(1)}, {"b", lineOf(2)}, {"c", lineOf(3)}})
	round := func(leader string) DiscoveryRound {
		return DiscoveryRound{ServerLine: lineOf(2), Answers: []ProbeResult{{Address: "zk-1:2888",
			NodeInfo: &peermsg.NodeInfo{ProcessID: 1, IsMember: true, Membership: f.Membership(), Leader: leader}}}}
	}
	for _, leader := range []string{"", "zk-1:2888"} {
		for _, trustEmpty := range []bool{false, true} {
			lone := (&MemberState{DiskID: "d"}).Bootstrapper(peermsg.NodeInfo{ProcessID: 2, EnsembleSize: 3, HasData: true}, trustEmpty)
			if wait, _ := lone.Step(round(leader)).(Wait); wait.Cause != HasStandaloneData || wait.HasLeader != (leader != "") {
				t.Errorf("leader %q, trustEmpty %t: got %+v, want a wait for HasStandaloneData", leader, trustEmpty, wait)
			}
		}
	}
	restored := (&MemberState{DiskID: "d", EnsembleExists: true}).Bootstrapper(peermsg.NodeInfo{ProcessID: 2, EnsembleSize: 3, HasData: true,
		DataImported: true}, false)
	if step := restored.Step(round("zk-1:2888")); step != (RequestJoin{"zk-1:2888"}) {
		t.Errorf("step with imported data = %+v, want RequestJoin", step)
	}
}

// TestBootstrapper_EmptyServerDoesNotReplaceSoleVoter: an empty server does not take the id of the only voter, because
// it would then serve an empty tree at once.
func TestBootstrapper_EmptyServerDoesNotReplaceSoleVoter(t *testing.T) {
	f := newInitialCluster([]initialMember{{"a", lineOf(1)}, {"b", lineOf(2)}})
	observer := &peermsg.NodeInfo{ProcessID: 2, IsMember: true, InitialCluster: string(f), Membership: f.Membership()}
	for _, trustEmpty := range []bool{false, true} {
		emptied := (&MemberState{DiskID: "c", EnsembleExists: true}).Bootstrapper(peermsg.NodeInfo{ProcessID: 1, EnsembleSize: 2}, trustEmpty)
		step := emptied.Step(DiscoveryRound{ServerLine: lineOf(1), Answers: []ProbeResult{{Address: "zk-2:2888", NodeInfo: observer}}})
		if wait, _ := step.(Wait); wait.Cause != OnlyObserverHasData {
			t.Errorf("trustEmpty = %t: got %+v, want a wait for OnlyObserverHasData", trustEmpty, step)
		}
	}
}

func TestBootstrapper_EmptyServerDoesNotTakeIDOfMovedMember(t *testing.T) {
	f := newInitialCluster([]initialMember{{"a", lineOf(1)}, {"b", lineOf(2)}, {"c", lineOf(3)}})
	for _, moved := range []bool{false, true} {
		member := &peermsg.NodeInfo{ProcessID: 2, IsMember: true, ID: 2, Membership: f.Membership()}
		if moved {
			member.ID = 1
		}
		emptied := (&MemberState{DiskID: "d", EnsembleExists: true}).Bootstrapper(peermsg.NodeInfo{ProcessID: 1, EnsembleSize: 3}, true)
		step := emptied.Step(DiscoveryRound{ServerLine: lineOf(1), Answers: []ProbeResult{{Address: "zk-2:2888", NodeInfo: member}}})
		if _, takes := step.(BecomeMember); takes == moved {
			t.Errorf("server %d answers: step = %+v, want BecomeMember: %t", member.ID, step, !moved)
		}
	}
}

// TestBootstrapper_DoesNotBootstrapIfAPeerHasLeftAnExistingEnsemble: a peer that has left proves that an ensemble
// exists, so an empty server does not report an imminent bootstrap.
func TestBootstrapper_DoesNotBootstrapIfAPeerHasLeftAnExistingEnsemble(t *testing.T) {
	left := (&MemberState{DiskID: "b", ServerID: 2, HasLeft: true}).Bootstrapper(peermsg.NodeInfo{ProcessID: 2, EnsembleSize: 2,
		ServerLine: lineOf(2)}, false).NodeInfo()
	empty := (&MemberState{DiskID: "c"}).Bootstrapper(peermsg.NodeInfo{ProcessID: 1, EnsembleSize: 2}, false)
	step := empty.Step(DiscoveryRound{ServerLine: lineOf(1), Answers: []ProbeResult{{Address: "zk-2:2888", NodeInfo: &left}}})
	if wait, _ := step.(Wait); wait.Cause != MembersUnreachable {
		t.Errorf("step = %+v, want to wait because the members are unreachable", step)
	}
}

// TestBootstrapper_ImportingServerIsInitialVoter: the only server with Apache ZooKeeper files is a voter, although its
// name sorts last. Otherwise the empty servers would bootstrap without its data.
func TestBootstrapper_ImportingServerIsInitialVoter(t *testing.T) {
	for _, n := range []int{2, 4} {
		w := newWorld(t, 1, n)
		last := w.servers[n-1]
		last.f.info.DataImported = true
		w.rounds(60 * n)
		if b := last.disk.begun; b == nil || b.ID != 1 || len(w.bootstrapped()) != 1 {
			t.Errorf("%d servers: got %+v, want exactly one bootstrap, as server 1", n, b)
		}
	}
}

// Two importers begin as a voter and an observer.
func TestBootstrapper_LatestImportIsAVoter(t *testing.T) {
	for _, c := range []struct {
		ends  [2]wire.Zxid
		voter int
	}{
		{ends: [2]wire.Zxid{5, 9}, voter: 1},
		{ends: [2]wire.Zxid{9, 5}, voter: 0},
		{ends: [2]wire.Zxid{9, 9}, voter: 0},
		{ends: [2]wire.Zxid{0, 9}, voter: 0}, // an earlier release, which orders by names alone
	} {
		w := newWorld(t, 1, 3)
		for i, end := range c.ends {
			w.servers[i].f.info.DataImported = true
			w.servers[i].f.info.ImportZxid = end
		}
		w.rounds(180)
		if b := w.servers[c.voter].disk.begun; b == nil || b.ID != 1 || len(w.bootstrapped()) != 1 {
			t.Errorf("%v: got %+v, want exactly one bootstrap, as server 1", c.ends, b)
		}
	}
}

func lineOf(n wire.ServerID) string { return fmt.Sprintf("zk-%d:2888:3888;2181", n) }

func TestBootstrapper_WithTrustEmptyNewServersTakeTheIDsOfLostVoters(t *testing.T) {
	const config = "server.1=old1:2888:3888:participant;2181\nserver.2=old2:2888:3888:participant;2181\nserver.3=old3:2888:3888:participant;2181\n"
	empty := func(process uint64, host string) ProbeResult {
		return ProbeResult{Address: host + ":2888", NodeInfo: &peermsg.NodeInfo{ProcessID: process, ServerLine: host + ":2888:3888;2181"}}
	}
	a, b := empty(1, "a"), empty(2, "b")
	survivor := ProbeResult{Address: "c:2888", NodeInfo: &peermsg.NodeInfo{ProcessID: 3, IsMember: true, ID: 2, Membership: config,
		ServerLine: "c:2888:3888;2181"}}
	for name, c := range map[string]struct {
		self, other ProbeResult
		trusted     bool
		want        wire.ServerID // the id that the server takes; 0 if it must wait
	}{
		"first address":                     {a, b, true, 1},
		"second address":                    {b, a, true, 3},
		"a caller's address is outdated":    {a, ProbeResult{Address: "old2:2888", LearnedFromProbe: true}, true, 1},
		"not trusted":                       {a, b, false, 0},
		"the other may have just taken one": {b, ProbeResult{Address: a.Address}, true, 0},
	} {
		f := New(Options{NodeInfo: *c.self.NodeInfo, EnsembleExists: true, TrustEmptyServers: c.trusted})
		step := f.Step(DiscoveryRound{ServerLine: c.self.NodeInfo.ServerLine, Answers: []ProbeResult{c.other, survivor}})
		if got, _ := step.(BecomeMember); got.ID != c.want {
			t.Errorf("%s: step = %+v, want id %d", name, step, c.want)
		}
	}
}

func TestMemberState_RemembersARequestToLeaveUntilItHasExpired(t *testing.T) {
	for name, c := range map[string]struct {
		seen   MembershipObservation
		want   MemberState
		rejoin bool
	}{
		"still listed":          {MembershipObservation{InMembership: true, ServedFor: LeaveRequestExpiry - 1}, MemberState{Leaving: true}, false},
		"request has expired":   {MembershipObservation{InMembership: true, ServedFor: LeaveRequestExpiry}, MemberState{}, false},
		"removal is not final":  {MembershipObservation{}, MemberState{Leaving: true}, false},
		"removed as requested":  {MembershipObservation{ConfigIsFinal: true, Leaving: true}, MemberState{Leaving: true, HasLeft: true}, false},
		"removed after restart": {MembershipObservation{ConfigIsFinal: true}, MemberState{Leaving: true, HasLeft: true}, true},
	} {
		got := MemberState{Leaving: true}
		if rejoin := got.Observe(c.seen); got != c.want || rejoin != c.rejoin {
			t.Errorf("%s: state = %+v, rejoin = %t; want %+v, %t", name, got, rejoin, c.want, c.rejoin)
		}
	}
}
