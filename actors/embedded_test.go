//go:build integration

package actors

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/actors/config"
	"troupe/actors/data/datadir"
	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/probe"
)

// embed starts a server with the zero Options, from a zoo.cfg with the given lines.
func embed(t *testing.T, dataDir string, lines ...string) *Server {
	t.Helper()
	path := filepath.Join(t.TempDir(), "zoo.cfg")
	text := fmt.Sprintf("dataDir=%s\nclientPortAddress=127.0.0.1\nclientPort=%d\n%s\n", dataDir, freePorts(t, 1)[0], strings.Join(lines, "\n"))
	require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	cfg, _, err := config.Load(path)
	require.NoError(t, err)
	s, err := Start(&cfg, Options{})
	require.NoError(t, err)
	t.Cleanup(func() {
		s.Stop()
		wait.Receive(t, s.ActorsStopped())
		require.NoError(t, s.Err())
	})
	return s
}

func dialEmbedded(t *testing.T, s *Server) *client.Conn {
	t.Helper()
	wait.Receive(t, s.Serving())
	var conn *client.Conn
	wait.Succeeds(t, "the server accepts a session", func() (err error) {
		conn, err = client.Dial(wait.Context(t), client.Options{Servers: []string{s.Addr().String()}})
		return err
	})
	t.Cleanup(conn.Abandon)
	return conn
}

func createEmbedded(t *testing.T, s *Server, path string) {
	t.Helper()
	_, err := dialEmbedded(t, s).Create(wait.Context(t), path, []byte("value"), wire.OpenACL, wire.ModePersistent)
	require.NoError(t, err)
}

func TestStart_ZeroOptionsServeWordsAdminServerAndAuditLog(t *testing.T) {
	t.Parallel()
	dir, adminPort := filepath.Join(t.TempDir(), "not", "created"), freePorts(t, 1)[0]
	s := embed(t, dir, fmt.Sprint("admin.serverPort=", adminPort), "audit.enable=true")
	createEmbedded(t, s, "/audited")
	if mode, err := probe.Mode(wait.Context(t), s.Addr().String()); err != nil || mode != "standalone" {
		t.Errorf("srvr reports mode %q, %v; want standalone", mode, err)
	}
	reply, err := http.Get(fmt.Sprintf("http://127.0.0.1:%d/readyz", adminPort))
	require.NoError(t, err)
	defer reply.Body.Close()
	if reply.StatusCode != http.StatusOK {
		t.Errorf("/readyz = %s, want 200", reply.Status)
	}
	s.Stop()
	wait.Receive(t, s.Done())
	audited, err := os.ReadFile(s.current().config.Secure.Audit.Path(dir))
	if err != nil || !strings.Contains(string(audited), "/audited") {
		t.Errorf("audit log = %q, %v; want the create of /audited", audited, err)
	}
}

func TestStart_ZeroOptionsFinishInterruptedRestore(t *testing.T) {
	t.Parallel()
	dirs := map[string]string{"/old": t.TempDir(), "/restored": t.TempDir()}
	for path, dir := range dirs {
		s := embed(t, dir, "admin.enableServer=false")
		createEmbedded(t, s, path)
		s.Stop()
		wait.Receive(t, s.ActorsStopped())
	}
	// This is what a restore leaves if it is killed right after its commit point.
	staging := filepath.Join(dirs["/old"], datadir.StagingDir)
	require.NoError(t, os.Rename(dirs["/restored"], staging))
	require.NoError(t, os.WriteFile(filepath.Join(staging, "switch"), []byte(".before-1"), 0o600))

	conn := dialEmbedded(t, embed(t, dirs["/old"], "admin.enableServer=false"))
	if _, _, err := conn.Get(wait.Context(t), "/restored", false); err != nil {
		t.Errorf("get /restored: %v, want the restored znode", err)
	}
	if _, _, err := conn.Get(wait.Context(t), "/old", false); err == nil {
		t.Error("/old exists, want only the restored data")
	}
}

func TestStart_ZeroOptionsBootstrapSelfManagedEnsemble(t *testing.T) {
	t.Parallel()
	ports := freePorts(t, 3)
	discovery := fmt.Sprintf("ensemble.servers=127.0.0.1:%d,127.0.0.1:%d,127.0.0.1:%d", ports[0], ports[1], ports[2])
	var members []*Server
	for _, port := range ports {
		members = append(members, embed(t, t.TempDir(), discovery, fmt.Sprint("ensemble.address=127.0.0.1:", port), "ensemble.size=3",
			"quorumSecret=a secret that only this test knows", "peerTimeout=10000", "admin.enableServer=false"))
	}
	createEmbedded(t, members[0], "/replicated")
	for _, s := range members[1:] {
		conn := dialEmbedded(t, s)
		wait.Succeeds(t, "every member has the write", func() error {
			_, _, err := conn.Get(wait.Context(t), "/replicated", false)
			return err
		})
	}
}
