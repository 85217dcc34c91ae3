//go:build integration

package live

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/bench/servers/alarms"
	"troupe/bench/servers/lan"
	"troupe/wire"
	"troupe/wire/client"
)

const (
	status   = "troupe status zoo.cfg"
	takeover = "troupe takeover /etc/troupe/zoo.cfg"
)

// migrate performs the migration of a seed.
func migrate(t *testing.T, r run) {
	s := newSite(t, r, draw(r.Seed))
	for _, v := range s.servers() {
		v.configure()
	}
	s.step("the old ensemble starts")
	start(s.old...)
	s.oldLeader()
	s.createProtectedZnodes()
	before := s.answers(s.old...)
	w := startWorkload(s)

	s.step("1. the new servers start")
	s.makeMistake()
	s.startNewServers()
	s.reconfigureAsUsual()
	s.wantAnswers("while the new servers follow", before, s.new[0])

	s.step("2. the clients move")
	w.hold("moved", longSession, slices.Concat(s.new, s.old))
	if !s.Reconfigure {
		s.closeOldClientPorts()
		s.wantAnswers("with the old client ports closed", before, s.new[0])
	}
	w.awaitProgress()
	s.awaitDryRun(s.takeoverCommand() + " --dry-run")
	for i, v := range s.new {
		w.holdQuietly("at-"+v.name, slices.Concat(s.new[i:], s.new[:i]))
	}

	s.step("3. the cutover")
	s.cutOver(w.writeInBurst)

	s.step("4. the old servers stop")
	kill(s.old...)
	s.new[0].must(fmt.Sprint("troupe ensemble health zoo.cfg --wait ", waitTimeout))
	w.verify()
	time.Sleep(shortSession) // by now, a session that nobody renews has expired
	w.verify()
	w.stop()
	w.wantWrites(s.new...)
	s.wantAnswers("after the cutover", before, s.new[0])
	s.wantNoAlarms()
	s.wantNothingNewOnTheWire()

	if s.RollBack && !t.Failed() {
		s.step("the rollback")
		s.rollBack()
		w.wantWrites(s.old...)
		s.wantAnswers("after the rollback", before, s.old...)
	}
}

// makeMistake starts a new server with wrong credentials. It must say so, and copy nothing.
func (s *site) makeMistake() {
	v := s.new[0]
	switch s.Mistake {
	case noMistake:
		return
	case wrongCA:
		v.edit(`^(ssl.quorum.trustStore.location=.*)trust.jks`, "${1}wrong.jks")
	case noPeerTLS:
		v.edit(`^(sslQuorum|ssl.quorum.*)=.*\n`, "")
		v.appendConfig("quorumSecretFile=" + s.file("secret"))
	case wrongPassword:
		v.edit(`jaas.conf`, "wrong.conf")
	}
	v.start()
	cause := map[mistake]string{wrongCA: "certificate", noPeerTLS: "set sslQuorum=true", wrongPassword: "password"}[s.Mistake]
	if out := v.awaitOutput(status, "takeover_source_refused", cause); strings.Contains(out, "trustCopiedData") {
		s.Errorf("after the mistake, the status advises to do without the old ensemble: %s", out)
	}
	kill(v)
	v.edit(`^follow=.*`, "trustCopiedData=true")
	if out, err := v.try("troupe check zoo.cfg"); err == nil || !strings.Contains(out, "empty tree") {
		s.Errorf("trustCopiedData=true is not refused on a server without data: %s", out)
	}
	v.configure()
}

func (s *site) startNewServers() {
	if s.Distance > 0 {
		s.setLinks(s.lastNewVoter(), lan.LinkQuality{Delay: s.Distance})
	}
	s.new[0].must(s.snippet(liveMigration, "troupe check"))
	start(s.new...)
	want := []string{"Mode: observer"}
	if s.NewPeerTLS && !s.PeerTLS {
		want = append(want, "takeover_weaker_security")
	}
	for _, v := range s.new {
		v.awaitOutput(status, want...)
	}
	if s.NewPeerTLS && !s.PeerTLS {
		s.new[0].awaitOutput("troupe events zoo.cfg", "less security")
	}
	s.awaitDryRun(s.snippet(liveMigration, takeover+" --dry-run"))
}

func (s *site) lastNewVoter() *server { return s.new[s.NewVoters-1] }

func (s *site) awaitDryRun(command string) {
	s.await("the dry run succeeds", func() error {
		out, err := s.new[0].try(command)
		if strings.Contains(out, "admits") {
			s.Errorf("the new servers have the old servers' authentication, but: %s", out)
		}
		return err
	})
}

// reconfigureAsUsual makes a reconfiguration that keeps the old servers. It must not count as the cutover.
func (s *site) reconfigureAsUsual() {
	if !s.ReconfigEnabled {
		return
	}
	super := identity{certificate: s.application().certificate, digest: "super"}
	s.use("the old ensemble is reconfigured", super, s.old, func(ctx context.Context, c *client.Conn) error {
		config, _, err := c.Get(ctx, "/zookeeper/config", false)
		if err != nil {
			return err
		}
		lines := regexp.MustCompile(`(?m)^server\..*`).FindAllString(string(config), -1)
		_, _, err = c.Reconfig(ctx, &wire.Reconfig{NewMembers: strings.Join(lines, ","), ConfigID: -1})
		return err
	})
}

func (s *site) takeoverCommand() string {
	if s.Reconfigure {
		_, command, _ := strings.Cut(s.snippet(liveMigration, takeover+" --reconfigure"), "--dry-run\n")
		return command
	}
	var ports []int
	if s.PlaintextPort {
		ports = append(ports, clientPort)
	}
	if s.ClientTLS {
		ports = append(ports, securePort)
	}
	return s.printed(liveMigration, takeover+" --closed", s.old, ports...)
}

// closeOldClientPorts restarts the old servers one at a time, the leader last.
func (s *site) closeOldClientPorts() {
	if out, err := s.new[0].try(s.takeoverCommand()); err == nil || !strings.Contains(out, "still accepts clients") {
		s.Fatalf("a takeover with open client ports is not refused: %s", out)
	}
	closePort, _, _ := strings.Cut(s.snippet(liveMigration, "cfg=/etc/zookeeper"), "systemctl")
	for _, v := range s.leaderLast(s.old) {
		s.step("%s closes its client ports", v.name)
		v.stop()
		v.must(closePort)
		v.edit(`^secureClientPort=.*\n|;.*`, "") // also in a dynamicConfigFile
		if s.ClientTLS {
			v.appendConfig(s.snippet(liveMigration, "authProvider.x509="))
		}
		v.start()
		v.awaitOutput(`bash -c 'exec 3<>/dev/tcp/127.0.0.1/2182; echo srvr >&3; cat <&3'`, "Mode: ") // as zkServer.sh does, without a JVM
	}
}

// leaderLast returns old servers in the order of a rolling restart.
func (s *site) leaderLast(servers []*server) []*server {
	leader := s.oldLeader()
	return append(slices.DeleteFunc(slices.Clone(servers), func(v *server) bool { return v == leader }), leader)
}

// cutOver runs the takeover with the plan's fault, and follows the manual until it is complete. It calls onStart just
// before the command.
func (s *site) cutOver(onStart func()) {
	if s.Fault == partitionBefore {
		s.partition()
	}
	requester := s.new[0]
	leader := s.oldLeader()
	command := s.takeoverCommand()
	var out string
	var err error
	s.await("a takeover begins", func() error {
		const begun = `"takeover_requested"`
		before := strings.Count(requester.log(), begun)
		ended := make(chan struct{})
		onStart()
		wait := requester.shell(command)
		go func() {
			out, err = wait()
			close(ended)
		}()
		for strings.Count(requester.log(), begun) == before {
			select {
			case <-ended:
				return err
			case <-time.After(5 * time.Millisecond):
			}
		}
		time.Sleep(s.FaultAfter)
		s.strike(leader)
		<-ended
		return nil
	})
	var stalledSince time.Time
	s.await("the takeover is complete", func() error {
		s.step("%s", out)
		switch {
		case err == nil:
			return nil
		case !s.hasStalled():
			stalledSince = time.Time{}
		case stalledSince.IsZero():
			stalledSince = time.Now()
		case time.Since(stalledSince) > time.Minute:
			s.forceCutover()
			return nil
		}
		out, err = requester.try(command)
		return errors.New(out)
	})
}

// strike injects the plan's fault, and ends it.
func (s *site) strike(oldLeader *server) {
	s.step("fault: %s", s.Fault)
	victims := map[fault][]*server{killOldLeader: {oldLeader}, killRequester: s.new[:1], killAnother: {s.lastNewVoter()}, killAllNew: s.new}[s.Fault]
	kill(victims...)
	start(victims...)
	if s.Fault == partitionOne {
		s.partition()
	}
}

// partition cuts a new server off from all servers, but not from its clients, until their sessions could have expired.
func (s *site) partition() {
	s.setLinks(s.lastNewVoter(), lan.Blackhole)
	time.Sleep(shortSession * 3 / 2)
	s.setLinks(s.lastNewVoter(), lan.LinkQuality{Delay: s.Distance})
}

// hasStalled reports whether the old leader's death has left all new servers with the advice to force the cutover.
func (s *site) hasStalled() bool {
	return s.Fault == killOldLeader && !slices.ContainsFunc(s.new, func(v *server) bool {
		out, _ := v.try(status) // it fails while the server is unavailable
		return !strings.Contains(out, "Force the cutover") && !strings.Contains(out, "trustCopiedData")
	})
}

func (s *site) forceCutover() {
	s.step("the cutover is forced")
	kill(s.servers()...)
	for _, v := range s.new {
		v.edit(`^follow=.*`, s.snippet(liveMigration, "trustCopiedData=true"))
	}
	start(s.new...)
}

func (s *site) wantNoAlarms() {
	for _, v := range s.new {
		found, err := alarms.Scan(strings.NewReader(v.log()))
		require.NoError(s.T, err)
		if err := alarms.Error(v.name, found); err != nil {
			s.Error(err)
		}
	}
}

// wantNothingNewOnTheWire fails if the clients' data could be read where the old ensemble had TLS. It also proves that
// they can be read elsewhere.
func (s *site) wantNothingNewOnTheWire() {
	if seen := s.secretBetweenServers.Load(); (seen == 0) != s.PeerTLS {
		s.Errorf("%d packets between servers show the clients' data, with quorum TLS = %t", seen, s.PeerTLS)
	}
	if seen := s.secretToClients.Load(); (seen == 0) != s.ClientTLS {
		s.Errorf("%d packets of clients show their data, with client TLS = %t", seen, s.ClientTLS)
	}
}

// rollBack moves the new ensemble's data to the old servers.
func (s *site) rollBack() {
	local := func(v *server, commands string) string {
		return strings.NewReplacer("/var/lib/zookeeper-new", v.path("export"), "/var/lib/zookeeper", v.path("data")).Replace(commands)
	}
	var newest string
	highest := uint64(0)
	for _, v := range s.new {
		out := v.must(local(v, s.snippet(offlineMigration, "troupe stop zoo.cfg")+"\n"+s.snippet(offlineMigration, "troupe export zoo.cfg")))
		var zxid uint64
		_, err := fmt.Sscanf(regexp.MustCompile(`at zxid \w+`).FindString(out), "at zxid 0x%x", &zxid)
		require.NoError(s.T, err)
		if zxid >= highest {
			highest = zxid
			newest = v.path("export")
		}
	}
	for _, v := range s.old {
		v.must(fmt.Sprintf("cp -r %s %s", newest, filepath.Dir(v.path("export"))))
		if s.Reconfigure {
			v.must(local(v, s.snippet(offlineMigration, "rm -f zoo.cfg.dynamic.next")))
		} else {
			v.reopenClientPorts()
		}
		v.must(local(v, s.snippet(offlineMigration, "cp /var/lib/zookeeper/myid")))
	}
	start(s.old...)
	s.oldLeader()
}

func (v *server) reopenClientPorts() {
	v.edit(`^(clientPort|clientPortAddress)=.*\n`, "")
	if v.PlaintextPort {
		v.appendConfig(fmt.Sprint("clientPort=", clientPort))
	}
	if v.ClientTLS {
		v.appendConfig(fmt.Sprint("secureClientPort=", securePort))
	}
}
