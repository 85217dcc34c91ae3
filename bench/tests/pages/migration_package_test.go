//go:build integration

package pages

import (
	"strings"
	"testing"
)

// These tests cover what ZooKeeper's package and a configuration management do to a machine after its migration.

const (
	updatePackage = "dpkg -i --force-depends --force-confold /mnt/zookeeper_*.deb /mnt/zookeeperd_*.deb\n"
	troupeCheck   = "troupe check /etc/troupe/zoo.cfg"

	volumeHeading  = "## A dedicated volume"
	moveOutHeading = "## Move out of ZooKeeper's directories"
)

// says defines shell functions that run a command, which must succeed, and look for a text in its output.
const says = `says() { text=$1; shift; "$@" >said 2>&1 && grep -F "$text" said || { cat said; false; }; }
lacks() { text=$1; shift; "$@" >said 2>&1 && ! grep -F "$text" said || { cat said; false; }; }
`

// newStockMigration returns an old ensemble without clients, which has the znode /before.
func newStockMigration(t *testing.T) *migration {
	skipUnlessAllMigrations(t)
	m := newMigration(t, oldEnsemble{lines: "clientPort=2181", hasNoClients: true})
	m.create("zk1", "/before")
	return m
}

// changeZooKeeper runs commands on each machine in turn, while its ZooKeeper is stopped.
func (m *migration) changeZooKeeper(commands string) {
	for _, host := range m.machines {
		m.run(host, "systemctl stop zookeeper\n"+commands+"\nsystemctl start zookeeper; await troupe cli --server 127.0.0.1:2181 ls /")
	}
}

// addJAASFile gives ZooKeeper a file behind the package's link.
const addJAASFile = "cp /mnt/jaas.conf " + oldConfigDir + "; echo java.security.auth.login.config=" + oldConfigDir + "/jaas.conf >>" + oldConfigDir + "/zoo.cfg\n"

// moveJAASFile does what the manual says after a migration that has not copied the file.
const moveJAASFile = "install -m 640 -g troupe " + oldConfigDir + "/jaas.conf /etc/troupe/\n" +
	"sed -i 's|" + oldConfigDir + "/jaas.conf|/etc/troupe/jaas.conf|' /etc/troupe/zoo.cfg\n"

const mountVolume = `mv /var/lib/zookeeper /disk; mkdir /var/lib/zookeeper
echo '/disk /var/lib/zookeeper none bind' >>/etc/fstab; mount /var/lib/zookeeper
`

// moveVolume gives that volume another mount point.
const moveVolume = `umount /var/lib/zookeeper; rmdir /var/lib/zookeeper; mkdir /volume /srv/volume; mv /disk /volume/zookeeper; mv /volume /disk
sed -i 's|/var/lib/zookeeper|/srv/volume|' /etc/fstab; systemctl daemon-reload; mount /srv/volume; ln -s /srv/volume/zookeeper /var/lib/zookeeper
`

// migrateInZooKeepersDirectory starts Troupe's service on ZooKeeper's own files.
func (m *migration) migrateInZooKeepersDirectory() {
	m.onAll("await troupe cli --server 127.0.0.1:2181 ls /")
	m.onAll("systemctl stop zookeeper && systemctl disable zookeeper")
	m.onAll("cp /etc/zookeeper/conf/zoo.cfg /etc/troupe/zoo.cfg; chown troupe /var/lib/zookeeper; systemctl enable --now troupe")
	m.finishAll()
}

func (m *migration) finishAll() {
	m.onAll("await " + troupeStatus + "\n" + m.offlineStep(3))
}

// survivePackage updates, removes and purges ZooKeeper's package, and reboots all machines after each, under a writer.
func (m *migration) survivePackage() {
	m.onAll(says + "await lacks Warning " + troupeStatus + "\nlacks package " + troupeCheck + "\nsays 'This machine is finished' " + dryRun +
		"\ncd $(sed -n 's/^dataDir=//p' /etc/troupe/zoo.cfg); test -f myid -a ! -L myid -a -d troupe")
	m.create("zk1", "/after")
	if m.clients == nil {
		m.startWriter()
	}
	for _, change := range []string{updatePackage, "dpkg -r --force-depends zookeeperd zookeeper", "dpkg -P --force-depends zookeeperd zookeeper"} {
		m.onAll(change)
		for _, host := range m.machines {
			m.reboot(host)
			m.run(host, says+"await lacks Warning "+troupeStatus+"\nawait "+troupeHealth+"\nfails pgrep java\n"+
				"troupe cli --server 127.0.0.1:2181 get /before; troupe cli --server 127.0.0.1:2181 get /after")
			m.checkClients()
		}
	}
}

func TestMigrations_OfflineSurvivesThePackage(t *testing.T) {
	m := newStockMigration(t)
	m.migrateOffline("")
	m.run("zk1", says+"says 'troupe takeover --finish' "+dryRun+"; fails grep 'restart ZooKeeper' said")

	// One machine is forgotten, and the others have restarted since.
	for _, host := range []string{"zk1", "zk2"} {
		m.run(host, m.offlineStep(3)+"systemctl restart troupe; await "+troupeHealth)
	}
	const unretired = "'not retired on the machine of server 3' "
	m.onAll(says + "await says " + unretired + troupeHealth)
	m.run("zk3", m.offlineStep(3))
	m.onAll(says + "await lacks 'not retired' " + troupeHealth)

	// Puppet enforces the old role.
	m.run("zk3", "rm /var/lib/zookeeper/version-2; install -d -o zookeeper /var/lib/zookeeper/version-2\n"+
		says+"says 'version-2 is a directory' "+troupeHealth+"\n"+reviveZooKeeper+"systemctl start zookeeper; fails pgrep java")
	m.onAll(says + "await says " + unretired + troupeHealth)
	m.reboot("zk3")
	m.run("zk3", "await "+troupeStatus+"\nfails pgrep java\n"+m.offlineStep(3))

	m.survivePackage()
}

func TestMigrations_OfflineWithAVolumeAndALogDirSurvivesThePackage(t *testing.T) {
	m := newStockMigration(t)
	m.changeZooKeeper(addJAASFile + mountVolume + `install -d -o zookeeper /txlog/zookeeper/version-2
mv /var/lib/zookeeper/version-2/log.* /txlog/zookeeper/version-2/ || true # a member that has only just joined has none
echo dataLogDir=/txlog/zookeeper >>` + oldConfigDir + "/zoo.cfg\n")
	wantInOrder(t, m.run("zk1", m.offlineStep(1)+"fails "+substitute(t, m.offlineStep(1), "--dry-run", "--data-dir /var/lib/zookeeper/new")),
		"another mount point", "another mount point")
	m.changeZooKeeper(moveVolume)
	_, flags, _ := strings.Cut(commandsOf(t, "migration", volumeHeading), "zoo.cfg ")
	m.migrateOffline(strings.TrimSpace(flags))
	m.finishAll()
	m.survivePackage()
	m.onAll("test -d /disk/troupe/troupe -a -d /txlog/troupe/troupe")
}

func TestMigrations_LiveSurvivesARestoreAndThePackage(t *testing.T) {
	m := newStockMigration(t)
	const asFlag = `echo 'JAVA_OPTS="$JAVA_OPTS -Djava.security.auth.login.config=` + oldConfigDir + `/jaas.conf"' >>/etc/default/zookeeper`
	m.changeZooKeeper(addJAASFile + mountVolume + asFlag) // --prepare leaves the key out, because ZooKeeper ignores it in a zoo.cfg
	out := m.run("zk1", substitute(t, m.step(prepareStep), "--prepare", "--dry-run --prepare"))
	wantInOrder(t, out, "A dedicated volume", "the server needs "+oldConfigDir+"/jaas.conf")
	m.changeZooKeeper(moveVolume)
	for host := m.next(); host != ""; host = m.next() {
		m.run(host, substitute(t, m.step(prepareStep), "--prepare", "--data-dir /srv/volume/troupe --prepare")+moveJAASFile+
			substitute(t, m.step(switchStep), dryRun+"\n", ""))
	}
	m.cutOver()

	// --finish is postponed, and a backup is restored.
	m.create("zk1", "/restored")
	m.run("zk1", "troupe backup /etc/troupe/zoo.cfg --to /mnt/backup")
	m.onAll("systemctl stop troupe")
	m.onAll("troupe restore /etc/troupe/zoo.cfg --from /mnt/backup --replace; systemctl start troupe")
	m.reboot("zk1")
	m.onAll("await troupe cli --server 127.0.0.1:2181 get /restored")

	m.finishAll()
	m.survivePackage()
}

func TestMigrations_MovingOutOfZooKeepersDirectories(t *testing.T) {
	m := newStockMigration(t)
	m.onAll(addJAASFile)
	m.migrateInZooKeepersDirectory()
	for _, command := range []string{troupeCheck, troupeStatus, troupeHealth, "troupe takeover --finish"} {
		wantInOrder(t, m.run("zk1", command), "needs /var/lib/zookeeper,", "needs /var/lib/zookeeper/myid,", "needs "+oldConfigDir+"/jaas.conf,")
	}
	m.run("zk1", says+"await says 'server 3 needs files' "+troupeHealth)

	// On one machine, the update comes first.
	m.run("zk1", updatePackage+"systemctl restart troupe || true")
	out := m.run("zk1", "await sh -c '"+troupeStatus+" 2>&1 | grep \"permission denied\"'\nfails "+troupeStatus+"\nfails "+troupeCheck)
	if wantInOrder(t, out, "would not start as the user troupe"); strings.Contains(out, "OOM") {
		t.Errorf("the status blames the OOM killer:\n%s", out)
	}

	// The others are updated too, and one loses the package.
	m.run("zk2", updatePackage)
	m.run("zk3", updatePackage+"dpkg -r --force-depends zookeeperd zookeeper")
	giveBack, _ := cutAfter(t, commandsOf(t, "migration", moveOutHeading), "--no-block troupe")
	m.onAll(giveBack)
	m.onAll("await " + troupeStatus)

	m.startWriter()
	steps := stepsOf(t, "migration", moveOutHeading, 5)
	for _, host := range m.machines {
		m.run(host, steps[1]+steps[2]+moveJAASFile+steps[4]+"await "+troupeStatus+"\n"+steps[5])
		m.checkClients()
	}
	m.run("zk2", "troupe takeover --unfinish; test -d /var/lib/zookeeper/version-2 -a ! -e /etc/systemd/system/zookeeper.service.d\n"+steps[5])

	// A machine is rebuilt from the old image.
	m.run("zk3", updatePackage)
	rebuild := stepsOf(t, "migration", "## Rebuild a machine from the old image", 3)
	m.run("zk3", "await "+troupeHealth+"\n"+m.rollBackStep(1)+"rm -r /var/lib/troupe/*; chown zookeeper /var/lib/zookeeper\n"+
		"systemctl enable zookeeper; systemctl start zookeeper\n"+rebuild[1]+rebuild[2]+"await "+troupeStatus)
	m.run("zk1", says+"await says 'not retired on the machine of server 3' "+troupeHealth)
	m.run("zk3", rebuild[3])

	m.survivePackage()
}
