//go:build integration

package backup

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"troupe/actors/admin/adminapi"
	"troupe/actors/config"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/wire"
)

// The model test runs the real backup and restore code in simulated time, against simulated ensembles and a simulated
// bucket or a directory. A seed determines the events. model_check_test.go has the invariants.

// plantedFault is a fault of an earlier release, which the simulated servers or bucket bring back.
type plantedFault string

const (
	staleSourceCountsAsSuccess plantedFault = "a stale source counts as success"
	machineClockIsTrusted      plantedFault = "the backup machine's clock is trusted"
	ensembleIsUnknown          plantedFault = "a backup does not know its ensemble"
	unreachableCountsAsPurged  plantedFault = "a replaced server's writer publishes a gap"
	mergeIsNotReserved         plantedFault = "writers starve compaction"
	garbageIsKept              plantedFault = "objects are left behind"
)

const modelInterval = 20 * time.Second

type world struct {
	planted plantedFault
	dir     string // the backup's directory; "" for the bucket
	// reportsNoTenures leaves the epoch history out of barriers, as a standalone server has none.
	reportsNoTenures bool
	// These settings depend on the seed.
	failover                    bool // writers reach all servers, and not only their own
	retention                   time.Duration
	logDownload, snapshotUpload time.Duration

	running sync.WaitGroup

	mu          sync.Mutex
	random      *rand.Rand
	objects     map[string]modelObject
	writes      int
	epoch       wire.Epoch
	ensembles   []*modelEnsemble
	production  *modelEnsemble
	processes   []*process
	failPercent int
	gapsAllowed bool // a log was lost, or purged on all servers
	finishing   bool // writers end after their current backup
	events      []string
	violation   error
}

// process is a continuous backup beside one server.
type process struct {
	world    *world
	ensemble *modelEnsemble
	home     int
	ctx      context.Context
	kill     func()
	clockOff time.Duration
	network  *rand.Rand
}

func (p *process) now() time.Time { return time.Now().Add(p.clockOff) }

// travel delays a message by about the given time, and may lose it.
func (p *process) travel(latency time.Duration) error {
	p.world.mu.Lock()
	delay, lost := latency/2+time.Duration(p.network.Int64N(int64(latency))), p.network.IntN(100) < p.world.failPercent
	p.world.mu.Unlock()
	select {
	case <-p.ctx.Done():
	case <-time.After(delay):
	}
	if lost {
		return errors.New("injected failure")
	}
	return p.ctx.Err()
}

func (w *world) split() *rand.Rand { return rand.New(rand.NewPCG(w.random.Uint64(), 0)) }

// storeOf returns the backup's location as a process sees it.
func (w *world) storeOf(p *process) *Store {
	if w.dir == "" {
		return modelBucket{w, p}.store()
	}
	return &Store{storage: modelDirectory{dirStorage: dirStorage(w.dir), process: p}}
}

// store returns the backup's location without delays and failures.
func (w *world) store() *Store {
	if w.dir == "" {
		return modelBucket{world: w}.store()
	}
	return &Store{storage: dirStorage(w.dir)}
}

// startWriter starts the backup process beside a server, in place of the one that runs there.
func (w *world) startWriter(e *modelEnsemble, home int, clockOff time.Duration) {
	w.killWriters(func(p *process) bool { return p.ensemble == e && p.home == home })
	p := &process{world: w, ensemble: e, home: home, clockOff: clockOff, network: w.split()}
	p.ctx, p.kill = context.WithCancel(context.Background())
	w.processes = append(w.processes, p)
	o := Options{Store: w.storeOf(p), Interval: modelInterval, Retention: w.retention, clock: p.now, random: w.split()}
	w.running.Go(func() {
		for wait := o.jitter(time.Second); ; {
			select {
			case <-p.ctx.Done():
				return
			case <-time.After(wait):
			}
			var servers []*backupSource
			for i := range e.servers {
				api := adminAPI{p, (home + i) % len(e.servers)}
				servers = append(servers,
					&backupSource{cfg: &config.Config{ClientPort: 2181}, auth: "ip", endpoint: remote.Endpoint{Root: "http://model", Transport: api}})
			}
			began := time.Now()
			done, err := takeFrom(p.ctx, servers, o)
			wait = time.Second + o.jitter(time.Second)
			if err == nil {
				wait = modelInterval - o.jitter(modelInterval/10) - time.Since(began)
				w.checkSuccess(e, began, done)
			}
			w.mu.Lock()
			finishing := w.finishing || w.violation != nil
			w.mu.Unlock()
			if finishing {
				return
			}
		}
	})
}

func (w *world) killWriters(selected func(*process) bool) {
	w.processes = slices.DeleteFunc(w.processes, func(p *process) bool {
		if selected(p) {
			p.kill()
		}
		return p.ctx.Err() != nil
	})
}

func (w *world) startWriters(e *modelEnsemble, n int) {
	for home := range n {
		w.startWriter(e, home, 0)
	}
}

func (w *world) stop(e *modelEnsemble) {
	e.stopped = true
	w.killWriters(func(p *process) bool { return p.ensemble == e })
}

// restoreProduction returns a new ensemble with a state from production's backup, or nil if there is none.
func (w *world) restoreProduction(name string) *modelEnsemble {
	p := w.production
	if p.lastSuccess.IsZero() {
		return nil
	}
	e := w.newEnsemble(name, p.history[:p.acknowledgedBy(p.lastSuccess)])
	e.imported, e.ancestors = true, append(slices.Clone(p.ancestors), p.id)
	return e
}

// heal ends the faults of production's servers, and stops all other ensembles.
func (w *world) heal() {
	for i := range w.production.servers {
		w.production.servers[i].down, w.production.servers[i].partitionedAt = false, 0
	}
	for _, e := range w.ensembles {
		if e != w.production {
			w.stop(e)
		}
	}
}

// loseObject removes a random object whose name contains a text.
func (w *world) loseObject(text string) {
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(w.objects)), func(name string) bool { return !strings.Contains(name, text) })
	if len(names) == 0 {
		return
	}
	name := names[w.random.IntN(len(names))]
	delete(w.objects, name)
	if w.dir != "" {
		if err := dirStorage(w.dir).remove(name); err != nil {
			w.violate(err, "losing a file")
		}
	}
}

// randomEvent causes one event, and returns its name.
func (w *world) randomEvent(mayLoseLogs bool) string {
	p, home := w.production, w.random.IntN(3)
	healthy := !slices.ContainsFunc(p.servers[:], func(s modelServer) bool { return s.down || s.partitionedAt > 0 })
	caughtUp := time.Since(p.lastSuccess) < 2*modelInterval && !slices.ContainsFunc(p.servers[:], func(s modelServer) bool {
		return s.walStart >= p.acknowledgedBy(p.lastSuccess)
	})
	switch n := w.random.IntN(100); {
	case n < 15:
		w.startWriter(p, home, 0)
		return "a writer is killed"
	case n < 25:
		w.startWriter(p, home, []time.Duration{9 * time.Hour, -9 * time.Hour, 400 * 24 * time.Hour}[w.random.IntN(3)])
		return "a writer's machine boots with a wrong clock"
	case n < 35 && healthy && caughtUp:
		p.servers[home].partitionedAt = len(p.history)
		return "a server is partitioned"
	case n < 38 && healthy && caughtUp:
		p.servers[home].down = true
		return "a server is down"
	case n < 52 && healthy && caughtUp:
		p.servers[home].walStart = len(p.history)
		w.startWriter(p, home, 0)
		return "a server is replaced"
	case n < 56:
		w.epoch++
		p.tenures = append(slices.Clone(p.tenures), adminapi.Tenure{Epoch: w.epoch, ID: w.random.Uint64()})
		return "another leader is elected"
	case n < 61:
		if e := w.restoreProduction("drill"); e != nil {
			w.startWriters(e, 2)
		}
		return "a drill begins"
	case n < 63 && caughtUp:
		e := w.newEnsemble("copy", p.history[:p.acknowledgedBy(p.lastSuccess)-1])
		e.id, e.ancestors, e.imported = p.id, p.ancestors, p.imported
		for i := range e.servers {
			e.servers[i].walStart = p.inherited
		}
		e.tenures = append(slices.Clone(p.tenures), e.tenures...)
		w.startWriters(e, 1)
		return "a copy of production's disks is started"
	case n < 66 && !p.lastSuccess.IsZero():
		w.startWriters(w.newEnsemble("unrelated", nil), 1)
		return "an unrelated ensemble is pointed at the backup"
	case n < 68 && caughtUp:
		w.heal()
		w.stop(p)
		w.production = w.restoreProduction("production")
		w.startWriters(w.production, 3)
		return "production is lost and restored"
	case n < 73 && caughtUp:
		w.loseObject(manifestFile)
		return "a manifest is lost"
	case n < 75:
		w.loseObject(manifestCopyFile)
		return "a manifest's copy is lost"
	case n < 78 && mayLoseLogs:
		w.gapsAllowed = true
		w.loseObject([]string{logDir, snapshotDir}[w.random.IntN(2)])
		return "a log or snapshot is lost"
	case n < 80 && mayLoseLogs && healthy:
		w.gapsAllowed = true
		for i := range p.servers {
			p.servers[i].walStart = len(p.history)
		}
		return "all servers purge their logs"
	}
	w.heal()
	return "all faults end"
}

// runClients lets the ensembles take writes for a while.
func (w *world) runClients(d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); {
		w.mu.Lock()
		for _, e := range w.ensembles {
			if name := fmt.Sprint("/", e.name, w.random.IntN(30)); !e.stopped && !e.isIdle {
				if z, _ := e.tree.Lookup(name); z == nil {
					e.commit(&wire.Create{Kind: wire.OpCreate, Path: name, ACL: wire.OpenACL})
				} else {
					e.commit(&wire.SetData{Path: name, Data: fmt.Appendf(nil, "%100d", w.random.Int()), Version: -1})
				}
			}
		}
		pause := time.Duration(w.random.Int64N(int64(6 * time.Second)))
		w.mu.Unlock()
		time.Sleep(pause)
	}
}

// runModel runs one seed against a directory or, given "", a bucket. It returns the first violation of an invariant.
func runModel(t *testing.T, seed uint64, dir string, planted plantedFault) (violation error) {
	synctest.Test(t, func(*testing.T) {
		w := &world{planted: planted, dir: dir, random: rand.New(rand.NewPCG(seed, 0)), objects: make(map[string]modelObject), failPercent: 1}
		w.failover = seed%2 == 0
		w.retention = []time.Duration{0, 10 * time.Minute, 30 * 24 * time.Hour}[seed%3]
		w.logDownload = []time.Duration{800 * time.Millisecond, usualLatency}[w.random.IntN(2)]
		w.snapshotUpload = []time.Duration{30 * time.Second, usualLatency}[w.random.IntN(2)]
		mayLoseLogs := w.random.IntN(3) == 0
		locked := func(do func()) (ok bool) {
			w.mu.Lock()
			defer w.mu.Unlock()
			if w.violation == nil {
				do()
			}
			return w.violation == nil
		}
		locked(func() {
			w.production = w.newEnsemble("production", nil)
			w.startWriters(w.production, 3)
		})
		event := func() {
			w.check()
			w.events = append(w.events, time.Now().Format(time.TimeOnly)+" "+w.randomEvent(mayLoseLogs))
		}
		for i := 0; i < 30 && locked(event); i++ {
			w.runClients(45 * time.Second)
		}
		if locked(func() { w.heal(); w.failPercent = 0; w.startWriters(w.production, 3) }) {
			w.runClients(12 * time.Minute) // longer than a lease
			locked(func() { w.finishing = true })
			w.running.Wait()
			locked(func() { w.check(); w.checkQuiet() })
		}
		w.mu.Lock()
		w.killWriters(func(*process) bool { return true })
		if w.violation != nil {
			violation = fmt.Errorf("seed %d: %w\n%s", seed, w.violation, strings.Join(w.events, "\n"))
		}
		w.mu.Unlock()
		w.running.Wait()
	})
	return violation
}

// modelSeeds returns the first seed and the number of seeds, which TROUPE_BACKUP_SEED and TROUPE_BACKUP_SEEDS may set.
func modelSeeds(t *testing.T, short, long uint64) (first, seeds uint64) {
	first, seeds = 1, short
	if os.Getenv("TROUPE_LONG") != "" {
		seeds = long
	}
	for name, to := range map[string]*uint64{"TROUPE_BACKUP_SEED": &first, "TROUPE_BACKUP_SEEDS": &seeds} {
		if text := os.Getenv(name); text != "" {
			n, err := strconv.ParseUint(text, 10, 64)
			if err != nil {
				t.Fatal(err)
			}
			*to = n
		}
	}
	return first, seeds
}

func TestModel_EveryListedMomentRestoresExactly(t *testing.T) {
	t.Parallel()
	first, seeds := modelSeeds(t, 1, 6)
	for seed := first; seed < first+seeds; seed++ {
		if err := runModel(t, seed, "", ""); err != nil {
			t.Error(err)
		}
	}
}

func TestModel_EveryListedMomentOfADirectoryRestoresExactly(t *testing.T) {
	t.Parallel()
	first, seeds := modelSeeds(t, 1, 6)
	for seed := first; seed < first+seeds; seed++ {
		if err := runModel(t, seed, filepath.Join(t.TempDir(), "backup"), ""); err != nil {
			t.Error(err)
		}
	}
}

func TestModel_FindsPlantedFaults(t *testing.T) {
	if os.Getenv("TROUPE_LONG") == "" {
		t.Skip("set TROUPE_LONG=1")
	}
	for planted, c := range map[plantedFault]struct {
		want      error
		firstSeed uint64 // a seed that is known to find the fault, to keep the search short
	}{
		staleSourceCountsAsSuccess: {errWrongCoverage, 1},
		machineClockIsTrusted:      {errWrongCoverage, 3},
		ensembleIsUnknown:          {errMixedTimeline, 5},
		unreachableCountsAsPurged:  {errNeedlessGap, 9},
		mergeIsNotReserved:         {errTooManyLogs, 1},
		garbageIsKept:              {errTooManyBytes, 1},
	} {
		var found error
		want := c.want
		for seed := c.firstSeed; seed < 40 && !errors.Is(found, want); seed += 2 { // odd seeds have no failover
			found = runModel(t, seed, "", planted)
		}
		if !errors.Is(found, want) {
			t.Errorf("%s: the last seed gave %v, want %v", planted, found, want)
		} else {
			t.Logf("%s: %s", planted, strings.SplitN(found.Error(), "\n", 2)[0])
		}
	}
}
