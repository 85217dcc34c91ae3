package schema

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"

	"troupe/wire"
	"troupe/wire/internal/pack"
)

// Znode is the stored value of a znode, without its children. It is immutable: a write replaces it, so that replies and
// checkpoints can refer to it while the tree changes.
type Znode struct {
	Data            []byte
	ACL             *[]wire.ACL // shared by nodes with equal ACLs
	Czxid, Mzxid    wire.Zxid
	Pzxid           wire.Zxid
	Ctime, Mtime    int64 // milliseconds since 1970
	Version         int32
	Aversion        int32
	ChildrenCreated int32 // number of children ever created, for the names of sequential nodes
	Kind            wire.NodeKind
	OwnerOrTTL      int64 // the owning session of an ephemeral, or the time to live of a TTL node in milliseconds
}

// Stat returns the Stat of z, given its number of children. It derives Cversion, which counts the creations and
// deletions of children.
func (z *Znode) Stat(children int) wire.Stat {
	s := wire.Stat{Czxid: z.Czxid, Mzxid: z.Mzxid, Ctime: z.Ctime, Mtime: z.Mtime, Version: z.Version,
		Cversion: 2*z.ChildrenCreated - int32(children), Aversion: z.Aversion,
		DataLength: int32(len(z.Data)), NumChildren: int32(children), Pzxid: z.Pzxid}
	if z.Kind == wire.Ephemeral {
		s.EphemeralOwner = wire.SessionID(z.OwnerOrTTL)
	}
	return s
}

const (
	znodeFormat   = 1
	znodeFields   = 13
	aclFields     = 3
	sessionFormat = 1
	sessionFields = 3
)

// PackZnode appends z to dst.
func (p *Packer) PackZnode(dst []byte, z *Znode) []byte {
	p.w.BeginArray(dst, znodeFields)
	p.w.Uint(znodeFormat)
	p.w.Uint(uint64(z.Kind))
	p.w.Uint(uint64(z.Czxid))
	p.w.Uint(uint64(z.Mzxid))
	p.w.Uint(uint64(z.Pzxid))
	p.w.Int(z.Ctime)
	p.w.Int(z.Mtime)
	p.w.Int(int64(z.Version))
	p.w.Int(int64(z.Aversion))
	p.w.Int(int64(z.ChildrenCreated))
	p.w.Int(z.OwnerOrTTL)
	p.w.Array(len(*z.ACL))
	for _, a := range *z.ACL {
		p.w.Array(aclFields)
		p.w.Int(int64(a.Perms))
		p.w.String(a.ID.Scheme)
		p.w.String(a.ID.ID)
	}
	p.w.Bytes(z.Data)
	return p.w.End()
}

// UnpackZnode decodes what Packer.PackZnode has encoded. The result shares no memory with b, but may share
// its ACL with another znode.
func UnpackZnode(b []byte) (*Znode, error) {
	z := new(Znode)
	if err := z.Unpack(b); err != nil {
		return nil, err
	}
	z.Data = bytes.Clone(z.Data)
	return z, nil
}

// Unpack is like UnpackZnode, but stores the result in z, whose Data aliases b.
func (z *Znode) Unpack(b []byte) error {
	u := pack.GetReader()
	if z.unpackFast(b, &u.ACLCache) {
		u.Release()
		return nil
	}
	u.Reset(b)
	u.ReadHeader(znodeFields, znodeFormat)
	*z = Znode{Kind: wire.NodeKind(u.Uint(uint64(wire.TTL))), Czxid: wire.Zxid(u.Uint64()), Mzxid: wire.Zxid(u.Uint64()),
		Pzxid: wire.Zxid(u.Uint64()), Ctime: u.Int64(), Mtime: u.Int64(), Version: u.Int32(),
		Aversion: u.Int32(), ChildrenCreated: u.Int32(), OwnerOrTTL: u.Int64()}
	z.ACL = pack.ReadCached(u, &u.ACLCache, func() *[]wire.ACL { return readACL(u) })
	z.Data = u.BytesView()
	if err := u.End(); err != nil {
		return fmt.Errorf("znode: %w", err)
	}
	return nil
}

// znodeLimits has the maximum of each integer field of a znode, for the fast path.
var znodeLimits = [...]uint64{uint64(wire.TTL), math.MaxUint64, math.MaxUint64, math.MaxUint64, math.MaxInt64, math.MaxInt64,
	math.MaxInt32, math.MaxInt32, math.MaxInt32, math.MaxInt64}

// msgpack codes: fixarray, nil, bin 8 and bin 16.
const (
	msgpackFixArray = 0x90
	msgpackNil      = 0xc0
	msgpackBin8     = 0xc4
	msgpackBin16    = 0xc5
)

// unpackFast decodes the common case three times as fast: a znode without negative integers that has the same ACL as
// the previous one. It returns false for any other znode.
func (z *Znode) unpackFast(b []byte, acl *pack.Cache[*[]wire.ACL]) bool {
	if len(b) < 2 || b[0] != msgpackFixArray|znodeFields || b[1] != znodeFormat || len(acl.Encoded) == 0 {
		return false
	}
	var v [len(znodeLimits)]uint64
	b = b[2:]
	for i, limit := range znodeLimits {
		n, size := pack.DecodeUint(b)
		if size == 0 || n > limit {
			return false
		}
		v[i], b = n, b[size:]
	}
	b, same := bytes.CutPrefix(b, acl.Encoded)
	data, ok := lastBytes(b)
	if !same || !ok {
		return false
	}
	*z = Znode{Kind: wire.NodeKind(v[0]), Czxid: wire.Zxid(v[1]), Mzxid: wire.Zxid(v[2]), Pzxid: wire.Zxid(v[3]), Ctime: int64(v[4]), Mtime: int64(v[5]),
		Version: int32(v[6]), Aversion: int32(v[7]), ChildrenCreated: int32(v[8]), OwnerOrTTL: int64(v[9]), ACL: acl.Value, Data: data}
	return true
}

// lastBytes decodes b as exactly one msgpack byte string of up to 64 KiB, the last field of an encoded znode.
func lastBytes(b []byte) (data []byte, ok bool) {
	switch {
	case len(b) == 1 && b[0] == msgpackNil:
		return nil, true
	case len(b) >= 2 && b[0] == msgpackBin8 && int(b[1]) == len(b)-2:
		return b[2:len(b):len(b)], true
	case len(b) >= 3 && b[0] == msgpackBin16 && int(binary.BigEndian.Uint16(b[1:])) == len(b)-3:
		return b[3:len(b):len(b)], true
	}
	return nil, false
}

// readACL reads an ACL.
func readACL(u *pack.Reader) *[]wire.ACL {
	acl := make([]wire.ACL, u.Array(4))
	for i := range acl {
		if f := u.Array(1); u.Err() == nil && f != aclFields {
			u.Fail(fmt.Errorf("an ACL entry has an unexpected number of fields: %d", f))
		}
		acl[i] = wire.ACL{Perms: wire.Perm(u.Int32()), ID: wire.ID{Scheme: u.String(), ID: u.String()}}
	}
	return &acl
}

// Session is the entry of a session in the replicated table.
type Session struct {
	Timeout  int32 // session timeout, in milliseconds
	Password []byte
}

// PackSession appends s to dst.
func (p *Packer) PackSession(dst []byte, s *Session) []byte {
	p.w.BeginArray(dst, sessionFields)
	p.w.Uint(sessionFormat)
	p.w.Int(int64(s.Timeout))
	p.w.Bytes(s.Password)
	return p.w.End()
}

// UnpackSession decodes what Packer.PackSession has encoded.
func UnpackSession(b []byte) (*Session, error) {
	u := pack.NewReader(b)
	u.ReadHeader(sessionFields, sessionFormat)
	s := &Session{Timeout: int32(u.Int(0, math.MaxInt32)), Password: u.Bytes()}
	if err := u.End(); err != nil {
		return nil, fmt.Errorf("session: %w", err)
	}
	return s, nil
}
