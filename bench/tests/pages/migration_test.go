//go:build integration

package pages

import (
	"flag"
	"regexp"
	"slices"
	"strings"
	"testing"

	"troupe/bench/tests/servertest"
)

var allMigrations = flag.Bool("pages.migrations", false, "run all in-place migrations, which takes minutes")

func skipUnlessAllMigrations(t *testing.T) {
	if !*allMigrations {
		t.Skip("takes minutes: pass -pages.migrations")
	}
}

const dryRun = "troupe takeover --dry-run"

// The steps of the procedure.
const (
	prepareStep = iota + 1
	switchStep
	cutoverStep
	retireStep
)

func (m *migration) step(number int) string {
	return stepsOf(m.t, "live-migration", "## Migrate on the same machines", retireStep)[number]
}

// awaitSafe repeats the dry run until it succeeds, and returns its output.
func (m *migration) awaitSafe(host string) string {
	m.t.Helper()
	out := m.run(host, "await sh -c '"+dryRun+" >said || { cat said; sleep 0.5; false; }'; cat said")
	if strings.Contains(out, "Warning") {
		m.t.Errorf("the dry run on %s warns:\n%s", host, out)
	}
	return out
}

var (
	nextMachine = regexp.MustCompile(`Next, on (zk\d) `)
	oldLeader   = regexp.MustCompile(`(zk\d) +leader `)
)

// next returns the machine that the dry run names, or "" if all are done.
func (m *migration) next() string {
	if found := nextMachine.FindStringSubmatch(m.awaitSafe("zk1")); found != nil {
		return found[1]
	}
	return ""
}

// migrate carries out the steps for one machine.
func (m *migration) migrate(host string) {
	restart := substitute(m.t, m.step(switchStep), dryRun+"\n", "")
	out := m.run(host, m.step(prepareStep))
	m.t.Logf("on %s: %s", host, out)
	wantInOrder(m.t, out, "must allow TCP port 2889 ", "Next, on "+host, restart)
	m.run(host, "fails "+m.step(cutoverStep)+restart)
	m.awaitSafe(host)
	m.checkClients()
}

// migrateAll follows the dry run's advice, until it is the cutover.
func (m *migration) migrateAll() {
	for host := m.next(); host != ""; host = m.next() {
		m.run("zk1", "fails "+m.step(cutoverStep))
		m.migrate(host)
	}
}

func (m *migration) cutOver() {
	// The command refuses while a server lags, as it may on a busy machine.
	wantInOrder(m.t, m.run("zk2", "await "+m.step(cutoverStep)+m.step(cutoverStep)), "Taken over behind")
	m.checkClients()
}

func (m *migration) retire() {
	for _, host := range m.machines {
		out := m.run(host, "fails troupe takeover --undo\nfails "+m.step(prepareStep)+dryRun+"\n"+m.step(retireStep)+"fails pgrep java\n"+
			m.step(retireStep)+"fails grep ^follow= /etc/troupe/zoo.cfg\n"+dryRun)
		wantInOrder(m.t, out, "the cutover has happened", "the cutover has happened", "taken over", m.step(retireStep), "is stopped and masked", "taken over")
	}
	m.run("zk1", "await troupe ensemble health /etc/troupe/zoo.cfg")
	m.checkClients()
}

// configFiles prints the content, owner and mode of both servers' files.
const configFiles = "for f in $(ls /etc/troupe/* | grep -v jvm-flags) /etc/zookeeper/conf/zoo.cfg*; do stat -c '%n %U %G %a' $f; cat $f; done"

func (m *migration) rememberFiles() {
	for _, host := range m.machines {
		m.run(host, configFiles+" >files")
	}
}

// undo reverts some machines, the leader last.
func (m *migration) undo(hosts ...string) {
	leader := oldLeader.FindStringSubmatch(m.awaitSafe("zk1"))[1]
	if i := slices.Index(hosts, leader); i >= 0 {
		hosts = slices.Concat(hosts[:i], hosts[i+1:], []string{leader})
	}
	for _, host := range hosts {
		m.undoOn(host)
	}
}

func (m *migration) undoOn(host string) {
	m.t.Logf("on %s: %s", host, m.run(host, commandsOf(m.t, "live-migration", "## Undo before the cutover")))
	m.run(host, configFiles+" | diff files -\nfails systemctl is-enabled troupe")
	m.awaitSafe(host)
	m.checkClients()
}

// word defines a shell function that sends a four-letter word to this machine's client port.
const word = `word() { bash -c 'exec 3<>/dev/tcp/$HOSTNAME/2181; printf $0 >&3; cat <&3' "$1"; }` + "\n"

// rebootTo reboots a machine, and checks which server has its client port.
func (m *migration) rebootTo(host string, wantTroupe bool) {
	m.t.Helper()
	m.reboot(host)
	m.awaitSafe(host)
	if out := m.run(host, word+"serves() { word srvr | grep version; }; await serves; serves"); strings.Contains(out, "-troupe") != wantTroupe {
		m.t.Fatalf("after a reboot, %s answers %s; want Troupe = %t", host, out, wantTroupe)
	}
	m.checkClients()
}

func TestMigrations_InPlaceWithDebiansPackage(t *testing.T) {
	skipUnlessAllMigrations(t)
	m := newMigration(t, oldEnsemble{clientSuffix: ";2181", flags: "-Dzookeeper.4lw.commands.whitelist=ruok"})
	first := m.next()
	wantInOrder(t, m.run(first, "troupe check /etc/zookeeper/conf/zoo.cfg"), "4lw.commands.whitelist in its JVM flags", "A server would start")
	m.migrateAll()
	m.cutOver()
	m.retire()
	out := m.run(first, word+"word ruok; word cons; curl -fsS zk3:8080/commands/ruok; troupe events /etc/troupe/zoo.cfg")
	wantInOrder(t, out, "imok", "not in the whitelist", "lost the leader of the old ZooKeeper ensemble")
}

func TestMigrations_UndoAndRebootAtEachStage(t *testing.T) {
	skipUnlessAllMigrations(t)
	m := newMigration(t, oldEnsemble{lines: "clientPort=2181"})
	m.rememberFiles()
	first, prepare := m.next(), m.step(prepareStep)
	m.run(first, prepare+prepare)
	m.undoOn(first)
	m.run(first, prepare+"systemctl restart zookeeper\nawait sh -c '"+dryRun+" 2>&1 | grep \"systemctl start troupe\"'")
	m.run(m.machines[(slices.Index(m.machines, first)+1)%3], "fails "+dryRun)
	m.undoOn(first)
	m.run(first, prepare)
	m.rebootTo(first, true)
	m.run(first, prepare+"fails troupe takeover --undo")
	m.undoOn(first)
	m.rebootTo(first, false)

	m.migrate(first)
	second := m.next()
	m.run(first, "systemctl stop zookeeper") // Troupe still serves there, but another restart would end the quorum
	m.run(second, "await fails "+dryRun)
	m.rebootTo(first, true)
	m.migrate(second)
	m.undo(first, second)
	m.migrateAll()
	m.undo(m.machines...)
}

func TestMigrations_RebootAndRollBackAfterTheCutover(t *testing.T) {
	skipUnlessAllMigrations(t)
	m := newMigration(t, oldEnsemble{lines: "clientPort=2181"})
	const first, second = "zk1", "zk2"
	prepare := m.step(prepareStep)
	m.migrateAll()
	m.cutOver()
	m.run(first, "systemctl stop troupe; fails troupe takeover --undo")
	m.rebootTo(first, true)
	m.retire()
	m.rebootTo(second, true)
	m.rollBack(m.rollBackSpan("for f in "), true)
	m.reboot(first)
	m.run(first, word+"serves() { word srvr | grep Mode; }; await serves; fails pgrep -x troupe")
	m.checkClients()
	for _, host := range m.machines {
		out := m.run(host, word+"serves() { word srvr | grep Mode; }; await serves\nfails "+dryRun+"\nfails "+prepare+"mv /var/lib/troupe/troupe .\ntroupe takeover --undo")
		wantInOrder(t, out, "to migrate again", "the cutover has happened", "needs no restart")
	}
	m.migrate(m.next())
}

func TestMigrations_InPlace(t *testing.T) {
	skipUnlessAllMigrations(t)
	const (
		jaas     = "-Djava.security.auth.login.config=/mnt/jaas.conf"
		peerSASL = " quorum.auth.enableSasl=true quorum.auth.learnerRequireSasl=true quorum.auth.serverRequireSasl=true"
	)
	for name, old := range map[string]oldEnsemble{
		"kafka": {lines: "clientPort=2181", hasKafka: true},
		"oldest": {version: "3.4.14", lines: "clientPort=2181" + peerSASL, flags: jaas,
			clientVersion: "3.4.12"}, // later clients of 3.4 resolve no host on Java 17
		"dynamic": {version: servertest.NewestApacheVersion, hasObserver: true, clientSuffix: ";2181", lines: "reconfigEnabled=true",
			ownsConfigDir: true},
		"secured": {version: servertest.NewestApacheVersion, secured: true,
			lines: "secureClientPort=2281 serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory sslQuorum=true " +
				"ssl.quorum.keyStore.location=/mnt/key.pem ssl.quorum.trustStore.location=/mnt/ca.pem " +
				"authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider" + peerSASL,
			flags: jaas + " -Dzookeeper.fips-mode=false -Dzookeeper.sessionRequireClientSASLAuth=true " +
				"-Dzookeeper.ssl.keyStore.location=/mnt/key.pem -Dzookeeper.ssl.trustStore.location=/mnt/ca.pem"},
	} {
		t.Run(name, func(t *testing.T) {
			m := newMigration(t, old)
			m.rememberFiles()
			first := m.next()
			if old.secured {
				out := m.run(first, "chown zookeeper /mnt/key.pem; chmod 600 /mnt/key.pem; fails "+m.step(prepareStep)+
					"chmod 644 /mnt/key.pem\n"+configFiles+" | diff files -")
				wantInOrder(t, out, "troupe, cannot read /mnt/key.pem")
			}
			m.migrate(first)
			m.undo(first)
			m.migrateAll()
			if old.secured {
				out := m.run(first, word+`await troupe takeover --dry-run --closed zk1:2281,zk2:2281,zk3:2281
fails word srvr
fails troupe cli --server zk1:2281 --tls --tls-ca /mnt/ca.pem --tls-cert /mnt/key.pem --tls-key /mnt/key.pem ls /`)
				wantInOrder(t, out, "SASL")
			}
			m.cutOver()
			m.retire()
		})
	}
}
