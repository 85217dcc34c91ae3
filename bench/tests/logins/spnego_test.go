//go:build integration

package logins_test

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/wire"
	"troupe/wire/client"
)

// TestKerberos_AuthenticatesToAdminServerAndBackup: a user's Kerberos ticket for the client port also works for the
// admin commands, the console and 'troupe backup', while ACLs hide all data from other users.
func TestKerberos_AuthenticatesToAdminServerAndBackup(t *testing.T) {
	servertest.SkipUnlessLong(t)
	if testing.Short() {
		t.Skip("starts a realm")
	}
	t.Parallel()
	k := startKDC(t, "EXAMPLE.COM", "zookeeper/localhost", "HTTP/localhost", "alice", "eve")
	file := k.jaas(t)
	ports, err := servers.ReserveFreePorts(1)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { servers.ReleasePorts(ports...) })
	properties := []string{"-Djava.security.auth.login.config=" + file, "-Djava.security.krb5.conf=" + k.conf}
	s := startWith(t, servers.Troupe,
		[]string{"admin.serverAddress=127.0.0.1", fmt.Sprint("admin.serverPort=", ports[0]), "sessionRequireClientSASLAuth=true", "admin.superUsersOnly=false"},
		properties...)
	s.Addr = strings.Replace(s.Addr, "127.0.0.1", "localhost", 1)
	c, err := client.Dial(t.Context(), options(t, s, file, "Alice", properties...))
	if err != nil {
		t.Fatal(err)
	}
	defer c.Abandon()
	own := []wire.ACL{{Perms: wire.PermAll, ID: wire.ID{Scheme: "sasl", ID: "alice@EXAMPLE.COM"}}}
	if _, err := c.SetACL(t.Context(), "/", own, -1); err != nil {
		t.Fatal(err)
	}
	awaitLog(t, s, "the admin server is listening", 1, func() {})
	url, jar := fmt.Sprintf("http://localhost:%d/", ports[0]), filepath.Join(t.TempDir(), "cookies")
	login := []string{"-c", jar, "-H", "Content-Type: application/json", "-d", `{"ticket":true}`, url + "console/login"}
	for _, one := range []struct {
		user string
		args []string
		want string
	}{
		{"", []string{"-i", url + "commands/snapshot"}, "Www-Authenticate: Negotiate\r\n"},
		{"eve", []string{url + "commands/snapshot"}, "Not authorized"},
		{"alice", []string{"-o", os.DevNull, "-w", "%{http_code}", url + "commands/snapshot"}, "200"},
		{"alice", []string{url + "commands/stat_reset"}, `"error" : null`},
		{"", login, "Kerberos ticket is required"},
		{"alice", login, `"user" : "alice@EXAMPLE.COM"`},
		{"", []string{"-b", jar, url + "console/znode?path=/"}, `"may" : [ "write", "create", "admin" ]`},
	} {
		if got := k.curl(t, one.user, one.args...); !strings.Contains(got, one.want) {
			t.Errorf("%q by %q: %q, want %q", one.args, one.user, got, one.want)
		}
	}
	k.backUp(t, s)
}

// cache returns the path of a ticket cache that kinit has filled.
func (k *testKDC) cache(t *testing.T, user string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "tickets")
	k.run(t, "kinit", "-c", path, "-kt", k.keys(), user)
	return path
}

// curl sends an HTTP request with a user's ticket, or anonymously.
func (k *testKDC) curl(t *testing.T, user string, args ...string) string {
	t.Helper()
	cmd := k.command("curl", append([]string{"-s", "-m", "60"}, args...)...)
	if user != "" {
		cmd.Args = append(cmd.Args, "--negotiate", "-u", ":")
		cmd.Env = append(cmd.Env, "KRB5CCNAME="+k.cache(t, user))
	}
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%q: %v", cmd.Args, err)
	}
	return string(out)
}

// backUp runs 'troupe backup' as another user of the machine, with a ticket cache and with a keytab, and without either.
func (k *testKDC) backUp(t *testing.T, s *servers.Server) {
	t.Helper()
	if os.Getuid() != 0 {
		return // only root can start a process as another user
	}
	const uid = 12345
	dir := t.TempDir()
	program, keys, cache, config := filepath.Join(dir, "troupe"), filepath.Join(dir, "keytab"), filepath.Join(dir, "tickets"), filepath.Join(dir, "zoo.cfg")
	// Copy with install: a binary that this process wrote can't be executed (ETXTBSY) while another test's forked child
	// still holds the descriptor.
	k.run(t, "install", "-m", "755", servertest.TroupeBinary(t), program)
	for to, from := range map[string]string{keys: k.keys(), cache: k.cache(t, "alice"), config: filepath.Join(s.Dir, "zoo.cfg"),
		filepath.Join(dir, "krb5.conf"): k.conf} {
		data, err := os.ReadFile(from)
		if to == config { // drop the SASL requirement, which would make the command read the server's JAAS file
			data = bytes.Replace(data, []byte("sessionRequireClientSASLAuth=true"), nil, 1)
		}
		if err := errors.Join(err, os.WriteFile(to, data, 0o700), os.Chown(to, uid, uid)); err != nil {
			t.Fatal(err)
		}
	}
	if err := errors.Join(os.Chown(dir, uid, uid), os.Chmod(filepath.Dir(dir), 0o755), os.Chmod(s.Dir, 0o755),
		os.Chmod(filepath.Dir(s.Dir), 0o755)); err != nil {
		t.Fatal(err)
	}
	const module = "Client { com.sun.security.auth.module.Krb5LoginModule required "
	for i, c := range []struct{ section, want string }{
		{"", "Not authorized"},
		{module + `useTicketCache=true ticketCache="` + cache + `"; };`, "has all data"},
		{module + `useKeyTab=true keyTab="` + keys + `" principal="alice"; };`, "has all data"},
		{module + `useKeyTab=true keyTab="` + keys + `" principal="eve"; };`, "Not authorized"},
	} {
		file := filepath.Join(dir, fmt.Sprint("client", i))
		if err := os.WriteFile(file, []byte(c.section), 0o644); err != nil {
			t.Fatal(err)
		}
		cmd := exec.Command(program, "backup", config, "--to", filepath.Join(dir, fmt.Sprint("backup", i)))
		cmd.Dir, cmd.SysProcAttr = dir, &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: uid, Gid: uid}}
		cmd.Env = append(os.Environ(), "CLIENT_JVMFLAGS=-Djava.security.auth.login.config="+file+" -Djava.security.krb5.conf="+
			filepath.Join(dir, "krb5.conf")+" -Dzookeeper.server.principal=zookeeper/localhost")
		if out, err := cmd.CombinedOutput(); !strings.Contains(string(out), c.want) || (err == nil) != (c.want == "has all data") {
			t.Errorf("backup with %q: %v %s, want %q", c.section, err, out, c.want)
		}
	}
}
