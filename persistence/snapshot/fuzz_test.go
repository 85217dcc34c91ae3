package snapshot

import (
	"bytes"
	"encoding/binary"
	"errors"
	"math"
	"testing"

	"troupe/persistence/internal/diskerr"
)

// FuzzChunk decodes arbitrary bytes with a valid checksum, so that the later checks are reached. Encoding the result
// must give the same bytes.
func FuzzChunk(f *testing.F) {
	for _, c := range chunksOf(f, 5, 100) {
		f.Add(c)
	}
	huge := binary.BigEndian.AppendUint32(appendChunkHead(nil, 1, 0), math.MaxUint32)
	f.Add(append(huge, "n/a"...))
	f.Fuzz(func(t *testing.T, b []byte) {
		if _, err := decodeChunk(b); err != nil && !errors.Is(err, diskerr.ErrCorrupt) {
			t.Fatal(err)
		}
		if len(b) < chunkHeaderSize {
			return
		}
		b = bytes.Clone(b)
		sealChunk(b, b[5] == 1)
		p, err := decodeChunk(b)
		if err != nil {
			if !errors.Is(err, diskerr.ErrCorrupt) {
				t.Fatal(err)
			}
			return
		}
		again := appendChunkHead(nil, p.clusterVersion, p.number)
		for rest := p.entries; len(rest) > 0; {
			key, value, behind, ok := cutEntry(rest)
			if !ok || len(behind) >= len(rest) {
				t.Fatal("a verified chunk has an incomplete entry")
			}
			again, rest = appendChunkEntry(again, key, value), behind
		}
		sealChunk(again, p.last)
		if !bytes.Equal(again, b) {
			t.Fatalf("%x is re-encoded as %x, want the same bytes", b, again)
		}
	})
}
