package zookeeper

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/adler32"
	"io"
	"os"

	"troupe/wire"
)

// recordEndMarker is the marker byte that follows each transaction in a ZooKeeper transaction log.
const recordEndMarker = 'B'

// logFile reads a ZooKeeper transaction log.
type logFile struct {
	name   string
	file   *os.File
	in     *bufio.Reader
	size   int64
	offset int64 // where the last whole transaction ends
	torn   bool  // the log ends with an incomplete transaction or header
	record []byte
	last   wire.Zxid
}

func openLog(name string) (*logFile, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, readError(name, err)
	}
	l := &logFile{name: name, file: f, in: bufio.NewReaderSize(f, bufferBytes)}
	info, err := f.Stat()
	if err == nil {
		l.size = info.Size()
		err = l.readHeader()
	}
	if err != nil {
		_ = f.Close()
		return nil, err
	}
	return l, nil
}

// logHeaderBytes is the size of a transaction log's header: the magic, an int version and a long 0.
const logHeaderBytes = 4 + 4 + 8

// readHeader reads the log's header. A server that is killed may leave only a part of it.
func (l *logFile) readHeader() error {
	b := make([]byte, logHeaderBytes)
	n, err := io.ReadFull(l.in, b)
	switch {
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		l.size = 0
		l.torn = n > 0
		return nil
	case err != nil:
		return readError(l.name, err)
	case string(b[:4]) != logMagic:
		return errDamage(l.name, 0, "the file does not have the header of a transaction log", l.last)
	case binary.BigEndian.Uint32(b[4:]) != formatVersion:
		return &FileError{File: l.name, Offset: 4, Problem: fmt.Sprintf("the log has format version %d, and this server reads %d only",
			binary.BigEndian.Uint32(b[4:]), formatVersion), Remedy: "use a later version of this server"}
	}
	l.offset = logHeaderBytes
	return nil
}

// next returns the next transaction. It returns nil at the end of the log, where the preallocated zeros or
// an incomplete transaction begin.
func (l *logFile) next() (*Txn, error) {
	var head [12]byte
	left := l.size - l.offset
	if left == 0 {
		return nil, l.handleEnd(nil)
	}
	if _, err := io.ReadFull(l.in, head[:min(left, 12)]); err != nil {
		return nil, l.handleEnd(err)
	}
	n := int64(int32(binary.BigEndian.Uint32(head[8:])))
	if n <= 0 || 12+n+1 > left {
		l.torn = head != [12]byte{}
		return nil, l.handleEnd(nil)
	}
	if int64(cap(l.record)) < n+1 {
		l.record = make([]byte, n+1)
	}
	l.record = l.record[:n+1]
	if _, err := io.ReadFull(l.in, l.record); err != nil {
		return nil, l.handleEnd(err)
	}
	if l.record[n] != recordEndMarker {
		l.torn = true
		return nil, l.handleEnd(nil)
	}
	if uint64(adler32.Checksum(l.record[:n])) != binary.BigEndian.Uint64(head[:8]) {
		return nil, l.errUnreadable("a transaction's checksum does not match")
	}
	t, err := decodeTxn(l.record[:n])
	if err != nil {
		return nil, &FileError{File: l.name, Offset: l.offset, Problem: err.Error(), Remedy: "use a later version of this server, " +
			"or, if none can read it, please report this as a bug"}
	}
	l.offset += 12 + n + 1
	l.last = t.Zxid
	return t, nil
}

// handleEnd handles an apparent end of the transaction log, given the read error there, if any. If complete transactions
// follow, the log is corrupt rather than finished, and an error is returned.
func (l *logFile) handleEnd(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return errChanged(l.name) // the file has shrunk
	}
	if err != nil {
		return readError(l.name, err)
	}
	if l.offset < logHeaderBytes {
		return nil
	}
	at, z, err := l.findLater()
	if err != nil {
		return readError(l.name, err)
	}
	if at > 0 {
		return l.errUnreadable(fmt.Sprintf("a transaction is unreadable, but others follow: %v at offset %d", z, at))
	}
	return nil
}

// errUnreadable returns the error for the next transaction. If that is whole by now, a server was just writing it.
func (l *logFile) errUnreadable(problem string) error {
	if _, isWhole := l.recordAt(l.offset); isWhole {
		return errChanged(l.name)
	}
	return errDamage(l.name, l.offset, problem, l.last)
}

// zeroPadding is a buffer of zeros, to compare with the padding after the last transaction.
var zeroPadding [bufferBytes]byte

// findLater searches for a valid transaction after the apparent end of the log, and returns its offset and zxid, or 0
// for both. It looks for runs of four to seven zero bytes, because a transaction begins with a 32-bit checksum stored
// as a long.
func (l *logFile) findLater() (at int64, z wire.Zxid, err error) {
	buf := make([]byte, bufferBytes)
	zeros := 0
	for from := l.offset; ; from += int64(len(buf)) {
		n, err := l.file.ReadAt(buf, from)
		if bytes.Equal(buf[:n], zeroPadding[:n]) {
			zeros = zeros + n
			n = 0
		}
		for i, b := range buf[:n] {
			if b == 0 {
				zeros++
				continue
			}
			for before := 4; before <= min(zeros, 7); before++ {
				at := from + int64(i-before)
				if z, ok := l.recordAt(at); ok {
					return at, z, nil
				}
			}
			zeros = 0
		}
		if errors.Is(err, io.EOF) {
			return 0, 0, nil
		}
		if err != nil {
			return 0, 0, err
		}
	}
}

// recordAt reports whether a whole transaction begins at an offset, and is later than the last one read.
func (l *logFile) recordAt(at int64) (wire.Zxid, bool) {
	var head [12 + 8 + 4 + 8]byte // checksum, length, session, cxid, zxid
	if _, err := l.file.ReadAt(head[:], at); err != nil {
		return 0, false
	}
	sum := binary.BigEndian.Uint64(head[:])
	n := int64(int32(binary.BigEndian.Uint32(head[8:])))
	z := wire.Zxid(binary.BigEndian.Uint64(head[24:]))
	if sum>>32 != 0 || n <= 0 || at+12+n+1 > l.size || z <= l.last || z.Epoch()-l.last.Epoch() > maxEpochGap {
		return 0, false
	}
	record := make([]byte, n+1)
	if _, err := l.file.ReadAt(record, at+12); err != nil {
		return 0, false
	}
	return z, record[n] == recordEndMarker && uint64(adler32.Checksum(record[:n])) == sum
}

// maxEpochGap is the largest plausible epoch gap between two transactions of a log. Bytes with a larger gap are treated
// as garbage.
const maxEpochGap = 1 << 16

func (l *logFile) close() { _ = l.file.Close() } // the file was only read, so a Close error does not matter
