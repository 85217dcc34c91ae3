//go:build integration

package pages

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
)

var seed = flag.Uint64("pages.seed", 0, "run all procedures, in the order that this number chooses")

// An ensemble is deployed with the previous release, and goes through all procedures in a random order.
func TestProcedures_NoneUndoesAnEarlierOne(t *testing.T) {
	if *seed == 0 {
		t.Skip("takes minutes: pass -pages.seed")
	}
	t.Parallel()
	t.Logf("-pages.seed=%d", *seed)
	o := newOperator(followPreviousGuide(t, moreSuperUsers))
	o.random = rand.New(rand.NewPCG(*seed, 0))
	for remaining := slices.Clone(procedures); len(remaining) > 0; {
		i := o.random.IntN(len(remaining))
		if p := remaining[i]; p.possible == nil || p.possible(o) {
			o.perform(p)
			remaining = slices.Delete(remaining, i, i+1)
		}
	}
	// The last procedure of the random order needs one after it, too.
	o.perform(procedure{name: "add a user", run: (*operator).addUser})
}

// procedure is a task from the manual. It leaves the writers running, or retires them.
type procedure struct {
	name     string
	run      func(*operator)
	possible func(*operator) bool // nil if it always is
}

// Some procedures are listed twice, because the first time leaves files behind.
var procedures = []procedure{
	{name: "add a user", run: (*operator).addUser},
	{name: "rotate the quorum secret", run: (*operator).rotateSecret},
	{name: "rotate an application's password", run: func(o *operator) { o.rotatePassword("app") }},
	{name: "rotate the SASL super user's password", run: func(o *operator) { o.rotatePassword("super") }},
	{name: "rotate the digest super user's password", run: (*operator).rotateSuperDigest},
	{name: "change the X.509 super user", run: (*operator).changeX509SuperUser},
	{name: "renew the certificates", run: (*operator).renewCertificates},
	{name: "replace the CA", run: (*operator).replaceCA},
	{name: "replace the CA", run: (*operator).replaceCA},
	{name: "replace a server", run: (*operator).replaceServer},
	{name: "add servers", run: (*operator).addServers},
	{name: "remove servers", run: (*operator).removeServers, possible: func(o *operator) bool { return len(o.members) == 5 }},
	{name: "upgrade", run: (*operator).upgrade, possible: func(o *operator) bool { return !o.upgraded }},
	{name: "upgrade", run: (*operator).upgrade, possible: func(o *operator) bool { return !o.upgraded }},
	{name: "roll back", run: (*operator).rollBack, possible: func(o *operator) bool { return o.upgraded }},
	{name: "restore", run: (*operator).restore},
}

// operator runs procedures on the production guide's ensemble, and records what must hold afterwards. The record does not depend
// on the site's files, which a procedure may have left stale.
type operator struct {
	*site
	random   *rand.Rand
	members  []string // by server id, from 1
	upgraded bool

	// Credentials are arguments of "troupe cli" that need them.
	current map[string]string // by owner
	revoked []string

	secret       string            // the checksum of the quorum secret
	certificates map[string]string // the serial number of each server's certificate
	x509Super    string            // the name of the X.509 super user
	serial       int               // makes names unique
}

// moreSuperUsers gives a site a super user of each kind. It leaves the backup to newOperator.
const moreSuperUsers = `troupe digest --auth digest:super:first >> zoo.cfg
echo X509AuthenticationProvider.superUser=CN=admin >> zoo.cfg
rm -f zk1.backup.env
`

// newOperator takes over a site that was deployed with moreSuperUsers, and starts its backup on storage that all servers mount.
func newOperator(s *site) *operator {
	s.t.Helper()
	o := &operator{site: s, random: rand.New(rand.NewPCG(0, 0)), members: slices.Clone(hosts), current: map[string]string{},
		certificates: map[string]string{}, x509Super: "admin"}
	o.mountBackups(hosts...)
	o.onAdmin(`printf '%s\n' BACKUP_TO=/var/backups/troupe 'BACKUP_OPTIONS=--every 1s --metrics-address :9142' > zk1.backup.env
` + addApp + "troupe cli create /private x world:anyone:r\nmkdir ../held\n")
	o.configureClients()
	o.run(admin, inSite+javaFlags+"load serve &")
	o.notePassword("app")
	o.notePassword("super")
	o.current["digest super"] = "--auth digest:super:first" + superUsersOnly
	o.issueX509SuperUser()
	o.noteSecret()
	o.noteCertificates(hosts...)
	return o
}

// superUsersOnly is a request that only a super user may make.
const superUsersOnly = " set /private x"

// mountBackups gives servers the shared storage at /var/backups/troupe.
func (s *site) mountBackups(servers ...string) {
	s.t.Helper()
	for _, host := range servers {
		s.run(host, "mkdir -p /mnt/backups\necho '/mnt/backups /var/backups/troupe none bind,nofail' >> /etc/fstab\n"+
			stepsOf(s.t, "backups", "## Back up to a mounted file system", 2)[2])
	}
}

// onAdmin runs commands in a new shell on the administrator's machine, as weeks after the last ones.
func (o *operator) onAdmin(commands string) string {
	o.t.Helper()
	shell, _ := cutAfter(o.t, commandsOf(o.t, "membership", "## Dynamic reconfiguration"), "super.context")
	return o.run(admin, inSite+shell+commands)
}

// onServer runs commands of the upgrade's page in a new shell on a server.
func (o *operator) onServer(host, commands string) string {
	o.t.Helper()
	return o.run(host, "cd /etc/troupe\nexport PATH=/root/troupe-new/usr/bin:$PATH\n"+commands)
}

// valueOf returns the last line that a command prints on the administrator's machine.
func (o *operator) valueOf(command string) string {
	o.t.Helper()
	lines := strings.Split(strings.TrimSpace(o.run(admin, inSite+"set +x\n"+command)), "\n")
	return lines[len(lines)-1]
}

func (o *operator) unique(prefix string) string {
	o.serial++
	return fmt.Sprint(prefix, o.serial)
}

func (o *operator) addresses() string { return strings.Join(o.members, ":2281 ") + ":2281" }

// perform runs a procedure while clients write to the two servers that always stay, and checks the ensemble.
func (o *operator) perform(p procedure) {
	o.t.Helper()
	o.t.Log(p.name)
	o.run(admin, "load start zk1:2281 zk3:2281\nload check")
	p.run(o)
	o.check()
}

func (o *operator) check() {
	o.t.Helper()
	script := "load check\nload retire " + o.addresses() + "\n" +
		fmt.Sprintf("ssh root@zk1 troupe ensemble health --wait 2m | grep '^healthy: %d of %[1]d'\n", len(o.members)) +
		"export TROUPE_TLS_CA=held/ca.pem TROUPE_TLS_CERT=held/client.pem\n"
	app, _, _ := strings.Cut(o.current["app"], " get")
	for _, host := range o.members {
		cli := func(arguments string) string {
			if !strings.Contains(arguments, "sasl:") {
				arguments = app + " " + arguments // every client needs SASL
			}
			return "troupe cli --server " + host + ":2281 " + arguments
		}
		script += "(\n"
		for _, owner := range slices.Sorted(maps.Keys(o.current)) {
			script += cli(o.current[owner]) + "\n"
		}
		for _, arguments := range o.revoked {
			script += "fails " + cli("--timeout 500 "+arguments) + "\n"
		}
		script += fmt.Sprintf("openssl s_client -connect %s:2281 -cert held/client.pem </dev/null 2>&1 | openssl x509 -noout -serial | grep -x %s\n",
			host, o.certificates[host])
		onHost := "cd /etc/troupe; systemctl is-enabled troupe; systemctl is-active troupe; test ! -s secret.accept; md5sum secret | grep " + o.secret
		script += fmt.Sprintf("ssh root@%s 'set -ex; %s'\n) >%[1]s.out 2>&1 &\n%[1]s=$!\n", host, onHost)
	}
	for _, host := range o.members {
		script += fmt.Sprintf("wait $%s || { cat %[1]s.out; exit 1; }\n", host)
	}
	o.run(admin, script+awaitBackup)
}

// replace records an owner's new credential, and revokes the previous one.
func (o *operator) replace(owner, arguments string) {
	if old, found := o.current[owner]; found {
		o.revoked = append(o.revoked, old)
	}
	o.current[owner] = arguments
}

func (o *operator) notePassword(user string) {
	o.t.Helper()
	file, request := "users/"+user+"/"+user+".auth", " get /"+user
	if user == "super" {
		file, request = "super.auth", superUsersOnly
	}
	o.replace(user, "--auth "+o.valueOf("cat "+file)+request)
}

func (o *operator) noteSecret() { o.secret = o.valueOf("md5sum secret | cut -c-32") }

func (o *operator) noteCertificates(servers ...string) {
	o.t.Helper()
	for _, host := range servers {
		serial := o.valueOf("openssl x509 -noout -serial -in " + host + ".pem")
		if serial == o.certificates[host] {
			o.t.Fatalf("%s has no new certificate", host)
		}
		o.certificates[host] = serial
	}
}

// configureClients gives the clients the current CA and certificate. The writers read theirs in app's bundle.
func (o *operator) configureClients() {
	o.t.Helper()
	o.run(admin, inSite+"cp users/app/ca.pem users/app/client.pem ../held/")
}

// restartWriters makes the writers connect with their current credentials.
func (o *operator) restartWriters() {
	o.t.Helper()
	o.run(admin, "load check\nload retire "+o.addresses()+"\nload start zk1:2281 zk3:2281\nload check")
}

// push runs a step of a rotation, which must disconnect no client.
func (o *operator) push(step string) {
	o.t.Helper()
	if out := o.onAdmin(step + "load check"); strings.Count(out, ": reloaded\n") != len(o.members) || strings.Contains(out, "readable") {
		o.t.Fatalf("want %d reloads, and no readable secret, in:\n%s", len(o.members), out)
	}
}

// pushUnevenly runs a step of a rotation, and restarts a server while its command has reached only another one. The restart makes
// the server's peers and its client authenticate again.
func (o *operator) pushUnevenly(step, command string) {
	o.t.Helper()
	order := o.random.Perm(len(o.members))
	first, restarted := o.members[order[0]], o.members[order[1]]
	restart := on("troupe ensemble health --can-stop self --wait 2m\nsystemctl restart troupe\n"+awaitHealthy, restarted)
	o.onAdmin(substitute(o.t, step, command, command+" "+first+"\n"+disconnectsOnly(restarted, o.members, restart)+command))
}

func (o *operator) addUser() {
	user := o.unique("billing")
	o.push(substitute(o.t, commandsOf(o.t, "production", "## 2. Add a team"), "billing", user))
	// A private znode would keep the load from reading the whole tree.
	o.onAdmin("troupe cli setAcl /" + user + " world:anyone:r")
	o.notePassword(user)
}

func (o *operator) rotateSecret() {
	before := o.secret
	for _, step := range stepsOf(o.t, "rotation", "## Rotate the quorum secret", 3)[1:] {
		o.pushUnevenly(step, "troupe deploy")
	}
	if o.noteSecret(); o.secret == before {
		o.t.Fatal("the secret has not changed")
	}
}

// acceptsEverywhere checks a credential in the middle of a rotation.
func (o *operator) acceptsEverywhere(arguments string) {
	o.t.Helper()
	o.onAdmin("unset TROUPE_CONTEXT\nexport TROUPE_TLS_CA=ca.pem TROUPE_TLS_CERT=users/app/client.pem\n" +
		"for host in " + o.addresses() + "; do troupe cli --server $host " + arguments + "; done")
}

func (o *operator) rotatePassword(user string) {
	steps := stepsOf(o.t, "rotation", "## Rotate a SASL password", 3)
	o.push(substitute(o.t, steps[1], "billing", user))
	o.acceptsEverywhere(o.current[user])
	o.notePassword(user)
	finish := substitute(o.t, steps[3], "billing", user)
	if user == "app" { // the writers' user
		wantInOrder(o.t, o.onAdmin("fails "+finish), "the old password stays valid")
		o.restartWriters()
	}
	o.push(finish)
}

func (o *operator) rotateSuperDigest() {
	steps := stepsOf(o.t, "rotation", "## Rotate the super user's password", 4)
	credential := "digest:super:" + o.unique("password")
	o.push(substitute(o.t, steps[1], "digest:super", credential) + steps[2]) // in place of the prompt
	o.acceptsEverywhere("--auth-file users/app/app.auth " + o.current["digest super"])
	o.replace("digest super", "--auth "+credential+superUsersOnly)
	o.push(steps[4])
}

// issueX509SuperUser gives the X.509 super user a certificate of the signing CA, and revokes the previous one.
func (o *operator) issueX509SuperUser() {
	file := o.unique("held/super") + ".pem"
	o.onAdmin(fmt.Sprintf(`openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=%s -addext basicConstraints=CA:false \
	-CA $(ls ca-new.pem 2>/dev/null || echo ca.pem) -CAkey ca.key -keyout /tmp/key -out /tmp/certificate
cat /tmp/key /tmp/certificate > ../%s`, o.x509Super, file))
	o.replace("X.509 super", "--tls-cert "+file+superUsersOnly)
}

func (o *operator) changeX509SuperUser() {
	o.x509Super = "admin2"
	o.issueX509SuperUser()
	o.push(commandsOf(o.t, "rotation", "## Change the X.509 super user"))
}

func (o *operator) renewCertificates() {
	o.push(commandsOf(o.t, "rotation", "## Renew a certificate"))
	o.noteCertificates(o.members...)
	o.configureClients()
}

func (o *operator) replaceCA() {
	steps := stepsOf(o.t, "rotation", "## Replace the CA", 5)
	o.push(steps[1])
	o.pushUnevenly(steps[3], "troupe renew")
	o.acceptsEverywhere("--tls-cert ../held/client.pem " + o.current["app"])
	o.noteCertificates(o.members...)
	o.issueX509SuperUser()
	o.configureClients()
	o.restartWriters()
	o.push(steps[5])
	o.configureClients()
}

// newServers boots machines with the package that the members run.
func (o *operator) newServers(servers ...string) {
	o.t.Helper()
	o.boot(servers...)
	if o.upgraded {
		o.install(currentPackage(o.t), servers...)
	} else {
		o.install(previousPackage(o.t), servers...)
	}
	o.mountBackups(servers...)
}

func (o *operator) replaceServer() {
	o.newServers("zk2b")
	o.destroy("zk2")
	o.members[1] = "zk2b"
	o.onAdmin("await sh -c 'ssh root@zk1 troupe ensemble health | grep ^degraded'\nload check zk1 zk3\n" +
		commandsOf(o.t, "membership", "## Replace a failed server"))
	o.noteCertificates("zk2b")
}

func (o *operator) addServers() {
	o.newServers("zk4", "zk5")
	o.members = append(o.members, "zk4", "zk5")
	o.onAdmin(commandsOf(o.t, "membership", "## Add a server"))
	o.noteCertificates("zk4", "zk5")
}

func (o *operator) removeServers() {
	o.members = o.members[:3]
	o.onAdmin(commandsOf(o.t, "membership", "## Remove a server") + "load check zk1 zk3") // the leader may be among the removed ones
	o.destroy("zk4")
	o.destroy("zk5")
}

func (o *operator) packageSteps(heading string, want int) []string {
	o.t.Helper()
	steps := stepsOf(o.t, "upgrading", heading, want)
	for i, step := range steps {
		steps[i] = strings.ReplaceAll(step, "amd64", runtime.GOARCH)
	}
	return steps
}

func (o *operator) upgradeSteps() []string { return o.packageSteps("## Rolling upgrade", 4) }

// prepareUpgrade gives every server both packages and the new binary.
func (o *operator) prepareUpgrade() {
	onServers := o.upgradeSteps()[1]
	for _, deb := range []string{currentPackage(o.t), previousPackage(o.t)} {
		o.share(deb, filepath.Base(deb))
	}
	for _, host := range o.members {
		o.run(host, "ln -sf /mnt/*.deb .\ncd /etc/troupe\n"+onServers)
	}
}

// installOn runs steps that install a package on a server, and checks that the server then runs that package's binary.
func (o *operator) installOn(host, steps string) {
	o.t.Helper()
	o.onServer(host, steps+"cmp /usr/bin/troupe /proc/$(systemctl show --value -p MainPID troupe)/exe")
	o.run(admin, "load check zk1 zk3")
}

func (o *operator) upgrade() {
	steps := o.upgradeSteps()
	o.prepareUpgrade()
	for _, i := range o.random.Perm(len(o.members)) {
		o.installOn(o.members[i], steps[2]+steps[3])
	}
	o.upgraded = true
}

func (o *operator) rollBack() {
	steps := o.packageSteps("## Roll back", 4)
	o.prepareUpgrade() // for the servers that have joined since the upgrade
	o.installOn("zk1", steps[1]+steps[2])
	o.onServer("zk3", "await sh -c '"+strings.TrimSpace(steps[3])+"'") // on a stalled machine, another server may win the election
	for _, host := range o.members[1:] {
		o.installOn(host, steps[1]+steps[2])
	}
	o.upgraded = false
}

func (o *operator) restore() {
	// An earlier procedure may have begun a timeline.
	steps := strings.ReplaceAll(commandsOf(o.t, "restore", "## Restore an ensemble"), " --from ", " --timeline latest --from ")
	o.onAdmin("load retire " + o.addresses() + "\n" + awaitBackup + steps + "ssh root@zk1 test ! -e /var/backups/restore")
}
