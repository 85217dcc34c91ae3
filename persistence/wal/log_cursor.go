package wal

import (
	"bytes"
	"fmt"

	"troupe/persistence/internal/diskerr"
	"troupe/wire"
	"troupe/wire/schema"
)

// Read returns consecutive records, starting at the first whose zxid is at least the given one. It returns about
// maxBytes, but at least one record if there is any. It verifies the records as Scan does, costs one seek, and may run
// during an Append.
func (l *Log) Read(from wire.Zxid, maxBytes int) ([]schema.Entry, error) {
	if err := l.db.BeginOp(); err != nil {
		return nil, err
	}
	defer l.db.EndOp()
	from = max(from, 1)
	v, err := l.newView(from)
	if err != nil {
		return nil, err
	}
	defer v.release()
	if from <= v.lastTrimmed.zxid {
		return nil, fmt.Errorf("cannot read the log from zxid %s: it has been %w up to zxid %s", from, diskerr.ErrLogTrimmed, v.lastTrimmed.zxid)
	}
	var es []schema.Entry
	for size := 0; size < maxBytes || len(es) == 0; {
		r, ok, err := v.next()
		if err != nil {
			return nil, err
		}
		if !ok {
			return es, nil
		}
		es = append(es, schema.Entry{Zxid: r.zxid, Data: bytes.Clone(r.data)})
		size += recordKeyLen + recordHeader + len(r.data)
	}
	return es, nil
}
