//go:build integration

package znodecmd

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/cmd/troupe/internal/commands/cmdtest"
	"troupe/cmd/troupe/internal/data/history"
	"troupe/persistence"
	"troupe/persistence/unlocked"
	"troupe/wire"
	"troupe/wire/client"
)

func same(t *testing.T, got []string, want ...string) {
	t.Helper()
	if strings.Join(got, ", ") != strings.Join(want, ", ") {
		t.Errorf("%q, not %q", got, want)
	}
}

// TestLog_ShowsWhoDeletedAZnode reads the log of a running server, and of one that was killed.
func TestLog_ShowsWhoDeletedAZnode(t *testing.T) {
	t.Parallel()
	s := cmdtest.Foreground(t, "admin.enableServer=false")
	c := cmdtest.Dial(t, client.Options{Servers: []string{s.Addr}})
	for _, user := range []string{"bob:secret", "\x1b[31m\n:secret"} {
		if err := c.AddAuth(wait.WithTimeout(t, cmdtest.Timeout), "digest", []byte(user)); err != nil {
			t.Fatal(err)
		}
	}
	odd := `/a/"한 글`
	cmdtest.Create(t, c, "/a", wire.ModePersistent)
	cmdtest.Create(t, c, "/a/b", wire.ModePersistent)
	cmdtest.Create(t, c, "/a/e", wire.ModeEphemeral)
	cmdtest.Create(t, c, odd, wire.ModePersistent)
	if err := c.Delete(wait.WithTimeout(t, cmdtest.Timeout), "/a", -1); err == nil {
		t.Error("deleting a znode with children succeeded, want an error")
	}
	if err := c.Delete(wait.WithTimeout(t, cmdtest.Timeout), "/a/b", -1); err != nil {
		t.Fatal(err)
	}
	if err := c.Close(wait.WithTimeout(t, cmdtest.Timeout)); err != nil {
		t.Fatal(err)
	}
	got, h := cmdtest.Changes(t, "/a/b", cmdtest.ConfigOf(s))
	same(t, got, "create ok", "delete ok")
	if last := h.Changes[len(h.Changes)-1]; !h.ReachesFirstTxn || last.Session != c.SessionID().String() ||
		fmt.Sprintf("%q", last.Identity) != `["ip:127.0.0.1" "digest:bob" "digest:\x1b[31m\n"]` {
		t.Errorf("history = %+v, want a complete one that ends with this client's session and identities", h)
	}
	got, _ = cmdtest.Changes(t, "/a/e", cmdtest.ConfigOf(s))
	same(t, got, "create ok", "closeSession ok")
	if status, out, _ := cmdtest.Run(t, "log", "/a", cmdtest.ConfigOf(s), "--below"); status != 0 || strings.Contains(out, "\x1b") ||
		strings.Count(out, "\n") != 10 || !strings.HasSuffix(out, "--path /a/b --undo 0x7\n") ||
		!strings.Contains(out, `"/a/\"한 글"`) || !strings.Contains(out, `digest:bob "digest:\x1b[31m\n"`) {
		t.Errorf("got status %d and this output, want quoted paths and identities:\n%s", status, out)
	}
	if err := s.Kill(); err != nil {
		t.Fatal(err)
	}
	got, _ = cmdtest.Changes(t, "/a", cmdtest.ConfigOf(s))
	same(t, got, "create ok", "delete Directory not empty")
	aside := filepath.Join(s.Dir, "data", "troupe.before-20260301T120000Z") // rename the directory as a restore does
	if err := os.Rename(filepath.Join(s.Dir, "data", "troupe"), aside); err != nil {
		t.Fatal(err)
	}
	got, _ = cmdtest.Changes(t, "/a", "--data", aside)
	same(t, got, "create ok", "delete Directory not empty")
}

// A restore moves dataDir and dataLogDir aside. 'troupe log' reads them if both are named.
func TestLog_ReadsDataMovedAsideByRestore(t *testing.T) {
	t.Parallel()
	logs := t.TempDir()
	s := cmdtest.Foreground(t, "admin.enableServer=false", "dataLogDir="+logs)
	cmdtest.Create(t, cmdtest.Dial(t, client.Options{Servers: []string{s.Addr}}), "/a", wire.ModePersistent)
	data := filepath.Join(s.Dir, "data")
	if got, _ := cmdtest.Changes(t, "/a", "--data", data, "--data", logs); len(got) != 1 {
		t.Errorf("changes in the running server's log = %q, want one", got)
	}
	if err := s.Kill(); err != nil {
		t.Fatal(err)
	}
	var aside []string
	for _, dir := range []string{data, logs} {
		aside = append(aside, filepath.Join(dir, "troupe.before-20260301T120000Z"))
		if err := os.Rename(filepath.Join(dir, "troupe"), aside[len(aside)-1]); err != nil {
			t.Fatal(err)
		}
	}
	for i := range aside {
		got, _ := cmdtest.Changes(t, "/a", "--data", aside[i], "--data", aside[1-i])
		same(t, got, "create ok")
		cmdtest.Expect(t, 1, "with a second --data", "log", "/a", "--data", aside[i])
	}
}

// When a session expires, 'troupe log' shows the deletion of its ephemeral znodes as the operation expireSession.
func TestLog_ShowsSessionExpiry(t *testing.T) {
	t.Parallel()
	s := cmdtest.Foreground(t, "admin.enableServer=false", "tickTime=100", "maxSessionTimeout=40000")
	c := cmdtest.Dial(t, client.Options{Servers: []string{s.Addr}})
	cmdtest.Create(t, c, "/e", wire.ModeEphemeral)
	cmdtest.Abandon(t, c, 200*time.Millisecond)
	data := filepath.Join(s.Dir, "data")
	wait.Within(t, cmdtest.Timeout, "the log has the session's expiry", func() bool {
		h, err := history.ReadDataDir(data, data, history.Query{Path: "/e"})
		if err != nil {
			t.Fatal(err)
		}
		if len(h.Changes) != 2 {
			return false
		}
		if last := h.Changes[1]; last.Operation != "expireSession" || last.Session != c.SessionID().String() {
			t.Errorf("last change = %+v, want expireSession by the client's session", last)
		}
		return true
	})
}

// The log is trimmed as by release 0.14.0, which has kept no older checkpoint.
func TestLog_GivesNoResultsForRequestsOlderThanTheCheckpoint(t *testing.T) {
	t.Parallel()
	s := cmdtest.Foreground(t, "snapCount=50", "admin.enableServer=false")
	c := cmdtest.Dial(t, client.Options{Servers: []string{s.Addr}})
	cmdtest.Create(t, c, "/first", wire.ModePersistent)
	cmdtest.Create(t, c, "/gone", wire.ModePersistent)
	cmdtest.Create(t, c, "/kept", wire.ModePersistent)
	if err := c.Delete(wait.WithTimeout(t, cmdtest.Timeout), "/kept", 7); err == nil {
		t.Error("deleting with the wrong version succeeded, want an error")
	}
	if err := c.Delete(wait.WithTimeout(t, cmdtest.Timeout), "/gone", -1); err != nil {
		t.Fatal(err)
	}
	for i := range 50 {
		cmdtest.Create(t, c, fmt.Sprintf("/n%d", i), wire.ModePersistent)
	}
	data := filepath.Join(s.Dir, "data")
	for ctx := wait.WithTimeout(t, cmdtest.Timeout); ; { // repeat until the checkpoint is written
		state, log, _, err := persistence.Open(data, data, unlocked.New().Options())
		if err == nil {
			zxid, _ := state.ZxidAndDigest()
			if err := errors.Join(log.Close(), state.Close()); err != nil {
				t.Fatal(err)
			}
			if zxid > 0 {
				break
			}
		}
		if servers.Sleep(ctx, 10*time.Millisecond) != nil {
			t.Fatalf("timed out waiting for a checkpoint: %v", err)
		}
	}
	if err := s.Kill(); err != nil {
		t.Fatal(err)
	}
	state, log, _, err := persistence.Open(data, data, persistence.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(log.Trim(3), log.Close(), state.Close()); err != nil {
		t.Fatal(err)
	}
	got, h := cmdtest.Changes(t, "/kept", cmdtest.ConfigOf(s))
	same(t, got, "create ", "delete ")
	if h.ReachesFirstTxn || h.FirstZxid != "0x3" {
		t.Errorf("history = %+v, want a partial one from 0x3", h)
	}
	got, _ = cmdtest.Changes(t, "/gone", "--data", data)
	same(t, got, "create ", "delete ")
	cmdtest.Expect(t, 0, "--from BACKUP --path /gone --undo", "log", "/gone", cmdtest.ConfigOf(s))
	got, _ = cmdtest.Changes(t, "/first", "--data", data)
	same(t, got)
}
