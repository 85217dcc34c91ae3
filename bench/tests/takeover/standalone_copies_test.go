//go:build integration

package takeover

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
)

// runStandalone lets a standalone ZooKeeper create znodes on a server's machine.
func (c *cluster) runStandalone(server int, paths ...string) {
	c.Helper()
	s := c.sites[server]
	config := s.config
	s.config = append(settings[:len(settings):len(settings)], fmt.Sprintf("clientPort=%d", s.port))
	s.apache(debian)
	for _, path := range paths {
		c.put(server, path)
	}
	c.kill(server)
	s.config = config
}

func (s *site) zooKeeperFiles() string { return filepath.Join(s.dir, "data", "version-2") }

func TestEnsemble_ComparesTheFilesOfStandaloneZooKeepers(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	servertest.ExpectAlarms(t, "digest_mismatch", "cluster_id_mismatch")
	c := newCluster(t, 3)
	original, older, fork := c.sites[0], c.sites[1], c.sites[2]
	c.runStandalone(0, "/old")
	for _, clone := range []*site{older, fork} {
		require.NoError(t, os.CopyFS(clone.zooKeeperFiles(), os.DirFS(original.zooKeeperFiles())))
	}
	c.runStandalone(0, "/new")
	c.runStandalone(2, "/load", "/load/1", "/load/2")
	giveUp := func(server int) {
		c.empty(server)
		files := c.sites[server].zooKeeperFiles()
		require.NoError(c.T, os.Rename(files, files+".aside"))
	}
	c.each(map[string]func(*cluster){
		"a longer fork stops the election": func(c *cluster) {
			c.startWithoutWaiting(servers.Troupe, 0, 1, 2)
			fork.awaitUnavailable("'troupe' and 'version-2'")
			original.awaitUnavailable("'troupe' and 'version-2'")
			c.wantNotServing("two of the copies differ", 0, 1, 2)
			c.kill(0, 1, 2)
			original.awaitOutput("The first election compares", "check")
			giveUp(2)
			c.startAndServe(0, 1, 2)
			for i := range c.sites {
				c.has(i, "/old", "/new")
			}
		},
		"also beside an empty voter": func(c *cluster) {
			require.NoError(c.T, os.RemoveAll(older.zooKeeperFiles()))
			c.startWithoutWaiting(servers.Troupe, 0, 1, 2)
			fork.awaitUnavailable("choose the server whose data to keep")
			original.awaitUnavailable("choose the server whose data to keep")
		},
		"older copies need no decision": func(c *cluster) {
			require.NoError(c.T, errors.Join(os.RemoveAll(fork.zooKeeperFiles()), os.CopyFS(fork.zooKeeperFiles(), os.DirFS(older.zooKeeperFiles()))))
			c.startAndServe(0, 1, 2)
			for i := range c.sites {
				c.has(i, "/old", "/new")
			}
		},
		"the ensemble refuses a late copy with other writes": func(c *cluster) {
			for _, s := range c.sites { // the first election waits that long for the late copy
				config := s.config
				s.config = append(slices.Clip(config), "initLimit=2")
				defer func() { s.config = config }()
			}
			c.startAndServe(1, 2)
			c.startWithoutWaiting(servers.Troupe, 0)
			original.awaitUnavailable("move the subdirectories 'troupe' and 'version-2' of its")
			c.kill(0)
			giveUp(0)
			c.startAndServe(0)
			c.has(0, "/load")
		},
	})
}
