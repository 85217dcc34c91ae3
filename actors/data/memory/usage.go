package memory

import (
	"runtime/metrics"
	"sync/atomic"
)

const (
	// WarnPercent and RefusePercent are percentages of GoMemoryLimit. At WarnPercent the server logs a warning. At
	// RefusePercent its memory is full: it can keep working, but should accept no more data.
	WarnPercent, RefusePercent = 80, 90
	// Startup, checkpoints and snapshot transfers need temporary memory: a fixed amount (24 MiB) plus a fraction of the
	// data size (1/10). Under a small memory limit, the fixed amount is capped at maxWorkPercent of the limit, so that
	// an empty server still has headroom.
	workingMemoryBytes, workingMemoryShare, maxWorkPercent = 24 << 20, 10, 30
)

// closeBytesPerEphemeral is the temporary memory that closing a session needs per ephemeral: its path, and the old
// value that stays readable until all are deleted.
const closeBytesPerEphemeral = 250

// maxEphemerals is the largest number of ephemerals that one session owns.
var maxEphemerals atomic.Int64

// ReserveForEphemerals records the largest number of ephemerals that one session owns.
func ReserveForEphemerals(ephemerals int) { maxEphemerals.Store(int64(ephemerals)) }

// UsedBytes estimates the memory that this process needs: the live heap, plus a reserve for temporary allocations.
func UsedBytes() int64 {
	lives := liveBytes()
	return lives + max(lives/workingMemoryShare, closeBytesPerEphemeral*maxEphemerals.Load()) + min(workingMemoryBytes, GoMemoryLimit()/100*maxWorkPercent)
}

// UsedPercent returns UsedBytes as a percentage of GoMemoryLimit. It can exceed 100.
func UsedPercent() int { return int(UsedBytes() * 100 / max(GoMemoryLimit(), 1)) }

// Headroom returns how many more bytes of data fit before the process is full.
func Headroom() int64 {
	free := GoMemoryLimit()/100*RefusePercent - UsedBytes()
	return max(free-free/workingMemoryShare, 0)
}

// GCCycles returns the number of completed garbage collections. UsedBytes reflects the heap as of the last one.
func GCCycles() int64 { return read("/gc/cycles/total:gc-cycles")[0] }

// liveBytes returns the live heap after the last garbage collection, plus stacks and runtime metadata.
func liveBytes() int64 {
	s := read("/gc/heap/live:bytes", "/memory/classes/total:bytes", "/memory/classes/heap/objects:bytes", "/memory/classes/heap/unused:bytes",
		"/memory/classes/heap/free:bytes", "/memory/classes/heap/released:bytes")
	return s[0] + s[1] - s[2] - s[3] - s[4] - s[5]
}

// mappedBytes returns the address space that the Go runtime has mapped.
func mappedBytes() int64 { return read("/memory/classes/total:bytes")[0] }

func read(names ...string) []int64 {
	samples, values := make([]metrics.Sample, len(names)), make([]int64, len(names))
	for i, n := range names {
		samples[i].Name = n
	}
	metrics.Read(samples)
	for i := range samples {
		values[i] = int64(samples[i].Value.Uint64())
	}
	return values
}
