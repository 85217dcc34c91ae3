//go:build integration

package damage

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/wire"
	"troupe/wire/client"
)

// truncateLog cuts a stopped server's log off at the record that creates a znode.
func (c *cluster) truncateLog(s *servers.Server, znode int) {
	c.Helper()
	path, content := c.newest(s, files[0])
	at := bytes.Index(content, []byte(value(znode)))
	if at < 0 {
		c.Fatalf("%s does not have znode %d", path, znode)
	}
	require.NoError(c.T, os.Truncate(path, int64(at)))
}

func TestRepair_WithoutQuorumKeepsTheMostThatAnyServerCanRecover(t *testing.T) {
	for name, begin := range map[string]func(*testing.T) *cluster{
		"static":       func(t *testing.T) *cluster { return newCluster(t, 3, "snapCount=100000") },
		"self-managed": func(t *testing.T) *cluster { return newSelfManaged(t) },
	} {
		t.Run(name, func(t *testing.T) {
			servertest.SkipUnlessLong(t)
			t.Parallel()
			c := begin(t)
			c.write(c.servers[0], 100)
			c.wantAllWrites(c.servers...)
			created := c.creationZxids(c.servers[0])
			c.stop(true, c.servers...)
			worst, middle, best := c.servers[0], c.servers[1], c.servers[2]
			for s, znode := range map[*servers.Server]int{worst: 30, middle: 60, best: 90} {
				c.truncateLog(s, znode)
				c.wantRepairRefused(s, "unreachable")
			}
			c.start(c.servers...)
			for _, s := range c.servers {
				c.awaitStatus(s, "); run 'troupe repair --accept-data-loss")
			}
			// A busy server logs several writes as one record, so the cut may cost more than the writes from znode 90 on.
			recoverable, err := strconv.ParseInt(bestZxid.FindStringSubmatch(c.wantRepairRefused(best, "(best)"))[1], 0, 64)
			require.NoError(t, err)
			unreadable := len(slices.DeleteFunc(created, func(z wire.Zxid) bool { return z <= wire.Zxid(recoverable) }))
			if unreadable < 10 || unreadable >= 40 {
				t.Fatalf("the best server cannot read %d writes, want at least 10, and fewer than the second best", unreadable)
			}
			c.wantRepairRefused(worst, "can recover the most", "--accept-data-loss")
			c.wantRepairRefused(middle, "can recover the most", "--accept-data-loss")
			c.repairByHand(best, "--accept-data-loss")
			c.repairByHand(middle, "--accept-data-loss")
			c.awaitStatus(worst, "the quorum lacks")
			c.repairByHand(worst, "--accept-data-loss")
			for _, s := range c.servers {
				if n := c.missing(s); n != unreadable {
					t.Errorf("%s lacks %d writes, want the %d that no server could read", s.Dir, n, unreadable)
				}
			}
		})
	}
}

func TestRepair_NamesTheServerThatStillHasTheLostWrites(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	c := newCluster(t, 3, "snapCount=100000")
	c.write(c.servers[0], 100)
	c.wantAllWrites(c.servers...)
	c.stop(true, c.servers...)
	damaged, intact := c.servers[0], c.servers[2]
	c.truncateLog(damaged, 60)
	c.start(damaged, intact)
	c.awaitStatus(damaged, "server 3 is intact")
	if out, err := c.troupe("repair", configOf(damaged), "--accept-data-loss"); err != nil || !strings.Contains(out, "Server 3 still has") {
		t.Errorf("troupe repair: got %q (error %v), want it to name server 3", out, err)
	}
	c.wantAllWrites(damaged, intact)
}

var bestZxid = regexp.MustCompile(`(0x[0-9a-f]+) \(best\)`)

// creationZxids returns the zxid of each acknowledged write.
func (c *cluster) creationZxids(s *servers.Server) []wire.Zxid {
	c.Helper()
	created := make([]wire.Zxid, c.acked)
	c.with(s, func(conn *client.Conn) error {
		for i := range created {
			_, stat, err := conn.Get(c.ctx, fmt.Sprint("/", i), false)
			if err != nil {
				return err
			}
			created[i] = stat.Czxid
		}
		return nil
	})
	return created
}

// wantRepairRefused runs 'troupe repair', which must fail with the given text and leave the files in place.
func (c *cluster) wantRepairRefused(s *servers.Server, text string, flags ...string) (output string) {
	c.Helper()
	out, err := c.troupe(append([]string{"repair", configOf(s)}, flags...)...)
	moved, _ := filepath.Glob(dataOf(s) + ".*-*") // Glob fails only for a malformed pattern
	if err == nil || !strings.Contains(out, text) || len(moved) > 0 {
		c.Fatalf("troupe repair %v: %v, kept %v, output:\n%s\nwant a refusal with %q", flags, err, moved, out, text)
	}
	return out
}

func TestStart_RefusesAnotherServersSnapshot(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	own, other := newCluster(t, 1, "dataLogDir="+t.TempDir()), newCluster(t, 1, "dataLogDir="+t.TempDir())
	s := own.servers[0]
	own.write(s, 100)
	other.write(other.servers[0], 60)
	own.stop(false, s)
	other.stop(false, other.servers[0])
	require.NoError(t, os.RemoveAll(dataOf(s)))
	require.NoError(t, os.CopyFS(dataOf(s), os.DirFS(dataOf(other.servers[0]))))
	own.wantRefusal(s, "do not belong together")
	own.repairByHand(s)
	own.start(s)
	own.wantAllWrites(s)
}
