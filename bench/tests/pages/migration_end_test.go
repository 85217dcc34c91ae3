//go:build integration

package pages

import (
	"regexp"
	"strings"
	"testing"
)

// These tests cover what can happen after a migration. Each ends with a reboot.

const (
	oldConfigDir    = "/etc/zookeeper/conf"
	troupeStatus    = "troupe status /etc/troupe/zoo.cfg"
	troupeHealth    = "troupe ensemble health /etc/troupe/zoo.cfg"
	awaitServing    = "await troupe cli --server 127.0.0.1:2181 ls /\n"
	rollBackHeading = "## Roll back to Apache ZooKeeper"
)

func (m *migration) onAll(commands string) {
	m.t.Helper()
	for _, host := range m.machines {
		m.run(host, commands)
	}
}

// create writes a znode through a machine, once that serves.
func (m *migration) create(host, path string) {
	m.t.Helper()
	m.run(host, "await troupe cli --server 127.0.0.1:2181 ls /; troupe cli --server 127.0.0.1:2181 create "+path+" x")
}

// wantAfterReboot reboots all machines, and checks which server has their client ports, and which of the tests' znodes it has.
func (m *migration) wantAfterReboot(wantTroupe bool, znodes string) {
	m.t.Helper()
	for _, host := range m.machines {
		m.reboot(host)
	}
	for _, host := range m.machines {
		out := m.run(host, word+`serves() { word srvr | grep version; }; await serves; serves
await troupe cli --server 127.0.0.1:2181 ls /
echo znodes: $(troupe cli --server 127.0.0.1:2181 ls / | grep -oE 'after|before|stray')`)
		if strings.Contains(out, "-troupe") != wantTroupe || !strings.Contains(out, "\nznodes: "+znodes+"\n") {
			m.t.Fatalf("after a reboot of %s: %s\nwant Troupe = %t, and the znodes %s", host, out, wantTroupe, znodes)
		}
	}
}

// reviveZooKeeper does what an old role of a configuration management does.
const reviveZooKeeper = "cp /root/zoo.cfg " + oldConfigDir + "/zoo.cfg; systemctl unmask zookeeper; systemctl enable zookeeper\n"

// rebootWithZooKeeperFirst makes ZooKeeper win the race for the client port.
func (m *migration) rebootWithZooKeeperFirst(host string) {
	const dropIn = "/etc/systemd/system/troupe.service.d"
	m.run(host, "mkdir "+dropIn+`
printf '[Service]\nExecStartPre=/bin/bash -c "until true 2>/dev/null >/dev/tcp/127.0.0.1/2181; do sleep 0.2; done"\n' >`+dropIn+"/late.conf")
	m.reboot(host)
	m.run(host, "rm -r "+dropIn+"; systemctl daemon-reload")
}

// wantAdviceToStopZooKeeper checks the commands' answers, and follows the manual.
func (m *migration) wantAdviceToStopZooKeeper(host string) {
	m.t.Helper()
	for _, command := range []string{troupeStatus, dryRun, troupeHealth, "runuser -u troupe -- " + troupeHealth, "troupe takeover --finish"} {
		if out := m.run(host, "await sh -c '"+command+" 2>&1 | grep \"stop ZooKeeper\"'; fails "+command); strings.Contains(out, " away") {
			m.t.Errorf("%s advises moving the only copy away:\n%s", command, out)
		}
	}
	m.run(host, commandsOf(m.t, "migration", "### ZooKeeper has the client port again")+"await "+troupeStatus)
}

func TestMigrations_ZooKeeperReturnsAfterALiveMigration(t *testing.T) {
	skipUnlessAllMigrations(t)
	m := newMigration(t, oldEnsemble{lines: "clientPort=2181", hasNoClients: true})
	m.onAll("cp " + oldConfigDir + "/zoo.cfg /root")
	m.create("zk1", "/before")
	m.migrateAll()
	m.run("zk1", "fails "+m.step(retireStep)+"pgrep java; grep ^follow= /etc/troupe/zoo.cfg")
	m.cutOver()
	m.create("zk1", "/after")

	// Step 4 is forgotten.
	const warns = `warns() { "$@" >said && grep 'ZooKeeper still answers' said; }` + "\n"
	m.onAll(warns + "await warns " + troupeStatus + "; warns " + troupeHealth)

	// A look at the old tree is no split brain, and a write there stops nothing.
	const old = "127.0.0.1:2182"
	m.run("zk1", "fails troupe compare "+old+" zk1:2181\n"+troupeHealth+" >said; fails grep -i 'split brain' said")
	m.run("zk1", "troupe cli --server "+old+" create /stray x")
	m.onAll("await sh -c '" + troupeHealth + " | grep -i \"split brain\"'; " + troupeStatus)

	m.run("zk1", m.step(retireStep))
	m.run("zk2", m.step(retireStep))
	m.run("zk1", warns+"await sh -c '"+troupeStatus+" | grep \"at zk3:3888, and\"'; await warns "+troupeHealth)

	// The machine that is not finished gets its old file back.
	m.run("zk3", reviveZooKeeper)
	m.rebootWithZooKeeperFirst("zk3")
	wantInOrder(t, m.run("zk1", "fails "+troupeHealth), "ZooKeeper has the client port of server 3", "stop ZooKeeper")
	m.wantAdviceToStopZooKeeper("zk3")
	m.run("zk3", m.step(retireStep))
	m.onAll(`quiet() { "$@" >said && fails grep 'still answers' said; }; await quiet ` + troupeStatus)

	m.onAll(reviveZooKeeper)
	m.wantAfterReboot(true, "after before")
	m.onAll("await fails pgrep java\n" + m.step(retireStep) + "test $(systemctl is-enabled zookeeper) = masked")
}

func (m *migration) rollBackStep(number int) string {
	return stepsOf(m.t, "migration", rollBackHeading, 5)[number]
}

// rollBackSpan returns the command in the section's text that begins with the given words.
func (m *migration) rollBackSpan(begin string) string {
	return regexp.MustCompile("`(" + begin + "[^`]*)`").FindStringSubmatch(sectionOf(m.t, "migration", rollBackHeading))[1]
}

// rollBack returns to ZooKeeper. restore has the commands of the step that depends on the kind of migration.
func (m *migration) rollBack(restore string, keepsWrites bool) {
	for _, host := range m.machines {
		m.run(host, m.rollBackStep(1)+"cd "+oldConfigDir+"\n"+restore)
	}
	if keepsWrites { // the last server to stop was in the last quorum
		m.run("zk3", "cd /etc/troupe\n"+m.rollBackStep(3))
		m.onAll("cd " + oldConfigDir + "\n" + m.rollBackStep(4))
	}
	m.onAll(m.rollBackStep(5))
	m.checkClients()
}

func TestMigrations_DiscardingRollbackAfterALiveMigration(t *testing.T) {
	skipUnlessAllMigrations(t)
	m := newMigration(t, oldEnsemble{lines: "clientPort=2181", hasNoClients: true})
	m.create("zk1", "/before")
	m.migrateAll()
	m.cutOver()
	m.create("zk1", "/after")
	m.onAll("cp /etc/troupe/zoo.cfg prepared.cfg")
	m.retire()
	m.rollBack(m.rollBackSpan("for f in "), false)
	m.onAll("cmp /etc/troupe/zoo.cfg prepared.cfg")
	m.wantAfterReboot(false, "before")
}

// ownUnit replaces the init script by a unit as provisioning scripts write it. It restarts without a pause.
const ownUnit = `systemctl stop zookeeper
cat >/etc/systemd/system/zookeeper.service <<'END'
[Unit]
StartLimitIntervalSec=0
[Service]
User=zookeeper
ExecStart=/usr/bin/java ` + lightJVM + ` -cp /usr/share/java/zookeeper.jar org.apache.zookeeper.server.quorum.QuorumPeerMain /etc/zookeeper/conf/zoo.cfg
Restart=always
[Install]
WantedBy=multi-user.target
END
cp /etc/systemd/system/zookeeper.service /root
systemctl daemon-reload; systemctl enable zookeeper; systemctl start zookeeper`

// migrateOffline does steps 1 and 2. flags are added to the command.
func (m *migration) migrateOffline(flags string) {
	stop, start := cutAfter(m.t, m.offlineStep(2), "disable zookeeper")
	m.onAll(awaitServing) // a member that has only just joined has no log yet
	m.onAll("cp " + oldConfigDir + "/zoo.cfg /root\n" + substitute(m.t, m.offlineStep(1), "--dry-run", "--dry-run "+flags))
	m.onAll(stop)
	m.onAll(substitute(m.t, start, " && ", " "+flags+" && "))
	m.onAll("await " + troupeStatus)
}

func (m *migration) offlineStep(number int) string {
	return stepsOf(m.t, "migration", "## Offline migration", 4)[number]
}

func TestMigrations_OfflineWithEmptiedServers(t *testing.T) {
	skipUnlessAllMigrations(t)
	m := newMigration(t, oldEnsemble{lines: "clientPort=2181", hasNoClients: true})
	m.create("zk1", "/before")
	m.migrateOffline("")
	m.create("zk1", "/after")
	emptyTwo := func(to string) {
		m.run("zk1", "await "+troupeHealth)
		for _, commands := range []string{"systemctl stop troupe; mv /var/lib/troupe/troupe " + to, "systemctl start --no-block troupe"} {
			m.run("zk2", commands)
			m.run("zk3", commands)
		}
		// Two empty servers are no quorum, unless they have imported the old tree again.
		m.run("zk1", "await sh -c '"+troupeStatus+" | grep quorum_data_lost'")
		m.onAll("fails troupe cli --server 127.0.0.1:2181 get /before")
		m.run("zk3", "systemctl stop troupe; rm -rf /var/lib/troupe/troupe; mv "+to+" /var/lib/troupe/troupe; systemctl start troupe")
		m.onAll("await troupe cli --server 127.0.0.1:2181 get /after")
	}
	emptyTwo("unfinished")
	m.onAll("await " + troupeStatus + "\n" + m.offlineStep(3) + "test $(systemctl is-enabled zookeeper) = masked -a -f /var/lib/zookeeper/version-2")
	emptyTwo("finished")
	m.onAll(reviveZooKeeper)
	m.wantAfterReboot(true, "after before")

	m.rollBack(m.rollBackSpan("chown "), true)
	m.wantAfterReboot(false, "after before")
}

func TestMigrations_OfflineWithAnOwnUnit(t *testing.T) {
	skipUnlessAllMigrations(t)
	m := newMigration(t, oldEnsemble{lines: "clientPort=2181", hasNoClients: true})
	m.onAll(ownUnit)
	m.create("zk1", "/before")
	m.migrateOffline("")
	m.create("zk1", "/after")
	finish := m.offlineStep(3)

	// ZooKeeper returns before the migration is finished.
	m.run("zk1", reviveZooKeeper)
	m.rebootWithZooKeeperFirst("zk1")
	m.wantAdviceToStopZooKeeper("zk1")

	// A stopped service and a target need ZooKeeper's unit, and another service runs a second ZooKeeper.
	out := m.run("zk1", `cd /etc/systemd/system
printf '[Unit]\nRequires=zookeeper.service\n[Service]\nExecStart=/bin/sleep 1000\n[Install]\nWantedBy=multi-user.target\n' >kafka.service
sed 's|/etc/zookeeper/conf/zoo.cfg|/etc/other.cfg|' zookeeper.service >zookeeper-other.service
printf 'dataDir=/var/lib/other\nclientPort=2281\nadmin.enableServer=false\n' >/etc/other.cfg; install -d -o zookeeper /var/lib/other
printf '[Unit]\nRequires=zookeeper.service\n' >stack.target
systemctl daemon-reload; systemctl start zookeeper-other; await test -d /var/lib/other/version-2
fails `+finish+`test -d /var/lib/zookeeper/version-2
rm kafka.service stack.target; systemctl daemon-reload
`+finish+"systemctl is-active zookeeper-other; test -d /var/lib/other/version-2; systemctl stop zookeeper-other")
	wantInOrder(m.t, out, "would stop kafka.service and stack.target", "zookeeper.service is stopped and masked")
	m.onAll(finish + finish + "test $(systemctl is-enabled zookeeper) = masked")

	// The unit is installed again, without its drop-in, and keeps restarting.
	m.run("zk1", "rm -r /etc/systemd/system/zookeeper.service*; cp zookeeper.service /etc/systemd/system\n"+reviveZooKeeper)
	m.rebootWithZooKeeperFirst("zk1")
	m.run("zk1", "await "+troupeStatus+"\ntest $(systemctl show --value -p NRestarts troupe) = 0\n"+finish+"fails pgrep java")
	m.wantAfterReboot(true, "after before")

	m.rollBack(m.rollBackSpan("chown "), false)
	m.onAll("cmp zookeeper.service /etc/systemd/system/zookeeper.service")
	m.wantAfterReboot(false, "before")
}
