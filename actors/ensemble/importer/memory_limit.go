package importer

import (
	"fmt"
	"io"
	"runtime"

	"troupe/actors/data/memory"
	"troupe/persistence/zookeeper"
)

const (
	// minFreeMemory is the free memory, in bytes, below which the import stops.
	minFreeMemory = 16 << 20
	// recheckFraction sets the interval between memory checks: the next one is due after 1/recheckFraction of the free
	// memory has been read. The margin is needed because a znode takes more space in memory than in a snapshot.
	recheckFraction = 8
)

// NewMemoryLimitedReader wraps the reader of a snapshot's content, and fails with zookeeper.ErrOutOfMemory before the process
// would be killed for lack of memory. The size of a compressed snapshot does not reveal that in advance.
func NewMemoryLimitedReader(in io.Reader) io.Reader {
	return &memoryLimitedReader{in: in, freeMemory: memory.Headroom}
}

type memoryLimitedReader struct {
	in         io.Reader
	freeMemory func() int64
	read       int64
	next       int64 // number of bytes read at which free memory is checked next
}

// Read implements io.Reader.
func (r *memoryLimitedReader) Read(p []byte) (int, error) {
	if r.read >= r.next {
		if r.next > 0 || r.freeMemory() < minFreeMemory {
			runtime.GC() // collect first, because free memory is measured as of the last garbage collection
		}
		freeMemory := r.freeMemory()
		if freeMemory < minFreeMemory {
			return 0, fmt.Errorf("%w: memory ran out after reading %d MB", zookeeper.ErrOutOfMemory, r.read>>20)
		}
		r.next = r.read + freeMemory/recheckFraction
	}
	n, err := r.in.Read(p[:min(int64(len(p)), r.next-r.read)])
	r.read += int64(n)
	return n, err
}
