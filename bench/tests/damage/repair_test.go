//go:build integration

package damage

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
)

// wantRefusal starts a server, which must exit as 'troupe check' predicts, and log the given text.
func (c *cluster) wantRefusal(s *servers.Server, text string) {
	c.Helper()
	p := c.check(s)
	c.start(s)
	require.NoError(c.T, s.WaitExited(c.ctx))
	if p.OK || !strings.Contains(p.Error, text) || !strings.Contains(c.logOf(s), p.Error) {
		c.Fatalf("check has said %+v, want the start's error with %q", p, text)
	}
}

func (c *cluster) configure(s *servers.Server, line string) {
	b, err := os.ReadFile(configOf(s))
	require.NoError(c.T, err)
	require.NoError(c.T, os.WriteFile(configOf(s), append(b, "\n"+line+"\n"...), 0o600))
}

func (c *cluster) repairByHand(s *servers.Server, flags ...string) {
	c.Helper()
	if out, err := c.troupe(append([]string{"repair", configOf(s)}, flags...)...); err != nil {
		c.Fatalf("troupe repair: %v: %s", err, out)
	}
}

func TestRepair_GivesUpAfterThreeAttemptsAndKeepsLatestQuarantine(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	c := newCluster(t, 3)
	s := c.servers[0]
	for round := range 4 {
		c.write(s, 10)
		c.wantAllWrites(c.servers...)
		c.stop(false, s)
		c.damage(s, files[0], faults[4])
		if round < 3 {
			c.start(s)
			c.wantAllWrites(s)
			wait.Within(c.T, timeout, "the metric counts the repair", func() bool { return c.metric(s, "disk_repairs_count") == string(rune('1'+round)) })
		}
	}
	c.wantRefusal(s, "failing hardware")
	if kept, _ := filepath.Glob(dataOf(s) + ".quarantine-*"); len(kept) != 1 {
		t.Errorf("quarantines = %v, want one", kept)
	}
	c.wantAllWrites(c.servers[1:]...)
	c.repairByHand(s)
	c.start(s)
	c.wantAllWrites(s)
}

func TestRepair_FilesAreUntouchedIfAutoRepairIsDisabled(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3, "autoRepair.enabled=false")
	s := c.servers[0]
	c.write(s, 10)
	c.stop(true, s)
	c.damage(s, files[0], faults[4])
	c.wantRefusal(s, "troupe repair "+configOf(s))
	if moved, _ := filepath.Glob(dataOf(s) + ".*-*"); len(moved) > 0 {
		t.Errorf("files were moved to %v, want none", moved)
	}
	c.wantAllWrites(c.servers[1:]...)
	c.repairByHand(s)
	c.start(s)
	c.wantAllWrites(s)
}

func TestRepair_WaitsWhilePeersHaveAnotherClusterID(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	c := newCluster(t, 3, "tickTime=200", "initLimit=10")
	s := c.servers[0]
	c.write(s, 10)
	c.stop(false, c.servers...)
	c.damage(s, files[0], faults[4])
	for _, wiped := range c.servers[1:] {
		require.NoError(c.T, os.RemoveAll(dataOf(wiped)))
	}
	c.start(c.servers[1:]...)
	c.write(c.servers[1], 1) // the write succeeds once the wiped servers have bootstrapped a new cluster
	c.start(s)
	c.awaitStatus(s, "another cluster")
	if n := c.repairs(s); n > 0 {
		t.Errorf("repairs = %d, want none: it has the last copy", n)
	}
}

func TestCheck_PredictsStartFailureForMissingDataDirOrPortInUse(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	logs := t.TempDir()
	c := newCluster(t, 1, "dataLogDir="+logs)
	s := c.servers[0]
	c.write(s, 10)
	if p := c.check(s); p.Outcome != "start" {
		t.Errorf("beside the running server: %+v, want start", p)
	}
	c.stop(false, s)
	for key, dir := range map[string]string{"dataLogDir": filepath.Join(logs, "troupe"), "dataDir": dataOf(s)} {
		require.NoError(c.T, os.Rename(dir, dir+"-away"))
		c.wantRefusal(s, key+" "+filepath.Dir(dir))
		require.NoError(c.T, os.Rename(dir+"-away", dir))
	}
	c.start(s)
	c.wantAllWrites(s)

	other := newCluster(t, 1).servers[0]
	c.stop(false, other)
	_, port, _ := strings.Cut(s.Addr, ":")
	c.configure(other, "clientPort="+port)
	if p := c.check(other); p.OK || !strings.Contains(p.Error, port+" is taken") {
		t.Errorf("with a port that is taken: %+v, want a refusal", p)
	}
}
