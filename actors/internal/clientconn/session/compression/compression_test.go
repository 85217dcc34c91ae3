package compression

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"math/rand"
	"testing"
	"testing/iotest"
)

func TestStream_RoundTripsCompressedBlocks(t *testing.T) {
	rnd := rand.New(rand.NewSource(1))
	random := make([]byte, 1<<20)
	rnd.Read(random)
	var stream, want []byte
	for _, data := range [][]byte{[]byte("a"), bytes.Repeat([]byte("/path"), 10_000), random[:100], random, make([]byte, 1<<20), {}, []byte("end")} {
		before := len(stream)
		stream, want = AppendBlock(stream, data), append(want, data...)
		if n := len(stream) - before; len(data) == 1<<20 && data[0] == 0 && n > 10_000 {
			t.Errorf("1 MiB of zeros compresses to %d bytes, want at most 10000", n)
		}
	}
	for name, from := range map[string]io.Reader{"whole": bytes.NewReader(stream), "halves": iotest.HalfReader(bytes.NewReader(stream))} {
		if got, err := io.ReadAll(NewReader(from)); err != nil || !bytes.Equal(got, want) {
			t.Errorf("%s: read %d of %d bytes, error %v", name, len(got), len(want), err)
		}
	}
	for _, at := range []int{0, 5, checksumSize, checksumSize + 1, checksumSize + 4, checksumSize + 5, checksumSize + 8, checksumSize + headerSize, 200} {
		damaged := bytes.Clone(stream[:5000])
		damaged[at] ^= 0xff
		if _, err := io.ReadAll(NewReader(bytes.NewReader(damaged))); !errors.Is(err, ErrCorrupt) {
			t.Errorf("byte %d damaged: got %v, want ErrCorrupt", at, err)
		}
	}
}

// A client computes the checksum itself, so a valid one says nothing about the header.
func TestStream_ChecksTheHeaderOfABlockWithAValidChecksum(t *testing.T) {
	const body = "\x10a" // "a" in LZ4
	for name, c := range map[string]struct {
		method       byte
		packed, size uint32
		want         string // "" for ErrCorrupt
	}{
		"LZ4":                     {method: methodLZ4, packed: 11, size: 1, want: "a"},
		"uncompressed":            {method: methodNone, packed: 11, size: 2, want: body},
		"an unknown method":       {method: 0x90, packed: 11, size: 1},
		"shorter than its header": {method: methodNone, packed: 8},
		"shorter than it says":    {method: methodLZ4, packed: 11, size: 2},
		"too large":               {method: methodNone, packed: 11, size: MaxBlockSize + 1},
	} {
		block := append(make([]byte, checksumSize), c.method)
		block = binary.LittleEndian.AppendUint32(binary.LittleEndian.AppendUint32(block, c.packed), c.size)
		if c.packed > headerSize {
			block = append(block, body...)
		}
		putChecksum(block, block[checksumSize:])
		if got, err := io.ReadAll(NewReader(bytes.NewReader(block))); string(got) != c.want || errors.Is(err, ErrCorrupt) != (c.want == "") {
			t.Errorf("%s: got %q, %v; want %q", name, got, err, c.want)
		}
	}
}
