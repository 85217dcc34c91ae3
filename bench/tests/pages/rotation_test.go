package pages

import (
	"fmt"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"troupe/bench/servers/servertest"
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

// copyToOthers returns a script that copies a file in /etc/troupe from zk1 to the other machines.
func copyToOthers(name string) string {
	return fmt.Sprintf("for host in zk2 zk3; do ssh root@zk1 cat /etc/troupe/%s | ssh root@$host 'umask 077; cat > /etc/troupe/%[1]s'; done\n", name)
}

// withMixedCredentials returns a script that runs one step of a credential rotation on zk1, restarts zk2 while the servers'
// credentials differ, and then runs the step on the other machines.
func withMixedCredentials(step string) string {
	return on(step, "zk1") + restart("zk2") + on(step, "zk2", "zk3")
}

// wantCleanReloads checks that no command has asked for a restart, or has found a secret that others can read.
func wantCleanReloads(t *testing.T, out string) {
	t.Helper()
	wantInOrder(t, out, "reloaded: the configuration and credentials on disk are in use")
	if found := regexp.MustCompile(`(?im)^(reloaded, but|warning:.*(readable|differ)).*`).FindAllString(out, -1); found != nil {
		t.Errorf("got %q, want no such message", found)
	}
}

func TestRotation_DocumentedSecretAndPasswordRotationWorksUnderLoad(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	const port, passwords = ":2181", "## Rotate a SASL password"
	secret, password := stepsOf(t, "rotation", "## Rotate the quorum secret", 4), stepsOf(t, "rotation", passwords, 3)
	super := stepsOf(t, "rotation", "## Rotate the super user's password", 4)
	bothPasswords := blocksIn(sectionOf(t, "rotation", passwords), regexp.MustCompile("(?ms)^( *)```jaas\n(.*?)^ *```$"))
	const module = "org.apache.zookeeper.server.auth.DigestLoginModule required"
	clientUses := func(password string) string {
		return fmt.Sprintf("echo 'Client { %s username=\"kafka\" password=%q; };' > client.conf\n", module, password)
	}
	authenticates := func(auth, path string, accepted bool) string {
		return cliOnAll(port, "--auth '"+auth+"' get "+path, accepted)
	}

	setUp := configure("clientPort=2181\nquorumSecretFile=/etc/troupe/secret\njava.security.auth.login.config=/etc/troupe/jaas.conf\n"+
		"$(troupe digest --auth digest:super:old)") +
		onAll("umask 077\necho the first quorum secret > secret\necho 'Server { "+module+" user_kafka=\"the old password\"; };' > jaas.conf") +
		clientUses("the old password") + "export CLIENT_JVMFLAGS=-Djava.security.auth.login.config=/run/client.conf\n" + startUnderLoad("troupe", port) +
		"troupe cli --server zk1 create /kafka x sasl:kafka:r\ntroupe cli --server zk1 create /private x ip:192.0.2.1:r\n"
	rotateSecret := on(secret[1], "zk1") + copyToOthers("secret.new") + withMixedCredentials(secret[2]) +
		withMixedCredentials(secret[3]) + withMixedCredentials(secret[4])
	rotatePassword := onAll("cat > jaas.conf <<END\n"+bothPasswords+"END\n"+password[1]) + authenticates("sasl:kafka:the old password", "/kafka", true) +
		clientUses("the new password") + onAll(password[3]) + authenticates("sasl:kafka:the new password", "/kafka", true)
	rotateSuper := on("export TROUPE_AUTH=digest:super:new\n"+super[1], "zk1") + copyToOthers("super.line") + onAll(super[2]) +
		authenticates("digest:super:old", "/private", true) + authenticates("digest:super:new", "/private", true) + onAll(super[4]) +
		authenticates("digest:super:new", "/private", true)
	oldOnesFail := authenticates("digest:super:old", "/private", false) + authenticates("sasl:kafka:the old password", "/kafka", false)
	const removePrivate = "troupe cli --server zk1 delete /private\n"
	wantCleanReloads(t, carryOutOnEnsemble(t, setUp+rotateSecret+rotatePassword+rotateSuper+restart("zk1")+removePrivate+finishLoad+
		"troupe cli --server zk1 create /private x ip:192.0.2.1:r\n"+oldOnesFail, nil))
}

func TestRotation_DocumentedCertificateAndCARotationWorksUnderLoad(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	const port = ":2281"
	ca, renew := stepsOf(t, "rotation", "## Replace the CA", 5), commandsOf(t, "rotation", "## Renew a certificate")
	setUp := configure(`secureClientPort=2281
ssl.keyStore.location=/etc/troupe/server.pem
ssl.trustStore.location=/etc/troupe/ca.pem
sslQuorum=true
ssl.quorum.keyStore.location=/etc/troupe/server.pem
ssl.quorum.trustStore.location=/etc/troupe/ca.pem
X509AuthenticationProvider.superUser=CN=client`) + commandsOf(t, "production", "## 1. Create the certificates") + `
for host in zk1 zk2 zk3; do scp ca.pem root@$host:/etc/troupe/; scp $host.pem root@$host:/etc/troupe/server.pem; done
cp ca.pem trust.pem; cp client.pem own.pem; cp client.pem old-client.pem
export CLIENT_JVMFLAGS="-Dzookeeper.client.secure=true -Dzookeeper.ssl.keyStore.location=$PWD/own.pem -Dzookeeper.ssl.trustStore.location=$PWD/trust.pem"
` + onAll("chmod 640 server.pem") + startUnderLoad("troupe", port)
	replaceCA := ca[1] + "for host in zk1 zk2 zk3; do scp ca2.pem root@$host:/etc/troupe/; done\n" +
		onAll(ca[2]) + "cat ca2.pem >> trust.pem\n" + ca[3] +
		"for host in zk1 zk2 zk3; do scp $host.pem root@$host:/etc/troupe/server.pem.new; done\n" + withMixedCredentials(renew) + "cp client.pem own.pem\n" +
		onAll(ca[5]) + "cp ca2.pem trust.pem\n" + restart("zk3") + cliOnAll(port, "ls /", true) + finishLoad +
		cliOnAll(port, "--timeout 1000 --tls-ca ca2.pem --tls-cert old-client.pem ls /", false)
	changeSuperUser := `openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=admin2 -CA ca2.pem -CAkey ca2.key -keyout admin2.key -out admin2.pem
troupe cli --server zk1:2281 create /private x ip:192.0.2.1:r
`
	const asAdmin2 = "--tls-ca ca2.pem --tls-cert admin2.pem --tls-key admin2.key get /private"
	changeSuperUser += cliOnAll(port, "get /private", true) + cliOnAll(port, asAdmin2, false) +
		onAll(commandsOf(t, "rotation", "## Change the X.509 super user")) + cliOnAll(port, "get /private", false) + cliOnAll(port, asAdmin2, true)
	wantCleanReloads(t, carryOutOnEnsemble(t, setUp+replaceCA+changeSuperUser, nil))
}

// kdc starts a KDC for the three machines, and gets tickets for all their servers into /run/tickets.
const kdc = `cat > /etc/krb5.conf <<END
[libdefaults]
 default_realm = EXAMPLE.COM
 dns_lookup_kdc = false
 dns_canonicalize_hostname = false
 udp_preference_limit = 1
[realms]
 EXAMPLE.COM = {
  kdc = 10.77.0.254:88
  database_name = /run/principal
  key_stash_file = /run/stash
 }
END
rm -f /etc/krb5kdc/kdc.conf
kdb5_util create -s -P master
for id in 1 2 3; do
	echo "10.77.0.$id zk$id.example.com" >> /etc/hosts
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
	for _, program := range []string{"krb5kdc", "kadmin.local", "kinit"} {
		if _, err := exec.LookPath(program); err != nil {
			servertest.RequireDependency(t, fmt.Errorf("Debian's packages krb5-kdc and krb5-admin-server are needed: %w", err))
		}
	}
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
		`echo 'Client { ` + module + ` useKeyTab=true keyTab="/run/app.keytab" principal="app@EXAMPLE.COM"; };' > new.conf
echo 'Client { ` + module + ` useTicketCache=true ticketCache="/run/tickets"; };' > old.conf
export CLIENT_JVMFLAGS=-Djava.security.auth.login.config=/run/new.conf
` + startUnderLoad("troupe", port)
	newTickets := cliOnAll(port, "ls /", true)
	oldTickets := func(accepted bool) string {
		return "(CLIENT_JVMFLAGS=-Djava.security.auth.login.config=/run/old.conf\n" + cliOnAll(port, "ls /", accepted) + ")\n"
	}
	wantCleanReloads(t,
		carryOutOnEnsemble(t, setUp+withOwnPrincipal(steps[1])+newTickets+oldTickets(true)+withOwnPrincipal(steps[3])+newTickets+finishLoad+oldTickets(false),
			map[string]string{"kadmin": wrapper("kadmin.local")}))
}
