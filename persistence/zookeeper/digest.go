package zookeeper

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"unicode"

	"troupe/wire"
	"troupe/wire/schema"
)

// digestVersion is the version of ZooKeeper's digest algorithm, the same in all its releases.
const digestVersion = 2

// systemTree is the path prefix that digests exclude, because servers may differ there.
const systemTree = "/zookeeper/"

// singleByteLimits has the last characters of ASCII and of Latin-1. Java writes a question mark for a later one.
var singleByteLimits = [...]rune{unicode.MaxASCII, unicode.MaxLatin1}

// TreeDigest is ZooKeeper's digest of a tree: the sum of those of its znodes. ZooKeeper encodes a path in its JVM's default
// charset, which nothing records, and which may change with the leader. So there is a sum for each of the usual charsets.
type TreeDigest struct {
	utf8         uint64
	singleByte   [len(singleByteLimits)]uint64
	nonASCIIPath string // the last one that was added
	fields, path []byte // buffers
}

// Reset makes d the digest of no znodes.
func (d *TreeDigest) Reset() { *d = TreeDigest{} }

// Add adds a znode.
func (d *TreeDigest) Add(path string, z *schema.Znode) { d.update(path, z, ownerOf(z), added) }

// Remove reverts Add.
func (d *TreeDigest) Remove(path string, z *schema.Znode) { d.update(path, z, ownerOf(z), removed) }

// Matches reports whether ZooKeeper has this digest for the tree in one of the charsets.
func (d *TreeDigest) Matches(digest uint64) bool {
	return digest == d.utf8 || slices.Contains(d.singleByte[:], digest)
}

// sign says whether a znode enters or leaves a sum.
type sign int64

const (
	added   sign = 1
	removed sign = -1
)

func (d *TreeDigest) update(path string, z *schema.Znode, owner int64, s sign) {
	if strings.HasPrefix(path, systemTree) {
		return
	}
	if path == "/" {
		path = ""
	}
	f := d.fields[:0]
	for _, v := range [...]uint64{uint64(z.Czxid), uint64(z.Mzxid), uint64(z.Pzxid), uint64(z.Ctime), uint64(z.Mtime)} {
		f = binary.BigEndian.AppendUint64(f, v)
	}
	for _, v := range [...]int32{z.Version, z.ChildrenCreated, z.Aversion} {
		f = binary.BigEndian.AppendUint32(f, uint32(v))
	}
	d.fields = binary.BigEndian.AppendUint64(f, uint64(owner))
	d.path = append(d.path[:0], path...)
	term := d.term(z.Data, s)
	d.utf8 += term
	isASCII := !strings.ContainsFunc(path, func(r rune) bool { return r > unicode.MaxASCII })
	if !isASCII && s == added {
		d.nonASCIIPath = path
	}
	for i, limit := range singleByteLimits {
		if !isASCII {
			d.path = appendSingleBytes(d.path[:0], path, limit)
			term = d.term(z.Data, s)
		}
		d.singleByte[i] += term
	}
}

// term returns what the znode in the buffers adds to a sum.
func (d *TreeDigest) term(data []byte, s sign) uint64 {
	sum := crc32.Update(crc32.ChecksumIEEE(d.path), crc32.IEEETable, data)
	return uint64(int64(s) * int64(crc32.Update(sum, crc32.IEEETable, d.fields)))
}

func appendSingleBytes(b []byte, text string, limit rune) []byte {
	for _, r := range text {
		if r > limit {
			r = '?'
		}
		b = append(b, byte(r))
	}
	return b
}

// DigestMismatch is a difference between a tree and ZooKeeper's. The zero value says that there is none.
type DigestMismatch struct {
	Zxid wire.Zxid // the transaction since which the digests differ
	// NonASCIIPath is set if the cause may be another charset, and not another tree.
	NonASCIIPath string
}

// Compare notes ZooKeeper's digest after a transaction. A match ends any mismatch, since it covers the whole tree. ZooKeeper
// computes a digest before it applies the transaction, and gets it wrong after a used-up sequence counter, or after a write to
// the root that is pipelined with creates. It starts from its tree's digest again once no write is outstanding.
func (m *DigestMismatch) Compare(at wire.Zxid, d *TreeDigest, digest uint64) {
	switch matches := d.Matches(digest); {
	case matches:
		*m = DigestMismatch{}
	case m.Zxid == 0:
		m.Zxid = at
		if dependsOnCharset := d.utf8 != d.singleByte[0]; dependsOnCharset {
			m.NonASCIIPath = d.nonASCIIPath
		}
	}
}

// CharsetAdvice returns a sentence with the remedy if a charset can explain the mismatch, and otherwise "".
func (m DigestMismatch) CharsetAdvice() string {
	if m.NonASCIIPath == "" {
		return ""
	}
	return fmt.Sprintf("The cause may be the znode %.200q, whose name ZooKeeper hashes in its JVM's charset: if that is not UTF-8, ASCII or Latin-1, "+
		"restart all ZooKeeper servers with -Dfile.encoding=UTF-8, connect a client once, and repeat the migration", m.NonASCIIPath)
}
