//go:build integration

package takeover

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/wire"
)

// TestTakeover_DetectsWritesOnOldClientPortLeftOpen: the operator lists a wrong port, and the old server's real client
// port stays open. While clients write there, the takeover is refused. If they write there only after the takeover, the
// new servers report the split brain until the old server stops, and go on serving.
func TestTakeover_DetectsWritesOnOldClientPortLeftOpen(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	servertest.ExpectAlarms(t, "split_brain")
	o := newOldEnsemble(t, "3.9.6", 1)
	o.leader()
	h := startNewServers(o, 3)
	h.startWithoutWaiting(servers.Troupe, 0, 1, 2)
	h.serve(0, 1, 2)
	free, err := servers.ReserveFreePorts(1)
	if err != nil {
		t.Fatal(err)
	}
	wrong := []string{"--closed", fmt.Sprintf("127.0.0.1:%d", free[0])}
	atOld := dialAny(t, o.addresses(2))
	if _, err := atOld.Create(t.Context(), "/old", nil, wire.OpenACL, wire.ModePersistent); err != nil {
		t.Fatal(err)
	}
	if out, err := h.takeOver(0, wrong...); err == nil || !strings.Contains(out, "nothing has changed") || !strings.Contains(out, atOld.SessionID().String()) {
		t.Errorf("takeover while a client writes to the old server = %v, want a refusal that names its session", err)
	}
	o.restart(0) // start a new epoch, since the takeover looks for client writes only in the leader's current epoch
	h.serve(0, 1, 2)
	if _, err := h.takeOver(0, wrong...); err != nil {
		t.Fatal(err)
	}
	h.put(1, "/new")
	looks := dialAny(t, o.addresses(2))
	if err := looks.Delete(t.Context(), "/missing", -1); !errors.Is(err, wire.NoNode) {
		t.Fatalf("deleting a missing znode: %v", err)
	}
	late := dialAny(t, o.addresses(2))
	if err := late.Delete(t.Context(), "/old", -1); err != nil {
		t.Fatal(err)
	}
	wantReport := func(path string) {
		t.Helper()
		for i, s := range h.sites {
			// Only the first write is reported, so the report would name an earlier session that had counted as one.
			s.awaitOutput("degraded", "ensemble", "health")
			s.awaitOutput("session "+late.SessionID().String(), "ensemble", "health")
			h.put(i, fmt.Sprint(path, i))
		}
	}
	wantReport("/during")
	h.sites[0].awaitOutput("split brain", "events")
	h.kill(0, 1, 2)
	h.startWithoutWaiting(servers.Troupe, 0, 1, 2)
	wantReport("/restarted")
	o.kill(0)
	for _, s := range h.sites {
		s.awaitOutput("healthy: 3 of 3", "ensemble", "health")
	}
	h.has(2, "/new", "/during0", "/restarted1")
}

// awaitOutput repeats a command on the server's zoo.cfg until it prints a text, with any exit status.
func (s *site) awaitOutput(text string, command ...string) {
	s.Helper()
	wait.NoError(s.T, func() error {
		out, err := exec.CommandContext(s.Context(), servertest.TroupeBinary(s.T), append(command, filepath.Join(s.dir, "zoo.cfg"))...).CombinedOutput()
		if !strings.Contains(string(out), text) {
			return fmt.Errorf("troupe %v prints %q (%v), want %q", command, out, err, text)
		}
		return nil
	})
}

// awaitUnavailable waits until the server reports that it is unavailable for a reason with this text, and returns the reason.
func (s *site) awaitUnavailable(text string) (why string) {
	s.Helper()
	wait.NoError(s.T, func() error {
		status, err := os.ReadFile(filepath.Join(s.dir, "data", "troupe_server.status"))
		if why = string(status); !strings.Contains(why, text) {
			return fmt.Errorf("the server's status is %q (%v), want %q", why, err, text)
		}
		return nil
	})
	return why
}

// unfollow removes the key "follow" from the new servers' zoo.cfg, and adds the given lines instead.
func (h *newServers) unfollow(instead ...string) {
	for _, s := range h.sites {
		var kept []string
		for _, line := range s.config {
			if !strings.HasPrefix(line, "follow=") && !strings.HasPrefix(line, "trust") {
				kept = append(kept, line)
			}
		}
		s.config = append(kept, instead...)
	}
}

// TestLiveMigration_ServersRefuseToServeBeforeCutover: servers that have copied data but not taken over refuse to serve
// once the key follow is removed.
func TestLiveMigration_ServersRefuseToServeBeforeCutover(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	o := newOldEnsemble(t, "3.9.6", 1)
	o.leader()
	h := startNewServers(o, 3)
	follow := h.sites[0].config[len(h.sites[0].config)-1]
	h.startWithoutWaiting(servers.Troupe, 0, 1, 2)
	h.serve(0, 1, 2)
	h.put(0, "/copied")
	h.kill(0, 1, 2)
	h.unfollow()
	h.startWithoutWaiting(servers.Troupe, 0, 1, 2)
	if out, err := exec.Command(servertest.TroupeBinary(t), "check", filepath.Join(h.sites[0].dir, "zoo.cfg")).CombinedOutput(); err != nil ||
		!strings.Contains(string(out), "trustCopiedData") {
		t.Errorf("troupe check = %s, %v; want a mention of trustCopiedData", out, err)
	}
	for _, s := range h.sites {
		if why := s.awaitUnavailable("has not handed over"); !strings.Contains(why, "trustCopiedData=true") {
			t.Errorf("got %s, want a text with \"trustCopiedData=true\"", why)
		}
	}
	h.kill(0, 1, 2)
	h.unfollow(follow)
	h.startWithoutWaiting(servers.Troupe, 0, 1, 2)
	h.serve(0, 1, 2)
	h.put(1, "/again")
	o.kill(0)
	h.kill(0, 1, 2)
	h.unfollow("trustCopiedData=true")
	h.startWithoutWaiting(servers.Troupe, 0, 1, 2)
	h.serve(0, 1, 2)
	h.has(2, "/copied", "/again")
	h.kill(0, 1, 2)
	h.unfollow()
	h.startWithoutWaiting(servers.Troupe, 0, 1, 2)
	h.serve(0, 1, 2)
	h.has(0, "/copied", "/again")
}
