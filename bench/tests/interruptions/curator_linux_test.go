//go:build integration

package interruptions

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/actors/security/certtest"
	"troupe/bench/internal/mesh"
	"troupe/bench/servers"
	"troupe/bench/servers/lan"
	"troupe/bench/tests/servertest"
)

const (
	clientHost        = 0 // on the LAN; server i is host i+1
	tlsPort           = 2281
	quorumPort        = 2888
	electionPort      = 3888
	maxSessionTimeout = 10 * time.Minute
	waitTimeout       = 2 * time.Minute
	// runVariable passes a run to the process that performs it, in a network of its own.
	runVariable = "TROUPE_INTERRUPTIONS_RUN"
)

// run has the programs of a run, which cannot be fetched from within the private network.
type run struct {
	Kind                                     servers.Kind
	Binary, ServerClassPath, ClientClassPath string
	Voters                                   int
	TLS, AllFaults                           bool
}

func TestMain(m *testing.M) {
	if os.Getenv(runVariable) == "" {
		os.Exit(servertest.Run(m))
	}
	inside, status, err := lan.Private()
	switch {
	case err != nil:
		fmt.Fprintln(os.Stderr, err)
		status = 1
	case inside:
		status = m.Run()
	}
	os.Exit(status)
}

// faults are below syncLimit, which is 10 s. Only some run without TROUPE_MATRIX.
var faults = []struct {
	name        string
	runsAlways  bool
	needsTroupe bool // ZooKeeper may reach syncLimit
	losesLeader bool // its own clients may notice
	keepsLeader bool // no quorum could elect another
	inject      func(s *site, leader int)
}{
	{name: "the leader's machine pauses for 3 s", runsAlways: true, inject: func(s *site, leader int) { s.pause(leader, 3*time.Second) }},
	{name: "no packets between the servers for 3 s", runsAlways: true, keepsLeader: true,
		inject: func(s *site, _ int) { s.silenceServers(3 * time.Second) }},
	{name: "a firewall forgets the servers' connections", runsAlways: true, needsTroupe: true, keepsLeader: true,
		inject: (*site).forgetConnections},
	{name: "no packets between the servers for 8.5 s", needsTroupe: true, keepsLeader: true,
		inject: func(s *site, _ int) { s.silenceServers(8500 * time.Millisecond) }},
	{name: "no packets between the servers for 2 s, and no new connections", keepsLeader: true, inject: (*site).silenceBehindFirewall},
	{name: "no packets between the servers for 2 s, and DNS denies their names", keepsLeader: true, inject: (*site).silenceWithoutNames},
	{name: "the round trip between the servers rises to 2.5 s", keepsLeader: true, inject: (*site).delayPackets},
	{name: "no packets between the servers for 3 s, while new sessions begin", keepsLeader: true, inject: (*site).visitDuringSilence},
	{name: "no packets between the servers for 3 s, while a holder leaves", keepsLeader: true, inject: (*site).leaveDuringSilence},
	{name: "silences recur after a holder has died", keepsLeader: true, inject: (*site).recurUntilLockIsFree},
	{name: "the leader's machine pauses for 1.5 s", inject: func(s *site, leader int) { s.pause(leader, 1500*time.Millisecond) }},
	{name: "no packets at all for 5 s", keepsLeader: true, inject: func(s *site, _ int) { s.dropPackets(clientHost, 5*time.Second) }},
	{name: "the leader is killed", losesLeader: true, inject: (*site).kill},
	{name: "all servers pause nine times, and the leader is killed", needsTroupe: true, losesLeader: true, inject: (*site).killAfterPauses},
	{name: "the leader's large packets are lost", needsTroupe: true, losesLeader: true, inject: (*site).dropLeadersLargePackets},
}

func TestCurator_KeepsItsLeadership(t *testing.T) {
	if encoded := os.Getenv(runVariable); encoded != "" {
		var r run
		require.NoError(t, json.Unmarshal([]byte(encoded), &r))
		r.injectFaults(t)
		return
	}
	servertest.SkipUnlessLong(t)
	curator := servertest.CuratorClassPath(t)
	classes, err := servertest.CompileJava("testdata", curator)
	require.NoError(t, err)
	r := run{Kind: servers.Troupe, Voters: 3, ClientClassPath: classes + ":" + curator, AllFaults: os.Getenv("TROUPE_MATRIX") == "all"}
	switch os.Getenv("TROUPE_TARGET") {
	case string(servers.Apache):
		r.Kind = servers.Apache
		r.ServerClassPath = servertest.ClassPathOf(t, servertest.NewestApacheVersion)
	default:
		r.Binary = servertest.TroupeBinary(t)
	}
	t.Run("plaintext", r.inOwnProcess)
	if r.AllFaults {
		r.TLS = true
		t.Run("TLS", r.inOwnProcess)
		r.Voters = 5
		t.Run("five voters with TLS", r.inOwnProcess)
	}
}

func (r run) inOwnProcess(t *testing.T) {
	encoded, err := json.Marshal(r)
	require.NoError(t, err)
	self, err := os.Executable()
	require.NoError(t, err)
	cmd := exec.CommandContext(t.Context(), self, "-test.run=^TestCurator_KeepsItsLeadership$", "-test.timeout=20m", "-test.v")
	cmd.Env = append(os.Environ(), runVariable+"="+string(encoded))
	output, err := cmd.CombinedOutput()
	t.Logf("%s", output)
	require.NoError(t, err)
}

func (r run) injectFaults(t *testing.T) {
	s := startSite(t, r)
	clients := startLatches(t, r.ClientClassPath, s.connectString, s.clientProperties)
	s.clients = clients
	before := clients.settle(t)
	for _, fault := range faults {
		if !fault.runsAlways && !r.AllFaults || fault.needsTroupe && r.Kind == servers.Apache {
			continue
		}
		leader := s.awaitLeader()
		epoch := s.epoch(leader)
		fault.inject(s, leader)
		if now := s.epoch(s.awaitLeader()); fault.keepsLeader && now != epoch {
			t.Errorf("%s: the epoch has changed from %d to %d", fault.name, epoch, now)
		}
		after := clients.settle(t)
		disturbed := 0
		for i, c := range after {
			// ZooKeeper disconnects the clients of all servers for an election.
			mayNotice := fault.losesLeader && (before[i].host == lan.IP(leader+1) || r.Kind == servers.Apache)
			if len(c.wrong) > 0 || len(c.noticed) > 0 && !mayNotice {
				t.Errorf("%s, on %s: client %d on %s has seen %q", fault.name, lan.IP(leader+1), i, before[i].host, append(c.wrong, c.noticed...))
			}
			if len(c.noticed) > 0 {
				disturbed++
			}
		}
		t.Logf("%s: %d of %d clients have noticed", fault.name, disturbed, numClients)
		before = after
	}
	if r.AllFaults {
		s.restartOverSlowPath()
	}
	require.NoError(t, s.ensemble.CheckNoAlarm())
}

// site is an ensemble on a LAN.
type site struct {
	t                *testing.T
	voters           int
	names            *nameServer
	clients          *latches
	ensemble         *mesh.Ensemble
	network          *lan.LAN
	connectString    string
	clientProperties []string
}

func startSite(t *testing.T, r run) *site {
	network, err := lan.New(r.Voters, 1)
	require.NoError(t, err)
	s := &site{t: t, voters: r.Voters, network: network}
	s.startNameServer()
	spec := servers.EnsembleSpec{Kind: r.Kind, Dir: t.TempDir(), Servers: r.Voters, Binary: r.Binary, ClassPath: r.ServerClassPath}
	if r.TLS {
		spec.Config = s.configureTLS()
	}
	spec.Config = append(spec.Config, fmt.Sprint("maxSessionTimeout=", maxSessionTimeout.Milliseconds()))
	for i := range r.Voters {
		spec.Config = append(spec.Config, fmt.Sprintf("server.%d=%s:%d:%d", i+1, hostName(i), quorumPort, electionPort))
	}
	adjust := func(server int, spec *servers.ServerSpec) {
		spec.EnterNamespace = func() error {
			return errors.Join(network.Enter(server+1), lan.UseResolvConf(s.names.resolvConf), refuseNewSocketOptions())
		}
	}
	s.ensemble, err = mesh.New(mesh.Spec{EnsembleSpec: spec, Partitionable: true, LAN: network, AdjustSpec: adjust})
	require.NoError(t, err)
	t.Cleanup(func() {
		for i, server := range s.ensemble.Servers {
			if t.Failed() && server != nil {
				t.Logf("the log of %s:\n%s", lan.IP(i+1), server.LogTail())
			}
		}
		require.NoError(t, s.ensemble.Kill())
	})
	require.NoError(t, s.ensemble.Start(wait.WithTimeout(t, waitTimeout)))
	if !r.TLS {
		s.connectString = strings.Join(s.ensemble.Addrs(0), ",")
	}
	return s
}

// configureTLS prepares mutual TLS for the clients and between the servers, and returns the lines for zoo.cfg.
func (s *site) configureTLS() (config []string) {
	var hosts, addresses []string
	for i := range s.voters {
		hosts = append(hosts, lan.IP(i+1), hostName(i))
		addresses = append(addresses, fmt.Sprint(lan.IP(i+1), ":", tlsPort))
	}
	s.connectString = strings.Join(addresses, ",")
	dir := s.t.TempDir()
	ca := certtest.NewCA(s.t, "ca")
	certtest.Write(s.t, dir, map[string][]byte{
		"ca.pem":     ca.CertificatePEM(),
		"server.pem": ca.Issue(s.t, certtest.NamedTemplate("server", hosts...)).PEM(s.t),
		"client.pem": ca.Issue(s.t, certtest.NamedTemplate("client", lan.IP(clientHost))).PEM(s.t),
	})
	s.clientProperties = []string{"-Dzookeeper.client.secure=true", "-Dzookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty",
		"-Dzookeeper.ssl.keyStore.location=" + filepath.Join(dir, "client.pem"), "-Dzookeeper.ssl.trustStore.location=" + filepath.Join(dir, "ca.pem")}
	config = []string{fmt.Sprint("secureClientPort=", tlsPort), "sslQuorum=true", "serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory"}
	for _, prefix := range []string{"ssl.", "ssl.quorum."} {
		config = append(config, prefix+"keyStore.location="+filepath.Join(dir, "server.pem"), prefix+"trustStore.location="+filepath.Join(dir, "ca.pem"))
	}
	return config
}

// awaitLeader waits until one server leads and all others follow, and returns the leader's index.
func (s *site) awaitLeader() (leader int) {
	ctx := wait.WithTimeout(s.t, waitTimeout)
	wait.Within(s.t, waitTimeout, "all servers serve", func() bool {
		var err error
		leader, err = s.ensemble.Leader(ctx)
		require.NoError(s.t, err)
		return len(s.ensemble.Followers(ctx)) == s.voters-1
	})
	return leader
}

// pause suspends a server's machine, whose kernel then acknowledges no packet either.
func (s *site) pause(server int, duration time.Duration) {
	require.NoError(s.t, s.ensemble.Servers[server].Signal(syscall.SIGSTOP))
	for host := range s.voters + 1 {
		s.network.SetQuality(host, server+1, lan.Blackhole)
		s.network.SetQuality(server+1, host, lan.Blackhole)
	}
	time.Sleep(duration)
	s.network.Heal()
	require.NoError(s.t, s.ensemble.Servers[server].Signal(syscall.SIGCONT))
}

// dropPackets drops all packets between the hosts from firstHost on.
func (s *site) dropPackets(firstHost int, duration time.Duration) {
	s.setQuality(firstHost, lan.Blackhole)
	time.Sleep(duration)
	s.network.Heal()
}

func (s *site) setQuality(firstHost int, quality lan.LinkQuality) {
	for from := firstHost; from <= s.voters; from++ {
		for to := firstHost; to <= s.voters; to++ {
			s.network.SetQuality(from, to, quality)
		}
	}
}

// kill kills the leader, and starts it again when it has been replaced.
func (s *site) kill(leader int) {
	ctx := wait.WithTimeout(s.t, waitTimeout)
	require.NoError(s.t, s.ensemble.Servers[leader].Kill())
	_, err := s.ensemble.Leader(ctx)
	require.NoError(s.t, err)
	require.NoError(s.t, s.ensemble.Start(ctx, leader))
}
