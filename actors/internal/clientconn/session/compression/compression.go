// Package compression implements ClickHouse's compressed stream format: checksummed blocks of LZ4 data.
package compression

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/go-faster/city"
	"github.com/pierrec/lz4/v4"
)

// A block starts with a 16-byte checksum over the rest: the compression method, the compressed size, the uncompressed
// size, and the data. Integers are little-endian.
const (
	checksumSize = 16
	headerSize   = 9
	methodLZ4    = 0x82
	methodNone   = 0x02
)

// MaxBlockSize is the largest accepted block, compressed or not. ClickHouse sends blocks of 1 MiB.
const MaxBlockSize = 1<<20 + 1<<16

// AppendBlock appends data as one block.
func AppendBlock(to, data []byte) []byte {
	from := len(to)
	room := checksumSize + headerSize + lz4.CompressBlockBound(len(data))
	to = append(to, make([]byte, room)...)
	block := to[from:]
	n, err := lz4.CompressBlock(data, block[checksumSize+headerSize:], nil)
	if err != nil {
		panic(err) // unreachable: the buffer is sized for the worst case
	}
	n += headerSize
	block[checksumSize] = methodLZ4
	binary.LittleEndian.PutUint32(block[checksumSize+1:], uint32(n))
	binary.LittleEndian.PutUint32(block[checksumSize+5:], uint32(len(data)))
	putChecksum(block, block[checksumSize:checksumSize+n])
	return to[:from+checksumSize+n]
}

func putChecksum(to, data []byte) {
	sum := city.CH128(data)
	binary.LittleEndian.PutUint64(to, sum.Low)
	binary.LittleEndian.PutUint64(to[8:], sum.High)
}

// ErrCorrupt reports a malformed compressed stream.
var ErrCorrupt = errors.New("damaged compressed data")

// Reader decompresses a stream.
type Reader struct {
	source io.Reader
	unread []byte // unread data of the current block
}

// NewReader returns a Reader for a stream. It has no buffer between two blocks.
func NewReader(from io.Reader) *Reader { return &Reader{source: from} }

// Read implements io.Reader.
func (r *Reader) Read(p []byte) (int, error) {
	for len(r.unread) == 0 {
		block, err := r.next()
		if err != nil {
			return 0, err
		}
		r.unread = block
	}
	n := copy(p, r.unread)
	r.unread = r.unread[n:]
	if len(r.unread) == 0 {
		r.unread = nil
	}
	return n, nil
}

func (r *Reader) next() ([]byte, error) {
	var head [checksumSize + headerSize]byte
	if _, err := io.ReadFull(r.source, head[:]); err != nil {
		return nil, err
	}
	method := head[checksumSize]
	packed, size := binary.LittleEndian.Uint32(head[checksumSize+1:]), binary.LittleEndian.Uint32(head[checksumSize+5:])
	if packed < headerSize || packed > MaxBlockSize || size > MaxBlockSize || method != methodLZ4 && method != methodNone {
		return nil, fmt.Errorf("%w: invalid block header (compression method %d, compressed size %d bytes, uncompressed size %d bytes)",
			ErrCorrupt, method, packed, size)
	}
	body, err := readGrowing(r.source, head[checksumSize:], int(packed))
	if err != nil {
		return nil, err
	}
	var sum [checksumSize]byte
	putChecksum(sum[:], body)
	if sum != [checksumSize]byte(head[:checksumSize]) {
		return nil, fmt.Errorf("%w: a block has a wrong checksum", ErrCorrupt)
	}
	body = body[headerSize:]
	if method == methodNone {
		return body, nil
	}
	data := make([]byte, size)
	if n, err := lz4.UncompressBlock(body, data); err != nil {
		return nil, fmt.Errorf("%w: cannot decompress a block: %v", ErrCorrupt, err)
	} else if n != int(size) {
		return nil, fmt.Errorf("%w: a block decompressed to %d bytes instead of %d", ErrCorrupt, n, size)
	}
	return data, nil
}

// readGrowing reads a block of size bytes that starts with head. It allocates as data arrives, so that an announced
// size alone costs no memory.
func readGrowing(from io.Reader, head []byte, size int) ([]byte, error) {
	const step = 16 << 10
	b := append(make([]byte, 0, min(size, step)), head...)
	for len(b) < size {
		had := len(b)
		b = append(b, make([]byte, min(size-had, max(had, step)))...)
		if _, err := io.ReadFull(from, b[had:]); err != nil {
			return nil, err
		}
	}
	return b, nil
}
