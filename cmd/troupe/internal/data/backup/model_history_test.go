//go:build integration

package backup

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"troupe/actors/admin/adminapi"
	"troupe/actors/config"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/wire"
)

// This part of the model test takes one-off backups to a directory or a bucket, between steps that run one at a time.

// historyWorld is a world whose steps run one at a time.
type historyWorld struct {
	*world
	t    *testing.T
	past map[*modelEnsemble]*modelEnsemble // the ensemble that each has branched off
	// writers has the ensemble that has last written each timeline, and own the timeline of each ensemble's last backup.
	writers  map[int]*modelEnsemble
	own      map[*modelEnsemble]int
	hidden   map[int]bool // the timelines that are of a newer format
	restores int          // that have succeeded
}

func (h *historyWorld) fail(format string, args ...any) {
	h.t.Helper()
	h.t.Fatalf("%s\n%s", fmt.Sprintf(format, args...), strings.Join(h.events, "\n"))
}

func (h *historyWorld) sources(e *modelEnsemble) (all []*backupSource) {
	p := &process{world: h.world, ensemble: e, ctx: context.Background(), network: h.split()}
	for i := range e.servers {
		all = append(all, &backupSource{cfg: &config.Config{ClientPort: 2181}, auth: "ip", endpoint: remote.Endpoint{Root: "http://model", Transport: adminAPI{p, i}}})
	}
	return all
}

func (h *historyWorld) backUp(e *modelEnsemble) {
	done, err := takeFrom(context.Background(), h.sources(e), Options{Store: h.store(), random: h.split()})
	if err != nil {
		h.fail("the backup of %s (%s) has failed: %v", e.name, e.id, err)
	}
	h.events = append(h.events, fmt.Sprintf("  %s (%s) is backed up to timeline %d, until %v", e.name, e.id, done.Timeline, done.Zxid))
	h.writers[done.Timeline] = e
	h.own[e] = done.Timeline
	e.lastSuccess = done.Time
	e.firstSuccess = cmp.Or(e.firstSuccess, done.Time)
}

// elect starts a new tenure of an ensemble, in the next epoch that its own history allows.
func (h *historyWorld) elect(e *modelEnsemble) wire.Epoch {
	last := e.history[len(e.history)-1].record.Zxid
	epoch := last.Epoch() + 1
	h.epoch = max(h.epoch, epoch)
	e.tenures = append(slices.Clone(e.tenures), adminapi.Tenure{Epoch: epoch, ID: uint64(last)}, adminapi.Tenure{Epoch: epoch, ID: h.random.Uint64()})
	e.commit(nil)
	return epoch
}

// fork starts an ensemble from old disks of production, which lack the last transaction of its backup.
func (h *historyWorld) fork(name string) *modelEnsemble {
	p := h.production
	first := slices.IndexFunc(p.history, func(txn modelTxn) bool { return txn.record.Zxid.Epoch() >= p.tenures[0].Epoch })
	backedUp := p.acknowledgedBy(p.lastSuccess)
	kept := slices.Clone(p.history[:backedUp-1-h.random.IntN(min(8, backedUp-1-first))])
	e := &modelEnsemble{name: name, id: p.id, ancestors: p.ancestors, imported: p.imported, history: kept, tree: replayed(kept), born: time.Now()}
	e.inherited = len(kept)
	e.isFork = true
	e.tenures = slices.DeleteFunc(slices.Clone(p.tenures), func(t adminapi.Tenure) bool { return t.Epoch > kept[len(kept)-1].record.Zxid.Epoch() })
	for i, s := range p.servers {
		e.servers[i].walStart = min(s.walStart, len(kept))
	}
	h.elect(e)
	h.ensembles = append(h.ensembles, e)
	return e
}

func (h *historyWorld) hideDrill() {
	i := slices.IndexFunc(h.ensembles, func(e *modelEnsemble) bool { return e.name != "production" && !e.stopped && !e.hasOwnLocation })
	if i < 0 {
		return
	}
	e := h.ensembles[i]
	e.stopped = true
	h.hidden[h.own[e]] = true
	name, content := timelineDir(h.own[e])+"/"+manifestFile, []byte(`{"format": 99}`)
	if h.dir == "" {
		h.objects[name] = modelObject{content: content, etag: "newer"}
	} else if err := os.WriteFile(filepath.Join(h.dir, name), content, 0o600); err != nil {
		h.t.Fatal(err)
	}
}

// identityOf returns what a running ensemble says about itself.
func (h *historyWorld) identityOf(e *modelEnsemble) *targetIdentity {
	t := &run{servers: h.sources(e)}
	defer t.close()
	if err := t.tryEachServer(context.Background(), func(context.Context) error { return nil }); err != nil {
		h.t.Fatal(err)
	}
	return t.identity(context.Background())
}

// restoreOwn returns the digest of the state that a subtree restore into a running ensemble reads.
func (h *historyWorld) restoreOwn(target *modelEnsemble, at RecoveryTarget) (digest string, uncertainty time.Duration, err error) {
	line, err := h.store().selectOwn(h.identityOf(target), at)
	if err != nil {
		return "", 0, err
	}
	r := &restoreRun{cfg: new(config.Config), from: line, dir: line.String(), existingData: new(existingData)}
	if _, err := r.read(at); err != nil {
		return "", 0, err
	}
	h.restores++
	return r.done.Digest, r.done.TimeUncertainty, nil
}

// digestAt returns the state at a time of the ensemble that e has come from, or of e itself if it existed then.
func (h *historyWorld) digestAt(e *modelEnsemble, moment time.Time) string {
	for moment.Before(e.born) {
		e = h.past[e]
	}
	return e.history[e.acknowledgedBy(moment)-1].digest
}

// runHistories runs a scenario for each seed, on an ensemble that has its first backup. Even seeds use a directory.
func runHistories(t *testing.T, scenario func(h *historyWorld, began time.Time)) {
	first, seeds := modelSeeds(t, 2, 20)
	for seed := first; seed < first+seeds; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := &world{random: rand.New(rand.NewPCG(seed, 0)), objects: make(map[string]modelObject), failover: true}
				h := &historyWorld{world: w, t: t, past: make(map[*modelEnsemble]*modelEnsemble),
					writers: make(map[int]*modelEnsemble), own: make(map[*modelEnsemble]int), hidden: make(map[int]bool)}
				if seed%2 == 0 {
					h.dir = filepath.Join(t.TempDir(), "backup")
				}
				began := time.Now()
				h.production = h.newEnsemble("production", nil)
				h.runClients(time.Minute)
				h.backUp(h.production)
				scenario(h, began)
				if h.restores == 0 {
					t.Error("no restore has succeeded")
				}
			})
		})
	}
}

// The leader's clock is wrong for a while, and is then corrected. The backup's machine has the right time.
func TestModel_RestoreToATimeIsExactOrRefusedAfterClockSteps(t *testing.T) {
	t.Parallel()
	runHistories(t, func(h *historyWorld, began time.Time) {
		p := h.production
		h.runClients(time.Minute)
		h.backUp(p)
		covered := p.lastSuccess.Add(-30 * time.Second)
		if got, _, err := h.restoreOwn(p, RecoveryTarget{Time: covered}); err != nil || got != h.digestAt(p, covered) {
			h.fail("before any clock step, a restore to %v does not give the state at that time: %v", covered, err)
		}
		wrong := []time.Duration{90 * time.Second, -90 * time.Second, 9 * time.Hour, -9 * time.Hour}[h.random.IntN(4)]
		for _, off := range []time.Duration{0, 0, wrong, wrong, 0, 0, 0} {
			if off != p.clockOff && h.random.IntN(2) == 0 {
				p.clockOff = off
				h.elect(p)
			}
			p.clockOff = off
			h.events = append(h.events, fmt.Sprintf("%s the leader's clock is ahead by %v", time.Now().Format(time.TimeOnly), off))
			h.runClients(time.Minute)
			if h.random.IntN(3) > 0 {
				h.backUp(p)
			}
			for range 10 {
				moment := began.Add(time.Duration(h.random.Int64N(int64(time.Since(began)))))
				if got, _, err := h.restoreOwn(p, RecoveryTarget{Time: moment}); err == nil && got != h.digestAt(p, moment) {
					h.fail("a restore to %v does not give the state at that time", moment)
				}
			}
		}
	})
}
