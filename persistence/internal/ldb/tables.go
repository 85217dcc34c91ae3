package ldb

import (
	"fmt"
	"io"
	"strings"

	"github.com/syndtr/goleveldb/leveldb/iterator"
	"github.com/syndtr/goleveldb/leveldb/opt"
	"github.com/syndtr/goleveldb/leveldb/storage"
	"github.com/syndtr/goleveldb/leveldb/table"
	"github.com/syndtr/goleveldb/leveldb/util"
)

// A snapshot is loaded from LevelDB's tables directly. LevelDB's iterator would double the start time: it searches all
// tables for the smallest key at each step, although checkpoints mostly leave long runs of keys in one table.
// table_merge.go exploits these runs.

// tableFile identifies a live LevelDB table.
type tableFile struct {
	num, size int64
}

func (t tableFile) fileDesc() storage.FileDesc {
	return storage.FileDesc{Type: storage.TypeTable, Num: t.num}
}

// PinTables lists the live tables of each level. On level 0 they may overlap; on other levels they are sorted by key.
// LevelDB keeps the files until release is called.
func (d *DB) PinTables() (levels [][]tableFile, release func(), err error) {
	const list = "leveldb.sstables"
	before, err := d.LevelDB.GetProperty(list)
	for err == nil {
		pin := d.Iterate(&util.Range{Start: []byte{0}, Limit: []byte{0}})
		var now string
		now, err = d.LevelDB.GetProperty(list)
		if err == nil && now == before {
			levels, err = parseTables(now)
			return levels, pin.Release, err
		}
		pin.Release() // a compaction has changed the list of tables meanwhile, so try again
		before = now
	}
	return nil, nil, err
}

// parseTables parses LevelDB's property "leveldb.sstables": a heading for each level, then one line per table that
// begins with "number:size[".
func parseTables(list string) (levels [][]tableFile, err error) {
	for line := range strings.Lines(list) {
		if strings.HasPrefix(line, "--- ") {
			levels = append(levels, nil)
			continue
		}
		var t tableFile
		if _, err := fmt.Sscanf(line, "%d:%d[", &t.num, &t.size); err != nil || len(levels) == 0 {
			return nil, fmt.Errorf("cannot parse LevelDB's list of tables: unexpected line %q", line)
		}
		last := len(levels) - 1
		levels[last] = append(levels[last], t)
	}
	return levels, nil
}

// openTable returns an iterator over all operations in a table. Releasing it closes the file.
func openTable(files storage.Storage, t tableFile, buffers *util.BufferPool) (iterator.Iterator, error) {
	fd := t.fileDesc()
	file, err := files.Open(fd)
	if err != nil {
		return nil, err
	}
	r, err := table.NewReader(&aheadReader{Reader: file}, t.size, fd, nil, buffers, &opt.Options{Strict: opt.DefaultStrict})
	if err != nil {
		_ = file.Close() // ignore the Close error in favor of the earlier one
		return nil, err
	}
	it := r.NewIterator(nil, nil)
	it.SetReleaser(r)
	return it, nil
}

// readAhead is the number of bytes that an aheadReader reads at a time. A table's blocks have 4 KiB.
const readAhead = 32 << 10

// aheadReader adds read-ahead to a file that is read sequentially.
type aheadReader struct {
	storage.Reader
	buffer       []byte
	bufferOffset int64 // file offset of the buffered bytes
}

func (r *aheadReader) ReadAt(p []byte, off int64) (int, error) {
	if from := off - r.bufferOffset; from >= 0 && from+int64(len(p)) <= int64(len(r.buffer)) {
		return copy(p, r.buffer[from:]), nil
	}
	if len(p) > readAhead/2 {
		return r.Reader.ReadAt(p, off)
	}
	if r.buffer == nil {
		r.buffer = make([]byte, readAhead)
	}
	n, err := r.Reader.ReadAt(r.buffer[:readAhead], off)
	r.buffer = r.buffer[:n]
	r.bufferOffset = off
	if n < len(p) {
		return copy(p, r.buffer), err
	}
	if err == io.EOF {
		err = nil // EOF hit only the read-ahead; the caller's buffer is full
	}
	return copy(p, r.buffer), err
}
