package zookeeper

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"hash/adler32"
	"io"
	"iter"
	"os"
	"path/filepath"
	"strconv"

	"troupe/persistence/durable"
	"troupe/wire"
	"troupe/wire/schema"
)

// SnapshotContent is the content of a snapshot: the sessions and znodes at one zxid.
type SnapshotContent struct {
	Zxid     wire.Zxid
	Sessions map[wire.SessionID]int32 // session timeouts in milliseconds, by session id
	// Nodes yields all znodes, parents before their children. It is iterated twice, and each znode's ACL must be the
	// same pointer both times.
	Nodes iter.Seq2[string, *schema.Znode]
}

// WriteSnapshot writes a snapshot that ZooKeeper servers from 3.4 on read.
func WriteSnapshot(to io.Writer, c *SnapshotContent) error {
	w := &juteWriter{sum: adler32.New()}
	w.out = bufio.NewWriterSize(io.MultiWriter(to, w.sum), bufferBytes)
	w.text(snapshotMagic)
	w.int32(formatVersion)
	w.int64(-1)
	w.int32(int32(len(c.Sessions)))
	for id, timeout := range c.Sessions {
		w.int64(int64(id))
		w.int32(timeout)
	}
	acls := w.acls(c.Nodes)
	var digest TreeDigest
	for path, z := range c.Nodes {
		digest.Add(path, z)
		w.node(path, z, acls[z.ACL], ownerOf(z))
	}
	w.string(treeEndMarker)
	w.writeChecksum()
	w.int64(int64(c.Zxid)) // versions before 3.6 do not read this and what follows
	w.int32(digestVersion)
	w.int64(int64(digest.utf8))
	w.writeChecksum()
	w.int64(int64(c.Zxid)) // 3.9 and later continue at this zxid when they restore the snapshot by HTTP
	w.writeChecksum()
	return errors.Join(w.err, w.out.Flush())
}

// juteWriter writes jute values, and computes their checksum.
type juteWriter struct {
	out     *bufio.Writer
	sum     hash.Hash32
	scratch [8]byte
	err     error
}

func (w *juteWriter) write(b []byte) {
	if _, err := w.out.Write(b); err != nil && w.err == nil {
		w.err = err
	}
}

func (w *juteWriter) text(s string) {
	if _, err := w.out.WriteString(s); err != nil && w.err == nil {
		w.err = err
	}
}

func (w *juteWriter) int32(v int32) {
	binary.BigEndian.PutUint32(w.scratch[:], uint32(v))
	w.write(w.scratch[:4])
}

func (w *juteWriter) int64(v int64) {
	binary.BigEndian.PutUint64(w.scratch[:], uint64(v))
	w.write(w.scratch[:])
}

func (w *juteWriter) string(s string) {
	w.int32(int32(len(s)))
	w.text(s)
}

func (w *juteWriter) buffer(b []byte) {
	if b == nil {
		w.int32(-1)
		return
	}
	w.int32(int32(len(b)))
	w.write(b)
}

// acls writes all ACLs, and returns the numbers by which znodes refer to them.
func (w *juteWriter) acls(nodes iter.Seq2[string, *schema.Znode]) map[*[]wire.ACL]int64 {
	numbers := make(map[*[]wire.ACL]int64)
	lists := []*[]wire.ACL(nil)
	for _, z := range nodes {
		if _, known := numbers[z.ACL]; !known {
			lists = append(lists, z.ACL)
			numbers[z.ACL] = int64(len(lists))
		}
	}
	w.int32(int32(len(lists)))
	for _, list := range lists {
		w.int64(numbers[list])
		w.int32(int32(len(*list)))
		for _, a := range *list {
			w.int32(int32(a.Perms))
			w.string(a.ID.Scheme)
			if a.ID.ID == wire.NullID {
				w.buffer(nil)
			} else {
				w.string(a.ID.ID)
			}
		}
	}
	return numbers
}

func (w *juteWriter) node(path string, z *schema.Znode, acl, owner int64) {
	if path == "/" {
		path = ""
	}
	w.string(path)
	w.buffer(z.Data)
	for _, v := range [...]int64{acl, int64(z.Czxid), int64(z.Mzxid), z.Ctime, z.Mtime} {
		w.int64(v)
	}
	for _, v := range [...]int32{z.Version, z.ChildrenCreated, z.Aversion} {
		w.int32(v)
	}
	w.int64(owner)
	w.int64(int64(z.Pzxid))
}

// writeChecksum writes the checksum of all preceding bytes, followed by the string "/", as ZooKeeper's snapshot format requires.
func (w *juteWriter) writeChecksum() {
	if err := w.out.Flush(); err != nil && w.err == nil {
		w.err = err
	}
	w.int64(int64(w.sum.Sum32()))
	w.string(treeEndMarker)
}

// WriteFiles writes a snapshot of c into dataDir, and the epochs that a member of an ensemble needs, so that an Apache
// ZooKeeper server can start there. It returns the snapshot's path.
func WriteFiles(dataDir string, accepted, current wire.Epoch, c *SnapshotContent) (path string, err error) {
	there, err := FindFiles(dataDir, "")
	if err != nil {
		return "", err
	}
	dir := filepath.Join(dataDir, versionDir)
	if there != nil {
		return "", fmt.Errorf("%s already contains data of Apache ZooKeeper: use another directory", dir)
	}
	if info, err := os.Lstat(dir); err == nil && info.Mode().IsRegular() {
		return "", fmt.Errorf("%s is a plain file, which keeps a retired ZooKeeper from starting: use another directory", dir)
	}
	if err := durable.MkdirAll(dir, 0o750); err != nil {
		return "", err
	}
	path = filepath.Join(dir, fmt.Sprintf("snapshot.%x", uint64(c.Zxid)))
	numbers := map[string]string{
		"acceptedEpoch": strconv.FormatUint(uint64(max(accepted, current, c.Zxid.Epoch())), 10),
		"currentEpoch":  strconv.FormatUint(uint64(max(current, c.Zxid.Epoch())), 10),
		exportedFile:    strconv.FormatUint(uint64(c.Zxid), 16),
	}
	for name, n := range numbers {
		err = errors.Join(err, writeFile(filepath.Join(dir, name), func(w io.Writer) error {
			_, err := io.WriteString(w, n)
			return err
		}))
	}
	if err == nil { // write the snapshot last: without it, the directory counts as empty
		err = writeFile(path, func(w io.Writer) error { return WriteSnapshot(w, c) })
	}
	return path, err
}

// writeFile writes a file atomically and durably.
func writeFile(path string, write func(io.Writer) error) error {
	dir, name := filepath.Split(path)
	temp := filepath.Join(dir, "new."+name)
	f, err := os.OpenFile(temp, os.O_CREATE|os.O_WRONLY|os.O_TRUNC, 0o640)
	if err != nil {
		return err
	}
	if err := errors.Join(write(f), f.Sync(), f.Close()); err != nil {
		return errors.Join(err, os.Remove(temp))
	}
	return durable.Rename(temp, path)
}
