//go:build integration

package pages

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"troupe/bench/tests/servertest"
)

// inSite begins a script on the administrator's machine.
const inSite = "cd troupe-site\n"

// followProductionGuide installs the package on three machines, and deploys them by the guide. The commands in edit run
// between init and deploy.
func followProductionGuide(t *testing.T, edit string) (s *site, out string) {
	t.Helper()
	s = newServers(t, currentPackage)
	initialize, deploy := firstSteps(t)
	return s, s.run(admin, initialize+edit+deploy)
}

func newServers(t *testing.T, deb func(*testing.T) string) *site {
	t.Helper()
	s := newSite(t, slices.Concat([]string{admin}, hosts)...)
	s.installPrograms(admin)
	s.install(deb(t), hosts...)
	return s
}

// firstSteps returns the guide's commands up to the deployment, with settings that suit a test, and the deployment.
func firstSteps(t *testing.T) (initialize, deploy string) {
	t.Helper()
	initialize, deploy = cutAfter(t, commandsOf(t, "production", "## 1. Deploy"), "cd troupe-site")
	return initialize + "echo '" + longTimeouts + "' >> zoo.cfg\nsed -i 's/--every 20s/--every 1s/' zk1.backup.env\n", deploy
}

// followPreviousGuide deploys the previous release by its own guide, with its own scripts.
func followPreviousGuide(t *testing.T, edit string) *site {
	t.Helper()
	s := newServers(t, previousPackage)
	s.share(previousPackage(t), "admin.deb")
	guide := filepath.Join(servertest.ReleasedSource(t, servertest.PreviousRelease), "cmd/troupe/manual/production")
	s.run(admin, "dpkg-deb --fsys-tarfile /mnt/admin.deb | tar -xC / ./usr/share/troupe/scripts\n"+
		commandsOf(t, guide, "## 1. Create the certificates", "## 2. Create the users", "## 3. Write the configuration")+
		"echo '"+longTimeouts+"' >> zoo.cfg\n"+edit+commandsOf(t, guide, "## 4. Start the servers", "## 5. Verify the ensemble")+
		"cd .. && mv troupe-pki troupe-site")
	return s
}

// deployProduction is followProductionGuide with the user app.
func deployProduction(t *testing.T, edit string) *site {
	t.Helper()
	s, _ := followProductionGuide(t, edit)
	s.run(admin, inSite+addApp+"troupe cli --context super.context create /app hello\n")
	return s
}

// addApp adds the user of the program load, which creates top-level znodes and reads the whole tree.
const addApp = "troupe user add app --grant /\ntroupe cli --context super.context setAcl / sasl:super:cdrwa,sasl:app:cd,world:anyone:r\n"

// javaFlags sets the JVM flags that app's bundle prints.
const javaFlags = `cd users/app
eval "$(sed -n '/^export CLIENT_JVMFLAGS/,/"$/p' README.md)"
cd ../..
`

// awaitBackup waits until the continuous backup has all writes.
const awaitBackup = `await sh -c "curl -sf zk1:9142/metrics | awk '/^troupe_backup_last_success/ { ok = \$2 > $(date +%s) } END { exit !ok }'"` + "\n"

func TestProduction_GuideDeploysThreeSecuredServersThatSystemdKeepsRunning(t *testing.T) {
	t.Parallel()
	s, out := followProductionGuide(t, "")
	out += s.run(admin, inSite+commandsOf(t, "production", "## 2. Add a team", "## 3. Administer from your machine")+
		"troupe cli listquota /billing\nssh root@zk1 troupe check /etc/troupe/zoo.cfg\ncurl -sf http://zk2:7000/metrics | grep '^has_quorum'")
	out += s.run("zk2", commandsOf(t, "operating", "## Rolling restart"))
	wantInOrder(t, out, "healthy: 3 of 3 voters healthy", "only the super user may change", "zk1: the first backup is stored", "Created /billing",
		"healthy: 3 of 3 voters healthy", "byteHardLimit=104857600;countHardLimit=100000", "A server would start with it.", "\nhas_quorum 1",
		"it is safe to stop server 2", "+ systemctl stop troupe", "healthy: 3 of 3 voters healthy")
	if warnings := regexp.MustCompile(`(?im)^(troupe: )?warning.*`).FindAllString(out, -1); warnings != nil {
		t.Errorf("a new site gets the warnings %q", warnings)
	}
	checkSeparation(s)
	checkRemoteCommands(s)
	s.run(admin, inSite+addApp+javaFlags+"load serve zk1:2281 zk2:2281 zk3:2281 &\nload check")
	surviveFaults(s)
	checkOutsider(s)
}

// refused defines a shell function that expects a command to fail with a message.
const refused = `refused() { why=$1; shift; fails "$@" >/tmp/refusal 2>&1 && grep -i "$why" /tmp/refusal || { cat /tmp/refusal; return 1; }; }
as() { user=$1; shift; troupe cli --context users/$user/$user.context "$@"; }
`

// checkSeparation lets two teams try to harm each other, with open ACLs.
func checkSeparation(s *site) {
	s.t.Helper()
	add, remove := cutAfter(s.t, commandsOf(s.t, "site", "## Add and remove teams"), "/billing/rates")
	out := s.run(admin, inSite+refused+"as billing create /billing/rates 19\n"+add+`as billing create /billing/db secret world:anyone:cdrwa
as reports get /billing/rates
for request in 'get /billing/db' 'set /billing/db x' 'set /billing/rates x' 'delete /billing' 'create /other' 'ls /' \
	'set /zookeeper/quota/billing/zookeeper_limits count=0'; do
	refused 'permission\|grant' as reports $request
done
refused 'super user' troupe sessions --context users/reports/reports.context
troupe user add reports --grant /reports --quota znodes=2
as reports create /reports/one
refused quota as reports create /reports/two
cp -r users/reports users/held && mv users/held/reports.context users/held/held.context
`+remove+`refused 'authenticat\|password' as held get /reports/one
rm -r users/held
export TROUPE_CONTEXT=super.context
troupe cli ls /reports
troupe cli ls /zookeeper/quota
troupe user add reports --grant /reports
troupe user remove reports --delete-znodes
troupe cli ls /`)
	wantInOrder(s.t, out, "changing zk1:2281,zk2:2281,zk3:2281", "\n19\n", `removed the SASL user "reports"`, "\n[one]\n", "\n[billing]\n",
		"\n[billing, zookeeper]\n")
}

// checkRemoteCommands uses the super user's context while the first server is down.
func checkRemoteCommands(s *site) {
	s.t.Helper()
	out := s.run(admin, inSite+`export TROUPE_CONTEXT=$PWD/super.context
troupe ensemble transfer-leadership
ssh root@zk1 systemctl stop troupe
troupe ensemble members
troupe sessions
troupe top --json
troupe events
troupe actors --once
troupe export --path /billing
troupe locks /billing
troupe cli create /billing/mistake precious sasl:super:cdrwa
troupe cli delete /billing/mistake
undo=$(troupe log /billing/mistake | tail -1)
apply=$(env -u TROUPE_CONTEXT $undo | tail -1)
env -u TROUPE_CONTEXT $apply
troupe backup --to /tmp/remote-backup
troupe compare /tmp/remote-backup zk2:2281 --path /billing
troupe cli delete /billing/mistake
troupe trace --for 1s
troupe log-level --set info
troupe debug --cpu-profile 0 --to /tmp/debug.tar.gz
troupe reload --server zk2:2281
troupe ensemble acknowledge
troupe deploy --start zk1
troupe ensemble health --wait 2m
troupe events`)
	wantInOrder(s.t, out, "changing zk1:2281", "/billing/db", "Applied: 1 created", "has all data", "Equal: ", "reloaded",
		"zk1: started", "healthy: 3 of 3", "an operator moved the leadership")
}

// checkOutsider tries every port of a server without credentials, and with those of a team.
func checkOutsider(s *site) {
	s.t.Helper()
	out := s.run(admin, inSite+refused+`set +x
ssh root@zk2 cat /proc/net/tcp /proc/net/tcp6 | while read -r _ address _ state _; do
	[ "$state" != 0A ] || printf '%d\n' "0x${address#*:}"
done | sort -nu | xargs echo ports
refused 'certificate' troupe cli --server zk2:2281 --tls-ca ca.pem --auth-file users/billing/billing.auth --timeout 2000 get /billing
refused 'authenticat\|SASL\|password' troupe cli --server zk2:2281 --tls-ca ca.pem --tls-cert users/billing/client.pem --timeout 2000 get /billing
fails curl -sf --max-time 5 http://zk2:8080/readyz
fails curl -sf --max-time 5 http://zk2:2888/commands/snapshot
fails curl -sf http://zk2:7000/commands/snapshot
team="--cert users/billing/client.pem -u $(cut -d: -f2- users/billing/billing.auth)"
for caller in '' '--cert users/billing/client.pem' "$team"; do
	curl -sf --cacert ca.pem $caller https://zk2:8080/livez https://zk2:8080/readyz >/dev/null
	for path in health metrics commands commands/ruok commands/monitor commands/dump commands/snapshot commands/retained_log 'commands/znode?path=/billing' \
		commands/stat_reset members/1/health debug/log console/overview console/course; do
		status=$(curl -s -o /dev/null -w '%{http_code}' --cacert ca.pem $caller "https://zk2:8080/$path")
		case $status in 401 | 403 | 405) ;; *) echo "$path gives $status to '$caller'"; exit 1; esac
	done
done
curl -sf --cacert ca.pem -u "$(cut -d: -f2- super.auth)" https://zk2:8080/commands/ruok`)
	wantInOrder(s.t, out, "ports 22 2281 2888 7000 8080\n", `"ruok"`)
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
