//go:build integration

package takeover

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/wire"
	"troupe/wire/client"
)

// Each case begins with a stopped ensemble that has imported /old from ZooKeeper, and has written /new since.
func TestEnsemble_AnEmptiedMemberImportsAgainOnlyInARehearsal(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	c := newCluster(t, 3)
	c.startWithoutWaiting(servers.Apache, 0, 1, 2)
	c.serve(0, 1, 2)
	c.put(0, "/old")
	c.kill(0, 1, 2)
	c.startAndServe(0, 1, 2)
	c.put(0, "/new")
	for i := range c.sites {
		c.has(i, "/old", "/new")
	}
	c.kill(0, 1, 2)
	c.each(map[string]func(*cluster){
		"two are emptied": (*cluster).emptyTwo,
		"after an import by 0.10.0": func(c *cluster) {
			for _, s := range c.sites {
				require.NoError(c.T, os.WriteFile(s.importRecord(), []byte("The files in version-2 are those of an Apache ZooKeeper\n"), 0o644))
			}
			c.emptyTwo()
		},
		"ZooKeeper's directory is disabled": func(c *cluster) {
			old := filepath.Join(c.sites[2].dir, "data", "version-2")
			require.NoError(c.T, errors.Join(os.Rename(old, old+".retired"), os.WriteFile(old, nil, 0o644)))
			c.empty(2)
			c.startAndServe(0, 1, 2)
			c.has(2, "/old", "/new")
		},
		"all are emptied": func(c *cluster) {
			c.empty(0, 1, 2)
			c.startAndServe(0, 1, 2)
			c.wantMigrationDay(0, 1, 2)
		},
		"the last is emptied late": func(c *cluster) {
			c.emptyTwoUntilTheyLackAQuorum()
			c.kill(0)
			c.empty(0)
			c.startAndServe(0)
			c.wantMigrationDay(0)
		},
		"the only copy is lost": func(c *cluster) {
			c.empty(1, 2)
			c.startWithoutWaiting(servers.Troupe, 1, 2)
			for _, s := range c.sites[1:] {
				s.awaitUnavailable("delete " + s.importRecord())
			}
			c.kill(1, 2)
			require.NoError(c.T, errors.Join(os.Remove(c.sites[1].importRecord()), os.Remove(c.sites[2].importRecord())))
			c.startAndServe(1, 2)
			c.wantMigrationDay(1, 2)
		},
		"ZooKeeper has written since": func(c *cluster) {
			c.empty(0, 1, 2)
			c.startWithoutWaiting(servers.Apache, 1, 2)
			c.serve(1, 2)
			c.put(1, "/later")
			c.kill(1, 2)
			c.startAndServe(1, 2)
			c.has(1, "/old", "/later")
			c.startAndServe(0)
			c.has(0, "/old", "/later")
		},
	})
}

func (c *cluster) startAndServe(which ...int) {
	c.Helper()
	c.startWithoutWaiting(servers.Troupe, which...)
	c.serve(which...)
}

// empty follows the advice of Troupe's messages.
func (c *cluster) empty(which ...int) {
	c.Helper()
	for _, i := range which {
		own := filepath.Join(c.sites[i].dir, "data", "troupe")
		require.NoError(c.T, os.Rename(own, own+".aside"))
	}
}

func (s *site) importRecord() string { return filepath.Join(s.dir, "data", "version-2.is-old.txt") }

func (c *cluster) emptyTwoUntilTheyLackAQuorum() {
	c.Helper()
	c.empty(1, 2)
	c.startWithoutWaiting(servers.Troupe, 1, 2)
	for _, s := range c.sites[1:] {
		s.awaitUnavailable("some do not answer: 1;")
	}
	c.startWithoutWaiting(servers.Troupe, 0)
	for _, s := range c.sites {
		s.awaitUnavailable("too few of the reachable voters have their data")
	}
}

// emptyTwo ends with the remedy for a majority that has lost its data.
func (c *cluster) emptyTwo() {
	c.Helper()
	c.emptyTwoUntilTheyLackAQuorum()
	c.kill(1, 2)
	for _, s := range c.sites[1:] {
		original := s.config
		s.config = append(s.config, "trustEmptyServers=true")
		defer func() { s.config = original }()
	}
	c.startAndServe(1, 2)
	for i := range c.sites {
		c.has(i, "/old", "/new")
	}
}

func (c *cluster) wantMigrationDay(which ...int) {
	c.Helper()
	for _, i := range which {
		c.has(i, "/old")
		c.sites[i].use(func(conn *client.Conn) error {
			switch _, _, err := conn.Get(wait.WithTimeout(c.T, waitTimeout), "/new", false); {
			case err == nil:
				return errors.New("/new has survived")
			case !errors.Is(err, wire.NoNode):
				return err
			}
			return nil
		})
	}
}
