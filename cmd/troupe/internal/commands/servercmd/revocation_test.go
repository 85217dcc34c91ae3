//go:build integration

package servercmd

import (
	"os"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/actors/security/sasl"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/cmd/troupe/internal/commands/cmdtest"
	"troupe/wire"
	"troupe/wire/client"
)

func dialAs(t *testing.T, s *servers.Server, user string, password sasl.Password) *client.Conn {
	login := func(string) (client.Login, error) { return sasl.NewDigestClient(user, password), nil }
	return cmdtest.Dial(t, client.Options{Servers: []string{s.Addr}, Login: login})
}

func TestReload_ClosesOnlyTheConnectionsOfRevokedCredentials(t *testing.T) {
	t.Parallel()
	servertest.ExpectAlarms(t, "reload_refused")
	port := cmdtest.AdminPort(t)
	lines := cmdtest.JaasLines(t, port, "superUser=super", cmdtest.SuperDigest)
	s := cmdtest.Foreground(t, lines...)
	cfg := cmdtest.ConfigOf(s)
	_, jaas, _ := strings.Cut(lines[0], "=")
	file := func(users string) string {
		return `Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_super="adminsecret" ` + users + "; };"
	}
	connections := map[string]*client.Conn{"old": dialAs(t, s, "bob", "bobsecret"), "super": dialAs(t, s, "super", "adminsecret"),
		"digest": cmdtest.Dial(t, client.Options{Servers: []string{s.Addr}})}
	require.NoError(t, connections["digest"].AddAuth(t.Context(), "digest", []byte("super:test")))
	wantClosed := func(names ...string) {
		t.Helper()
		for name, c := range connections {
			_, err := c.Set(wait.WithTimeout(t, cmdtest.Timeout), "/", nil, -1)
			if isClosed := strings.Contains(strings.Join(names, " "), name); isClosed != (err != nil) {
				t.Fatalf("a write of the connection %q: %v; want closed = %t", name, err, isClosed)
			}
		}
	}

	rotating := file(`user_bob="next" old_user_bob="bobsecret" user_eve="e"`)
	cmdtest.WriteAtomically(t, jaas, rotating)
	cmdtest.Expect(t, 0, "session "+connections["old"].SessionID().String(), "reload", cfg)
	connections["new"], connections["eve"] = dialAs(t, s, "bob", "next"), dialAs(t, s, "eve", "e")
	_, listed, _ := cmdtest.Run(t, "sessions", cfg)
	for line := range strings.Lines(listed) {
		if strings.Contains(line, "sasl:bob (old password)") != strings.HasPrefix(line, connections["old"].SessionID().String()) {
			t.Errorf("want only the first connection of bob marked:\n%s", listed)
		}
	}
	if _, public := cmdtest.Ask(t, port, "GET", "sessions", "ip", ""); strings.Contains(public, "bob") || strings.Contains(public, "old_password") {
		t.Errorf("an anonymous caller sees %s", public)
	}
	for _, end := range []int{0, len("Server {"), strings.Index(rotating, "user_bob"), strings.Index(rotating, "ext"), strings.Index(rotating, " }")} {
		cmdtest.WriteAtomically(t, jaas, rotating[:end])
		cmdtest.Expect(t, 1, "reload refused", "reload", cfg)
	}
	wantClosed()

	cmdtest.WriteAtomically(t, jaas, file(`user_bob="next"`))
	cmdtest.Expect(t, 0, `closed 1 connection of "sasl:eve"`, "reload", cfg)
	wantClosed("old", "eve")

	text, err := os.ReadFile(cfg)
	require.NoError(t, err)
	cmdtest.WriteAtomically(t, cfg, strings.NewReplacer("superUser=super", "", cmdtest.SuperDigest, cmdtest.SuperDigestOf("super:next")).Replace(string(text)))
	cmdtest.Expect(t, 0, `closed 1 connection of "digest:super"`, "reload", cfg)
	wantClosed("old", "eve", "super", "digest")
}

func TestDefaults_ShowAnOutsiderNothingAndNeedNoStepOnTheServer(t *testing.T) {
	t.Parallel()
	port := cmdtest.AdminPort(t)
	s := cmdtest.Foreground(t, cmdtest.JaasLines(t, port, "sessionRequireClientSASLAuth=true", "4lw.commands.whitelist=")...)
	bob := dialAs(t, s, "bob", "bobsecret")
	cmdtest.Create(t, bob, "/payroll", wire.ModePersistent)
	shown := func() (all string) {
		for word := range strings.FieldsSeq("apiv conf cons dirs envi ftfl gtmk hash hlth isro lgif mntr ruok srvr stat wchs") {
			answer, err := s.FourLetterWord(wait.WithTimeout(t, cmdtest.Timeout), word)
			require.NoError(t, err)
			all += answer
		}
		return all
	}
	secrets := []string{"payroll", bob.SessionID().String(), "127.0.0.1", s.Dir}
	for _, secret := range secrets {
		if strings.Contains(shown(), secret) {
			t.Errorf("the default four-letter words show %s", secret)
		}
	}
	for _, auth := range []string{"ip", "sasl bob:bobsecret"} {
		if status, _ := cmdtest.Ask(t, port, "GET", "snapshot", auth, ""); status != 403 {
			t.Errorf("a snapshot for %q has status %d, want 403", auth, status)
		}
	}
	cmdtest.Expect(t, 0, "127.0.0.1", "ensemble", "health", "--server", s.Addr)
	cmdtest.Expect(t, 0, "warn", "log-level", "--server", s.Addr, "--set", "warn")
	cmdtest.Expect(t, 0, "info", "log-level", "--admin", "127.0.0.1:"+strings.TrimPrefix(port, "admin.serverPort="), "--set", "info")

	cmdtest.AppendConfig(t, s, "4lw.commands.whitelist=*")
	cmdtest.Expect(t, 0, "are in use", "reload", cmdtest.ConfigOf(s))
	for _, secret := range secrets {
		if !strings.Contains(shown(), secret) {
			t.Errorf("whitelisted four-letter words hide %s", secret)
		}
	}
}

func TestDefaults_NoAnonymousCallerEndsASession(t *testing.T) {
	t.Parallel()
	for setting, want := range map[string]int{"maxCnxns=0": 403, "admin.superUsersOnly=false": 200, cmdtest.SuperDigest: 403} {
		port := cmdtest.AdminPort(t)
		s := cmdtest.Foreground(t, port, setting)
		c := cmdtest.Dial(t, client.Options{Servers: []string{s.Addr}})
		if status, answer := cmdtest.Ask(t, port, "POST", "end_session?session="+c.SessionID().String(), "ip", ""); status != want {
			t.Errorf("%s: end_session gives %d %s, want %d", setting, status, answer, want)
		}
		if status, _ := cmdtest.Ask(t, port, "GET", "snapshot", "ip", ""); status != want {
			t.Errorf("%s: an anonymous snapshot has status %d, want %d", setting, status, want)
		}
	}
}
