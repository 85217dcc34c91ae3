package snapshot

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"troupe/persistence/durable"
	"troupe/persistence/internal/diskerr"
	"troupe/persistence/internal/held"
	"troupe/persistence/internal/ldb"
	"troupe/wire"
	"troupe/wire/schema"
)

// A kept checkpoint is an earlier state of a snapshot: hard links to the tables that the snapshot had then
// (ldb.LinkTables). It lies inside the snapshot's directory, so whatever replaces or moves the snapshot takes it along.
// The server never reads it.

const keptPrefix = "checkpoint."

// KeptDir returns the directory of the checkpoint at z that the snapshot in dir keeps.
func KeptDir(dir string, z wire.Zxid) string {
	return filepath.Join(dir, keptPrefix+strconv.FormatUint(uint64(z), 16))
}

// IsKeptDir reports whether a name in a snapshot's directory is that of a kept checkpoint.
func IsKeptDir(name string) bool { return strings.HasPrefix(name, keptPrefix) }

// ListKept returns the zxids of the checkpoints that the snapshot in dir keeps, oldest first. Some may be incomplete.
func ListKept(dir string) (zxids []wire.Zxid, err error) {
	names, err := durable.OS{}.ReadDir(dir)
	for _, name := range names {
		z, err := strconv.ParseUint(strings.TrimPrefix(name, keptPrefix), 16, 64)
		if err == nil && filepath.Base(KeptDir(dir, wire.Zxid(z))) == name {
			zxids = append(zxids, wire.Zxid(z))
		}
	}
	slices.Sort(zxids)
	return zxids, err
}

// IsKeptComplete reports whether Keep has finished that checkpoint, and RemoveKept has not begun to remove it.
func IsKeptComplete(dir string, z wire.Zxid) bool {
	_, err := os.Stat(filepath.Join(KeptDir(dir, z), ldb.TableListFile))
	return err == nil
}

// maxCopiedBytes is the size of the largest snapshot that is copied on a file system without hard links. It is less than the
// log that is written between two copies.
const maxCopiedBytes = 64 << 20

// Keep keeps the latest checkpoint, until RemoveKept removes it. A failure does not affect the snapshot.
func (s *Snapshot) Keep() error {
	dir := KeptDir(s.db.Dir, s.zxid)
	err := os.RemoveAll(dir)
	if err == nil {
		err = s.db.LinkTables(dir, maxCopiedBytes)
	}
	if err != nil {
		return errors.Join(fmt.Errorf("cannot keep the checkpoint at zxid %v: %w", s.zxid, err), os.RemoveAll(dir))
	}
	return nil
}

// RemoveKept removes the checkpoint at z that the snapshot in dir keeps.
func RemoveKept(dir string, z wire.Zxid, deleted *held.Deleted) error {
	dir = KeptDir(dir, z)
	tables, _ := os.ReadDir(dir) // RemoveAll reports what cannot be listed or removed
	_ = os.Remove(filepath.Join(dir, ldb.TableListFile))
	for _, t := range tables {
		_ = deleted.Remove(filepath.Join(dir, t.Name()))
	}
	return os.RemoveAll(dir)
}

// Kept reads a kept checkpoint.
type Kept struct {
	Zxid           wire.Zxid
	Digest         uint64
	ClusterVersion uint8

	dir  string
	o    ldb.Options
	list []byte
}

// OpenKept reads all of the checkpoint at z that the snapshot in dir keeps, and returns an ErrDamaged unless it is intact.
// The error is an fs.ErrNotExist, and no ErrDamaged, if the checkpoint is incomplete.
func OpenKept(dir string, z wire.Zxid, o ldb.Options) (*Kept, error) {
	k := &Kept{dir: KeptDir(dir, z), o: o, ClusterVersion: schema.ClusterVersionFirst}
	var err error
	k.list, err = durable.OrOS(o.Files).ReadFile(filepath.Join(k.dir, ldb.TableListFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	if err != nil {
		return nil, diskerr.WrapRead(k.dir, err)
	}
	if err := k.forEach(k.readMeta); err != nil {
		return nil, err
	}
	if k.Zxid != z {
		return nil, diskerr.NewDamageError(k.dir, diskerr.Corruptf("the checkpoint is at zxid %v", k.Zxid))
	}
	return k, nil
}

func (k *Kept) readMeta(key, value []byte) (err error) {
	switch {
	case bytes.Equal(key, keyApplied):
		var zxid uint64
		zxid, k.Digest, err = ldb.DecodeUint64Pair(value)
		k.Zxid = wire.Zxid(zxid)
	case bytes.Equal(key, keyClusterVersion):
		k.ClusterVersion, err = decodeClusterVersion(value)
	}
	if err != nil {
		return diskerr.NewDamageError(k.dir, err)
	}
	return nil
}

// Load is like Snapshot.Load.
func (k *Kept) Load(node func(path string, value []byte) error, session func(id int64, value []byte) error) error {
	return k.forEach(func(key, value []byte) error {
		return visitEntry(k.dir, key, value, func(path, value []byte) error { return node(string(path), value) }, session)
	})
}

func (k *Kept) forEach(fn func(key, value []byte) error) error {
	s, err := ldb.OpenStorage(k.dir, k.o)
	if err != nil {
		return diskerr.WrapOpen(k.dir, err)
	}
	defer s.Close()
	m, err := ldb.MergeLinkedTables(s, k.list)
	defer m.Release()
	if err != nil {
		return diskerr.WrapRead(k.dir, err)
	}
	return forEachLive(k.dir, m, func() bool { return false }, fn)
}
