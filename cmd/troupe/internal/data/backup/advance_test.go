//go:build integration

package backup

import (
	"math/rand/v2"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"troupe/actors/config"
	"troupe/cmd/troupe/internal/cmdutil/remote"
)

// The own server has purged the log, and the others are unreachable, so the backup waits before it publishes a gap.
func TestGap_BackupToDirectoryContinuesAlthoughASnapshotIsDue(t *testing.T) {
	for name, othersReturn := range map[string]bool{"the others stay away": false, "the others return in time": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := &world{random: rand.New(rand.NewPCG(1, 0))}
				e := w.newEnsemble("production", nil)
				p := &process{world: w, ensemble: e, ctx: t.Context(), network: w.split()}
				dir := dirStorage(filepath.Join(t.TempDir(), "backup"))
				o := Options{Store: &Store{storage: dir}, Interval: modelInterval, Retention: time.Hour}
				backUp := func() *Result {
					t.Helper()
					var servers []*backupSource
					for i := range e.servers {
						servers = append(servers, &backupSource{cfg: &config.Config{ClientPort: 2181}, auth: "ip", endpoint: remote.Endpoint{Root: "http://model", Transport: adminAPI{p, i}}})
					}
					done, err := takeFrom(t.Context(), servers, o)
					if err != nil {
						t.Fatal(err)
					}
					return done
				}
				backUp()
				backUp()
				time.Sleep(o.Retention * 3 / 4) // simulated time, after which a snapshot is due
				e.commit(nil)
				e.servers[0].walStart = len(e.history)
				time.AfterFunc(2*modelInterval, func() {
					w.mu.Lock()
					defer w.mu.Unlock()
					w.failover = othersReturn
				})

				done := backUp()
				if hasGap := done.LogGapReason != ""; !done.CopiedSnapshot || hasGap == othersReturn {
					t.Errorf("got %+v, want a snapshot, and a gap only if the others stay away", done)
				}
				m, err := load(dir)
				if err != nil {
					t.Fatal(err)
				}
				if _, _, err := m.rebuild(dir, Zxid(e.history[len(e.history)-1].record.Zxid)); err != nil {
					t.Errorf("the latest state cannot be restored: %v", err)
				}
			})
		})
	}
}
