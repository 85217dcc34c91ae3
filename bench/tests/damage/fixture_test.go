//go:build integration

package damage

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/bench/servers"
)

// history describes what the servers of a test case did before the fault.
type history struct {
	victim  string
	kill    bool
	padding int
}

func (h history) String() string {
	return fmt.Sprintf("%s,%s,%d MiB", h.victim, map[bool]string{false: "clean stop", true: "kill -9"}[h.kill], h.padding)
}

// version identifies a kind of file on one server.
type version struct {
	server *servers.Server
	file   string
}

// fixture is a stopped cluster with a copy of its files. Test cases with the same history take turns using one fixture.
type fixture struct {
	stopped  *cluster             // the stopped servers; the first of them was the last leader
	versions map[version][][]byte // earlier contents, oldest first
}

func newFixture(t *testing.T, h history) *fixture {
	c := newCluster(t, map[bool]int{true: 1, false: 3}[h.victim == "standalone"], "scrub.interval=500")
	f := &fixture{stopped: c, versions: make(map[version][][]byte)}
	c.write(c.servers[0], 50)
	f.rememberVersions(h)
	c.stop(false, c.servers...) // the next start flushes the storage engine's journals to tables
	c.start(c.servers...)
	if h.padding > 0 {
		c.pad(c.servers[0], h.padding)
	}
	c.write(c.servers[0], 50)
	f.rememberVersions(h)

	if i := servers.ServersInMode(c.ctx, c.servers, "leader"); len(i) > 0 {
		c.servers[0], c.servers[i[0]] = c.servers[i[0]], c.servers[0]
	}
	running := c.servers
	if h.victim == "one of two copies" {
		c.stop(false, running[2])
		running = running[:2]
	}
	c.write(running[0], 50)
	c.wantAllWrites(running...)
	for _, s := range slices.Backward(running) {
		c.stop(h.kill, s)
	}
	for _, s := range c.servers {
		require.NoError(c.T, os.CopyFS(filepath.Join(s.Dir, "saved"), os.DirFS(filepath.Dir(dataOf(s)))))
		require.NoError(c.T, os.Link(watermarkOf(s), filepath.Join(s.Dir, "watermark")))
	}
	return f
}

func watermarkOf(s *servers.Server) string { return filepath.Join(dataOf(s), "high-watermark") }

func (f *fixture) rememberVersions(h history) {
	c := f.stopped
	c.wantAllWrites(c.servers...)
	for _, s := range c.servers {
		for _, file := range files {
			if file.padding == h.padding {
				_, b := c.newest(s, file)
				f.versions[version{s, file.name}] = append(f.versions[version{s, file.name}], b)
			}
		}
	}
}

// reset returns the cluster as it was stopped, for one test.
func (f *fixture) reset(t *testing.T) *cluster {
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	t.Cleanup(cancel)
	c := &cluster{T: t, ctx: ctx, binary: f.stopped.binary, acked: f.stopped.acked}
	for _, s := range f.stopped.servers {
		c.adopt(s)
		require.NoError(c.T, os.Truncate(s.LogPath, 0))
		require.NoError(c.T, os.RemoveAll(filepath.Dir(dataOf(s))))
		require.NoError(c.T, os.CopyFS(filepath.Dir(dataOf(s)), os.DirFS(filepath.Join(s.Dir, "saved"))))

		// Restore the original inode of the watermark file. Otherwise the server would treat its data directory as a
		// copy.
		original := filepath.Join(s.Dir, "watermark")
		content, err := os.ReadFile(watermarkOf(s))
		require.NoError(c.T, err)
		require.NoError(c.T, os.WriteFile(original, content, 0o640))
		require.NoError(c.T, os.Remove(watermarkOf(s)))
		require.NoError(c.T, os.Link(original, watermarkOf(s)))
	}
	return c
}
