package zookeeper

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"

	"troupe/wire"
	"troupe/wire/schema"
)

const (
	snapshotMagic = "ZKSN"
	logMagic      = "ZKLG"
	formatVersion = 2
	// openACL is the ACL reference that stands for OPEN_ACL_UNSAFE, which the snapshot's ACL table does not list.
	openACL = -1
	// treeEndMarker is the path that marks the end of the znodes in a ZooKeeper snapshot.
	treeEndMarker = "/"
)

// snapshot describes a snapshot that was read.
type snapshot struct {
	nodes    int
	sessions int
	// These are the last zxid whose effects the fuzzy snapshot may contain, and the tree's digest at that zxid. Both
	// are 0 if the snapshot does not record them.
	fuzzyUntil wire.Zxid
	digest     uint64
}

var errChecksum = errors.New("the snapshot's checksum does not match")

// load reads a snapshot into the tree, and returns the offset up to which it has read. It calls progress from
// time to time.
func (r *txnReplay) load(in io.Reader, progress func(offset int64, nodes int)) (snapshot, int64, error) {
	s := newStream(in)
	found := snapshot{}
	if magic := s.take(4); s.err == nil && string(magic) != snapshotMagic {
		s.err = errors.New("the file does not have the header of a snapshot")
	}
	if v := s.int32(); s.err == nil && v != formatVersion {
		s.err = fmt.Errorf("the snapshot has format version %d, but this server supports only version %d", v, formatVersion)
	}
	s.int64() // the header's database id, which is always -1
	found.nodes, found.sessions = r.readContent(s, progress)
	s.verifyChecksum()
	if s.err == nil && found.nodes == 0 {
		s.err = errors.New("the snapshot has no root znode")
	}
	s.readTrailers(&found)
	return found, s.offset(), s.err
}

// readContent reads sessions, ACLs and znodes.
func (r *txnReplay) readContent(s *juteStream, progress func(offset int64, nodes int)) (nodes, sessions int) {
	known := map[wire.SessionID]bool{}
	for range s.count() {
		id := s.int64()
		timeout := s.int32()
		if s.err != nil {
			break
		}
		r.tree.OpenSession(wire.SessionID(id), timeout)
		known[wire.SessionID(id)] = true
		sessions++
	}
	acls := s.acls()
	for s.err == nil {
		path := s.buffer()
		if s.err != nil || string(path) == treeEndMarker {
			break
		}
		r.readNode(s, text(path), acls, known)
		if s.err == nil {
			nodes++
		}
		if nodes%progressEvery == 0 {
			progress(s.offset(), nodes)
		}
	}
	return nodes, sessions
}

// progressEvery is the number of znodes or transactions between two calls that report progress.
const progressEvery = 1 << 13

// acls reads the ACLs, to which znodes refer by number.
func (s *juteStream) acls() map[int64]*[]wire.ACL {
	lists := map[int64]*[]wire.ACL{openACL: &wire.OpenACL}
	for range s.count() {
		number := s.int64()
		list := s.acl()
		if s.err != nil {
			break
		}
		lists[number] = &list
	}
	return lists
}

// readNode reads the znode at a path.
func (r *txnReplay) readNode(s *juteStream, path string, acls map[int64]*[]wire.ACL, sessions map[wire.SessionID]bool) {
	z := &schema.Znode{Data: bytes.Clone(s.buffer())}
	fixed := s.take(fixedBytes)
	if s.err != nil {
		return
	}
	d := wire.NewDecoder(fixed)
	acl := acls[d.Int64()]
	z.Czxid = wire.Zxid(d.Int64())
	z.Mzxid = wire.Zxid(d.Int64())
	z.Ctime = d.Int64()
	z.Mtime = d.Int64()
	z.Version = d.Int32()
	z.ChildrenCreated = d.Int32()
	z.Aversion = d.Int32()
	owner := d.Int64()
	z.Pzxid = wire.Zxid(d.Int64())
	z.Kind, z.OwnerOrTTL = kindOf(owner, sessions)
	r.newestChange = max(r.newestChange, z.Mzxid, z.Pzxid)
	path = normalizeRoot(path)
	malformed := path[0] != '/' || strings.HasSuffix(path, "/") || strings.Contains(path, "//")
	if path != "/" && malformed {
		s.err = fmt.Errorf("a znode in the snapshot has the invalid path %.100q", path)
		return
	}
	r.hasConfigNode = r.hasConfigNode || path == "/zookeeper/config"
	if z.Kind == wire.TTL && owner != ownerOf(z) {
		r.legacyOwners[path] = owner
	}
	z.ACL = acl
	if acl == nil {
		z.ACL = &denyAllACL
		r.missingACLs[path] = struct{}{}
	}
	if !r.insert(path, z) {
		s.err = fmt.Errorf("the snapshot contains the znode %.100q, but its parent is missing", path)
	}
}

// fixedBytes is the size of a znode's fields after its data: the ACL's number, six longs and three ints.
const fixedBytes = 7*8 + 3*4

// verifyChecksum reads a checksum and the "/" after it, and verifies the checksum over all preceding bytes.
func (s *juteStream) verifyChecksum() {
	sum := s.checksum()
	if found := s.int64(); s.err == nil && found != sum {
		s.err = errChecksum
	}
	if end := s.buffer(); s.err == nil && string(end) != treeEndMarker {
		s.err = errChecksum
	}
}

// readTrailers reads the optional trailers of later ZooKeeper versions: the digest with its zxid, and the last zxid, which is
// not needed. Each trailer ends with a checksum.
func (s *juteStream) readTrailers(found *snapshot) {
	if s.err != nil || s.atEnd() {
		return
	}
	rest := s.remaining(maxTrailerBytes) - trailerBytes
	if rest < 0 && s.err == nil {
		s.err = errShort
	}
	if rest == digestPart || rest == digestPart+trailerBytes+8 {
		zxid := s.int64()
		version := s.int32()
		digest := s.int64()
		rest -= digestPart
		if s.err == nil && version == digestVersion {
			found.fuzzyUntil = wire.Zxid(zxid)
			found.digest = uint64(digest)
		}
	}
	s.take(rest)
	s.verifyChecksum()
}

const (
	trailerBytes    = 8 + 4 + 1
	digestPart      = 8 + 4 + 8
	maxTrailerBytes = 4 << 10
)
