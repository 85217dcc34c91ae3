package schema

import (
	"troupe/wire"
	"troupe/wire/internal/wiretest"
)

var sampleACL = []wire.ACL{{Perms: wire.PermRead | wire.PermAdmin, ID: wire.ID{Scheme: "digest", ID: "jo:aGFzaA=="}},
	{Perms: -1, ID: wire.ID{Scheme: "ip", ID: "10.0.0.0/8"}}}

// generator returns random records, znodes and sessions.
type generator struct{ wiretest.Rand }

func (m generator) ids() []wire.ID {
	var v []wire.ID
	for n := m.Intn(4); n > 0; n-- {
		v = append(v, wire.ID{Scheme: m.Text(), ID: m.Text()})
	}
	return v
}

func (m generator) acl() []wire.ACL {
	var v []wire.ACL
	for _, id := range m.ids() {
		v = append(v, wire.ACL{Perms: wire.Perm(m.Int32()), ID: id})
	}
	return v
}

func (m generator) record() *Record {
	return &Record{Zxid: wire.Zxid(m.Int64()), ClusterVersion: uint8(m.Intn(256)), Op: wire.OpCode(m.Int32()), Time: m.Int64(),
		Session: wire.SessionID(m.Int64()), SessionGeneration: SessionGeneration(m.Int64()), Cxid: wire.Xid(m.Int32()),
		Flags: RecordFlags(m.Intn(1 << 16)), Auth: m.ids(), Body: m.Bytes()}
}

func (m generator) znode() *Znode {
	acl := append([]wire.ACL{}, m.acl()...)
	return &Znode{Data: m.Bytes(), ACL: &acl, Czxid: wire.Zxid(m.Int64()), Mzxid: wire.Zxid(m.Int64()), Pzxid: wire.Zxid(m.Int64()),
		Ctime: m.Int64(), Mtime: m.Int64(), Version: m.Int32(), Aversion: m.Int32(), ChildrenCreated: m.Int32(),
		Kind: wire.NodeKind(m.Intn(4)), OwnerOrTTL: m.Int64()}
}

func (m generator) session() *Session { return &Session{m.Int32() & (1<<31 - 1), m.Bytes()} }
