package zookeeper

import (
	"bytes"
	"fmt"

	"troupe/wire"
)

// Txn is a transaction as ZooKeeper servers log it: the result of a client's request, not the
// request.
type Txn struct {
	Session wire.SessionID
	Cxid    wire.Xid
	Zxid    wire.Zxid
	Time    int64
	Type    wire.OpCode
	Timeout int32  // timeout of a new session, in milliseconds
	Ops     []Op   // the changes of the tree, in order
	Digest  uint64 // digest of the whole tree after the transaction
	// HasDigest reports whether Digest is set. Versions before 3.6 write none, and some errors have none.
	HasDigest bool
}

// OpKind is the kind of an Op.
type OpKind uint8

// The kinds of operations.
const (
	Create OpKind = iota
	Delete
	SetData
	SetACL
)

// Op is a change of one znode.
type Op struct {
	Kind       OpKind
	Path       string
	Data       []byte
	ACL        []wire.ACL    // nil means OPEN_ACL_UNSAFE
	NodeKind   wire.NodeKind // of a new znode
	OwnerOrTTL int64         // likewise
	Version    int32         // the version after the change: the parent's cversion for a create, else the znode's data or ACL version
}

// unknownVersion is the Version of a create in the oldest logs, which lack the parent's cversion.
const unknownVersion = -1

// decodeTxn decodes a transaction, which shares no memory with b.
func decodeTxn(b []byte) (*Txn, error) {
	d := wire.NewDecoder(b)
	t := &Txn{Session: wire.SessionID(d.Int64()), Cxid: wire.Xid(d.Int32()), Zxid: wire.Zxid(d.Int64()), Time: d.Int64(),
		Type: wire.OpCode(d.Int32())}
	if d.Err() != nil {
		return nil, fmt.Errorf("a transaction is truncated: it has only %d bytes", len(b))
	}
	if err := t.body(d); err != nil {
		return nil, fmt.Errorf("transaction %v: %w", t.Zxid, err)
	}
	if d.Err() != nil {
		return nil, fmt.Errorf("cannot decode ZooKeeper transaction %v (type %d): %w", t.Zxid, t.Type, d.Err())
	}
	if d.Left() >= digestBytes && d.Int32() == digestVersion {
		t.Digest = uint64(d.Int64())
		t.HasDigest = true
	}
	return t, nil
}

// digestBytes is the size of a digest: an int, which is its version, and a long.
const digestBytes = 12

func (t *Txn) body(d *wire.Decoder) error {
	switch t.Type {
	case wire.OpCreateSession:
		t.Timeout = d.Int32()
	case wire.OpCloseSession:
		if d.Left() > 0 && !onlyDigest(d) { // servers before 3.6, or with that feature disabled, do not list the removed ephemerals
			for range d.Count(4) {
				t.Ops = append(t.Ops, Op{Kind: Delete, Path: d.String()})
			}
		}
	case wire.OpError:
		d.Int32()
	case wire.OpMulti:
		return t.multi(d)
	default:
		op, changes, err := decodeOp(t.Type, t.Session, d)
		if changes {
			t.Ops = []Op{op}
		}
		return err
	}
	return nil
}

// onlyDigest reports whether the rest of a transaction is just its digest. Without this check, the digest's version
// would be misread as the length of a list.
func onlyDigest(d *wire.Decoder) bool {
	return d.Left() == digestBytes && wire.NewDecoder(d.Rest()).Int32() == digestVersion
}

// multi decodes the operations of a multi. If one of them is an error, none has changed the tree.
func (t *Txn) multi(d *wire.Decoder) error {
	failed := false
	for range d.Count(8) {
		kind := wire.OpCode(d.Int32())
		body := d.Buffer()
		if kind == wire.OpError {
			failed = true
			continue
		}
		part := wire.NewDecoder(body)
		op, changes, err := decodeOp(kind, t.Session, part)
		switch {
		case err != nil:
			return err
		case part.Err() != nil && !failed && d.Err() == nil:
			return fmt.Errorf("cannot decode an operation (type %d) in a multi transaction: %w", kind, part.Err())
		case changes:
			t.Ops = append(t.Ops, op)
		}
	}
	if failed {
		t.Ops = nil
	}
	return nil
}

// decodeOp decodes an operation, and reports whether it changes the tree: a check does not.
func decodeOp(kind wire.OpCode, session wire.SessionID, d *wire.Decoder) (op Op, changes bool, err error) {
	op.Path = d.String()
	switch kind {
	case wire.OpCreate, wire.OpCreate2:
		op.Data = bytes.Clone(d.Buffer())
		op.ACL = decodeACL(d)
		if d.Bool() {
			op.NodeKind = wire.Ephemeral
			op.OwnerOrTTL = int64(session)
		}
		op.Version = unknownVersion
		if d.Left() > 0 || kind != wire.OpCreate {
			op.Version = d.Int32()
		}
	case wire.OpCreateContainer:
		op.Data = bytes.Clone(d.Buffer())
		op.ACL = decodeACL(d)
		op.Version = d.Int32()
		op.NodeKind = wire.Container
	case wire.OpCreateTTL:
		op.Data = bytes.Clone(d.Buffer())
		op.ACL = decodeACL(d)
		op.Version = d.Int32()
		op.NodeKind = wire.TTL
		op.OwnerOrTTL = int64(min(uint64(d.Int64()), ttlMask))
	case wire.OpDelete, wire.OpDeleteContainer:
		op.Kind = Delete
	case wire.OpSetData, wire.OpReconfig:
		op.Kind = SetData
		op.Data = bytes.Clone(d.Buffer())
		op.Version = d.Int32()
	case wire.OpSetACL:
		op.Kind = SetACL
		op.ACL = decodeACL(d)
		op.Version = d.Int32()
	case wire.OpCheck:
		d.Int32()
		return op, false, nil
	default:
		return op, false, fmt.Errorf("the transaction type %d is not known: it was written by a ZooKeeper version later than 3.10", kind)
	}
	return op, true, nil
}

// decodeACL decodes an ACL.
func decodeACL(d *wire.Decoder) []wire.ACL {
	n := d.Count(12)
	var list []wire.ACL
	for range n {
		a := wire.ACL{Perms: wire.Perm(d.Int32())}
		a.ID.Scheme = d.String()
		if id := d.Buffer(); id == nil {
			a.ID.ID = wire.NullID
		} else {
			a.ID.ID = text(id)
		}
		list = append(list, a)
	}
	return list
}
