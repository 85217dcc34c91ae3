//go:build integration

package damage

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/bench/servers/alarms"
	"troupe/bench/tests/servertest"
)

// newSelfManaged starts three servers that find each other by ensemble.servers.
func newSelfManaged(t *testing.T, config ...string) *cluster {
	c := &cluster{T: t, binary: servertest.TroupeBinary(t)}
	var cancel context.CancelFunc
	c.ctx, cancel = context.WithTimeout(t.Context(), timeout)
	t.Cleanup(cancel)
	servertest.ExpectAlarms(t, alarms.OfDiskFault...)
	ports, err := servers.ReserveFreePorts(3)
	require.NoError(c.T, err)
	var addresses []string
	for _, port := range ports {
		addresses = append(addresses, fmt.Sprint("127.0.0.1:", port))
	}
	for _, own := range addresses {
		s, err := servers.Start(c.ctx,
			servers.ServerSpec{Kind: servers.Troupe, Binary: c.binary, Dir: t.TempDir(), WaitOnlyForPort: true,
				Config: append([]string{"tickTime=200", "maxSessionTimeout=60000",
					"admin.enableServer=false", "ensemble.size=3", "ensemble.address=" + own,
					"ensemble.servers=" + strings.Join(addresses, ","), "quorumSecret=" + strings.Repeat("s", 20)}, config...)})
		require.NoError(c.T, err)
		c.adopt(s)
	}
	c.awaitServing(c.servers...)
	return c
}

func TestRepair_SelfManagedMemberRejoins(t *testing.T) {
	servertest.SkipUnlessLong(t)
	membership := file{pattern: "membership"}
	for name, damage := range map[string]struct {
		file  file
		fault fault
	}{"truncated log": {files[0], faults[3]}, "damaged membership": {membership, faults[1]}, "deleted membership": {membership, faults[5]}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newSelfManaged(t)
			s := c.servers[0]
			c.write(s, 20)
			c.stop(false, s)
			c.damage(s, damage.file, damage.fault)
			if p := c.check(s); p.Outcome != "repair" {
				t.Fatalf("check has said %+v, want repair", p)
			}
			c.start(s)
			c.wantAllWrites(c.servers...)
			wait.Within(c.T, timeout, "the server votes again", func() bool { mode, _ := s.Mode(c.ctx); return mode == "follower" || mode == "leader" })
			if n := c.repairs(s); n != 1 {
				t.Errorf("repairs = %d, want 1", n)
			}
		})
	}
}

func TestRepair_MemberThatLostItsIDRejoinsAfterManualRepair(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	c := newSelfManaged(t)
	s := c.servers[0]
	c.write(s, 5)
	c.stop(false, s)
	require.NoError(c.T, filepath.WalkDir(dataOf(s), func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		return os.Truncate(path, 0)
	}))
	c.start(s)
	c.awaitStatus(s, "which cluster")
	c.repairByHand(s)
	c.wantAllWrites(s)
}
