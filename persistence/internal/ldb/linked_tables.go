package ldb

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"slices"

	"github.com/syndtr/goleveldb/leveldb/storage"

	"troupe/persistence/durable"
	"troupe/persistence/internal/diskerr"
)

// LevelDB never changes a table, so hard links to the live tables preserve the content of a database that has an empty
// memtable. A directory of such links has a list of its tables instead of a manifest, which may take megabytes:
//
//	troupe tables 1
//	0 17 1048210
//	1 12 4194871
//	crc32c 0994e1f5
//
// Each line has a table's level, number and size. The list is written last and removed first, so a directory without it is
// incomplete.

// TableListFile is the name of that list.
const TableListFile = "TABLES"

const (
	tableListHead = "troupe tables 1\n"
	tableListLine = "%d %d %d\n"
	maxLevels     = 64
)

// ErrNoHardLinks says that the file system refuses hard links, and that the tables are too large to be copied.
var ErrNoHardLinks = errors.New("the file system has no hard links")

// Link creates a hard link. It is a variable for tests.
var Link = os.Link

// LinkTables durably creates dir, with hard links to the live tables. If the file system has none, it copies tables of up to
// maxCopiedBytes in total. After an error, the caller must remove dir.
func (d *DB) LinkTables(dir string, maxCopiedBytes int64) error {
	if err := d.BeginOp(); err != nil {
		return err
	}
	defer d.EndOp()
	levels, release, err := d.PinTables()
	if err != nil {
		return err
	}
	defer release()
	if err := durable.MakeDir(dir); err != nil {
		return err
	}
	for _, t := range slices.Concat(levels...) {
		from, to := filepath.Join(d.Dir, t.fileDesc().String()), filepath.Join(dir, t.fileDesc().String())
		err := Link(from, to)
		switch {
		case err == nil:
		case diskerr.IsDiskFull(err), errors.Is(err, os.ErrNotExist):
			return err
		case d.TableBytes() > maxCopiedBytes:
			return fmt.Errorf("%w, and the snapshot is larger than %d MiB: %w", ErrNoHardLinks, maxCopiedBytes>>20, err)
		default:
			if err := copyTable(from, to); err != nil {
				return err
			}
		}
	}
	if err := durable.SyncDir(dir); err != nil {
		return err
	}
	return durable.WriteFile(filepath.Join(dir, TableListFile), encodeTableList(levels), 0o640)
}

func copyTable(from, to string) error {
	r, err := os.Open(from)
	if err != nil {
		return err
	}
	defer r.Close()
	w, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o640)
	if err != nil {
		return err
	}
	_, err = io.Copy(w, r)
	return errors.Join(err, w.Sync(), w.Close())
}

func encodeTableList(levels [][]tableFile) []byte {
	b := []byte(tableListHead)
	for level, tables := range levels {
		for _, t := range tables {
			b = fmt.Appendf(b, tableListLine, level, t.num, t.size)
		}
	}
	return fmt.Appendf(b, "crc32c %08x\n", crc32.Checksum(b, Castagnoli))
}

func decodeTableList(list []byte) (levels [][]tableFile, err error) {
	for line := range bytes.Lines(list) {
		var level uint
		var t tableFile
		if _, err := fmt.Sscanf(string(line), tableListLine, &level, &t.num, &t.size); err != nil || level >= maxLevels {
			continue // the comparison below checks the other lines
		}
		for uint(len(levels)) <= level {
			levels = append(levels, nil)
		}
		levels[level] = append(levels[level], t)
	}
	if !bytes.Equal(list, encodeTableList(levels)) {
		return nil, diskerr.Corruptf("file %s does not match its checksum", TableListFile)
	}
	return levels, nil
}

// MergeLinkedTables is like NewTableMerge for a directory of LinkTables, given its storage and the content of its
// TableListFile.
func MergeLinkedTables(s storage.Storage, list []byte) (*TableMerge, error) {
	levels, err := decodeTableList(list)
	if err != nil {
		return new(TableMerge), err
	}
	return NewTableMerge(s, levels)
}
