package wire

import (
	"errors"
	"fmt"
)

// Operations that contain other operations.
const (
	OpMulti     OpCode = 14
	OpMultiRead OpCode = 22
)

var multiOps = []opSpec{
	{OpMulti, "multi", "MULT", kindWrite, AccessGranted, costPerPart, "multiOperation", newRequestOf[Multi], newReplyOf[MultiReply]},
	{OpMultiRead, "multiRead", "MLTR", kindRead, AccessGranted, costPerPart, "", newRequestOf[MultiRead], newReplyOf[MultiReply]},
}

// ErrNullACL reports that the ACL of a create in a multi is null, and not just empty. ZooKeeper refuses
// such a request before it assigns a zxid.
var ErrNullACL = errors.New("an operation in a multi request has a null ACL")

// Multi is an atomic batch of writes: all of them are applied, or none.
type Multi struct{ Ops []Request }

// Op implements Request.
func (*Multi) Op() OpCode { return OpMulti }

func (r *Multi) encode(e *Encoder)                        { e.multiOps(r.Ops) }
func (r *Multi) decode(d *Decoder)                        { r.Ops = d.multiOps(false) }
func (r *Multi) parts() int                               { return len(r.Ops) }
func (r *Multi) withPaths(to func(string) string) Request { return &Multi{partsWithPaths(r.Ops, to)} }

// MultiRead is a batch of independent reads. ClickHouse's multiRead may contain operations that ZooKeeper's may not.
type MultiRead struct{ Ops []Request }

// Op implements Request.
func (*MultiRead) Op() OpCode { return OpMultiRead }

func (r *MultiRead) encode(e *Encoder) { e.multiOps(r.Ops) }
func (r *MultiRead) decode(d *Decoder) { r.Ops = d.multiOps(true) }
func (r *MultiRead) parts() int        { return len(r.Ops) }
func (r *MultiRead) withPaths(to func(string) string) Request {
	return &MultiRead{partsWithPaths(r.Ops, to)}
}

func partsWithPaths(ops []Request, to func(string) string) []Request {
	changed := make([]Request, len(ops))
	for i, op := range ops {
		changed[i] = op.withPaths(to)
	}
	return changed
}

// multiHeader appends the header (type, done, err) that stands in front of each operation in a multi. A
// header with done set ends the list.
func (e *Encoder) multiHeader(op OpCode, done bool, err ErrorCode) {
	e.Int32(int32(op))
	e.Bool(done)
	e.Int32(int32(err))
}

func (d *Decoder) multiHeader() (op OpCode, done bool, err ErrorCode) {
	return OpCode(d.Int32()), d.Bool(), ErrorCode(d.Int32())
}

func (e *Encoder) multiOps(ops []Request) {
	for _, op := range ops {
		e.multiHeader(op.Op(), false, -1)
		op.encode(e)
	}
	e.multiHeader(-1, true, -1)
}

// multiOps reads the operations of a multi, or of a multiRead if read is set.
func (d *Decoder) multiOps(read bool) []Request {
	var ops []Request
	// ZooKeeper rejects a multi as soon as it decodes a create with a forbidden mode, or a read among writes. A null
	// ACL later in that multi is therefore never reported.
	refused := false
	for {
		op, done, _ := d.multiHeader()
		if done || d.err != nil {
			return ops
		}
		if !op.allowedInMulti(read) {
			d.err = fmt.Errorf("the operation %v cannot be part of a multi request", op)
			return nil
		}
		r := op.spec().newRequest()
		r.decode(d)
		ops = append(ops, r)
		if c, ok := r.(*Create); ok {
			if d.noACL && op != OpCreateTTL && d.err == nil && c.Mode.Valid() && !refused {
				d.err = ErrNullACL
			}
			refused = refused || !c.FitsMulti()
		}
		refused = refused || op.IsWrite() != ops[0].Op().IsWrite()
	}
}

// FitsMulti reports whether a create's mode is allowed in a multi: it must be valid, and a TTL mode needs the opcode
// createTTL. The mode of a createTTL is checked later, when the operation is applied.
func (r *Create) FitsMulti() bool {
	return r.Kind == OpCreateTTL || r.Mode.Valid() && !r.Mode.TTL()
}
