//go:build integration

package logins_test

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jcmturner/gokrb5/v8/keytab"

	"troupe/actors/actortest/wait"
	"troupe/actors/sys/subprocess"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
)

// testKDC is a private Kerberos KDC.
type testKDC struct {
	realm string
	dir   string
	conf  string // the path of krb5.conf
}

// startKDC starts a KDC on loopback, and writes a keytab with all principals.
func startKDC(t *testing.T, realm string, principals ...string) *testKDC {
	t.Helper()
	for _, program := range []string{"krb5kdc", "kdb5_util", "kadmin.local"} {
		if _, err := exec.LookPath(program); err != nil {
			servertest.RequireDependency(t, fmt.Errorf("Debian's packages krb5-kdc and krb5-admin-server are needed: %w", err))
		}
	}
	k := &testKDC{realm: realm, dir: t.TempDir()}
	addr := k.configure(t)
	k.run(t, "kdb5_util", "create", "-s", "-r", realm, "-P", "master")
	for _, p := range principals {
		k.run(t, "kadmin.local", "-q", "addprinc -randkey "+p)
		k.run(t, "kadmin.local", "-q", "ktadd -k "+k.keys()+" "+p)
	}
	k.serve(t, addr)
	return k
}

// configure writes the files of a KDC that will listen on a free port.
func (k *testKDC) configure(t *testing.T) (addr string) {
	t.Helper()
	ports, err := servers.ReserveFreePorts(1) // the reservation holds the UDP port, so the KDC listens on TCP only
	if err != nil {
		t.Fatal(err)
	}
	addr = fmt.Sprint("127.0.0.1:", ports[0])
	own := t.TempDir()
	k.conf = filepath.Join(own, "krb5.conf")
	files := map[string]string{
		"krb5.conf": "[libdefaults]\n default_realm = " + k.realm + "\n dns_lookup_kdc = false\n dns_lookup_realm = false\n rdns = false\n" +
			" udp_preference_limit = 1\n[realms]\n " + k.realm + " = {\n  kdc = " + addr + "\n }\n",
		"kdc.conf": "[kdcdefaults]\n kdc_listen = \"\"\n kdc_tcp_listen = " + addr + "\n[realms]\n " + k.realm + " = {\n  database_name = " + k.dir +
			"/principal\n  key_stash_file = " + k.dir + "/stash\n  acl_file = " + k.dir + "/acl\n }\n[logging]\n kdc = FILE:" + own + "/kdc.log\n",
	}
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(own, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return addr
}

// serve starts a KDC with the most recently written configuration.
func (k *testKDC) serve(t *testing.T, addr string) {
	t.Helper()
	kdc, err := subprocess.Spawn(k.command("krb5kdc", "-n"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := kdc.Kill(); err != nil {
			t.Error(err)
		}
	})
	wait.Succeeds(t, "the KDC listens", func() error {
		conn, err := net.Dial("tcp", addr)
		if err == nil {
			return conn.Close()
		}
		if !kdc.Running() {
			log, readErr := os.ReadFile(filepath.Join(filepath.Dir(k.conf), "kdc.log"))
			t.Fatalf("the KDC has exited: %v\n%s", errors.Join(err, readErr), log)
		}
		return err
	})
}

func (k *testKDC) keys() string { return filepath.Join(k.dir, "keytab") }

func (k *testKDC) command(name string, args ...string) *exec.Cmd {
	cmd := exec.Command(name, args...)
	cmd.Env = append(os.Environ(), "KRB5_CONFIG="+k.conf, "KRB5_KDC_PROFILE="+filepath.Join(filepath.Dir(k.conf), "kdc.conf"))
	return cmd
}

func (k *testKDC) run(t *testing.T, name string, args ...string) {
	t.Helper()
	if out, err := k.command(name, args...).CombinedOutput(); err != nil {
		t.Fatalf("%s %q: %v\n%s", name, args, err, out)
	}
}

// jaas writes a JAAS file for a server and its clients.
func (k *testKDC) jaas(t *testing.T) string {
	t.Helper()
	return write(t, "jaas.conf", k.jaasText())
}

func (k *testKDC) jaasText() (text string) {
	for section, principal := range map[string]string{"Server": "zookeeper/localhost", "Alice": "alice", "Kafka": "kafka/k1.site"} {
		text += fmt.Sprintf("%s { com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true keyTab=%q storeKey=true "+
			"isInitiator=%t useTicketCache=false principal=\"%s@%s\"; };\n", section, k.keys(), section != "Server", principal, k.realm)
	}
	return text
}

// TestKerberos_ClientsGetSameIdentityAsOnZooKeeper: the Java client and Troupe's own client get the same identity on
// Troupe as on Apache ZooKeeper. A ticket for another host is refused.
func TestKerberos_ClientsGetSameIdentityAsOnZooKeeper(t *testing.T) {
	servertest.SkipUnlessLong(t)
	if testing.Short() {
		t.Skip("starts Java")
	}
	t.Parallel()
	k := startKDC(t, "EXAMPLE.COM", "zookeeper/localhost", "zookeeper/elsewhere", "alice", "kafka/k1.site")
	file := k.jaas(t)
	properties := append([]string{"-Djava.security.auth.login.config=" + file, "-Djava.security.krb5.conf=" + k.conf,
		"-Dzookeeper.kerberos.removeHostFromPrincipal=true"}, provider...)
	answers := map[servers.Kind]string{}
	for _, kind := range kinds() {
		s := start(t, kind, properties...)
		s.Addr = strings.Replace(s.Addr, "127.0.0.1", "localhost", 1) // connect by the host name in the server's Kerberos principal
		answers[kind] = java(t, properties, s.Addr, "Alice", "Kafka", "Alice,zookeeper.server.principal=zookeeper/elsewhere",
			"Alice,zookeeper.server.principal=zookeeper/nowhere")
		if got := outcome(t, options(t, s, file, "Alice", properties...), ""); got != "works" {
			t.Errorf("%s: Troupe's own client got %s, want it accepted", kind, got)
		}
	}
	wantSameResults(t, "logins by Kerberos", answers)
	if a := answers[servers.Troupe]; !strings.Contains(a, "sasl:alice@EXAMPLE.COM] owns") || !strings.Contains(a, "sasl:kafka@EXAMPLE.COM] owns") ||
		strings.Count(a, ": AuthFailed\n") != 2 {
		t.Errorf("want two AuthFailed, Troupe's client got:\n%s", a)
	}
}

// TestKerberos_RejectsWrongRealmAndClockSkew: Troupe and Apache ZooKeeper both refuse a client from another realm, and
// a client whose clock is skewed.
func TestKerberos_RejectsWrongRealmAndClockSkew(t *testing.T) {
	servertest.SkipUnlessLong(t)
	principals := []string{"zookeeper/localhost", "alice", "kafka/k1.site"}
	k, other := startKDC(t, "EXAMPLE.COM", principals...), startKDC(t, "EXAMPLE.ORG", principals...)
	clock := filepath.Join(t.TempDir(), "clock.so")
	if out, err := exec.Command("cc", "-shared", "-fPIC", "-o", clock, "testdata/clock.c").CombinedOutput(); err != nil {
		servertest.RequireDependency(t, fmt.Errorf("a C compiler is needed: %w\n%s", err, out))
	}
	properties := func(k *testKDC) []string {
		return append([]string{"-Djava.security.auth.login.config=" + k.jaas(t), "-Djava.security.krb5.conf=" + k.conf}, provider...)
	}
	server, addrs := properties(k), map[servers.Kind]string{}
	for _, kind := range kinds() {
		addrs[kind] = strings.Replace(start(t, kind, server...).Addr, "127.0.0.1", "localhost", 1)
	}
	check := func(what string, properties []string) {
		answers := map[servers.Kind]string{}
		for kind, addr := range addrs {
			answers[kind] = java(t, properties, addr, "Alice")
		}
		wantSameResults(t, what, answers)
		if a := answers[servers.Troupe]; a != "Alice: AuthFailed\n" {
			t.Errorf("%s: client printed %q, want AuthFailed", what, a)
		}
	}
	check("another realm", properties(other))
	t.Setenv("LD_PRELOAD", clock)
	k.serve(t, k.configure(t))
	check("another time", properties(k))
	t.Setenv("LD_PRELOAD", "")
}

// TestKerberos_AcceptsTicketWithOtherKeyVersionAliasOrAddress: a ticket is accepted if the server's key decrypts it,
// whatever its key version, service name or client addresses. With TROUPE_LONG, the same is verified on Apache
// ZooKeeper.
func TestKerberos_AcceptsTicketWithOtherKeyVersionAliasOrAddress(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	k := startKDC(t, "EXAMPLE.COM", "zookeeper/localhost", "alice")
	for _, p := range []string{"zookeeper/localhost", "zookeeper/alias"} { // with this salt type, both principals get the same key
		k.run(t, "kadmin.local", "-q", "delprinc -force "+p)
		k.run(t, "kadmin.local", "-q", "addprinc -pw secret -e aes256-cts-hmac-sha1-96:onlyrealm "+p)
	}
	k.run(t, "kadmin.local", "-q", "ktadd -norandkey -k "+k.keys()+".server zookeeper/localhost")
	text, err := os.ReadFile(k.conf)
	if err != nil {
		t.Fatal(err)
	}
	addressed := write(t, "krb5.conf", strings.Replace(string(text), "[libdefaults]", "[libdefaults]\n noaddresses = false\n extra_addresses = 127.0.0.1", 1))
	client := k.jaas(t)
	for _, version := range []uint32{0, 1, 9} {
		server := write(t, "jaas.conf", strings.ReplaceAll(k.jaasText(), k.keys(), k.keysOf(t, version)))
		for _, kind := range kinds() {
			s := start(t, kind, append([]string{"-Djava.security.auth.login.config=" + server, "-Djava.security.krb5.conf=" + k.conf}, provider...)...)
			s.Addr = strings.Replace(s.Addr, "127.0.0.1", "localhost", 1)
			for what, properties := range map[string][]string{
				"for its name":     {"-Djava.security.krb5.conf=" + k.conf},
				"for another name": {"-Djava.security.krb5.conf=" + k.conf, "-Dzookeeper.server.principal=zookeeper/alias"},
				"with addresses":   {"-Djava.security.krb5.conf=" + addressed},
			} {
				if got := outcome(t, options(t, s, client, "Alice", properties...), ""); got != "works" {
					t.Errorf("%s, key version %d, a ticket %s: got %s, want it accepted", kind, version, what, got)
				}
			}
		}
	}
}

// keysOf writes a keytab with the server's key under another version.
func (k *testKDC) keysOf(t *testing.T, version uint32) string {
	t.Helper()
	keys, err := keytab.Load(k.keys() + ".server")
	if err != nil {
		t.Fatal(err)
	}
	for i := range keys.Entries {
		keys.Entries[i].KVNO, keys.Entries[i].KVNO8 = version, uint8(version)
	}
	data, err := keys.Marshal()
	if err != nil {
		t.Fatal(err)
	}
	return write(t, "keytab", string(data))
}
