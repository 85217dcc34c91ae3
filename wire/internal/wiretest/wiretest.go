// Package wiretest has the helpers that the tests of wire and its subpackages share.
package wiretest

import (
	"math/rand"
	"runtime"
	"strings"
	"testing"
)

// bytesAllocatedBy returns how many bytes f allocates, or a little more.
func bytesAllocatedBy(f func()) uint64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	return after.TotalAlloc - before.TotalAlloc
}

// A decoder may allocate allocFactor times the size of the frame, plus allocBase bytes for its own state, its errors
// and unrelated goroutines.
const (
	allocFactor = 16
	allocBase   = 16 << 10
)

// CheckAllocation fails the test if decoding a frame allocates more than a small multiple of its size.
func CheckAllocation(t *testing.T, name string, decode func([]byte), frame []byte) {
	t.Helper()
	limit := uint64(len(frame)*allocFactor + allocBase)
	if n := bytesAllocatedBy(func() { decode(frame) }); n > limit {
		// Another goroutine may have allocated memory meanwhile, so the lower of two measurements counts.
		n = min(n, bytesAllocatedBy(func() { decode(frame) }))
		if n > limit {
			t.Errorf("%s: %d bytes allocated for a frame of %d, want at most %d: %.80x", name, n, len(frame), limit, frame)
		}
	}
}

// BadLengths are huge and negative values of a length field.
var BadLengths = []uint32{1<<31 - 1, 1 << 31, 1<<32 - 2, 1 << 24}

// Rand returns random values for encoding.
type Rand struct{ *rand.Rand }

// Text returns a short string.
func (m Rand) Text() string {
	const letters = "/ab.\u00e4\u4e2d \x00"
	runes := []rune(letters)
	var b strings.Builder
	for n := m.Intn(8); n > 0; n-- {
		b.WriteRune(runes[m.Intn(len(runes))])
	}
	return b.String()
}

// Bytes returns a short slice, or nil.
func (m Rand) Bytes() []byte {
	n := m.Intn(20) - 1
	if n < 0 {
		return nil
	}
	b := make([]byte, n)
	m.Read(b)
	return b
}

// Int32 returns an int32, and prefers the ends of the range.
func (m Rand) Int32() int32 { return int32(m.Int64() >> (m.Intn(2) * 32)) }

// Int64 returns a random int64, and prefers the ends of the range.
func (m Rand) Int64() int64 {
	edges := []int64{0, 1, -1, 1<<31 - 1, -1 << 31, 1<<32 - 1, 1 << 32, 1<<63 - 1, -1 << 63, 127, 128, -32, -33, 255, 256, 65535, 65536}
	if m.Intn(2) == 0 {
		return edges[m.Intn(len(edges))]
	}
	return int64(m.Uint64())
}
