package ldb

import (
	"encoding/binary"

	"github.com/syndtr/goleveldb/leveldb/storage"

	"troupe/persistence/internal/diskerr"
)

// manifest is the parsed content of LevelDB's MANIFEST file, which lists a database's live files.
type manifest struct {
	oldestJournal uint64           // number of the oldest journal to replay; 0: none yet
	lastSequence  uint64           // sequence number of the last operation in a table
	tables        map[uint64]int64 // table sizes in bytes, by file number
}

// readManifest replays a manifest. It ignores a torn last record, which never took effect.
func readManifest(s storage.Storage, fd storage.FileDesc) (*manifest, error) {
	m := &manifest{tables: make(map[uint64]int64)}
	var record []byte
	visit := func(c JournalFragment) error {
		record = append(record, c.Payload...)
		if !c.IsLast() {
			return nil
		}
		err := m.apply(record)
		record = record[:0]
		return err
	}
	begins := func(payload []byte) bool {
		return len(payload) > 0 && (&manifest{tables: make(map[uint64]int64)}).apply(payload) == nil
	}
	return m, walkFile(s, fd, new(JournalTail), visit, begins)
}

// checkTables checks that every table exists and has the recorded size. LevelDB would notice only after it has begun to
// change files.
func (m *manifest) checkTables(d *Disk) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	for num, size := range m.tables {
		fd := storage.FileDesc{Type: storage.TypeTable, Num: int64(num)}
		found, ok := d.sizes[fd]
		if !ok {
			return diskerr.Corruptf("file %s is missing", fd)
		}
		if found != size {
			return diskerr.Corruptf("file %s has %d bytes, not %d", fd, found, size)
		}
	}
	return nil
}

// These are the tags of the fields in a manifest record. After a tag come numbers (uvarint) and
// strings (uvarint length, bytes), as manifestFields lists.
const (
	manifestJournal = 2
	manifestLast    = 4
	manifestDrop    = 6
	manifestAdd     = 7
)

var manifestFields = map[uint64]string{
	1:               "s",     // name of the key comparator
	manifestJournal: "n",     // oldest journal to replay
	3:               "n",     // next file number
	manifestLast:    "n",     // sequence number of the last operation in a table
	5:               "ns",    // compaction pointer: level, key
	manifestDrop:    "nn",    // deleted table: level, file number
	manifestAdd:     "nnnss", // new table: level, file number, size, smallest and largest key
	9:               "n",     // previous journal, no longer used
}

// apply applies one record of the manifest to m.
func (m *manifest) apply(record []byte) error {
	for len(record) > 0 {
		tag, n := binary.Uvarint(record)
		fields, known := manifestFields[tag]
		if n <= 0 || !known {
			return diskerr.Corruptf("manifest record has the unknown tag %d", tag)
		}
		record = record[n:]
		var x [5]uint64
		for i, f := range fields {
			x[i], n = binary.Uvarint(record)
			if n <= 0 {
				return diskerr.Corruptf("manifest record cut short")
			}
			record = record[n:]
			if f == 's' {
				if x[i] > uint64(len(record)) {
					return diskerr.Corruptf("manifest record cut short")
				}
				record = record[x[i]:]
			}
		}
		switch tag {
		case manifestJournal:
			m.oldestJournal = x[0]
		case manifestLast:
			m.lastSequence = x[0]
		case manifestDrop:
			delete(m.tables, x[1])
		case manifestAdd:
			m.tables[x[1]] = int64(x[2])
		}
	}
	return nil
}
