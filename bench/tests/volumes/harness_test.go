//go:build integration

package volumes

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/wire"
	"troupe/wire/client"
)

const (
	timeout    = 2 * time.Minute // of each command and wait, by the guest's clock
	serverUser = 900
)

// binary is the troupe binary. It is only set in the guest.
var binary = os.Getenv("TROUPE_GUEST_BINARY")

func requireGuest(t *testing.T) {
	if binary == "" {
		t.Skip("needs the guest: run bench/tests/volumes/run")
	}
}

// onEachVolume runs a test with an empty directory on each file system.
func onEachVolume(t *testing.T, test func(t *testing.T, dir string)) {
	requireGuest(t)
	for _, kind := range []string{"nfs4", "nfs3", "smb"} {
		t.Run(kind, func(t *testing.T) { test(t, newDir(t, "/mnt/"+kind)) })
	}
}

// newDir creates a directory that belongs to the servers' user. It ends with the guest.
func newDir(t *testing.T, parent string) string {
	dir, err := os.MkdirTemp(parent, "test")
	require.NoError(t, err)
	require.NoError(t, os.Chown(dir, serverUser, serverUser))
	return dir
}

// onOtherMachine returns the path of the same file under the share's second mount.
func onOtherMachine(path string) string {
	kind, rest, _ := strings.Cut(strings.TrimPrefix(path, "/mnt/"), "/")
	return filepath.Join("/mnt", kind+"-other", rest)
}

// server is a server that is controlled with the commands of the manual.
type server struct {
	*testing.T
	dataDir, config       string
	clientPort, adminPort int
}

var lastPort = 20000

func newServer(t *testing.T, dataDir string, lines ...string) *server {
	lastPort += 2
	s := &server{T: t, dataDir: dataDir, config: filepath.Join(newDir(t, "/tmp"), "zoo.cfg"), clientPort: lastPort - 1, adminPort: lastPort}
	text := fmt.Sprintf("dataDir=%s\nclientPort=%d\nadmin.serverPort=%d\n%s\n", dataDir, s.clientPort, s.adminPort, strings.Join(lines, "\n"))
	require.NoError(t, os.WriteFile(s.config, []byte(text), 0o644))
	t.Cleanup(func() {
		if t.Failed() {
			out, err := s.try("stop", s.config)
			t.Logf("stop: %s (%v)\n%s", out, err, s.logProblems())
		}
	})
	return s
}

// startEnsemble starts two servers on a local disk, and a third one in dataDir. They take a checkpoint every few writes,
// so that an empty member is sent a snapshot.
func startEnsemble(t *testing.T, dataDir string) (all []*server) {
	lines := []string{"peerTimeout=10000", "snapCount=2"}
	for id := 1; id <= 3; id++ {
		lastPort += 2
		lines = append(lines, fmt.Sprintf("server.%d=127.0.0.1:%d:%d", id, lastPort-1, lastPort))
	}
	for i, dir := range []string{newDir(t, "/tmp"), newDir(t, "/tmp"), dataDir} {
		s := newServer(t, dir, lines...)
		require.NoError(t, os.WriteFile(filepath.Join(dir, "myid"), fmt.Appendln(nil, i+1), 0o644))
		s.run("start")
		all = append(all, s)
	}
	all[0].awaitHealthy()
	return all
}

func (s *server) health(flags ...string) (string, error) {
	return s.try(append([]string{"ensemble", "health", s.config}, flags...)...)
}

func (s *server) awaitHealthy() {
	s.Helper()
	if out, err := s.health("--wait", "100s"); err != nil {
		s.Fatalf("health = %s (%v), want healthy", out, err)
	}
}

func (s *server) address() string { return fmt.Sprint("127.0.0.1:", s.clientPort) }

// try runs a troupe command as the servers' user.
func (s *server) try(args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout) // also runs after the test's context has ended
	defer cancel()
	cmd := exec.CommandContext(ctx, binary, args...)
	cmd.Dir = filepath.Dir(s.config)
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: serverUser, Gid: serverUser}}
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// run runs a troupe command on this server's configuration, which must succeed.
func (s *server) run(command string, flags ...string) string {
	s.Helper()
	out, err := s.try(append([]string{command, s.config}, flags...)...)
	if err != nil {
		s.Fatalf("troupe %s %v: %v\n%s", command, flags, err, out)
	}
	return out
}

// refuses runs a troupe command on this server's configuration, which must fail with a message.
func (s *server) refuses(want, command string, flags ...string) {
	s.Helper()
	if out, err := s.try(append([]string{command, s.config}, flags...)...); err == nil || !strings.Contains(out, want) {
		s.Errorf("troupe %s %v = %s (%v), want an error with %q", command, flags, out, err, want)
	}
}

// logProblems returns the warnings and errors in the server's log.
func (s *server) logProblems() string {
	log, err := os.ReadFile(filepath.Join(s.dataDir, "troupe_server.log"))
	if err != nil {
		return err.Error()
	}
	var problems strings.Builder
	for line := range strings.Lines(string(log)) {
		if !strings.Contains(line, `"level":"info"`) {
			problems.WriteString(line)
		}
	}
	return problems.String()
}

// get returns the status and the body of a response of the admin server.
func (s *server) get(path string) (int, string) {
	s.Helper()
	response, err := (&http.Client{Timeout: timeout}).Get(fmt.Sprint("http://127.0.0.1:", s.adminPort, path))
	require.NoError(s, err)
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	require.NoError(s, err)
	return response.StatusCode, string(body)
}

func (s *server) inSession(do func(context.Context, *client.Conn)) {
	s.Helper()
	ctx := wait.WithTimeout(s, timeout)
	conn, err := client.Dial(ctx, client.Options{Servers: []string{s.address()}, SessionTimeout: 30 * time.Second})
	require.NoError(s, err)
	do(ctx, conn)
	require.NoError(s, conn.Close(ctx))
}

func (s *server) create(path string) {
	s.Helper()
	s.inSession(func(ctx context.Context, conn *client.Conn) {
		_, err := conn.Create(ctx, path, nil, wire.OpenACL, wire.ModePersistent)
		require.NoError(s, err)
	})
}

// wantZnodes checks the names below the root, which are given in order.
func (s *server) wantZnodes(want string) {
	s.Helper()
	out, err := s.try("cli", "--server", s.address(), "ls", "/")
	if got := strings.Join(strings.FieldsFunc(out, func(r rune) bool { return r < 'a' || r > 'z' }), " "); err != nil || got != want+" zookeeper" {
		s.Fatalf("ls / = %s (%v), want %s", out, err, want)
	}
}

// only returns the one file in dataDir that matches a pattern.
func (s *server) only(pattern string) string {
	s.Helper()
	found, err := filepath.Glob(filepath.Join(s.dataDir, pattern))
	if err != nil || len(found) != 1 {
		s.Fatalf("%s matches %v (%v), want one file", pattern, found, err)
	}
	return found[0]
}

func (s *server) damageSnapshot() {
	s.Helper()
	f, err := os.OpenFile(s.only("troupe/state*/MANIFEST-*"), os.O_WRONLY, 0)
	require.NoError(s, err)
	_, err = f.WriteAt([]byte("XXXXXXXX"), 10)
	require.NoError(s, err)
	require.NoError(s, f.Close())
}

// await polls a condition, rarely enough to leave the guest's only CPU to the servers.
func await(t *testing.T, what string, holds func() bool) {
	t.Helper()
	for end := time.Now().Add(timeout); !holds(); time.Sleep(500 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("timed out waiting until %s", what)
		}
	}
}
