package logreplay

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"

	"troupe/actors/data/tree/znode"
	"troupe/persistence"
	"troupe/wire"
	"troupe/wire/schema"
)

// A snapshot and a log of different servers can fit each other by zxid, for example if the wrong volume is mounted at
// dataDir. Two proofs tell them apart. Both databases store the same random id. And the snapshot's newest znode must
// have the time of the log record that wrote it, which also works for data without ids, and for clones that have
// diverged.

// lastWrite is the zxid and time of the newest change to a znode's data.
type lastWrite struct {
	zxid wire.Zxid
	time int64
}

func (w *lastWrite) observe(path string, z *schema.Znode) {
	if z.Mzxid > w.zxid && !znode.IsBuiltIn(path) { // the Mzxid of /zookeeper/config is a membership's version
		*w = lastWrite{z.Mzxid, z.Mtime}
	}
}

// contradicts reports whether the log entry has the write's zxid, but is another write.
func (w lastWrite) contradicts(e schema.Entry) bool {
	r, err := DecodeRecord(e)
	return err == nil && e.Zxid == w.zxid && r.Time != w.time
}

// checkPairID returns an error if the snapshot and the log have different ids.
func (d *Data) checkPairID() error {
	id, err := d.Snapshot().PairID()
	if other := d.Log().PairID(); err == nil && id != "" && other != "" && id != other {
		return persistence.NewMismatchError(d.Snapshot().Dir(), d.Log().Dir(), "their ids differ")
	}
	return err
}

// checkLastWrite returns an error if the log contradicts the snapshot's newest znode.
func (d *Data) checkLastWrite() error {
	w := d.lastWrite
	if w.zxid <= d.Log().TrimmedZxid() || w.zxid > d.CheckpointZxid {
		return nil
	}
	// Recovery does not need that record, so it is left to the scrub if it cannot be read.
	if entries, err := d.Log().Read(w.zxid, 1); err == nil && len(entries) > 0 && w.contradicts(entries[0]) {
		return persistence.NewMismatchError(d.Snapshot().Dir(), d.Log().Dir(), fmt.Sprintf("they have different writes at zxid %v", w.zxid))
	}
	return nil
}

// PrepareToServe hands the files over to a running server. It gives the snapshot and the log their common id, and lets
// the store watch them. rewrites says whether the server repairs damage by itself.
func (d *Data) PrepareToServe(rewrites bool) error {
	var unapplied []schema.Entry
	for _, b := range d.Uncommitted {
		unapplied = append(unapplied, b.Entries...)
	}
	d.SetUnapplied(unapplied)
	if watched, err := d.Watch(rewrites); err != nil || !watched {
		return err
	}
	stored, err := d.Snapshot().PairID()
	if err != nil {
		return err
	}
	id := cmp.Or(d.Log().PairID(), stored, rand.Text())
	if d.Log().PairID() == "" {
		err = d.Log().SetPairID(id)
	}
	if stored == "" {
		err = errors.Join(err, d.Snapshot().SetPairID(id))
	}
	return err
}
