//go:build integration

package power

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/actors/sys/subprocess"
	"troupe/bench/clients"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
)

var frugal = []string{"-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"}

// fillWithApache has a standalone Apache ZooKeeper write the first server's data under load, and kills it.
func (s *site) fillWithApache() {
	s.Helper()
	servertest.RequireDependency(s.T, servers.CheckInstalled(servers.Apache))
	old, err := servers.Start(wait.WithTimeout(s.T, waitTimeout), servers.ServerSpec{Kind: servers.Apache, Dir: s.home(0), JVMHeap: "128m", Args: frugal,
		Config: []string{"dataDir=" + s.path(0, "data"), fmt.Sprint("clientPort=", s.ports[0][0]), "maxSessionTimeout=120000"}})
	require.NoError(s.T, err)
	s.running[0] = old
	s.write(0)
	s.awaitWrites(10)
	s.kill(0)
}

// TestTakeover_ImportOfZooKeeperFilesSurvivesPowerLoss: power is lost while a server imports Apache ZooKeeper's files,
// and serves that ZooKeeper's clients.
func TestTakeover_ImportOfZooKeeperFilesSurvivesPowerLoss(t *testing.T) {
	servertest.SkipUnlessLong(t)
	s := newSite(t, 1)
	s.fillWithApache()
	s.mount()
	require.NoError(s.T, s.start(0))
	s.awaitWrites(2)
	s.simulateLosses(powerLossPlan{defaultCount: 2, check: s.recovers})
}

// TestTakeover_ImportOnOneOfThreeServersSurvivesPowerLoss: one of three servers starts on Apache ZooKeeper's files, and
// the others receive its state.
func TestTakeover_ImportOnOneOfThreeServersSurvivesPowerLoss(t *testing.T) {
	servertest.SkipUnlessLong(t)
	s := newSite(t, 3)
	s.fillWithApache()
	s.mount()
	require.NoError(s.T, s.start(0, 1, 2))
	s.awaitWrites(2)
	s.simulateLosses(powerLossPlan{defaultCount: 1, check: s.recovers})
}

// old is the single Apache ZooKeeper server that Troupe takes over from. Its files are in the directory "old" of the
// recording disk.
type old struct {
	*site
	classes string
	ports   []int // the client, quorum and election ports
}

func newOld(s *site) *old {
	s.Helper()
	ports, err := servers.ReserveFreePorts(3)
	require.NoError(s.T, err)
	o := &old{s, servertest.ClassPath(s.T), ports}
	require.NoError(s.T, os.Mkdir(o.file(""), 0o755))
	require.NoError(s.T, os.WriteFile(o.file("myid"), []byte("1"), 0o644))
	require.NoError(s.T, os.WriteFile(o.file("zoo.cfg"), fmt.Appendf(nil, "dataDir=%s\ntickTime=500\ninitLimit=20\nsyncLimit=10\nmaxSessionTimeout=120000\n"+
		"admin.enableServer=false\nreconfigEnabled=true\nstandaloneEnabled=false\nserver.1=127.0.0.1:%d:%d;127.0.0.1:%d\n", o.file(""),
		ports[1], ports[2], ports[0]), 0o644))
	return o
}

func (o *old) file(name string) string { return filepath.Join(o.root(), "old", name) }

// run starts the server.
func (o *old) run() *subprocess.Child {
	o.Helper()
	cmd := exec.Command("java", append(frugal[:2:2], "-Xmx128m", "-cp", o.classes, "org.apache.zookeeper.server.quorum.QuorumPeerMain", o.file("zoo.cfg"))...)
	child, err := subprocess.SpawnWithThreadSetup(o.enter, cmd)
	require.NoError(o.T, err)
	o.Cleanup(func() { require.NoError(o.T, child.Kill()) })
	return child
}

// TestTakeover_LiveMigrationSurvivesPowerLoss: three servers follow an Apache ZooKeeper, and take over by a
// reconfig. At the power loss, the Apache server is killed but loses no data. After the restart, the server that ran
// the takeover reports its outcome, and a takeover that changed nothing can be repeated.
func TestTakeover_LiveMigrationSurvivesPowerLoss(t *testing.T) {
	servertest.SkipUnlessLong(t)
	if os.Getenv(variable) == "" {
		t.Skip("takes minutes: set " + variable)
	}
	s := newSite(t, 3)
	o := newOld(s)
	for i := range s.running {
		s.set(i, fmt.Sprint("follow=127.0.0.1:", o.ports[1]))
	}
	s.mount()
	apache := o.run()
	require.NoError(s.T, s.start(0, 1, 2))
	s.writeAs(clients.Options{Servers: []string{s.addr(0), s.addr(1)}, Writers: 2, PaddingBytes: 600, ThinkTime: 50 * time.Millisecond})
	s.awaitWrites(2)
	from := s.steps()
	_, err := s.troupe("takeover", s.zooCfg(0), "--reconfigure")
	require.NoError(s.T, err)
	ended := time.Now()
	s.awaitWrites(2)
	require.NoError(s.T, apache.Kill())
	s.simulateLosses(powerLossPlan{from: from, always: "^rename zoo.cfg.dynamic", spared: []string{"old"}, check: func(c powerLoss) error {
		back := o.checkAfterTakeover
		if c.at.Before(ended) {
			back = o.checkInterruptedTakeover
		}
		if err := back(); err != nil {
			return err
		}
		if _, err := s.leader(); err != nil {
			return err
		}
		return s.checkTrees(s.requestLogsAt(c.at), 0, 1, 2)
	}})
}

// checkAfterTakeover checks a power loss after a successful takeover: it starts only the new servers, since the operator may
// have stopped the old one permanently.
func (o *old) checkAfterTakeover() error {
	if err := o.start(0, 1, 2); err != nil {
		return err
	}
	return o.result()
}

// checkInterruptedTakeover checks a power loss during the takeover: it starts all servers, and follows the manual's recovery steps.
func (o *old) checkInterruptedTakeover() error {
	unlogged := o.mentions("zoo.cfg.dynamic.next") && !o.mentions("version-2/log.*")
	apache := o.run()
	defer func() { require.NoError(o.T, apache.Kill()) }()
	if err := o.launch(0, 1, 2); err != nil {
		return err
	}
	if unlogged { // Apache ZooKeeper activates the new membership without logging it, and commits nothing more
		if err := o.awaitStalled(apache); err != nil {
			return err
		}
		require.NoError(o.T, apache.Kill())
		return o.restartWithCopiedData()
	}
	if err := wait.Retry(o.T, func(ctx context.Context) (err error) {
		if apache.Running() {
			_, err = o.running[0].Mode(ctx)
		}
		return err
	}); err != nil {
		return err
	}
	if !apache.Running() { // Apache ZooKeeper knows that it was removed, and exits without telling anyone
		return o.restartWithCopiedData()
	}
	result := o.result()
	if result == nil || !strings.Contains(result.Error(), "nothing has changed") {
		return result
	}
	if len(servers.ServersInMode(wait.WithTimeout(o.T, waitTimeout), o.running, "leader")) > 0 {
		return errors.Join(errors.New("a new server leads"), result)
	}
	return wait.Retry(o.T, func(context.Context) error {
		_, err := o.troupe("takeover", o.zooCfg(0), "--reconfigure")
		return err
	})
}

// awaitStalled waits for one of the manual's signs to force the cutover: all new servers report takeover_stalled, or the old one exits.
func (o *old) awaitStalled(apache *subprocess.Child) error {
	return wait.Retry(o.T, func(context.Context) error {
		for i := range o.running {
			if out, err := o.troupe("status", o.zooCfg(i)); apache.Running() && !strings.Contains(out, "takeover_stalled") {
				return errors.Join(fmt.Errorf("server.%d does not report takeover_stalled: %s", i+1, out), err)
			}
		}
		return nil
	})
}

// mentions reports whether one of the Apache server's files contains the new membership.
func (o *old) mentions(pattern string) bool {
	o.Helper()
	names, err := filepath.Glob(o.file(pattern))
	require.NoError(o.T, err)
	return slices.ContainsFunc(names, func(name string) bool {
		b, err := os.ReadFile(name)
		require.NoError(o.T, err)
		return bytes.Contains(b, fmt.Appendf(nil, "=127.0.0.1:%d:", o.site.ports[0][1]))
	})
}

// restartWithCopiedData restarts the Troupe servers with the setting that makes them continue with the data copied from Apache
// ZooKeeper.
func (o *old) restartWithCopiedData() error {
	defer func(was [][]string) { o.config = was }(slices.Clone(o.config))
	o.kill(0, 1, 2)
	for i := range o.running {
		o.set(i, "follow=", "trustCopiedData=true")
	}
	return o.start(0, 1, 2)
}

// result waits until the takeover has ended, and returns an error unless it has succeeded.
func (o *old) result() (result error) {
	late := wait.Retry(o.T, func(context.Context) error {
		_, result = o.troupe("takeover", o.zooCfg(0), "--result")
		if result != nil && strings.Contains(result.Error(), "still at work") {
			return result
		}
		return nil
	})
	return cmp.Or(late, result)
}
