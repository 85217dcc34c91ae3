//go:build integration

package pages

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"troupe/bench/tests/servertest"
)

// cliOnAll returns a script that runs "troupe cli" against every server. It fails unless all succeed or, if accepted is
// false, all fail.
func cliOnAll(port, arguments string, accepted bool) (script string) {
	for _, host := range hosts {
		command := fmt.Sprintf("troupe cli --server %s%s %s", host, port, arguments)
		if !accepted {
			command = "if " + command + "; then echo accepted, want a refusal; exit 1; fi"
		}
		script += command + "\n"
	}
	return script
}

// wantCleanReloads checks that no command has asked for a restart, or has found a secret that others can read.
func wantCleanReloads(t *testing.T, out string) {
	t.Helper()
	wantInOrder(t, out, "reloaded: the configuration and credentials on disk are in use")
	if found := regexp.MustCompile(`(?im)^(reloaded, but|warning:.*(readable|differ)).*`).FindAllString(out, -1); found != nil {
		t.Errorf("got %q, want no such message", found)
	}
}

// The seeded test of all procedures has the production guide's quorum secret. Here the servers present their certificates to each
// other instead.
func TestRotation_DocumentedCARotationWorksWithQuorumTLS(t *testing.T) {
	t.Parallel()
	o := newOperator(deployProduction(t, moreSuperUsers+"sed -i /^quorumSecret/d zoo.cfg\necho sslQuorum=true >> zoo.cfg\n"))
	o.perform(procedure{name: "replace the CA", run: (*operator).replaceCA})
}

// kdc starts a KDC for the three machines, and gets tickets for all their servers into /run/tickets. The KDC's database is shared,
// so that kadmin needs no credentials.
const kdc = `cat > /etc/krb5.conf <<END
[libdefaults]
 default_realm = EXAMPLE.COM
 dns_lookup_kdc = false
 dns_canonicalize_hostname = false
 udp_preference_limit = 1
[realms]
 EXAMPLE.COM = {
  kdc = admin:88
  database_name = /mnt/principal
  key_stash_file = /mnt/stash
 }
END
for host in admin zk1 zk2 zk3; do
	ssh root@$host 'rm -f /etc/krb5kdc/kdc.conf; ln -s /usr/sbin/kadmin.local /usr/local/bin/kadmin'
	[ $host = admin ] || scp /etc/krb5.conf root@$host:/etc/
done
hash -r
kdb5_util create -s -P master
for id in 1 2 3; do
	kadmin -q "addprinc -randkey zookeeper/zk$id.example.com"
	ssh root@zk$id "kadmin -q 'ktadd -k /etc/troupe/server.keytab zookeeper/zk$id.example.com'"
done
kadmin -q 'addprinc -randkey app'
kadmin -q 'ktadd -k /run/app.keytab app'
krb5kdc
kinit -c /run/tickets -k -t /run/app.keytab app
kvno -c /run/tickets zookeeper/zk1.example.com zookeeper/zk2.example.com zookeeper/zk3.example.com
`

func TestRotation_DocumentedKeytabRotationWorksUnderLoad(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	const port, module = ".example.com:2181", "com.sun.security.auth.module.Krb5LoginModule required"
	steps := stepsOf(t, "rotation", "## Rotate a Kerberos keytab", 3)
	withOwnPrincipal := func(step string) (script string) {
		for _, host := range hosts {
			script += on(strings.ReplaceAll(step, "zk1.", host+"."), host)
		}
		return script
	}
	setUp := configure("clientPort=2181\njava.security.auth.login.config=/etc/troupe/jaas.conf\nsessionRequireClientSASLAuth=true") + kdc +
		withOwnPrincipal(`umask 077; echo 'Server { `+module+
			` useKeyTab=true keyTab="/etc/troupe/server.keytab" storeKey=true principal="zookeeper/zk1.example.com@EXAMPLE.COM"; };' > jaas.conf`) +
		`echo 'Client { ` + module + ` useKeyTab=true keyTab="/run/app.keytab" principal="app@EXAMPLE.COM"; };' > /run/new.conf
echo 'Client { ` + module + ` useTicketCache=true ticketCache="/run/tickets"; };' > /run/old.conf
export CLIENT_JVMFLAGS=-Djava.security.auth.login.config=/run/new.conf
` + startUnderLoad("troupe", port)
	newTickets := cliOnAll(port, "ls /", true)
	oldTickets := func(accepted bool) string {
		return "(CLIENT_JVMFLAGS=-Djava.security.auth.login.config=/run/old.conf\n" + cliOnAll(port, "ls /", accepted) + ")\n"
	}
	wantCleanReloads(t, newPlainSite(t).run(admin,
		setUp+withOwnPrincipal(steps[1])+newTickets+oldTickets(true)+withOwnPrincipal(steps[3])+newTickets+finishLoad+oldTickets(false)))
}
