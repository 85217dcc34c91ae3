package memory

import (
	"math"
	"runtime/debug"
	"sync/atomic"
)

// Limit is a limit for the memory of this process.
type Limit struct {
	Bytes  int64
	Source string // where the limit is set: a cgroup file, a ulimit flag or an environment variable
}

// memLimitEnv is the environment variable that sets Go's memory limit.
const memLimitEnv = "GOMEMLIMIT"

// systemLimitBytes caches the system's memory limit in bytes, as last found by SystemLimit. It is 0 before the first call.
var systemLimitBytes atomic.Int64

// SystemLimit returns the lowest limit that the system sets for this process, or the machine's memory if there is none.
// It can change while the process runs.
func SystemLimit() Limit {
	l := Limit{math.MaxInt64, "nothing"}
	for _, other := range limits() {
		if other.Bytes < l.Bytes {
			l = other
		}
	}
	systemLimitBytes.Store(l.Bytes)
	return l
}

// requestedLimit is the memory limit that the operator has set with GOMEMLIMIT. It is read before SetGoMemoryLimit can lower Go's
// limit.
var requestedLimit = debug.SetMemoryLimit(-1)

// SetGoMemoryLimit sets Go's memory limit to the system limit minus the reserve, or to GOMEMLIMIT if that is lower, and
// returns the result. Call it before loading any data.
func SetGoMemoryLimit() Limit {
	l := SystemLimit()
	l.Bytes -= reservedBytes(l.Bytes)
	if requestedLimit < l.Bytes {
		l = Limit{requestedLimit, memLimitEnv}
	}
	debug.SetMemoryLimit(l.Bytes)
	return l
}

// reservedBytes returns the part of a system memory limit that is kept back from Go. The kernel also charges the binary's
// pages, socket buffers, page tables and dirty file pages to the process, and LevelDB needs some page cache. In
// measurements, 10% covered all of these; the minimum of 16 MiB covers the binary.
func reservedBytes(limit int64) int64 { return min(max(limit/10, 16<<20), limit/2) }

// GoMemoryLimit returns how much memory Go may use: the lower of its own limit and the system's limit less the reserve.
func GoMemoryLimit() int64 {
	system := systemLimitBytes.Load()
	if system == 0 {
		system = SystemLimit().Bytes
	}
	return min(debug.SetMemoryLimit(-1), system-reservedBytes(system))
}
