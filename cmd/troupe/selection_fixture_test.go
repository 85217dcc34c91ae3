//go:build integration

package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/security/certtest"
	"troupe/bench/servers"
	"troupe/cmd/troupe/internal/commands/cmdtest"
	"troupe/wire"
)

// fixture is three servers at their own addresses, each with a plaintext and a TLS port. The root and the chroot /app have
// the same znodes, with different values, owners and ACLs.
type fixture struct {
	dir                  string
	plain, secure, admin int
	placeholders         []string // as for strings.NewReplacer
}

func (f *fixture) file(name string) string     { return filepath.Join(f.dir, name) }
func (f *fixture) config(id int) string        { return f.file(fmt.Sprint(id, "/zoo.cfg")) }
func (f *fixture) address(id, port int) string { return fmt.Sprintf("127.0.0.%d:%d", id, port) }

func (f *fixture) expand(text, dir string) string {
	return strings.NewReplacer(append([]string{"TMP", filepath.Join(dir, "new")}, f.placeholders...)...).Replace(text)
}

func startFixture(t *testing.T) *fixture {
	ports, err := servers.ReserveFreePorts(5)
	require.NoError(t, err)
	f := &fixture{dir: t.TempDir(), plain: ports[0], secure: ports[1], admin: ports[2]}
	line := func(id int) string {
		return fmt.Sprintf("%d=%s:%d;%s", id, f.address(id, ports[3]), ports[4], f.address(id, f.plain))
	}
	ca := certtest.NewCA(t, "ca")
	certtest.Write(t, f.dir, map[string][]byte{"ca.pem": ca.CertificatePEM(), "client.pem": ca.Issue(t, certtest.NamedTemplate("client", "127.0.0.1")).PEM(t)})
	for id := 1; id <= 3; id++ {
		dir, host := f.file(fmt.Sprint(id)), fmt.Sprint("127.0.0.", id)
		lines := []string{"dataDir=" + dir, "initLimit=10", "syncLimit=5", cmdtest.LongPeerTimeout,
			"server." + line(1), "server." + line(2), "server." + line(3),
			fmt.Sprint("secureClientPort=", f.secure), "secureClientPortAddress=" + host,
			"ssl.keyStore.location=" + filepath.Join(dir, "server.pem"), "ssl.trustStore.location=" + f.file("ca.pem"),
			fmt.Sprint("admin.serverPort=", f.admin), "admin.serverAddress=" + host}
		require.NoError(t, os.Mkdir(dir, 0o700))
		certtest.Write(t, dir, map[string][]byte{"myid": fmt.Append(nil, id), "zoo.cfg": []byte(strings.Join(lines, "\n")),
			"server.pem": ca.Issue(t, certtest.NamedTemplate(host, host)).PEM(t)})
		cmdtest.KillAtEnd(t, dir)
		cmdtest.Expect(t, 0, "STARTED", "start", f.config(id))
	}
	cmdtest.Expect(t, 0, "", "ensemble", "health", f.config(3), "--wait", "50s")
	cmdtest.Expect(t, 0, "", "ensemble", "transfer-leadership", f.config(3), "--to", "3")
	for id := 1; id <= 3; id++ {
		cmdtest.Expect(t, 0, "", "ensemble", "health", f.config(id), "--wait", "50s")
	}
	f.placeholders = []string{"LEADER", "3", "LINE", line(3), "EXPORT", f.file("export"), "BACKUP", f.file("backup")}
	for _, command := range []string{"put /cfg of-the-root", "put /app/cfg of-the-app", "create /l", "create /app/l", "create /app/locks x world:anyone:r"} {
		cmdtest.Expect(t, 0, "", append([]string{"cli", "-s", f.address(1, f.plain)}, strings.Fields(command)...)...)
	}
	for placeholder, lock := range map[string]string{"ROOT_OWNER": "/l", "APP_OWNER": "/app/l"} {
		owner := cmdtest.Dial(t, cmdtest.OptionsOf(f.address(3, f.plain)))
		cmdtest.Create(t, owner, lock+"/x__lock__0000000001", wire.ModeEphemeral)
		f.placeholders = append(f.placeholders, placeholder, owner.SessionID().String())
	}
	cmdtest.Expect(t, 0, "", "export", f.config(1), "--path", "/cfg", "--to", f.file("export"))
	cmdtest.ExpectBackup(t, "has all data", f.config(1), "--to", f.file("backup"))
	return f
}
