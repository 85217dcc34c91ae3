//go:build integration

package takeover

import (
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/wire"
	"troupe/wire/client"
)

// command runs a command of Troupe with a server's zoo.cfg.
func (c *cluster) command(server int, args ...string) (string, error) {
	args = append(args, filepath.Join(c.sites[server].dir, "zoo.cfg"))
	binary := servertest.TroupeBinary(c.T) // built before the deadline starts
	out, err := exec.CommandContext(wait.WithTimeout(c.T, waitTimeout), binary, args...).CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%v: %w: %s", args, err, out)
	}
	return string(out), err
}

// All servers keep their follow= line, and the old ensemble has a leader throughout.
func TestTakeover_ARestoreIsNeverReplacedByTheOldTree(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	o := newOldEnsemble(t, "3.9.6", 1)
	o.leader()
	h, backup := startNewServers(o, 3), t.TempDir()
	for _, s := range h.sites { // a backup needs the admin server
		s.config = slices.DeleteFunc(s.config, func(line string) bool { return line == "admin.enableServer=false" })
	}
	h.startAndServe(0, 1, 2)
	h.put(0, "/before")
	h.kill(2)
	_, err := h.command(0, "backup", "--to", backup)
	require.NoError(t, err)
	if out, err := h.command(2, "restore", "--from", backup, "--replace"); err == nil || !strings.Contains(out, "remove 'follow'") {
		t.Fatalf("a restore before the cutover: %v: %s; want a refusal", err, out)
	}
	h.startAndServe(2)

	closed, err := servers.ReserveFreePorts(1) // the old server keeps its real port, which no client uses
	require.NoError(t, err)
	wait.NoError(t, func() error { _, err := h.takeOver(0, "--closed", fmt.Sprint("127.0.0.1:", closed[0])); return err })
	h.put(0, "/after")
	backup = t.TempDir()
	_, err = h.command(0, "backup", "--to", backup)
	require.NoError(t, err)

	for range 2 { // the second restore replaces restored data
		h.put(0, "/discarded")
		for i := range h.sites {
			h.has(i, "/discarded")
		}
		h.kill(0, 1, 2)
		for i := range h.sites {
			if _, err := h.command(i, "restore", "--from", backup, "--replace"); err != nil {
				t.Fatal(err)
			}
		}
		h.startAndServe(0, 1, 2)
		for i, s := range h.sites {
			h.has(i, "/before", "/after")
			s.use(func(conn *client.Conn) error {
				if _, _, err := conn.Get(wait.WithTimeout(t, waitTimeout), "/discarded", false); !errors.Is(err, wire.NoNode) {
					return errors.Join(err, errors.New("/discarded has survived the restore"))
				}
				return nil
			})
		}
	}
}
