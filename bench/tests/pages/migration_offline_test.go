//go:build integration

package pages

import (
	"regexp"
	"strings"
	"testing"
)

// These tests cover the machines that an offline migration meets. Each ends with a reboot under a writer.

const (
	offlineCommand = "troupe takeover --offline " + oldConfigDir + "/zoo.cfg"
	diverged       = "ZooKeeper has written since"
)

// newStandaloneMigration returns one ZooKeeper without clients, which has the znode /before.
func newStandaloneMigration(t *testing.T) *migration {
	skipUnlessAllMigrations(t)
	m := newMigration(t, oldEnsemble{lines: "clientPort=2181", isStandalone: true})
	m.create("zk1", "/before")
	return m
}

// wantTroupeUnderAWriter is wantAfterReboot with a client that must keep its session and its writes.
func (m *migration) wantTroupeUnderAWriter(znodes string) {
	m.t.Helper()
	if m.clients == nil {
		m.startWriter()
	}
	m.wantAfterReboot(true, znodes)
	m.checkClients()
}

func TestMigrations_OfflineReadsTheFileAsZooKeeperDoes(t *testing.T) {
	skipUnlessAllMigrations(t)
	for name, edit := range map[string]string{
		"CRLF":          `sed -i 's/$/\r/' zoo.cfg`,
		"spaces":        `sed -i 's|^dataDir=.*|  dataDir = /var/lib/zookeeper |' zoo.cfg`,
		"two dataDirs":  `sed -i '1i dataDir=/tmp/zookeeper' zoo.cfg`,
		"continued key": `sed -i 's|^dataDir=.*|dataDir:/var/lib/\\\n    zookeeper/|' zoo.cfg; printf '# caf\351' >>zoo.cfg`,
	} {
		t.Run(name, func(t *testing.T) {
			m := newStandaloneMigration(t)
			m.changeZooKeeper("cd " + oldConfigDir + "; " + edit)
			wantInOrder(t, m.run("zk1", "fails "+offlineCommand), "nothing has changed", "ZooKeeper runs")
			m.migrateOffline("")
			m.run("zk1", "test -d /var/lib/troupe/troupe -a ! -e /var/lib/zookeeper/troupe; test -z \"$(find /var/lib/troupe ! -user troupe)\"")
			m.wantTroupeUnderAWriter("before")
		})
	}
}

const (
	javaCommand = "/usr/bin/java " + lightJVM + " -cp /usr/share/java/zookeeper.jar"
	mainClass   = "org.apache.zookeeper.server.quorum.QuorumPeerMain"
)

// launcher is a way to start ZooKeeper, with a JVM flag that Troupe has to take over.
type launcher struct{ unit, setUp, command, config string }

var launchers = map[string]launcher{
	"pulsar": {
		unit: "pulsar-metadata",
		setUp: `mkdir -p /opt/pulsar/bin /opt/pulsar/conf /opt/pulsar/data; cd /opt/pulsar; mv /var/lib/zookeeper data
printf 'dataDir=data/zookeeper\nclientPort=2181\nadmin.enableServer=false\n' >conf/zookeeper.conf
printf '#!/bin/sh\ncd $(dirname $0)/..\nexec ` + javaCommand + ` -Djute.maxbuffer=7654321 ` + mainClass + ` $PWD/conf/zookeeper.conf\n' >bin/pulsar; chmod +x bin/pulsar
dpkg -P --force-depends zookeeperd`,
		command: "/opt/pulsar/bin/pulsar zookeeper",
		config:  "/opt/pulsar/conf/zookeeper.conf",
	},
	"wrapper": {
		unit: "zookeeper",
		setUp: `mkdir /opt/zk; mv ` + oldConfigDir + `/zoo.cfg /opt/zk/site.cfg
printf '#!/bin/sh\nHERE=/opt/zk\n` + javaCommand + ` -Djute.maxbuffer=7654321 ` + mainClass + ` $HERE/site.cfg\n' >/opt/zk/run; chmod +x /opt/zk/run`,
		command: "/opt/zk/run",
		config:  "/opt/zk/site.cfg",
	},
	"puppet": {
		unit:    "zookeeper",
		setUp:   `echo 'JAVA_OPTS="` + lightJVM + ` -Djute.maxbuffer=7654321"' >>` + oldConfigDir + "/environment",
		command: `/bin/sh -c 'set -x; . ` + oldConfigDir + `/environment; exec $$JAVA -cp "$$CLASSPATH" $$JAVA_OPTS $$ZOOMAIN $$ZOOCFG'`,
		config:  oldConfigDir + "/zoo.cfg",
	},
}

func (l launcher) install(m *migration) {
	m.run("zk1", "systemctl stop zookeeper; systemctl disable zookeeper\n"+l.setUp+"\ncat >/root/unit <<'END'\n[Service]\nUser=zookeeper\nExecStart="+l.command+
		"\n[Install]\nWantedBy=multi-user.target\nEND\n"+l.enable()+"systemctl start "+l.unit+"\n"+awaitServing)
}

// enable writes the unit anew, as a configuration management does.
func (l launcher) enable() string {
	return strings.ReplaceAll("rm -rf /etc/systemd/system/UNIT.service*; cp /root/unit /etc/systemd/system/UNIT.service\n"+
		"systemctl daemon-reload; systemctl enable UNIT\n", "UNIT", l.unit)
}

func TestMigrations_OfflineRetiresZooKeeperWhateverStartsIt(t *testing.T) {
	skipUnlessAllMigrations(t)
	for name, l := range launchers {
		t.Run(name, func(t *testing.T) {
			m := newStandaloneMigration(t)
			l.install(m)
			m.run("zk1", strings.NewReplacer(" zookeeper", " "+l.unit, oldConfigDir+"/zoo.cfg", l.config).Replace(m.offlineStep(1)+m.offlineStep(2))+
				"await "+troupeStatus+"\ngrep -x jute.maxbuffer=7654321 /etc/troupe/zoo.cfg")
			m.create("zk1", "/after")
			m.run("zk1", says+"await says '"+l.unit+".service is not masked' runuser -u troupe -- "+troupeHealth+"\n"+m.offlineStep(3)+
				"test $(systemctl is-enabled "+l.unit+") = masked\nawait lacks Warning "+troupeStatus+"\nsays 'This machine is finished' "+dryRun)
			m.run("zk1", "systemctl stop troupe\n"+l.enable()+"systemctl start "+l.unit+"; await fails systemctl is-active "+l.unit+"\nsystemctl start troupe")
			m.wantTroupeUnderAWriter("after before")
		})
	}
}

// returnInAHurry lets ZooKeeper accept a write, and leaves Troupe enabled. It returns what the status says after a reboot.
func (m *migration) returnInAHurry() (status string) {
	m.onAll("systemctl stop troupe")
	m.onAll("systemctl start zookeeper")
	m.create("zk1", "/stray")
	m.onAll("await troupe cli --server 127.0.0.1:2181 get /stray")
	for _, host := range m.machines {
		wantInOrder(m.t, m.run(host, "fails "+troupeStatus), diverged)
	}
	for _, host := range m.machines {
		m.reboot(host)
		out := m.run(host, "await sh -c 'journalctl -u troupe | grep \""+diverged+"\"'; fails systemctl is-active troupe\nfails "+troupeCheck+"\nfails "+m.offlineStep(3))
		wantInOrder(m.t, out, diverged, "To keep ZooKeeper's", "To keep Troupe's")
		status = m.run(host, "fails "+troupeStatus)
	}
	return status
}

func TestMigrations_OfflineIsRepeatedAfterAReturnToZooKeeper(t *testing.T) {
	m := newStockMigration(t)
	m.migrateOffline("")
	m.create("zk1", "/after")
	wantInOrder(t, m.returnInAHurry(), diverged, offlineCommand)
	m.onAll("systemctl stop troupe zookeeper")
	wantInOrder(t, m.run("zk1", "fails "+offlineCommand), "that ZooKeeper lacks", "has restarted")
	m.onAll("systemctl start zookeeper")
	m.migrateOffline("--accept-data-loss")
	m.finishAll()
	m.run("zk1", "test -d /var/lib/troupe/before-migration-*/troupe")
	m.wantTroupeUnderAWriter("before stray")
}

func TestMigrations_OfflineKeepsTroupesTreeIfTheOperatorSaysSo(t *testing.T) {
	m := newStandaloneMigration(t)
	m.migrateOffline("")
	m.create("zk1", "/after")
	move := regexp.MustCompile(`run '(mv [^']*)'`).FindStringSubmatch(m.returnInAHurry())[1]
	m.run("zk1", move+"; systemctl restart troupe")
	m.finishAll()
	m.wantTroupeUnderAWriter("after before")
}

func TestMigrations_OfflineNeverRefusesAHealthyStart(t *testing.T) {
	m := newStandaloneMigration(t)
	m.run("zk1", configFiles+" >files\n"+m.offlineStep(1)+"systemctl stop zookeeper\n"+offlineCommand+"\n"+offlineCommand+"\n"+dryRun+"\ntroupe takeover --undo\n"+
		configFiles+" | diff files -; test -z \"$(ls -A /var/lib/troupe)\"; systemctl start zookeeper")
	m.migrateOffline("")
	m.create("zk1", "/after")
	const restart = "systemctl restart troupe; await " + troupeStatus + "\n" + troupeCheck + "\n"

	// ZooKeeper runs for a while, and somebody looks at its tree.
	m.run("zk1", restart+"systemctl stop troupe\nfails "+offlineCommand+"\nsystemctl start zookeeper\n"+awaitServing+"systemctl stop zookeeper\n"+restart)
	m.run("zk1", updatePackage+"systemctl stop zookeeper\n"+restart)
	m.startWriter()
	m.install(previousPackage(t), "zk1")
	m.wantTroupeUnderAWriter("after before")
	m.install(currentPackage(t), "zk1")

	// The original is gone, although nobody has retired it.
	m.run("zk1", "dpkg -P --force-depends zookeeperd zookeeper\n"+restart+says+"says 'This machine is finished' "+dryRun+"\nlacks Warning "+troupeStatus)
	m.wantTroupeUnderAWriter("after before")
}

// lateVolume is attached some time after the boot, and only while /root/detached does not exist. The mount point itself
// is writable for every user, so nothing but the record keeps a server from starting there.
const lateVolume = `mkdir /disk; install -d -m 1777 /srv/volume
printf '[Unit]\nDefaultDependencies=no\nStartLimitIntervalSec=0\n[Service]\nType=oneshot\nExecStart=/bin/sh -c "sleep 2; test ! -e /root/detached"\n' >/etc/systemd/system/attach.service
echo '/disk /srv/volume none bind,nofail,_netdev,x-systemd.requires=attach.service' >>/etc/fstab; cp /etc/fstab /root; systemctl daemon-reload
`

func TestMigrations_OfflineWaitsForItsVolume(t *testing.T) {
	m := newStandaloneMigration(t)
	const flags = "--data-dir /srv/volume/troupe"
	wantInOrder(t, m.run("zk1", lateVolume+"fails "+offlineCommand+" --dry-run "+flags+"; mount /srv/volume"), "is not mounted")
	m.migrateOffline(flags)
	m.finishAll()
	m.run("zk1", "touch detached")
	m.reboot("zk1")
	out := m.run("zk1", "await grep 'is not mounted' /var/log/troupe/troupe.log; fails "+troupeStatus+"\ntest ! -e /srv/volume/troupe; cmp fstab /etc/fstab\n"+
		"rm detached; await "+troupeStatus)
	wantInOrder(t, out, "no server runs", "/srv/volume is not mounted")
	m.wantTroupeUnderAWriter("before")
	m.run("zk1", "test $(systemctl show --value -p NRestarts troupe) = 0")
}

func TestMigrations_OfflineSuitsAHardenedMachine(t *testing.T) {
	m := newStandaloneMigration(t)
	const ownDropIn = "/etc/systemd/system/troupe.service.d/volumes.conf"
	m.run("zk1", "mkdir -p $(dirname "+ownDropIn+"); printf '[Unit]\\nRequiresMountsFor=/srv\\n' >"+ownDropIn+"\numask 077\n"+
		m.offlineStep(1)+m.offlineStep(2)+"await "+troupeStatus+"\n"+m.offlineStep(3)+"test -f "+ownDropIn+"\n"+
		says+"await lacks Warning "+troupeStatus+"\nlacks 'cannot tell' runuser -u troupe -- "+troupeCheck)
	m.wantTroupeUnderAWriter("before")
}

func TestMigrations_OfflineCompletesOrChangesNothing(t *testing.T) {
	m := newStandaloneMigration(t)
	const unchanged = configFiles + " | diff files -\n"
	out := m.run("zk1", configFiles+" >files\n"+m.offlineStep(1)+"systemctl stop zookeeper; mkdir /small; mount -t tmpfs -o size=4m none /small\n"+
		"fails "+offlineCommand+" --data-dir /small/troupe; test ! -e /small/troupe\n"+unchanged)
	wantInOrder(t, out, "nothing has changed", "no room")

	// The copy of this log takes minutes.
	m.run("zk1", "truncate -s 900G /var/lib/zookeeper/version-2/log.0\n"+
		"interrupt() { "+offlineCommand+" --jvm-flags none & await test -e /var/lib/troupe/.version-2.copying/log.0; kill -$1 $!; fails wait $!; }\n"+
		"interrupt TERM; test -z \"$(ls -A /var/lib/troupe)\"\n"+unchanged+"interrupt KILL; fails systemctl start troupe; test -z \"$(ls /var/lib/troupe)\"\n"+
		"troupe takeover --undo\n"+unchanged+"test -z \"$(ls -A /var/lib/troupe)\"\nrm /var/lib/zookeeper/version-2/log.0")

	// The service's user has left links to root's files.
	const private = "find /root/private -printf '%p %u %m %s\\n'"
	m.run("zk1", "mkdir private; echo text >private/file; "+private+" >listing; cd /var/lib/troupe\n"+
		"for name in version-2 .version-2.copying log; do runuser -u troupe -- ln -s /root/private $name; done; runuser -u troupe -- ln -s /root/private/file myid\n"+
		"fails "+offlineCommand+" --data-log-dir /var/lib/troupe/log/new\nsystemctl start zookeeper")
	m.migrateOffline("")
	m.run("zk1", private+" | diff listing -")
	m.wantTroupeUnderAWriter("before")
}

func TestMigrations_OfflineIsRepeatedBesideAMachineThatMissedTheReturn(t *testing.T) {
	m := newStockMigration(t)
	m.migrateOffline("")
	m.create("zk1", "/after")
	all := m.machines
	m.run("zk3", "await troupe cli --server 127.0.0.1:2181 get /after; systemctl stop troupe")
	m.machines = all[:2]
	m.onAll("systemctl disable --now troupe; systemctl enable zookeeper; systemctl start zookeeper")
	m.create("zk1", "/stray")
	m.reboot("zk3")
	m.migrateOffline("--accept-data-loss")
	m.machines = all
	m.onAll("await sh -c '" + troupeStatus + " 2>&1 | grep \"server 3 has the tree of an earlier migration\"'")
	m.run("zk1", "await troupe cli --server 127.0.0.1:2181 get /stray")
	m.t.Log(m.run("zk3", "fails troupe cli --server 127.0.0.1:2181 get /after\nfails "+troupeStatus))
	m.run("zk3", "systemctl stop troupe\n"+offlineCommand+" --accept-data-loss; systemctl start troupe")
	m.finishAll()
	m.wantTroupeUnderAWriter("before stray")
}

func TestMigrations_OfflineNoticesARestartWithOtherFlags(t *testing.T) {
	m := newStandaloneMigration(t)
	wantInOrder(t, m.run("zk1", "systemctl stop zookeeper; fails "+offlineCommand+"\nsystemctl start zookeeper\n"+awaitServing), "are not recorded")
	m.run("zk1", m.offlineStep(1)+`echo 'JAVA_OPTS="$JAVA_OPTS -Djute.maxbuffer=7654321"' >>/etc/default/zookeeper; systemctl stop zookeeper
systemctl start zookeeper; systemctl stop zookeeper`) // only the journal knows of so short a run
	wantInOrder(t, m.run("zk1", "fails "+offlineCommand+"\nsystemctl start zookeeper; echo maxCnxns=99 >>/etc/troupe/zoo.cfg"), "has restarted")
	m.migrateOffline("")
	m.run("zk1", "grep -x jute.maxbuffer=7654321 /etc/troupe/zoo.cfg; grep -x maxCnxns=99 /etc/troupe/zoo.cfg")
	m.wantTroupeUnderAWriter("before")
}

func TestMigrations_OfflineApprovesOnlyWhatTheServiceCanWrite(t *testing.T) {
	m := newStandaloneMigration(t)
	checkWith := func(dir string) string {
		return "sed -i 's|^dataDir=.*|dataDir=" + dir + "|' /etc/troupe/zoo.cfg; fails " + troupeCheck + "; cp zoo.cfg /etc/troupe\n"
	}
	out := m.run("zk1", "cp /etc/troupe/zoo.cfg .; mkdir -p /srv/roots/other; install -d -o troupe /usr/local/troupe\n"+
		"fails "+offlineCommand+" --dry-run --data-dir /usr/local/troupe\nfails "+offlineCommand+" --dry-run --data-dir /srv/roots\n"+
		checkWith("/usr/local/troupe")+checkWith("/srv/roots"))
	wantInOrder(t, out, "protects /usr", "cannot write there", "protects /usr", "would not start as the user troupe")

	// A new volume belongs to root, and fails at one boot.
	m.run("zk1", strings.ReplaceAll(lateVolume, "/srv/volume", "/var/lib/troupe")+"mount /var/lib/troupe")
	m.migrateOffline("")
	m.finishAll()
	m.run("zk1", "systemctl stop troupe; chown -R root: /disk; rm -r /etc/systemd/system/troupe.service.d; touch detached")
	m.reboot("zk1")
	m.run("zk1", "await grep 'is not mounted' /var/log/troupe/troupe.log; test ! -e /var/lib/troupe/troupe\nrm detached; await "+troupeStatus)
	m.wantTroupeUnderAWriter("before")
}
