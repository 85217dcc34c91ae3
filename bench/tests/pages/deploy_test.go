//go:build integration

package pages

import "testing"

// throughSudo makes the administrator log in as a user whose sudo asks for no password.
const throughSudo = `for host in zk1 zk2 zk3; do
	ssh root@$host 'useradd -m -s /bin/bash ops && cp -r .ssh ~ops && chown -R ops ~ops &&
		echo "echo a login banner" > ~ops/.bashrc && echo "ops ALL=(ALL) NOPASSWD: ALL" > /etc/sudoers.d/ops'
done
sed -i 's/ssh-%h/ssh-%r@%h/; 1i User ops' .ssh/config
`

// killAtEachStep defines a shell function that runs a command until it succeeds, and kills it after its first, second, third
// and every further use of ssh.
const killAtEachStep = `mkdir -p /tmp/killing
cat > /tmp/killing/ssh <<'END'
#!/bin/sh
/usr/bin/ssh "$@"
status=$?
left=$(($(cat /tmp/killing/left) - 1))
echo $left > /tmp/killing/left
[ $left != 0 ] || kill -9 $PPID
exit $status
END
chmod +x /tmp/killing/ssh
killed() {
	for step in $(seq 20); do
		echo $step > /tmp/killing/left
		PATH=/tmp/killing:$PATH "$@" && return
		[ $? = 137 ]
	done
	false
}
`

func TestDeploy_SurvivesKillsAndUndoesNothing(t *testing.T) {
	t.Parallel()
	s := newServers(t, currentPackage)
	initialize, _ := firstSteps(t)
	begin := inSite + refused + killAtEachStep + "export TROUPE_CONTEXT=super.context\n"
	s.run(admin, throughSudo+initialize)
	wantInOrder(t, s.run(admin, begin+`before=$(cat $(find . -type f) | cksum)
troupe deploy --dry-run
[ "$before" = "$(cat $(find . -type f) | cksum)" ]
ssh root@zk1 test ! -e /etc/troupe/jaas.conf
killed troupe deploy
killed troupe user add billing --grant /teams/billing --quota bytes=1MB
as billing create /teams/billing/x
cp -r users/billing users/held && mv users/held/billing.context users/held/held.context
killed troupe user rotate billing
as held get /teams/billing/x
as held watch /teams/billing/x >/dev/null 2>&1 &
await sh -c 'troupe sessions | grep "old password"'
refused 'old password stays' troupe user rotate billing --finish
killed troupe user rotate billing --finish --force
refused 'authenticat\|password' as held get /teams/billing/x
rm -r users/held
killed troupe renew
as billing get /teams/billing/x
ssh root@zk2 'cd /etc/troupe; stat -c "%n %U:%G %a" *' | xargs`),
		"zk3: would be started", "the first backup is stored", "is ready", "Both passwords", "Only the new password", "Renewed",
		"ca.pem root:troupe 644 copied.sha256 root:root 600 grants root:troupe 640 jaas.conf root:troupe 640 secret root:troupe 640 "+
			"secret.accept root:troupe 640 server.pem root:troupe 640 zoo.cfg root:troupe 644\n")

	// The next deployment starts a backup whose settings were only copied.
	wantInOrder(t, s.run(admin, begin+`echo '# changed' >> zk1.backup.env
troupe deploy --copy-only zk1
troupe deploy
ssh root@zk1 test ! -e /etc/troupe/backup.pending`), "zk1: a backup is stored")

	// A setting that a server refuses changes nothing, and one that needs a restart waits for a server that is down.
	wantInOrder(t, s.run(admin, begin+`cp zoo.cfg /tmp/zoo.cfg
echo tickTime=soon >> zoo.cfg
refused 'previous files were put back' troupe deploy
fails ssh root@zk1 grep soon /etc/troupe/zoo.cfg
for line in dataDir=/other server.3=zk3:2889:3888; do
	(cat /tmp/zoo.cfg; echo $line) > zoo.cfg
	refused 'troupe help' troupe deploy
done
(cat /tmp/zoo.cfg; echo snapCount=77777) > zoo.cfg
ssh root@zk3 systemctl stop troupe
refused 'no other server was restarted' troupe deploy --wait 1s
ssh root@zk3 systemctl start troupe
killed troupe deploy
for host in zk1 zk2 zk3; do ssh root@$host troupe reload /etc/troupe/zoo.cfg | grep 'on disk are in use'; done`), "snapCount")

	// Neither an edit on a server nor a removal from another copy of the directory is undone.
	s.run(admin, begin+`ssh root@zk1 "echo '# edited' >> /etc/troupe/grants"
refused 'zk1 has a change in grants' troupe deploy
troupe deploy --overwrite zk1
cp -a . ../older
ssh root@zk2 cp -a /etc/troupe /root/image
killed troupe user remove billing
refused 'another copy' troupe deploy --site ../older
refused 'another copy' troupe user add late --grant /late --site ../older
ssh root@zk2 'cp -a /root/image/. /etc/troupe'
refused 'another copy' troupe deploy zk2 --site ../older
troupe deploy zk2
fails ssh root@zk2 grep billing /etc/troupe/jaas.conf`)

	// After the loss of all disks, nothing starts an empty ensemble.
	s.destroy("zk3")
	s.run(admin, begin+`for host in zk1 zk2; do ssh root@$host 'systemctl stop troupe troupe-backup; rm -r /var/lib/troupe/*'; done
ssh -O exit zk3 || true
echo 'Host zk3
	ProxyCommand false' >> ~/.ssh/config
refused 'zk3 was not reached' troupe deploy
ssh root@zk2 test ! -e /var/lib/troupe/myid
refused 'empty tree' troupe deploy --start zk1 zk2
troupe deploy --copy-only zk1 zk2
for host in zk1 zk2; do fails ssh root@$host systemctl is-active troupe; done
test "$(ssh root@zk2 cat /var/lib/troupe/myid)" = 2`)
}

func TestDeploy_AdoptsTheDirectoryOfThePreviousGuide(t *testing.T) {
	t.Parallel()
	s := followPreviousGuide(t, "")
	steps := stepsOf(t, "site", "## Enable grants", 2)
	const app = "troupe cli --server zk2:2281 --tls-ca ca.pem --tls-cert client.pem --auth-file app.auth "
	out := s.run(admin, inSite+refused+`troupe deploy
troupe user add billing --grant /billing
refused permission `+app+`create /billing/x
as billing create /billing/open x world:anyone:cdrwa
`+app+`get /billing/open
troupe user enable-grants
troupe renew`)
	wantInOrder(t, out, "zk3: reloaded", "Created /billing with an ACL", "app loses all access", "billing loses access to everything but /billing")
	for _, host := range hosts {
		s.run(host, "troupe ensemble health --can-stop self --wait 2m")
		s.install(currentPackage(t), host)
	}
	out = s.run(admin, inSite+refused+steps[1]+steps[2]+app+"get /app\nrefused 'permission\\|grant' "+app+"get /billing/open")
	wantInOrder(t, out, "app loses access to everything but /app", "zk3: restarted for authProvider.grants", "\nhello\n")
}
