package monitor

import (
	"fmt"
	"os"
	"os/user"
	"runtime"
	sysinfo "runtime/metrics"
	"sync"
	"syscall"
	"time"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"

	"troupe/actors/data/memory"
	"troupe/actors/telemetry/metrics"
)

// Host has statistics of the machine and of this process.
type Host struct {
	Name, OS, OSVersion                string
	User, HomeDir, WorkingDir, TempDir string
	MemoryFree, MemoryTotal            int64 // bytes obtained from the OS: unused, and in total
	MemoryMax                          int64 // see memory.GoMemoryLimit
	MemoryUsedPercent                  int   // percentage of MemoryMax: see memory.UsedPercent
	OpenFiles, MaxOpenFiles            uint64
	DataDirSize, LogDirSize            int64  // sizes of the data and log directories, in bytes
	DiskFree                           *int64 // free bytes on the fuller one of their disks; nil if that is unknown
	Goroutines                         int
	GCPauses                           SummaryValue // garbage collection pauses
	CertificateExpiry                  uint64       // when the first certificate expires, in seconds since 1970; 0 if there is none
}

// cacheFactor is how many times longer a statistic is cached than it took to compute. It limits the CPU time spent on
// counting open files, which takes milliseconds per ten thousand files.
const cacheFactor = 20

// cached wraps an expensive function with a cache. A result is kept 20 times as long as it took to compute, and at
// least for the given duration.
func cached(least time.Duration, count func() uint64) func() uint64 {
	var mu sync.Mutex
	var last uint64
	var until time.Time
	return func() uint64 {
		mu.Lock()
		defer mu.Unlock()
		if begun := time.Now(); !begun.Before(until) {
			last = count()
			now := time.Now()
			until = now.Add(max(least, cacheFactor*now.Sub(begun)))
		}
		return last
	}
}

// readHostStats reads the host statistics. Unavailable ones stay zero.
func readHostStats(disk diskUsage, openFiles func() uint64) Host {
	h := Host{TempDir: os.TempDir(), MemoryMax: memory.GoMemoryLimit(), MemoryUsedPercent: memory.UsedPercent(),
		DataDirSize: disk.dataBytes, LogDirSize: disk.logBytes, DiskFree: disk.freeBytes, WorkingDir: disk.workingDir}
	h.Name, _ = os.Hostname()
	h.HomeDir, _ = os.UserHomeDir()
	if u, err := user.Current(); err == nil {
		h.User = u.Username
	}
	var uname unix.Utsname
	if unix.Uname(&uname) == nil {
		h.OS, h.OSVersion = unix.ByteSliceToString(uname.Sysname[:]), unix.ByteSliceToString(uname.Release[:])
	}
	h.MemoryFree, h.MemoryTotal = osMemory()
	h.Goroutines, h.GCPauses = runtime.NumGoroutine(), gcPauses()
	h.OpenFiles = openFiles()
	var limit syscall.Rlimit
	if syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit) == nil {
		h.MaxOpenFiles = uint64(limit.Cur)
	}
	return h
}

// countFiles returns the number of open files; 0 where the system does not tell.
func countFiles() uint64 {
	self, err := procfs.Self()
	if err != nil {
		return 0
	}
	open, _ := self.FileDescriptorsLen() // 0 after an error
	return uint64(open)
}

// osMemory returns the memory obtained from the OS, in bytes: unused, and in total.
func osMemory() (free, total int64) {
	samples := []sysinfo.Sample{
		{Name: "/memory/classes/heap/free:bytes"},
		{Name: "/memory/classes/heap/released:bytes"},
		{Name: "/memory/classes/total:bytes"},
	}
	sysinfo.Read(samples)
	released := int64(samples[1].Value.Uint64())
	return int64(samples[0].Value.Uint64()), int64(samples[2].Value.Uint64()) - released
}

// gcPauses returns the pauses of the garbage collector. The runtime gives them in buckets, so they are not exact.
func gcPauses() SummaryValue {
	sample := []sysinfo.Sample{{Name: "/sched/pauses/total/gc:seconds"}}
	sysinfo.Read(sample)
	h := sample[0].Value.Float64Histogram()
	s := new(metrics.Summary)
	s.EnableQuantiles()
	for i, n := range h.Counts {
		if n > 0 {
			s.Add(int64(max(h.Buckets[i], 0)*1e6), int(n))
		}
	}
	return SummaryValue{s.Totals(), 1000, s.Quantiles}
}

// EnvVariable is an entry in the output of envi.
type EnvVariable struct{ Name, Value string }

// Environment lists the variables that ZooKeeper lists, and Go's version.
func (f *ServerInfo) Environment() []EnvVariable {
	h := f.Host()
	return []EnvVariable{
		{"zookeeper.version", f.Version},
		{"host.name", h.Name},
		{"java.version", "<NA>"},
		{"go.version", runtime.Version()},
		{"java.io.tmpdir", h.TempDir},
		{"os.name", h.OS},
		{"os.arch", runtime.GOARCH},
		{"os.version", h.OSVersion},
		{"user.name", h.User},
		{"user.home", h.HomeDir},
		{"user.dir", h.WorkingDir},
		{"os.memory.free", megabytes(h.MemoryFree)},
		{"os.memory.max", megabytes(h.MemoryMax)},
		{"os.memory.total", megabytes(h.MemoryTotal)},
	}
}

func megabytes(n int64) string { return fmt.Sprintf("%dMB", n>>20) }
