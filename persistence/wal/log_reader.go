package wal

import (
	"github.com/syndtr/goleveldb/leveldb/util"

	"troupe/persistence/internal/diskerr"
	"troupe/wire"
)

// view is a single-pass reader of the log, from a zxid up to the last record that was acknowledged when the view was
// created. It verifies each record, and that none is missing.
type view struct {
	extent
	parts []*segmentView // the segments with records in the view, in order
	read  int            // number of segments that have been read completely
	at    position       // the last record read; before the first, only its zxid is set
	dir   string
}

// segmentView is the part of a view that lies in one segment.
type segmentView struct {
	segment
	from   wire.Zxid
	end    position // position of the segment's last record
	within *util.Range
	ended  []wire.Zxid // last zxid of each epoch that ends in the segment, copied when the view was created
	whole  bool
	it     cursor // nil until reading begins
}

// open creates the segment's cursor, unless it exists already.
func (p *segmentView) open() (err error) {
	if p.it == nil {
		p.it, err = p.store.read(p.within)
	}
	return err
}

func (p *segmentView) close() {
	if p.it != nil {
		p.it.Release()
	}
	p.leave()
}

// view returns a reader of the log that starts at the given zxid. Creating it waits for trims and truncations, but not
// for Append. Trims and truncations wait for the reader's release before they close a database. A closed segment is
// opened when the reader reaches it.
func (l *Log) view(from wire.Zxid) (*view, error) {
	l.cut.RLock()
	defer l.cut.RUnlock()
	l.mu.RLock()
	v, all := &view{extent: l.extent, dir: l.db.Dir}, l.segments
	l.mu.RUnlock()
	from = max(from, v.low.zxid+1)
	v.at = position{zxid: from - 1}
	for i, s := range all.list {
		end := all.end(i, v.last)
		if end.zxid < from || end == s.after(v.low) {
			continue
		}
		p := &segmentView{segment: s, from: from, end: end, within: &util.Range{
			Start: recordKey(from),
			Limit: append(recordKey(end.zxid), 0), // the smallest key after the segment's last record
		}}
		p.enter()
		p.ended, p.whole = s.epochsEnded()
		v.parts = append(v.parts, p)
		if !s.isOpen() {
			continue
		}
		if err := p.open(); err != nil { // open the cursor now, since a later truncation may change the newest segment
			v.release()
			return nil, err
		}
	}
	return v, nil
}

func (v *view) release() {
	for _, p := range v.parts[v.read:] {
		p.close()
	}
	v.read = len(v.parts)
}

// next returns the next record; ok is false at the end. The record's data is valid until the
// following call.
func (v *view) next() (r record, ok bool, err error) {
	for ; v.read < len(v.parts); v.read++ {
		p := v.parts[v.read]
		if err := p.open(); err != nil {
			return record{}, false, err
		}
		if p.it.Next() {
			return v.check(p)
		}
		if err := p.it.Error(); err != nil {
			return record{}, false, diskerr.WrapRead(p.dir, err)
		}
		p.close()
	}
	if v.at.zxid < v.last.zxid {
		return record{}, false, diskerr.NewDamageError(v.dir, diskerr.Corruptf("records from %s to %s are missing", v.at.zxid+1, v.last.zxid))
	}
	return record{}, false, nil
}

func (v *view) check(p *segmentView) (record, bool, error) {
	r, err := decodeRecord(p.it.Key(), p.it.Value())
	if err == nil {
		err = r.continues(v.at)
	}
	if err != nil {
		return record{}, false, diskerr.NewDamageError(p.dir, err)
	}
	v.at = r.position
	return r, true, nil
}
