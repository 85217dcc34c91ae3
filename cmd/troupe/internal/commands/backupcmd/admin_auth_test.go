//go:build integration

package backupcmd

import (
	"encoding/base64"
	"fmt"
	"net"
	"net/http"
	"net/http/cookiejar"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/actors/config"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/cmd/troupe/internal/cmdutil/target"
	"troupe/cmd/troupe/internal/commands/cmdtest"
	"troupe/wire"
	"troupe/wire/client"
)

// When authentication is enforced, the admin server refuses a made-up digest user any command that exports, restores or
// controls. It accepts real users and super users. 'troupe backup' works for them, and without a password for the
// server's OS user.
func TestAdminServer_RequiresRealUserWhenAuthIsEnforced(t *testing.T) {
	t.Parallel()
	port := cmdtest.AdminPort(t)
	s := cmdtest.Foreground(t,
		cmdtest.JaasLines(t, "admin.serverAddress=127.0.0.1", port, "sessionRequireClientSASLAuth=true", "superUser=super", cmdtest.SuperDigest,
			"audit.enable=true", cmdtest.RootACLDecides)...)
	login, err := target.SASLLogin(loaded(t, s), true, "sasl:bob:bobsecret")
	if err != nil {
		t.Fatal(err)
	}
	bob := cmdtest.Dial(t, client.Options{Servers: []string{s.Addr}, Login: login})
	own := []wire.ACL{{Perms: wire.PermAll, ID: wire.ID{Scheme: "sasl", ID: "bob"}}}
	if _, err := bob.Create(wait.WithTimeout(t, cmdtest.Timeout), "/secret", []byte("of bob"), own, wire.ModeEphemeral); err != nil {
		t.Fatal(err)
	}
	basic := "Basic " + base64.StdEncoding.EncodeToString([]byte("bob:bobsecret"))
	for _, c := range []struct {
		method, command, auth string
		want                  int
	}{
		{"GET", "snapshot", "ip", 403}, {"GET", "snapshot", "digest eve:x", 403}, {"GET", "snapshot", "sasl bob:wrong", 401},
		{"GET", "snapshot", "sasl eve:x", 401},
		{"GET", "snapshot", basic, 200}, {"GET", "snapshot", "sasl bob:bobsecret", 200}, {"GET", "snapshot", "digest super:test", 200},
		{"GET", "transactions?from=1", "digest eve:x", 403}, {"GET", "transactions?from=1", "sasl super:adminsecret", 200},
		{"GET", "znode?path=/secret", "ip", 403}, {"GET", "znode?path=/secret", basic, 200}, {"GET", "znode?path=/secret", "sasl super:adminsecret", 200},
		{"POST", "shed_connections", "digest eve:x", 403}, {"POST", "restore", "digest eve:x", 403},
		{"GET", "monitor", "", 200}, {"GET", "ruok", "", 200},
	} {
		if status, answer := cmdtest.Ask(t, port, c.method, c.command, c.auth, `{"percentage": 0}`); status != c.want {
			t.Errorf("%s %s by %q: %d %.300s, want %d", c.method, c.command, c.auth, status, answer, c.want)
		}
	}
	for auth, shown := range map[string]bool{"": false, "digest eve:x": false, basic: true, "sasl super:adminsecret": true} {
		if _, answer := cmdtest.Ask(t, port, "GET", "dump", auth, ""); strings.Contains(answer, "/secret") != shown {
			t.Errorf("dump with credentials %q = %s, want /secret shown: %t", auth, answer, shown)
		}
	}
	if status, answer := cmdtest.Ask(t, port, "POST", "shed_connections", "sasl bob:bobsecret", `{"percentage": 0}`); status != 200 {
		t.Errorf("got %d %s, want 200", status, answer)
	}
	editInConsole(t, port)
	for _, want := range []string{"user=127.0.0.1,eve(unproven)\tip=127.0.0.1\toperation=restore\tresult=failure\n",
		"user=127.0.0.1,bob\tip=127.0.0.1\toperation=shedConnections\tresult=success\n",
		"user=127.0.0.1,eve(unproven)\tip=127.0.0.1\toperation=shedConnections\tresult=failure\n",
		"user=127.0.0.1,bob\tip=127.0.0.1\toperation=setData\tznode=/secret\tresult=success\n"} {
		wait.NoError(t, func() error { // the server replies without waiting for the audit log
			log, err := os.ReadFile(filepath.Join(s.Dir, "data", "zookeeper_audit.log"))
			if err == nil && !strings.Contains(string(log), want) {
				err = fmt.Errorf("the audit log lacks %q:\n%s", want, log)
			}
			return err
		})
	}
	to := filepath.Join(t.TempDir(), "backup")
	cmdtest.Expect(t, 0, "has all data", "backup", cmdtest.ConfigOf(s), "--to", to)
	cmdtest.Expect(t, 0, "nothing was written since", "backup", cmdtest.ConfigOf(s), "--to", to, "--auth", "sasl:super:adminsecret")
	cmdtest.Expect(t, 0, "nothing was written since", "backup", cmdtest.ConfigOf(s), "--to", to, "--auth", "digest:super:test")
	cmdtest.Expect(t, 1, "Not authenticated", "backup", cmdtest.ConfigOf(s), "--to", to, "--auth", "sasl:super:wrong")
}

// editInConsole changes a znode as the SASL user bob.
func editInConsole(t *testing.T, port string) {
	t.Helper()
	jar, err := cookiejar.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	c := http.Client{Jar: jar, Timeout: time.Minute}
	for _, one := range [][2]string{{"login", `{"user":"bob","password":"bobsecret","path":"/"}`},
		{"znode", `{"do":"set","path":"/secret","data":"eA==","version":-1}`}} {
		a, err := c.Post("http://127.0.0.1:"+strings.TrimPrefix(port, "admin.serverPort=")+"/console/"+one[0], "application/json", strings.NewReader(one[1]))
		if err != nil {
			t.Fatal(err)
		}
		if _ = a.Body.Close(); a.StatusCode != http.StatusOK {
			t.Errorf("%s in the console: got status %s, want 200", one[0], a.Status)
		}
	}
}

// If another process has bound the admin port before the server could, 'troupe backup' must not send it a password.
func TestBackup_SendsNoPasswordToOtherProcessOnAdminPort(t *testing.T) {
	t.Parallel()
	port := cmdtest.AdminPort(t)
	ln, err := net.Listen("tcp", "127.0.0.1:"+strings.TrimPrefix(port, "admin.serverPort="))
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	s := cmdtest.Foreground(t, "admin.serverAddress=127.0.0.1", port, cmdtest.SuperDigest)
	heard := make(chan string, 100)
	cfg := loaded(t, s)
	go func() {
		for {
			c, err := ln.Accept()
			if err != nil {
				return
			}
			b := make([]byte, 4096)
			n, _ := c.Read(b)
			heard <- string(b[:n])
			body := `{"server_id":0,"client_port":` + strings.TrimPrefix(s.Addr, "127.0.0.1:") + `,"data_dir":"` + cfg.StateDir() + `","error":null}`
			_, _ = c.Write([]byte("HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n" + body))
			_ = c.Close()
		}
	}()
	to := filepath.Join(t.TempDir(), "backup")
	cmdtest.Expect(t, 0, "has all data", "backup", cmdtest.ConfigOf(s), "--to", to, "--auth", "digest:super:test")
	if err := s.Kill(); err != nil {
		t.Fatal(err)
	}
	cmdtest.Expect(t, 1, "refusing to send the password in clear text", "backup", cmdtest.ConfigOf(s), "--to", to, "--auth", "digest:super:test")
	for n := len(heard); n > 0; n-- {
		if text := <-heard; strings.Contains(text, "super:test") {
			t.Errorf("the impostor on the admin port received the password: %q", text)
		}
	}
}

// loaded loads and returns a server's configuration.
func loaded(t *testing.T, s *servers.Server) *config.Config {
	t.Helper()
	cfg, _, err := config.Load(cmdtest.ConfigOf(s))
	if err != nil {
		t.Fatal(err)
	}
	return &cfg
}

// A client can still connect from an IP address that holds a thousand idle connections. It need not wait for those to
// time out, which takes an hour in this test.
func TestClients_ConnectDespiteIdleConnections(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	s := cmdtest.Foreground(t, "admin.enableServer=false", "nio.sessionlessCnxnTimeout=3600000")
	for range 1000 {
		c, err := net.Dial("tcp", s.Addr)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
	}
	for range 5 {
		cmdtest.Create(t, cmdtest.ReconnectWithZxid(t, []string{s.Addr}, 0), "/a", wire.ModeEphemeralSequential)
	}
}
