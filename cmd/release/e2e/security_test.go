package e2e

import (
	"encoding/base64"
	"fmt"
	"strings"
	"testing"
	"time"

	"troupe/actors/security/certtest"
)

// issuer is a test CA that writes certificates to the Kubernetes Secret zk-tls, as cert-manager does.
type issuer struct {
	*namespace
	ca *certtest.Identity
}

func newIssuer(n *namespace) *issuer {
	template := certtest.NamedTemplate("ca")
	template.IsCA = true
	template.Expiry = time.Now().AddDate(1, 0, 0)
	return &issuer{n, certtest.SelfSigned(n.T, template)}
}

// issue writes a certificate with the given expiry time.
func (i *issuer) issue(expiry time.Time) {
	template := certtest.NamedTemplate("zk", "zk", "*.zk-headless."+i.name+".svc.cluster.local")
	template.Expiry = expiry
	leaf := i.ca.Issue(i.T, template)
	encode := base64.StdEncoding.EncodeToString
	i.apply(fmt.Sprintf("{apiVersion: v1, kind: Secret, type: kubernetes.io/tls, metadata: {name: zk-tls}, data: {tls.crt: %q, tls.key: %q, ca.crt: %q}}",
		encode(leaf.CertificatePEM()), encode(leaf.KeyPEM(i.T)), encode(i.ca.CertificatePEM())))
}

func TestTLS_ClientsNeedCertificatesOnTLSOnlyEnsemble(t *testing.T) {
	n := newNamespace(t)
	ca := newIssuer(n)
	ca.issue(time.Now().AddDate(0, 2, 0))
	n.port, n.writerFlags = 2281, []string{"-tls=/tls"}
	n.start(3, "tls.secret=zk-tls,tls.plain=false,tls.clientAuth=need,config.ssl\\.clientHostnameVerification=false")
	n.contains("the log of helm test", n.helm("test", "zk", "--logs"), "written")
	members := n.exec("zk-0", "troupe", "ensemble", "members")
	if strings.Count(members, " follower ") != 2 || strings.Count(members, " leader ") != 1 {
		t.Errorf("ensemble members, want a leader and two followers:\n%s", members)
	}

	n.step("clients without TLS or without a certificate are refused")
	for _, script := range []string{
		"zkCli.sh -server zk-0.zk-headless:2181 -timeout 3000 ls /",
		`CLIENT_JVMFLAGS="-Dzookeeper.client.secure=true -Dzookeeper.ssl.trustStore.location=/tls/ca.crt" zkCli.sh -server zk:2281 -timeout 3000 ls /`,
	} {
		if out, err := n.tryExec("writer", "bash", "-c", script); err == nil {
			t.Errorf("%s succeeded, want a failure; output: %s", script, out)
		}
	}

	n.step("a renewed certificate is loaded without a restart")
	expiry := time.Now().AddDate(0, 3, 0).Truncate(time.Second)
	ca.issue(expiry)
	n.awaitOutput(fmt.Sprint(float64(expiry.Unix())), "exec", "zk-0", "--", "bash", "-c", "curl -s localhost:7000/metrics | grep ^certificate_expiry")
	n.verify(3)
}

func TestLogins_ToolsKeepWorkingAfterAUserIsAdded(t *testing.T) {
	n := newNamespace(t)
	n.writerFlags = []string{"-user=bob:first"}
	n.start(3, "logins.users.bob=first")
	n.awaitOutput("'sasl,'bob", "exec", "zk-0", "--", "zkCli.sh", "getAcl", "/")
	n.exec("zk-0", "zkCli.sh", "create", "/open", "value") // with zkCli's open ACL
	_, err := n.tryExec("writer", "zkCli.sh", "-server", "zk:2181", "get", "/open")
	n.refused(err, "authenticat")

	n.upgrade("logins.users.alice=second") // add alice, who sorts before bob but has no permissions; the tools must still authenticate as bob
	n.verify(3)
	n.exec("zk-1", "zkCli.sh", "create", "/after")
	n.contains("the log of helm test", n.helm("test", "zk", "--logs"), "written")
}

func TestLogins_AuthFromSecretAndTLSCanBeEnabledOnRunningEnsemble(t *testing.T) {
	n := newNamespace(t)
	users := func(names, passwords string) {
		n.apply(fmt.Sprintf("{apiVersion: v1, kind: Secret, metadata: {name: own}, stringData: {users: %q, passwords: %q}}", names, passwords))
	}
	users("bob", "first")
	newIssuer(n).issue(time.Now().AddDate(0, 2, 0))
	n.writerFlags = []string{"-user=bob:first"}
	n.start(1, "logins.secret=own")
	n.awaitOutput("'sasl,'bob", "exec", "zk-0", "--", "zkCli.sh", "getAcl", "/")

	users("bob,alice", "first,second")
	n.upgrade("tls.secret=zk-tls")
	n.verify(1)
	n.exec("zk-0", "zkCli.sh", "setAcl", "/", "sasl:bob:cdrwa,sasl:alice:r")
	n.step("the added user reads over TLS")
	n.port, n.writerFlags = 2281, []string{"-user=alice:second", "-tls=/tls"}
	n.checkWrites("zk-0")
}

// writerGrant returns the Helm value with one grant: that of the writing client's subtree to a user.
func writerGrant(user string) string {
	return "grants.rules[0].path=/writer,grants.rules[0].access=rw,grants.rules[0].identity=sasl:" + user
}

func TestLogins_RemovedUsersAndGrantsEndWithoutARestart(t *testing.T) {
	n := newNamespace(t)
	users := func(names, passwords string) {
		n.apply(fmt.Sprintf("{apiVersion: v1, kind: Secret, metadata: {name: own}, stringData: {users: %q, passwords: %q}}", names, passwords))
	}
	grantToAlice := "grants.rules[1].path=/writer,grants.rules[1].access=r,grants.rules[1].identity=sasl:alice"
	awaitRefusal := func(want string) {
		n.eventually(func() error {
			_, err := n.tryExec("writer", "troupe", "cli", "--server", "zk:2181", "--auth", "sasl:alice:second", "ls", "/writer")
			if err == nil || !strings.Contains(err.Error(), want) {
				return fmt.Errorf("alice gets %v, want an error with %q", err, want)
			}
			return nil
		})
	}
	users("bob,alice,super", "first,second,third")
	n.writerFlags = []string{"-user=bob:first"}
	n.start(1, "logins.secret=own,config.superUser=super,grants.enabled=true", writerGrant("bob"), grantToAlice)
	pod := n.get("pod/zk-0", "{.metadata.uid} {.status.containerStatuses[0].restartCount}")
	n.contains("the log of helm test", n.helm("test", "zk", "--logs"), "written")
	n.exec("writer", "troupe", "cli", "--server", "zk:2181", "--auth", "sasl:alice:second", "ls", "/writer")

	n.upgrade(writerGrant("bob"))
	awaitRefusal("grant")
	users("bob,super", "first,third")
	awaitRefusal("wrong user or password")
	n.verify(1)
	n.contains("the pod and its restarts", n.get("pod/zk-0", "{.metadata.uid} {.status.containerStatuses[0].restartCount}"), pod)
}
