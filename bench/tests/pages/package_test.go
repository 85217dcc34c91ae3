//go:build integration

package pages

import (
	"runtime"
	"strings"
	"testing"

	"troupe/bench/tests/servertest"
)

// The test starts from a server of the earliest release that was installed without the package.
func TestPackage_TakesOverAServerAndLeavesNothingDangerous(t *testing.T) {
	t.Parallel()
	s := newSite(t, "zk1")
	s.addBinary(servertest.ReleasedBinary(t, "838eb4d"), "oldest")
	s.run("zk1", `mkdir /etc/troupe
printf '# mine\ndataDir=/var/lib/troupe\nclientPort=2181\nclientPortAddress=127.0.0.1\n' >/etc/troupe/zoo.cfg
oldest start /etc/troupe/zoo.cfg
oldest cli create /kept value
oldest stop /etc/troupe/zoo.cfg`)
	s.install(currentPackage(t), "zk1")
	out := s.run("zk1", `test "$(ls /etc/troupe) $(head -1 /etc/troupe/zoo.cfg)" = 'zoo.cfg # mine'
test -z "$(find /var/lib/troupe ! -user troupe)"
fails systemctl is-active troupe
test -z "$(systemd-analyze verify --man=no /usr/lib/systemd/system/troupe*.service 2>&1)"
grep -q 'Mozilla Public License' /usr/share/doc/troupe/copyright
bash -c '. /usr/share/bash-completion/completions/troupe; complete -p troupe'
systemctl enable --now troupe
zkCli.sh get /kept
zkServer.sh status
troupe status 2>&1 | grep "run 'troupe status /etc/troupe/zoo.cfg'"
test $(stat -c %U /proc/$(systemctl show --value -p MainPID troupe)) = troupe

logrotate --force /etc/logrotate.d/troupe
test -s /var/log/troupe/troupe.log.1
systemctl reload troupe
await grep reload /var/log/troupe/troupe.log

dpkg --remove troupe
fails pgrep -x troupe
test -d /var/lib/troupe/troupe -a -e /etc/troupe/zoo.cfg -a ! -e /usr/bin/zkServer.sh
dpkg --purge troupe
test -z "$(find /etc /usr /var -xdev -name '*troupe*')"`)
	wantInOrder(t, out, "\nvalue\n", "Mode: standalone")

	// The data directory is a volume, with the backups mounted below it.
	s.run("zk1", "mkdir /var/lib/troupe; mount -t tmpfs none /var/lib/troupe")
	s.install(currentPackage(t), "zk1")
	s.run("zk1", `systemctl enable --now troupe
install -d -m 700 -o troupe /var/backups/troupe /var/lib/troupe/backups
troupe backup /etc/troupe/zoo.cfg --to /var/backups/troupe
mount --bind /var/backups/troupe /var/lib/troupe/backups
install -m 640 -g troupe /dev/null /etc/troupe/secret
dpkg --purge troupe
fails dpkg --status troupe
test "$(ls -A /var/lib/troupe)" = backups
useradd --system next
fails runuser -u next -- cat /var/backups/troupe/manifest.json
fails runuser -u next -- cat /etc/troupe/secret
test -s /var/backups/troupe/manifest.json`)
}

func TestPackage_UpgradesTheRunningPreviousRelease(t *testing.T) {
	t.Parallel()
	s := newSite(t, "zk1")
	s.install(previousPackage(t), "zk1")
	s.mountBackups("zk1")
	start := strings.ReplaceAll(commandsOf(t, "install", "## Debian and Ubuntu"), "amd64", runtime.GOARCH)
	enable := stepsOf(t, "backups", "## Continuous backup", 3)
	s.run("zk1", `echo '# mine' | tee -a /etc/troupe/zoo.cfg >>/etc/logrotate.d/troupe
systemctl enable --now troupe
troupe cli create /kept value
editor() { sed -i 's|^BACKUP_TO=|&/var/backups/troupe|; s/20s/1s/; s/127.0.0.1/zk1/' "$1"; }
`+enable[1]+enable[2]+awaitBackup)

	s.install(currentPackage(t), "zk1")
	const upgraded = `for unit in troupe troupe-backup; do await cmp /usr/bin/troupe /proc/$(systemctl show --value -p MainPID $unit)/exe; done
grep -x '# mine' /etc/troupe/zoo.cfg
troupe cli get /kept | grep -x value
` + awaitBackup
	wantInOrder(t, s.run("zk1", upgraded+start), "Mode: standalone")
	s.reboot("zk1")
	s.run("zk1", upgraded)

	// The backups' mount is lost, and is still missing after a restart.
	s.run("zk1", `refused() {
	await sh -c "journalctl -q _SYSTEMD_INVOCATION_ID=$(systemctl show --value -p InvocationID troupe-backup) | grep 'backup_failed.*$1'"
	test -z "$(ls -A /var/backups/troupe)"
}
await umount /var/backups/troupe
refused 'is not mounted'
systemctl restart troupe-backup
refused 'is not mounted'
mount /var/backups/troupe
`+awaitBackup)
}

func TestPackage_ExplainsADirectoryThatTheUnitMakesReadOnly(t *testing.T) {
	t.Parallel()
	s := newSite(t, "zk1")
	s.install(currentPackage(t), "zk1")
	s.run("zk1", `install -d -o troupe /usr/local/data /usr/local/backups
sed -i 's|^dataDir=.*|dataDir=/usr/local/data|' /etc/troupe/zoo.cfg
echo BACKUP_TO=/usr/local/backups >/etc/troupe/backup.env
for unit in troupe troupe-backup; do
	systemctl start $unit || true
	await sh -c "journalctl -u $unit | grep 'systemctl edit $unit.service.*ReadWritePaths='"
	mkdir /etc/systemd/system/$unit.service.d
	printf '[Service]\nReadWritePaths=/usr/local/data /usr/local/backups\n' >/etc/systemd/system/$unit.service.d/override.conf
	systemctl daemon-reload
	systemctl restart $unit
done
await troupe backup verify /usr/local/backups`)
}

func TestRecipes_PrintedUnitHandsOverToTheStandby(t *testing.T) {
	t.Parallel()
	s := newSite(t, "zk1")
	s.install(currentPackage(t), "zk1")
	s.run("zk1", `tee /etc/systemd/system/first.service >/etc/systemd/system/second.service <<'END'
`+exampleIn(t, "## Active/standby failover", "ini")+`END
printf '#!/bin/sh\necho $INVOCATION_ID >>/root/started\nexec sleep 600\n' >/usr/bin/scheduler
chmod +x /usr/bin/scheduler
test -z "$(systemd-analyze verify /etc/systemd/system/first.service 2>&1)"
id_of() { systemctl show --value -p InvocationID $1; }
active_is() { test "$(tail -1 started) $(pgrep -cx sleep)" = "$(id_of $1) 1"; }
standby_waits() { troupe locks /locks/scheduler | grep waiting; }
systemctl enable --now troupe first
await active_is first
systemctl enable --now second
await standby_waits
systemctl restart first
await active_is second
await standby_waits
systemctl stop second
await active_is first
fails systemctl is-failed second
test $(wc -l <started) = 3`)
}

func TestPackage_ServicesWaitForTheirVolumes(t *testing.T) {
	t.Parallel()
	s := newSite(t, "zk1")
	s.install(currentPackage(t), "zk1")
	s.run("zk1", `for name in data log backup; do
	install -d -o troupe /disks/$name /srv/$name
	echo "/disks/$name /srv/$name none bind,nofail" >>/etc/fstab
done
systemctl daemon-reload; mount -a
printf 'dataDir=/srv/data/zk\ndataLogDir=/srv/log\nclientPort=2181\n' >/etc/troupe/zoo.cfg
printf 'BACKUP_TO=/srv/backup/zk\nBACKUP_OPTIONS=--every 1s\n' >/etc/troupe/backup.env
systemctl start troupe; troupe cli create /kept value; systemctl stop troupe
umount /srv/data /srv/log /srv/backup

fails systemctl start troupe
systemctl start troupe-backup
for name in data log; do
	await grep "/srv/$name is not mounted" /var/log/troupe/troupe.log
	test -z "$(ls -A /srv/$name)"; mount /srv/$name
done
await troupe cli get /kept
await sh -c 'journalctl -u troupe-backup | grep "/srv/backup is not mounted"'
test -z "$(ls -A /srv/backup)"; mount /srv/backup
await troupe backup verify /disks/backup/zk`)
}
