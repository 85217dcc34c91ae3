//go:build integration

package migratecmd

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/actors/data/datadir"
	"troupe/actors/ensemble/apache"
	"troupe/bench/servers"
	"troupe/cmd/troupe/internal/commands/cmdtest"
	"troupe/persistence/metadata"
)

// Ctrl-C while the command waits for the new leader ends it with the takeover's state. The test fakes a server to which
// the old ensemble has handed over.
func TestTakeover_CtrlCDuringElectionPrintsMigrationState(t *testing.T) {
	program, dir := cmdtest.Binary(t), t.TempDir()
	held, err := datadir.LockDataDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = held.Release() }() // the directory is removed anyway
	if err := os.WriteFile(filepath.Join(dir, "troupe_takeover.answer"), []byte(`{"Number":1}`), 0o644); err != nil {
		t.Fatal(err)
	}
	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	cfg := cmdtest.WriteConfig(t, "dataDir="+dir, "clientPortAddress=127.0.0.1", fmt.Sprint("clientPort=", l.Addr().(*net.TCPAddr).Port))
	cmd := exec.CommandContext(wait.WithTimeout(t, cmdtest.Timeout), program, "takeover", cfg, "--result")
	var said bytes.Buffer
	cmd.Stdout, cmd.Stderr = &said, &said
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	if err := l.SetDeadline(time.Now().Add(cmdtest.Timeout)); err != nil {
		t.Fatal(err)
	}
	asked, err := l.Accept()
	if err != nil {
		t.Fatalf("%v; the command ended with %v: %s", err, cmd.Wait(), &said)
	}
	if err := cmd.Process.Signal(os.Interrupt); err != nil {
		t.Error(err)
	}
	asked.Close()
	l.Close()
	err = cmd.Wait()
	if cmd.ProcessState.ExitCode() != 1 || !strings.Contains(said.String(), "still at work: the old ensemble has handed over") {
		t.Errorf("got %v: %s, want exit status 1 and a takeover in progress", err, &said)
	}
}

// After a takeover that was started on another server, 'troupe takeover' on this server must report it as complete.
func TestTakeover_ReportsCompletionOnEveryServer(t *testing.T) {
	t.Parallel()
	s := cmdtest.Foreground(t, "admin.enableServer=false")
	dir := filepath.Join(s.Dir, "data")
	host, port, err := net.SplitHostPort(s.Addr)
	if err != nil {
		t.Fatal(err)
	}
	cfg := cmdtest.WriteConfig(t, "dataDir="+dir, "clientPortAddress="+host, "clientPort="+port, "follow=127.0.0.1:2888")
	for _, c := range []struct {
		divided, flag, want string
		status              int
	}{
		{"", "--result", "Taken over behind zxid 0x7", 0},
		{"", "--reconfigure", "Taken over behind zxid 0x7", 0},
		{"there are two ensembles", "--result", "the takeover has finished, but a problem remains: there are two ensembles", 1},
	} {
		if err := metadata.SaveMigrationState(dir, nil, metadata.MigrationState{CutoverZxid: 7, SplitBrainReport: c.divided}); err != nil {
			t.Fatal(err)
		}
		wait.Until(t, c.flag+" says "+c.want, func() bool { // a busy server may answer too late
			status, out, errs := cmdtest.Run(t, "takeover", cfg, c.flag)
			return status == c.status && strings.Contains(out+errs, c.want)
		})
	}
	if err := errors.Join(s.Kill(), metadata.SaveMigrationState(dir, nil, metadata.MigrationState{CutoverZxid: 7})); err != nil {
		t.Fatal(err)
	}
	if status, out, errs := cmdtest.Run(t, "takeover", cfg, "--result"); status != 0 {
		t.Errorf("takeover --result while the server is down failed, want status 0: %s%s", out, errs)
	}
}

// If the pid file is unreadable, the command does not claim that no server runs.
func TestTakeover_ReportsUnreadablePidFile(t *testing.T) {
	dir := t.TempDir()
	pidFile := datadir.PidFilePath(dir)
	if err := os.Symlink(pidFile, pidFile); err != nil { // a link to itself can't be opened
		t.Fatal(err)
	}
	status, _, errs := cmdtest.Run(t, "takeover", cmdtest.WriteConfig(t, "dataDir="+dir, cmdtest.ClientPort(t)), "--reconfigure")
	if status != 1 || !strings.Contains(errs, pidFile) || strings.Contains(errs, "no server runs") {
		t.Errorf("got status %d, errors %q; want 1 and an error about the pid file", status, errs)
	}
}

// Until its restart, ZooKeeper answers at the client port of a prepared machine.
func TestTakeover_DoesNotTakeZooKeepersModeForACutover(t *testing.T) {
	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			if _, err := io.ReadFull(conn, make([]byte, len("srvr"))); err == nil {
				fmt.Fprint(conn, "Zookeeper version: 3.9.6-abc\nMode: follower\n")
			}
			conn.Close()
		}
	}()
	cfg := cmdtest.WriteConfig(t, "dataDir="+t.TempDir(), "clientPortAddress=127.0.0.1", fmt.Sprint("clientPort=", l.Addr().(*net.TCPAddr).Port),
		"follow="+l.Addr().String())
	if err := os.WriteFile(apache.PreparationFile(cfg), []byte("{}"), 0o644); err != nil {
		t.Fatal(err)
	}
	for flag, want := range map[string]string{"--cutover": "is not done", "--reconfigure": "no server runs", "--result": "no takeover"} {
		if status, out, errs := cmdtest.Run(t, "takeover", cfg, flag); status != 1 || !strings.Contains(errs, want) {
			t.Errorf("%s: got status %d and %q, want 1 and %q", flag, status, out+errs, want)
		}
	}
}

// The operator has added follow= to the file of a running server, which has elected a leader for its empty tree.
func TestTakeover_DoesNotTakeAnEmptyEnsembleForACutover(t *testing.T) {
	e := cmdtest.StartEnsemble(t, servers.EnsembleSpec{Servers: 3, Binary: cmdtest.Binary(t)})
	cmdtest.Settled(t, e)
	s := e.Servers[0]
	cmdtest.AppendConfig(t, s, "follow="+cmdtest.ClosingPort(t, ""))
	cfg := cmdtest.ConfigOf(s)
	record := fmt.Sprintf(`{"zookeeper_config": "old.cfg", "data_dir": %q, "data_log_dir": %[1]q}`, s.Dir)
	cmdtest.WriteAtomically(t, apache.PreparationFile(cfg), record)
	for _, flags := range []string{"--reconfigure", "--cutover", "--result", "--dry-run", "--dry-run --cutover"} {
		wait.Until(t, flags+" names the missing setting", func() bool { // a busy server may answer too late
			status, _, errs := cmdtest.Run(t, append([]string{"takeover", cfg}, strings.Fields(flags)...)...)
			return status == 1 && strings.Contains(errs, "started without follow=")
		})
	}
}

func TestTakeover_DoesNotTakeAnEmptyStandaloneServerForACutover(t *testing.T) {
	s := cmdtest.Foreground(t, "admin.enableServer=false")
	host, port, err := net.SplitHostPort(s.Addr)
	if err != nil {
		t.Fatal(err)
	}
	cfg := cmdtest.WriteConfig(t, "dataDir="+filepath.Join(s.Dir, "data"), "clientPortAddress="+host, "clientPort="+port,
		"follow="+cmdtest.ClosingPort(t, ""))
	for _, flag := range []string{"--reconfigure", "--result", "--dry-run"} {
		wait.Until(t, flag+" names the missing setting", func() bool { // a busy server may answer too late
			status, _, errs := cmdtest.Run(t, "takeover", cfg, flag)
			return status == 1 && strings.Contains(errs, "started without follow=")
		})
	}
}
