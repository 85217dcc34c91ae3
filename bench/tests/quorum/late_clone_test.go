package quorum

import (
	"os/exec"
	"path/filepath"
	"testing"

	"troupe/bench/servers"
	"troupe/bench/servers/mesh"
	"troupe/bench/servers/servertest"
	"troupe/cluster/health"
	"troupe/wire"
	"troupe/wire/client"
)

// A leader of release 0.10.0 cannot compare a log that began with an import, so an upgraded clone takes its checkpoint,
// which is older than the clone's log. The clone must still count, because the leader has no quorum without it.
func TestUpgrade_LateCloneCompletesTheQuorumOfAnEarlierLeader(t *testing.T) {
	servertest.SkipUnlessLong(t)
	servertest.ExpectAlarms(t, "data_quarantined")
	t.Parallel()
	released := servertest.ReleasedBinary(t, "97078df3")
	t.Run("static", func(t *testing.T) { growWithLateClone(t, released, false) })
	t.Run("dynamic", func(t *testing.T) { growWithLateClone(t, released, true) })
}

func growWithLateClone(t *testing.T, released string, isDynamic bool) {
	t.Parallel()
	const original, early, late = 0, 1, 2
	r := &resizable{listed: []int{original}, lines: make(map[int]string)}
	spec := mesh.Spec{AdjustSpec: func(server int, spec *servers.ServerSpec) {
		r.omitUnlisted(server, spec)
		if server != late {
			spec.Binary = released
		}
	}}
	spec.Config = []string{tick, shortInitLimit}
	r.ensemble = plan(t, spec)
	r.up(original)
	r.writable(original)
	r.stop(original)
	// The log goes on in a later epoch, as after an import or a restore.
	recovery := exec.CommandContext(r.ctx, released, "ensemble", "recover", "--yes", filepath.Join(r.Dir(original), "zoo.cfg"))
	if out, err := recovery.CombinedOutput(); err != nil {
		t.Fatalf("troupe ensemble recover: %v: %s", err, out)
	}
	r.extra = []string{"snapCount=2"} // the last checkpoint is in that epoch, and before the mark
	r.up(original)
	r.puts(original, "/early", 10)
	r.stop(original)
	r.extra = nil
	r.up(original)
	r.put(original, mark)
	r.stop(original)
	r.copyDisk(original, early)
	r.copyDisk(original, late)

	r.listed = []int{original, early, late}
	if isDynamic {
		r.extra = []string{"reconfigEnabled=true", "skipACL=yes"}
	}
	r.up(original, early)
	r.awaitReport(original, "all three are voters", func(h health.Report) bool { return areServers(h.VoterIDs(), r.listed) })
	if isDynamic { // the leader then sends no quorum rules with its checkpoint
		r.use(original, func(c *client.Conn) error {
			_, _, err := c.Reconfig(r.ctx, &wire.Reconfig{Joining: r.lines[early] + ";" + r.Addr(early), ConfigID: -1})
			return err
		})
	}
	r.put(original, "/grown")
	r.stop(early)

	r.up(late, original)
	r.awaitLog(late, `"code":"snapshot_received"`)
	r.put(late, "/joined")
	r.up(early)
	tree := r.wantEqualTrees()
	for _, path := range []string{mark, "/grown", "/joined"} {
		if tree[path].Data != path {
			t.Errorf("the acknowledged write of %s is lost: got %+v", path, tree[path])
		}
	}
}
