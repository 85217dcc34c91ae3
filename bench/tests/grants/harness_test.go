//go:build integration

package grants_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/actortest/clienttest"
	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/wire"
	"troupe/wire/client"
)

func TestMain(m *testing.M) {
	servertest.SetParallelism(4) // several tests wait for a session to expire
	os.Exit(servertest.Run(m))
}

const password = "pw"

// files are a JAAS file and a grants file.
type files struct {
	t   *testing.T
	dir string
}

// newFiles defines the users super, app, billing and nobody.
func newFiles(t *testing.T, grants ...string) files {
	t.Helper()
	f := files{t: t, dir: t.TempDir()}
	f.write("jaas.conf", fmt.Sprintf("Server { DigestLoginModule required user_super=%[1]q user_app=%[1]q user_billing=%[1]q user_nobody=%[1]q; };", password))
	f.writeGrants(grants...)
	return f
}

func (f files) path(name string) string { return filepath.Join(f.dir, name) }

func (f files) write(name, text string) {
	f.t.Helper()
	require.NoError(f.t, os.WriteFile(f.path(name+".new"), []byte(text), 0o600))
	require.NoError(f.t, os.Rename(f.path(name+".new"), f.path(name)))
}

func (f files) writeGrants(lines ...string) { f.write("grants", strings.Join(lines, "\n")+"\nend\n") }

// usersConfig returns the lines of a zoo.cfg without grants.
func (f files) usersConfig() []string {
	return []string{"java.security.auth.login.config=" + f.path("jaas.conf"), "superUser=super", "forceSync=no"}
}

func (f files) config() []string {
	return append(f.usersConfig(), "authProvider.grants="+f.path("grants"))
}

// site is a standalone server with grants.
type site struct {
	*servers.Server
	files
	super *client.Conn
}

func (f files) start(more ...string) *site {
	f.t.Helper()
	return f.startIn(f.t.TempDir(), append(f.config(), more...))
}

func (f files) startIn(dir string, config []string) *site {
	f.t.Helper()
	spec := servers.ServerSpec{Kind: servers.Troupe, Dir: dir, Binary: servertest.TroupeBinary(f.t), Config: config} // the build has no deadline
	server, err := servers.Start(wait.Context(f.t), spec)
	require.NoError(f.t, err)
	killAtEnd(f.t, server)
	s := &site{Server: server, files: f}
	s.super = s.dial("super")
	return s
}

func killAtEnd(t *testing.T, s *servers.Server) {
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("the server's log:\n%s", s.LogTail())
		}
		if err := s.Kill(); err != nil {
			t.Error(err)
		}
	})
}

func options(address, user string) client.Options {
	o := client.Options{Servers: []string{address}}
	if user != "" {
		o.Login = client.PasswordLogin(user, password)
	}
	return o
}

func (s *site) dial(user string) *client.Conn {
	s.t.Helper()
	return clienttest.Dial(s.t, options(s.Addr, user))
}

// create creates znodes with the open ACL, and with their paths as data.
func create(t *testing.T, c *client.Conn, paths ...string) {
	t.Helper()
	for _, path := range paths {
		_, err := c.Create(t.Context(), path, []byte(path), wire.OpenACL, wire.ModePersistent)
		require.NoError(t, err)
	}
}

// closeAncestors does what the production guide does with the shared ancestors.
func (s *site) closeAncestors(paths ...string) {
	s.t.Helper()
	for _, path := range paths {
		_, err := s.super.SetACL(s.t.Context(), path, wire.ReadACL, client.AnyVersion)
		require.NoError(s.t, err)
	}
}

func configOf(s *servers.Server) string { return filepath.Join(s.Dir, "zoo.cfg") }

// troupe runs a command, and returns all that it prints.
func troupe(t *testing.T, args ...string) (printed string, err error) {
	t.Helper()
	binary := servertest.TroupeBinary(t) // built before the deadline starts
	cmd := exec.CommandContext(wait.Context(t), binary, args...)
	cmd.Dir = t.TempDir()
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// as runs a command as a user. The flags for the connection follow its first word.
func (s *site) as(user, command string, args ...string) (printed string, err error) {
	s.t.Helper()
	return troupe(s.t, append([]string{command, "--server", s.Addr, "--auth", "sasl:" + user + ":" + password}, args...)...)
}

// setGrants replaces the grants, and returns what the reload prints.
func (s *site) setGrants(lines ...string) string {
	s.t.Helper()
	s.writeGrants(lines...)
	out, err := troupe(s.t, "reload", configOf(s.Server))
	if err != nil {
		s.t.Fatalf("reload: %v: %s", err, out)
	}
	return out
}

func wantText(t *testing.T, what, got string, wanted ...string) {
	t.Helper()
	for _, want := range wanted {
		if !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q in it", what, got, want)
		}
	}
}
