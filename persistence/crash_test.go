package persistence

import (
	"errors"
	"flag"
	"fmt"
	"sync"
	"testing"

	"troupe/bench/tests/servertest"
	"troupe/persistence/faultfs"
	"troupe/persistence/internal/diskerr"
	"troupe/persistence/internal/disktest"
)

var (
	crashSeeds = flag.Int("crash.seeds", servertest.Rounds(4, 8), "histories of TestCrash")
	crashSeed  = flag.Int64("crash.seed", 0, "run the one history of this seed")
)

const (
	livesPerSeed = 20  // number of simulated crashes for each random seed
	opsPerLife   = 250 // maximum number of disk operations before a crash
)

// TestCrash runs random sequences of appends, truncations, trims, checkpoints and reopenings. The disk crashes at
// random operations, and the sequence continues on the surviving files. After each crash, all acknowledged data must be
// there, the operation in progress entirely or not at all, and nothing else.
func TestCrash(t *testing.T) {
	disktest.SkipUnderRace(t)
	t.Parallel()
	if *crashSeed != 0 {
		if r := crashHistory(*crashSeed, func(*faultfs.Disk, *Options) {}); r.err != nil {
			t.Fatal(r.err)
		}
		return
	}
	crashes, switched, segmented := 0, 0, 0
	count := func(seed int, r crashResult) {
		if r.err != nil {
			t.Errorf("go test -run TestCrash ./persistence -crash.seed=%d: %v", seed, r.err)
		}
		crashes += r.crashes
		switched += r.switched
		if r.segments > 3 {
			segmented++
		}
	}
	for i, r := range crashHistories(*crashSeeds, func(*faultfs.Disk, *Options) {}) {
		count(i+1, r)
	}
	// Goroutines share the disk, so a seed does not always crash at the same operation, and a small number of seeds may
	// miss rare events such as snapshot switches.
	enough := func() bool { return switched >= *crashSeeds/2 && segmented >= *crashSeeds/2 }
	for seed := *crashSeeds + 1; !enough() && !t.Failed() && seed <= *crashSeeds+30; seed++ {
		count(seed, crashHistory(int64(seed), func(*faultfs.Disk, *Options) {}))
	}
	t.Logf("%d crashes, %d states taken from others, %d logs in many segments", crashes, switched, segmented)
	if !t.Failed() && (crashes < *crashSeeds*livesPerSeed || !enough()) {
		t.Errorf("too little coverage: %d crashes, %d received snapshots, %d logs with many segments", crashes, switched, segmented)
	}
}

// This test checks the crash test itself: it must detect a disk that ignores syncs.
func TestCrash_DetectsMissingSyncs(t *testing.T) {
	disktest.SkipUnderRace(t)
	t.Parallel()
	for name, spoil := range map[string]func(*faultfs.Disk, *Options){
		"names that are not synced":   func(d *faultfs.Disk, _ *Options) { d.IgnoreSyncDir() },
		"a disk that does not sync":   func(d *faultfs.Disk, _ *Options) { d.IgnoreSync() },
		"appends that are not synced": func(_ *faultfs.Disk, o *Options) { o.NoSync = true },
	} {
		t.Run(name, func(t *testing.T) {
			for seed := range int64(16) {
				if r := crashHistory(seed+1, spoil); r.err != nil {
					t.Logf("noticed in history %d: %v", seed+1, r.err)
					return
				}
			}
			t.Error("the missing syncs were not detected")
		})
	}
}

type crashResult struct {
	crashes, switched, segments int
	err                         error
}

// crashHistories runs the random crash test for the seeds 1 to n, several in parallel.
func crashHistories(n int, spoil func(*faultfs.Disk, *Options)) []crashResult {
	results := make([]crashResult, n)
	var wg sync.WaitGroup
	slots := make(chan bool, 4)
	for i := range results {
		wg.Add(1)
		slots <- true
		go func() {
			defer wg.Done()
			defer func() { <-slots }()
			results[i] = crashHistory(int64(i+1), spoil)
		}()
	}
	wg.Wait()
	return results
}

func crashHistory(seed int64, spoil func(*faultfs.Disk, *Options)) (r crashResult) {
	disk := faultfs.New(seed, nil)
	p := newProgram(seed)
	for r.crashes < livesPerSeed && r.err == nil {
		o := Options{writeBuffer: 2 << 10 << p.rnd.Intn(5), SegmentBytes: 2 << 10 << p.rnd.Intn(5)}
		spoil(disk, &o)
		o.Open, o.Files = disk.Open, disk
		disk.CrashAtNthOp(1 + p.rnd.Intn(opsPerLife))
		err := p.live(o)
		r.switched, r.segments = p.switched, p.segments
		if !disk.Crashed() || errors.Is(err, errWrong) || errors.Is(err, diskerr.ErrDamaged) {
			r.err = fmt.Errorf("life %d: %w", r.crashes+1, err)
			return r
		}
		r.crashes++
		if p.rnd.Intn(3) > 0 {
			disk, r.err = disk.AfterPowerLoss()
		} else {
			disk, r.err = disk.KillProcess()
		}
	}
	return r
}
