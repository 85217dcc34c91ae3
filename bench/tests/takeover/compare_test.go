//go:build integration

package takeover

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/bench/tests/servertest"
)

// TestCompare_ImportedTreeEqualsSource: 'troupe compare' finds no difference between ZooKeeper's data and the imported
// tree, until a client writes.
func TestCompare_ImportedTreeEqualsSource(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	s := newSite(t, settings...)
	s.apache(debian, saslProvider)
	f := s.fill(true, true)
	f.liveSession.Abandon()
	require.NoError(s.T, s.Kill())
	oldDir := filepath.Join(t.TempDir(), "old")
	require.NoError(s.T, os.CopyFS(oldDir, os.DirFS(filepath.Join(s.dir, "data"))))
	s.troupe()
	compare := func(args ...string) (string, bool) {
		out, err := exec.Command(servertest.TroupeBinary(t), append([]string{"compare", oldDir, s.Addr, "--auth", "digest:super:secret"}, args...)...).Output()
		return string(out), err == nil
	}
	if out, equal := compare(); !equal || !strings.HasPrefix(out, "Equal: ") {
		t.Errorf("compare printed %s, want equal trees", out)
	}
	s.put("/new")
	if out, equal := compare(); equal || !strings.Contains(out, `"/new": znode: missing, and there`) {
		t.Errorf("compare printed %s, want /new reported as missing on one side", out)
	}
	if out, equal := compare("--json"); equal || !strings.Contains(out, `{"path":"/new","field":"znode","a":"missing","b":"there"}`) {
		t.Errorf("compare --json printed %s, want /new reported as missing on one side", out)
	}
}
