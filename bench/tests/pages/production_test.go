//go:build integration

package pages

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// deployProduction is followProductionGuide for tests whose application, app, has no chroot.
func deployProduction(t *testing.T, deb func(*testing.T) string, edit string) (s *site, out string) {
	t.Helper()
	s, out = followProductionGuide(t, deb, edit)
	s.run(admin, inPKI+allowTopLevelZnodes(t))
	return s, out
}

// allowTopLevelZnodes returns the guide's commands for an application without a chroot, for app as the only application.
func allowTopLevelZnodes(t *testing.T) string {
	t.Helper()
	return substitute(t, substitute(t, commandsOf(t, "production", withoutChroot), "kafka", "app"), "/app /billing", "")
}

const withoutChroot = "## Connect an application without a chroot"

// followProductionGuide installs a package on three machines, and follows the production guide up to the backups. The commands in
// edit run once the guide has written its zoo.cfg.
func followProductionGuide(t *testing.T, deb func(*testing.T) string, edit string) (s *site, out string) {
	t.Helper()
	s = newSite(t, slices.Concat([]string{admin}, hosts)...)
	s.installPrograms(admin)
	s.share(currentPackage(t), "admin.deb") // the servers may get an earlier release, which has no scripts
	s.run(admin, "dpkg-deb --fsys-tarfile /mnt/admin.deb | tar -xC / ./usr/share/troupe/scripts")
	s.install(deb(t), hosts...)
	return s, s.run(admin, commandsOf(t, "production", "## 1. Create the certificates", "## 2. Create the users", "## 3. Write the configuration")+
		"echo '"+longTimeouts+"' >> zoo.cfg\n"+edit+commandsOf(t, "production", "## 4. Start the servers", "## 5. Verify the ensemble"))
}

// enableBackups returns the commands of the production guide's sixth step, which waits "a few seconds" before the last one.
func enableBackups(t *testing.T) string {
	t.Helper()
	enable, verify := cutAfter(t, commandsOf(t, "production", "## 6. Enable continuous backups"), `enable --now troupe-backup"`)
	return enable + awaitBackup + verify
}

// awaitBackup waits until the continuous backup has all writes.
const awaitBackup = `await sh -c "curl -sf zk1:9142/metrics | awk '/^troupe_backup_last_success/ { ok = \$2 > $(date +%s) } END { exit !ok }'"` + "\n"

// frequentBackups makes the tests wait less for a backup.
func frequentBackups(t *testing.T, commands string) string {
	t.Helper()
	return substitute(t, commands, "--every 20s", "--every 1s")
}

// connectApplications returns the commands of the production guide's eighth step: those for a Java client, and those that add a user.
func connectApplications(t *testing.T) (javaClient, addUser string) {
	t.Helper()
	javaClient, addApplication := cutAfter(t, commandsOf(t, "production", "## 8. Connect the applications"), "whoami")
	addUser, _ = cutAfter(t, addApplication, "sh push.sh") // a private znode would keep the load from reading the whole tree
	return javaClient, addUser
}

// checkSeparation adds applications as the guide says, and lets each try to harm the others. It leaves only app's znode, and all users.
func checkSeparation(s *site) {
	t := s.t
	t.Helper()
	step8 := commandsOf(t, "production", "## 8. Connect the applications")
	_, addApplication := cutAfter(t, step8, "whoami")
	const helpers = `unset CLIENT_JVMFLAGS
as() { user=$1 cert=$1; shift; case $user in app | super) cert=client; esac
	troupe cli --server zk1:2281 --tls-ca ca.pem --tls-cert $cert.pem --auth-file $user.auth "$@"; }
refused() { why=$1; shift; fails as "$@" >refusal 2>&1 && grep "$why" refusal || { cat refusal; return 1; }; }
denied() { refused 'Insufficient permission' "$@"; }
`
	const sparesSystem = `for znode in / /zookeeper /zookeeper/quota /zookeeper/config /zookeeper/quota/app/zookeeper_limits; do
	denied $other set $znode count=0
	denied $other setAcl $znode sasl:$other:cdrwa
done
denied $other create /zookeeper/x
denied $other create /zookeeper/quota/billing
denied $other delete /zookeeper/quota/app/zookeeper_limits
`
	restrictQuotas := regexp.MustCompile(`(?m)^.*setAcl -R.*\n`).FindString(commandsOf(t, "production", "## 5. Verify the ensemble"))
	s.run(admin, inPKI+step8+helpers+`denied billing delete /app
denied app delete /billing
denied billing create /other
denied billing setAcl /app sasl:billing:cdrwa
denied billing create /app/x
as app create /app/own x auth::cdrwa
as billing create /billing/own x auth::cdrwa
denied billing setAcl /app/own sasl:billing:cdrwa
denied billing delete /app/own
denied app set /billing/own y
as app create /app/open
as billing set /app/open 'an open ACL protects nothing, as the page warns'
`+commandsOf(t, "production", "## Keep the applications apart")+`denied billing set /app/open y
as app delete /app/open
as app delete /app/own
as billing delete /billing/own
as super setquota -n 1000000 /app
export TROUPE_TLS_CA=ca.pem TROUPE_TLS_CERT=client.pem
`+restrictQuotas+"other=billing\n"+sparesSystem+
		substitute(t, addApplication, "billing", "kafka")+commandsOf(t, "production", withoutChroot)+`as kafka create /controller 1 auth::cdrwa
denied billing delete /controller
as kafka delete /controller
refused 'not empty' kafka delete /app
denied kafka delete /app/.keep
other=kafka
`+sparesSystem+`fails troupe ensemble remove 3 --server zk1:2281 --auth-file app.auth >refusal 2>&1
grep sasl:USER refusal
ssh root@zk1 "TROUPE_AUTH=$(cat app.auth) troupe backup /etc/troupe/zoo.cfg --to /tmp/refused" >refusal 2>&1 || true
grep 'with --auth sasl:USER$' refusal || { cat refusal; false; }
as super delquota /app
for znode in /app/.keep /billing /kafka; do as super deleteall $znode; done`)
}

// inPKI begins a script on the administrator's machine.
const inPKI = "cd troupe-pki\n"

func TestProduction_GuideDeploysThreeSecuredServersThatSystemdKeepsRunning(t *testing.T) {
	t.Parallel()
	s, out := followProductionGuide(t, currentPackage, "")
	checkSeparation(s)
	s.run(admin, inPKI+allowTopLevelZnodes(t))
	javaClient, _ := connectApplications(t)
	out += s.run(admin, inPKI+frequentBackups(t, enableBackups(t))+javaClient+`unset CLIENT_JVMFLAGS
troupe cli --server zk1:2281 --tls-ca ca.pem --auth-file app.auth ls / || echo refused without a certificate
troupe cli --server zk1:2281 --tls-ca ca.pem --tls-cert client.pem ls / || echo refused without a password
ssh root@zk1 troupe backup /etc/troupe/zoo.cfg --to /var/backups/once
for user in app billing; do troupe cli --server zk1:2281 --tls-ca ca.pem --tls-cert client.pem --auth-file $user.auth ls /; done
ssh root@zk1 troupe top /etc/troupe/zoo.cfg --json | grep -o '"client": *"[^"]*"' | cut -d'"' -f4 | sort | sed 's/^/row /'
curl -sf http://zk2:7000/metrics | grep '^has_quorum'
`)
	out += s.run("zk2", commandsOf(t, "operating", "## Rolling restart"))
	wantInOrder(t, out, "A server would start with it.", "healthy: 3 of 3 voters healthy", "Created /app", "'sasl,'app", "recorded digest", "sasl: app",
		"\nrefused without a certificate", "\nrefused without a password", "row sasl:app", "row sasl:billing", "row troupe:backup",
		"\nhas_quorum 1", "it is safe to stop server 2", "+ systemctl stop troupe", "healthy: 3 of 3 voters healthy")
	if strings.Contains(out, "world-readable") {
		t.Errorf("a secret is readable by other users:\n%s", out)
	}

	// A push does not undo a change that was made on a server.
	s.run("zk1", "sed -i /user_billing/d /etc/troupe/jaas.conf")
	wantInOrder(t, s.run(admin, inPKI+"fails sh push.sh\nfails ssh root@zk1 grep billing /etc/troupe/jaas.conf"), "\na file was changed on zk1")
	s.run(admin, inPKI+"ssh root@zk1 rm /etc/troupe/copied.sha256\n"+commandsOf(t, "production", "## Change the configuration"))

	// Nor does a push from an older copy of the directory bring a removed user back.
	out = s.run(admin, "cp -a troupe-pki older-pki\n"+inPKI+`sed -i /user_billing/d jaas.conf
ssh root@zk2 cp -a /etc/troupe /root/image
sh push.sh
cd ../older-pki
fails sh push.sh
fails ssh root@zk1 grep billing /etc/troupe/jaas.conf
cd ../troupe-pki
fails sh push.sh zk1 nowhere`)
	wantInOrder(t, out, `removed the SASL user "billing"`, "\nzk1 has files from another copy", "\npush.sh failed on zk1", "\nreloaded",
		"\npush.sh failed on nowhere")

	// A machine that was restored from an older image loses the removed user.
	const restore = "ssh root@zk2 'cp -a /root/image/. /etc/troupe && grep -q billing /etc/troupe/jaas.conf'\n"
	const revoke = "sh push.sh zk2\nfails ssh root@zk2 grep billing /etc/troupe/jaas.conf\n"
	s.run(admin, inPKI+restore+revoke)

	// A directory without a record may copy equal files, which does not outdate the other directory.
	s.run(admin, `cp -a troupe-pki equal-pki
(cd equal-pki && rm copies.log && sh copy.sh zk1)
`+inPKI+"echo '# changed' >> zoo.cfg\nsh copy.sh zk1")

	s.run(admin, inPKI+javaClient+"load serve zk1:2281 zk2:2281 zk3:2281 &\nload check")
	surviveFaults(s)
}

// surviveFaults checks that systemd brings the servers and the backup back, with all writes.
func surviveFaults(s *site) {
	s.t.Helper()
	leader := func() string {
		out := s.run(admin, "set +x\n"+findLeader(awaitHealthy)+`await ssh root@$leader 'systemctl show -p StatusText troupe | grep leader'; echo "$leader"`)
		return strings.TrimSpace(out[strings.LastIndex(out, "zk"):])
	}
	const recovered = "await ssh root@zk1 troupe ensemble health\nload check zk1 zk2 zk3\n"

	// At a shutdown, the leader hands over while it still has its network.
	host := leader()
	s.reboot(host)
	s.run(host, "grep 'handed over' /var/log/troupe/troupe.log")
	s.run(admin, recovered)

	s.run(leader(), `systemctl kill --signal KILL troupe
await sh -c 'test $(systemctl show --value -p NRestarts troupe) = 1 && systemctl is-active troupe'`)
	s.run(admin, recovered+"load retire zk1:2281 zk2:2281 zk3:2281")

	// The watchdog ends a frozen server, but not one that waits for a quorum meanwhile.
	s.reset(hosts...)
	s.run("zk3", "systemctl stop troupe")
	s.run("zk2", "systemctl kill --signal STOP troupe")
	s.run("zk1", `systemctl restart troupe
started=$(systemctl show --value -p WatchdogTimestampMonotonic troupe)
await sh -c "test \$(systemctl show --value -p WatchdogTimestampMonotonic troupe) -gt $started"`)
	s.run("zk2", "await sh -c 'journalctl -b -u troupe | grep \"Watchdog timeout\"'")
	s.run("zk3", "systemctl start troupe")
	s.run(admin, "await ssh root@zk1 troupe ensemble health\nload verify zk1:2281 zk2:2281 zk3:2281\n"+awaitBackup)
	s.run("zk1", "test $(systemctl show --value -p NRestarts troupe) = 0")
}

func TestAuthentication_SuperUserBypassesACLs(t *testing.T) {
	t.Parallel()
	out := carryOut(t, plain+commandsOf(t, "authentication", "## Super user")+`troupe restart zoo.cfg
troupe cli setAcl /jobs ip:192.0.2.1:r
troupe cli get /jobs || echo refused
troupe cli --auth-file super.auth get /jobs
`, nil)
	wantInOrder(t, out, "\nrefused\n", "\nfirst\n")
}
