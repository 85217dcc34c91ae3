package ldb

import (
	"bytes"
	"encoding/binary"

	"github.com/syndtr/goleveldb/leveldb/iterator"
	"github.com/syndtr/goleveldb/leveldb/storage"
	"github.com/syndtr/goleveldb/leveldb/util"

	"troupe/persistence/internal/diskerr"
)

// TableMerge is a k-way merge of LevelDB tables. It yields puts and deletes in key order, and for one key from newest to
// oldest.
type TableMerge struct {
	files   storage.Storage
	buffers *util.BufferPool
	// heap is a binary min-heap of the table cursors, ordered by their next key.
	heap []*tableCursor
	// secondSmallest is the cursor with the second smallest key. As long as the top cursor's key stays below that key, the heap
	// needs no reordering.
	secondSmallest *tableCursor
}

// tableCursor is a cursor over one table, or over a run of tables that do not overlap.
type tableCursor struct {
	It              iterator.Iterator
	Key             []byte
	Seq             uint64      // LevelDB's key trailer: the sequence number, and a low byte that is 0 for a delete
	remainingTables []tableFile // the tables after the one that is being read
}

// NewTableMerge returns a k-way merge over the tables that PinTables has listed.
func NewTableMerge(files storage.Storage, levels [][]tableFile) (*TableMerge, error) {
	m := &TableMerge{files: files, buffers: util.NewBufferPool(tableBlock)}
	for level, tables := range levels {
		if level > 0 {
			if err := m.add(tables); err != nil {
				return m, err
			}
			continue
		}
		for i := range tables {
			if err := m.add(tables[i : i+1]); err != nil {
				return m, err
			}
		}
	}
	for i := len(m.heap)/2 - 1; i >= 0; i-- {
		m.siftDown(i)
	}
	m.findSecond()
	return m, nil
}

// tableBlock is about the size of a block in LevelDB's tables.
const tableBlock = 4<<10 + 5

// add adds a run of non-overlapping tables to the merge, as one source.
func (m *TableMerge) add(tables []tableFile) error {
	c := &tableCursor{remainingTables: tables}
	there, err := m.advance(c)
	if there {
		m.heap = append(m.heap, c)
	}
	return err
}

// advance moves a table cursor to its next entry. It returns false at the end, and after an error.
func (m *TableMerge) advance(c *tableCursor) (there bool, err error) {
	for {
		if c.It != nil {
			if c.It.Next() {
				return true, c.read()
			}
			err := c.It.Error()
			c.It.Release()
			c.It = nil
			if err != nil {
				return false, err
			}
		}
		if len(c.remainingTables) == 0 {
			return false, nil
		}
		c.It, err = openTable(m.files, c.remainingTables[0], m.buffers)
		if err != nil {
			return false, err
		}
		c.remainingTables = c.remainingTables[1:]
	}
}

// read splits LevelDB's internal key into the user key and the trailer with sequence number and kind.
func (c *tableCursor) read() error {
	key := c.It.Key()
	end := len(key) - 8
	if end < 1 {
		return diskerr.Corruptf("a table has the invalid key %x", key)
	}
	c.Key = key[:end]
	c.Seq = binary.LittleEndian.Uint64(key[end:])
	return nil
}

func (c *tableCursor) before(o *tableCursor) bool {
	if order := bytes.Compare(c.Key, o.Key); order != 0 {
		return order < 0
	}
	return c.Seq > o.Seq
}

// First returns the table cursor that has the merge's next entry, or nil at the end.
func (m *TableMerge) First() *tableCursor {
	if len(m.heap) == 0 {
		return nil
	}
	return m.heap[0]
}

// Next advances the merge to its next entry.
func (m *TableMerge) Next() error {
	there, err := m.advance(m.heap[0])
	if err != nil {
		return err
	}
	if there {
		stillSmallest := m.secondSmallest == nil || m.heap[0].before(m.secondSmallest)
		if stillSmallest {
			return nil
		}
	} else {
		last := len(m.heap) - 1
		m.heap[0] = m.heap[last]
		m.heap = m.heap[:last]
	}
	m.siftDown(0)
	m.findSecond()
	return nil
}

// siftDown sifts the source at index i down the heap.
func (m *TableMerge) siftDown(i int) {
	for {
		least := i
		for c := 2*i + 1; c <= 2*i+2 && c < len(m.heap); c++ {
			if m.heap[c].before(m.heap[least]) {
				least = c
			}
		}
		if least == i {
			return
		}
		m.heap[i], m.heap[least] = m.heap[least], m.heap[i]
		i = least
	}
}

func (m *TableMerge) findSecond() {
	switch {
	case len(m.heap) < 2:
		m.secondSmallest = nil
	case len(m.heap) > 2 && m.heap[2].before(m.heap[1]):
		m.secondSmallest = m.heap[2]
	default:
		m.secondSmallest = m.heap[1]
	}
}

// Release closes all tables.
func (m *TableMerge) Release() {
	for _, c := range m.heap {
		if c.It != nil {
			c.It.Release()
		}
	}
}
