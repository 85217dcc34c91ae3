package snapshot

import (
	"encoding/binary"
	"errors"

	"github.com/syndtr/goleveldb/leveldb"
	"github.com/syndtr/goleveldb/leveldb/opt"
	"github.com/syndtr/goleveldb/leveldb/util"

	"troupe/persistence/internal/diskerr"
)

// Node returns the stored value of one znode, or nil if the snapshot has none.
func (e *Export) Node(path string) ([]byte, error) {
	if err := e.db.BeginOp(); err != nil {
		return nil, err
	}
	defer e.db.EndOp()
	value, err := e.snap.Get(append([]byte{prefixNode}, path...), nil)
	if err != nil && !errors.Is(err, leveldb.ErrNotFound) {
		return nil, diskerr.WrapRead(e.db.Dir, err)
	}
	return value, nil
}

// Sessions passes all sessions to visit, without reading any znode.
func (e *Export) Sessions(visit func(id int64, value []byte) error) error {
	if err := e.db.BeginOp(); err != nil {
		return err
	}
	defer e.db.EndOp()
	it := e.snap.NewIterator(util.BytesPrefix([]byte{prefixSession}), &opt.ReadOptions{DontFillCache: true})
	defer it.Release()
	for it.Next() {
		if !isStateKey(it.Key()) {
			return diskerr.NewDamageError(e.db.Dir, diskerr.Corruptf("the snapshot has the invalid key %x", it.Key()))
		}
		if err := visit(int64(binary.BigEndian.Uint64(it.Key()[1:])), it.Value()); err != nil {
			return err
		}
	}
	if err := it.Error(); err != nil {
		return diskerr.WrapRead(e.db.Dir, err)
	}
	return nil
}
