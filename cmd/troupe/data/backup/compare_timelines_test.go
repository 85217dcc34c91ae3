//go:build integration

package backup

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/wire/schema"
)

// The original has a write after the point from which a drill was restored. If its log is unreadable, the drill must not
// pass for the timeline that has every write.
func TestChooseComplete_UnreadableLogCountsAsWrites(t *testing.T) {
	for name, spoil := range map[string]func(path string) error{
		"intact":     func(string) error { return nil },
		"missing":    os.Remove,
		"corrupt":    func(path string) error { return os.WriteFile(path, slices.Repeat([]byte{0xff}, 280), 0o600) },
		"truncated":  func(path string) error { return os.Truncate(path, 3) },
		"unreadable": func(path string) error { return errors.Join(os.Remove(path), os.Mkdir(path, 0o700)) },
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			require.NoError(t, os.CopyFS(dir, os.DirFS("testdata/format4")))
			_, all, err := (&Store{storage: dirStorage(dir)}).restorableTimelines()
			require.NoError(t, err)
			original, drill := all[len(all)-2], all[len(all)-1]
			branch := original.m.Logs[0].AfterZxid
			drill.m.Origin = &Origin{Timeline: original.number, Zxid: branch, Digest: drill.m.Snapshots[0].Digest}
			hasWrite := false
			original.m.scanLogs(original.dir, branch, original.m.Zxid, func(r *schema.Record) bool {
				hasWrite = hasWrite || isClientWrite(r)
				return true
			})
			if !hasWrite {
				t.Fatal("the sample's log has no client write")
			}

			require.NoError(t, spoil(filepath.Join(original.dir.String(), original.m.Logs[0].File)))
			if c := chooseComplete(all, nil, RecoveryTarget{}); c.question == "" {
				t.Errorf("timeline %d is chosen, want a question", c.timelines[0].number)
			}
		})
	}
}

func TestReview_AsksIfTheSuccessorRunsOnOtherMachines(t *testing.T) {
	type voters = map[string]string
	production := voters{"1": "zk1:2888", "2": "zk2:2888"}
	for name, c := range map[string]struct {
		earlier, later voters
		target         *targetIdentity
		asks           bool
	}{
		"in place":                   {earlier: production, later: production},
		"with one survivor":          {earlier: production, later: voters{"1": "zk1:2888", "3": "zk3:2888"}},
		"standalone":                 {},
		"on a copy":                  {earlier: production, later: voters{"1": "drill1:2888"}, asks: true},
		"on a standalone copy":       {earlier: production, asks: true},
		"the target has moved there": {earlier: production, target: &targetIdentity{clusterID: "later"}},
		"the target has had both":    {earlier: production, target: &targetIdentity{clusterID: "next", replaced: []string{"later"}}},
		"the target is the original": {earlier: production, later: production, target: &targetIdentity{clusterID: "earlier"}, asks: true},
	} {
		all := []timeline{
			{number: 1, m: &Manifest{ClusterID: "earlier", Voters: c.earlier}},
			{number: 2, m: &Manifest{ClusterID: "later", Voters: c.later, Predecessors: []Predecessor{{Timeline: 1}}}},
		}
		if got := c.target.review(only(all[1]), all); (got.question != "") != c.asks {
			t.Errorf("%s: question = %q, want one: %t", name, got.question, c.asks)
		}
	}
}
