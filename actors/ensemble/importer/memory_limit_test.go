package importer

import (
	"errors"
	"io"
	"runtime"
	"testing"

	"troupe/persistence/zookeeper"
)

// zeros is an endless reader of zero bytes.
type zeros struct{}

func (zeros) Read(b []byte) (int, error) { clear(b); return len(b), nil }

// TestLimitByMemory_FailsBeforeMemoryRunsOut: endless data are refused when the memory is nearly full.
func TestLimitByMemory_FailsBeforeMemoryRunsOut(t *testing.T) {
	const all = 200 << 20
	b := &memoryLimitedReader{in: zeros{}}
	b.freeMemory = func() int64 { return all - 2*b.read } // simulate two bytes of memory per byte read
	n, err := io.Copy(io.Discard, b)
	if !errors.Is(err, zookeeper.ErrOutOfMemory) || n < all/4 || n > all/2 {
		t.Errorf("read %d bytes, error %v; want ErrOutOfMemory after a quarter to a half of the input", n, err)
	}
}

// TestLimitByMemory_UncollectedGarbageDoesNotFailNextSnapshot: the garbage of a rejected snapshot does not cause the
// next one to be rejected.
func TestLimitByMemory_UncollectedGarbageDoesNotFailNextSnapshot(t *testing.T) {
	collections := func() uint32 {
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		return m.NumGC
	}
	before := collections()
	b := &memoryLimitedReader{in: zeros{}, freeMemory: func() int64 { return int64(collections()-before) * minFreeMemory }}
	if _, err := b.Read(make([]byte, 1)); err != nil {
		t.Error(err)
	}
}
