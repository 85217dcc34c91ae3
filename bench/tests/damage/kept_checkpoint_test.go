//go:build integration

package damage

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/persistence/unlocked"
)

func TestKeptCheckpoint_DamageNeverKeepsAServerFromServing(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1, "forceSync=no", "scrub.interval=100")
	s := c.servers[0]
	c.write(s, 50)
	wait.Within(t, timeout, "the log is trimmed", func() bool {
		c.pad(s, 40)
		l, err := unlocked.OpenRetainedLog(filepath.Dir(dataOf(s)), "")
		require.NoError(t, err)
		require.NoError(t, l.Close())
		if l.Start.Zxid != l.Trimmed {
			t.Fatalf("the log begins after %v, but can be replayed only from %v", l.Trimmed, l.Start.Zxid)
		}
		return l.Trimmed > 0
	})
	c.stop(true, s)

	kept, err := filepath.Glob(filepath.Join(dataOf(s), "state", "checkpoint.*", "*"))
	if err != nil || len(kept) == 0 {
		t.Fatalf("no kept checkpoint (error %v)", err)
	}
	for _, path := range kept {
		require.NoError(t, os.Remove(path)) // the snapshot may have another link to the file
		require.NoError(t, os.WriteFile(path, []byte("garbage"), 0o600))
	}
	if p := c.check(s); !p.OK || p.Damage != "" {
		t.Errorf("troupe check predicts %+v, want a plain start", p)
	}
	c.start(s)
	c.write(s, 50)
	c.wantAllWrites(s)
	if out, err := c.troupe("log", "/99", configOf(s)); err != nil || !strings.Contains(out, "create") || c.repairs(s) > 0 {
		t.Errorf("after %d repairs, troupe log: %v: %s", c.repairs(s), err, out)
	}
}
