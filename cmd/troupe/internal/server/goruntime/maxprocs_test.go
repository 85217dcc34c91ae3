package goruntime

import (
	"context"
	"os"
	"runtime"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/syndtr/goleveldb/leveldb/storage"

	"troupe/persistence"
	"troupe/wire"
	"troupe/wire/schema"
)

// setMaxProcs sets the GOMAXPROCS environment variable, and runs TuneScheduler until the test ends.
func setMaxProcs(t *testing.T, value string) {
	t.Helper()
	before := runtime.GOMAXPROCS(0)
	t.Cleanup(func() { runtime.GOMAXPROCS(before) })
	t.Setenv("GOMAXPROCS", value)
	if value == "" {
		os.Unsetenv("GOMAXPROCS")
	}
	over, cancel := context.WithCancel(t.Context())
	cancel()
	TuneScheduler(over)
}

// GOMAXPROCS is one more than the CPU count, unless the user has set it.
func TestSpareProcs_GOMAXPROCSExceedsCPUsByOne(t *testing.T) {
	setMaxProcs(t, "")
	runtime.SetDefaultGOMAXPROCS()
	processors := runtime.GOMAXPROCS(0)
	for range 2 { // repeating the adjustment must not raise GOMAXPROCS again
		setMaxProcs(t, "")
		if n := runtime.GOMAXPROCS(0); n != processors+spareProcs {
			t.Errorf("GOMAXPROCS = %d on %d CPUs, want %d more than the CPUs", n, processors, spareProcs)
		}
	}
	runtime.GOMAXPROCS(1)
	setMaxProcs(t, "1")
	if n := runtime.GOMAXPROCS(0); n != 1 {
		t.Errorf("%d places, the user wants 1", n)
	}
}

// slowSyncDir is a directory whose files take a while to sync. To Go's scheduler that is like fdatasync: a blocking
// system call, too short for sysmon to retake the P.
type slowSyncDir struct{ storage.Storage }

type nappingFile struct{ storage.Writer }

func (n slowSyncDir) Create(fd storage.FileDesc) (storage.Writer, error) {
	w, err := n.Storage.Create(fd)
	return nappingFile{w}, err
}

func (nappingFile) Sync() error {
	_ = syscall.Nanosleep(&syscall.Timespec{Nsec: 1000}, nil) // ignore the error: a signal may interrupt the sleep
	return nil
}

// On one CPU, the test counts the WAL syncs during which another runnable goroutine runs. There are more with the spare
// P than without, however busy the machine is.
func TestSpareProcs_GoroutinesRunDuringFsync(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(0))
	log, _, err := persistence.OpenLog(t.TempDir(), persistence.Options{Open: func(dir string) (storage.Storage, error) {
		files, err := persistence.OpenFiles(dir)
		return slowSyncDir{files}, err
	}})
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	var turns, quit atomic.Int64
	go func() {
		for quit.Load() == 0 {
			turns.Add(1)
			runtime.Gosched()
		}
	}()
	defer quit.Store(1)
	const rounds, syncs, enough = 100, 25, 25
	served := make(map[int]int) // number of syncs during which the other goroutine ran, by GOMAXPROCS
	z := wire.Zxid(0)
	for range rounds {
		for _, places := range []int{1, 1 + spareProcs} {
			runtime.GOMAXPROCS(places)
			for range syncs {
				before := turns.Load()
				z++
				if err := log.Append([]schema.Entry{{Zxid: z, Data: []byte("a")}}, 0); err != nil {
					t.Fatal(err)
				}
				if turns.Load() > before {
					served[places]++
				}
				runtime.Gosched()
			}
		}
		if served[1+spareProcs] >= served[1]+enough {
			return
		}
	}
	t.Errorf("of %d syncs per GOMAXPROCS value, the other goroutine ran during %v; want more with the spare P", rounds*syncs, served)
}
