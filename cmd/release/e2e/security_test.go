package e2e

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"strings"
	"testing"
	"time"
)

// issuer is a test CA that writes certificates to the Kubernetes Secret zk-tls, as cert-manager does.
type issuer struct {
	*namespace
	key *ecdsa.PrivateKey
	ca  *x509.Certificate
}

func newIssuer(n *namespace) *issuer {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		n.Fatal(err)
	}
	return &issuer{n, key, &x509.Certificate{Subject: pkix.Name{CommonName: "ca"}, IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign,
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().AddDate(1, 0, 0)}}
}

// issue writes a certificate with the given expiry time.
func (i *issuer) issue(expiry time.Time) {
	encode := func(kind string) func([]byte, error) string {
		return func(der []byte, err error) string {
			if err != nil {
				i.Fatal(err)
			}
			return base64.StdEncoding.EncodeToString(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}))
		}
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		i.Fatal(err)
	}
	leaf := &x509.Certificate{Subject: pkix.Name{CommonName: "zk"},
		DNSNames: []string{"zk", "*.zk-headless." + i.name + ".svc.cluster.local"}, NotBefore: i.ca.NotBefore, NotAfter: expiry,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}}
	i.apply(fmt.Sprintf("{apiVersion: v1, kind: Secret, type: kubernetes.io/tls, metadata: {name: zk-tls}, data: {tls.crt: %q, tls.key: %q, ca.crt: %q}}",
		encode("CERTIFICATE")(x509.CreateCertificate(rand.Reader, leaf, i.ca, key.Public(), i.key)),
		encode("PRIVATE KEY")(x509.MarshalPKCS8PrivateKey(key)),
		encode("CERTIFICATE")(x509.CreateCertificate(rand.Reader, i.ca, i.ca, i.key.Public(), i.key))))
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
	_, err := n.tryExec("writer", "zkCli.sh", "-server", "zk:2181", "create", "/anonymous")
	n.refused(err, "Insufficient permission")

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
