package ldb

import (
	"encoding/binary"
	"hash/crc32"
)

// JournalEncoder encodes one journal record, exactly as LevelDB would. It copies each byte once, straight to its place
// in the output, whereas LevelDB's writer passes the record through a block buffer.
type JournalEncoder struct {
	out      []byte
	blockEnd int  // index in out at which the current block ends
	fragment int  // index in out of the open fragment's header
	isFirst  bool // the open fragment is the record's first
}

// BeginJournalRecord begins a record that will be written at the given offset of a journal, and that has about size
// bytes. It overwrites buffer if that is large enough.
func BeginJournalRecord(buffer []byte, offset int64, size int) JournalEncoder {
	if need := size + (size/(BlockSize-FragmentHeaderSize)+3)*FragmentHeaderSize; cap(buffer) < need {
		buffer = make([]byte, need+need/4)
	}
	e := JournalEncoder{out: buffer[:0], blockEnd: BlockSize - int(offset%BlockSize), isFirst: true}
	if e.blockEnd < FragmentHeaderSize { // a header never spans blocks
		e.out = append(e.out, zeroBytes[:e.blockEnd]...)
		e.blockEnd += BlockSize
	}
	e.openFragment()
	return e
}

// Append adds p to the record.
func (e *JournalEncoder) Append(p []byte) {
	for len(p) > 0 {
		if len(e.out) == e.blockEnd {
			e.closeFragment(fragmentFirst, fragmentMiddle)
			e.blockEnd += BlockSize
			e.openFragment()
		}
		n := min(len(p), e.blockEnd-len(e.out))
		e.out = append(e.out, p[:n]...)
		p = p[n:]
	}
}

// Buffered returns how many encoded bytes have not been flushed.
func (e *JournalEncoder) Buffered() int { return len(e.out) }

// Flush passes the complete fragments to write, and then reuses their memory.
func (e *JournalEncoder) Flush(write func([]byte) error) error {
	err := write(e.out[:e.fragment])
	e.out = e.out[:copy(e.out, e.out[e.fragment:])]
	e.blockEnd -= e.fragment
	e.fragment = 0
	return err
}

// End returns the remaining bytes to write to the journal.
func (e *JournalEncoder) End() []byte {
	e.closeFragment(fragmentFull, fragmentLast)
	return e.out
}

func (e *JournalEncoder) openFragment() {
	e.fragment = len(e.out)
	e.out = append(e.out, zeroBytes[:FragmentHeaderSize]...)
}

// closeFragment fills in the open fragment's header, with one kind if it is the record's first fragment, and another if
// it is not.
func (e *JournalEncoder) closeFragment(kindIfFirst, kindIfLater byte) {
	b := e.out[e.fragment:]
	b[6] = kindIfLater
	if e.isFirst {
		b[6] = kindIfFirst
	}
	e.isFirst = false
	binary.LittleEndian.PutUint16(b[4:], uint16(len(b)-FragmentHeaderSize))
	binary.LittleEndian.PutUint32(b, fragmentChecksum(b[6:]))
}

// fragmentChecksum returns LevelDB's masked checksum of a fragment's kind and payload.
func fragmentChecksum(b []byte) uint32 {
	sum := crc32.Checksum(b, Castagnoli)
	return (sum>>15 | sum<<17) + 0xa282ead8
}

// AppendPutHeader appends the start of a batch's operation that stores a value of the given size, which must follow.
func AppendPutHeader(b, key []byte, valueSize int) []byte {
	const operationPut = 1
	b = binary.AppendUvarint(append(b, operationPut), uint64(len(key)))
	return binary.AppendUvarint(append(b, key...), uint64(valueSize))
}
